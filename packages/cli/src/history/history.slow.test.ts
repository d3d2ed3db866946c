import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { run } from '../../test/test-io.ts'

const NN1 = { namenodeId: 'nn1', address: 'nn1:8020' }
const T0 = Date.UTC(2026, 11, 21, 3)
let directory

beforeAll(() => {
  directory = mkdtempSync(join(tmpdir(), 'baton-history-'))
  const tries = [0, 20_000, 40_000, 60_000].flatMap(ms => [
    [ms, 'lockAcquired'],
    [ms + 1, 'breadcrumbRead', { own: false, names: NN1 }],
    [ms + 2, 'gracefulFenceEnded', { target: NN1, ok: false, cause: 'refused' }],
    [ms + 3, 'fencingAttempt', { target: NN1, number: 1, methodCount: 1, attempt: attemptAt(ms) }],
    ...(ms < 60_000 ? [[ms + 4, 'retryScheduled', { what: 'becoming active', delayMs: 9 }]] : []),
  ])
  const end = [
    [60_100, 'activationEnded', { outcome: 'active' }],
    [60_101, 'failoverEnded', { ok: true, steps: [] }],
  ]
  const lines = [...tries, ...end].map(([ms, kind, more]) =>
    JSON.stringify({ at: T0 + ms, nameserviceId: 'ns', namenodeId: 'nn2', kind, ...more }),
  )
  writeFileSync(join(directory, 'zkfc-ns-nn2.events'), `${lines.join('\n')}\n{"at":1,"ki`)
})
afterAll(() => rmSync(directory, { recursive: true }))

const attemptAt = ms => ({
  method: 'shell(off)',
  ok: ms === 60_000,
  cause: `exit code ${ms === 60_000 ? 0 : 1}`,
  output: '\x1b[2Jno answer',
})

const baton = (argv, options = {}) =>
  run(['-D', 'dfs.nameservices=ns', '-D', `baton.zkfc.state-dir=${directory}`, ...argv], options)

test('baton history prints one row for each change of the active NameNode, as text and as JSON', async () => {
  expect((await baton(['history'])).stdout).toBe(
    `N  TIME (UTC)           ACTIVE      NONE FOR            WHY
1  2026-12-21 03:00:00  nn1 -> nn2  at least 1 min 0 s  the controller of nn1 released the lock, died or was cut off; nn1 was asked to step down, and did not: refused
`,
  )
  const { changes } = JSON.parse((await baton(['history', '--json', '-ns', 'ns'])).stdout)
  expect(changes).toMatchObject([{ number: 1, at: T0, to: 'nn2', failedCount: 3 }])
  const later = await baton(['history', '--since', '2026-12-21 04:00'])
  expect(later.stdout).toBe('the active NameNode has not changed since 2026-12-21 04:00:00 UTC\n')
})

test('baton explain shows only the first and last of many failover attempts, and escapes control characters', async () => {
  const { stdout } = await baton(['explain'])
  expect(stdout).toMatch(
    /^2026-12-21 03:00:00 UTC, an outage of at least 1 min 0 s\nnn2 took over from nn1: /,
  )
  expect(stdout).toContain('nn1 was fenced by shell(off). Failed attempts: 3. ')
  expect(stdout.match(/holds the lock/g)).toHaveLength(2)
  expect(stdout).toContain('… 2 more tries, which --json shows …')
  expect(stdout).toContain('| \\x1b[2Jno answer')
  expect((await baton(['explain', '--why-not'])).stdout).toBe(
    'nn2, since 2026-12-21 03:01:00 UTC: it is active.\n',
  )
})

test('in a terminal, baton explain opens with three lines, and the details follow the steps', async () => {
  const { stdout } = await baton(['explain'], { io: { columns: () => 120 } })
  expect(stdout.split('\n\n')[0].split('\n')).toEqual([
    '2026-12-21 03:00:00 UTC: nn2 took over from nn1',
    expect.stringMatching(/^Cause: the controller of nn1 released the lock/),
    'Outage: at least 1 min 0 s',
  ])
  expect(stdout).toContain('\nnn1 was fenced by shell(off).\nFailed attempts: 3.\n')
  const verbose = await baton(['explain', '--verbose'], { io: { columns: () => 120 } })
  expect(verbose.stdout).toContain('No NameNode was active for at least 1 min 0 s')
})

test('baton history handles more events than JavaScript allows as arguments of one function call', async () => {
  const name = 'zkfc-ns-nn3.events'
  const count = 150_000
  const line = at =>
    `{"at":${T0 + at},"nameserviceId":"ns","namenodeId":"nn3","kind":"sessionBegan"}\n`
  writeFileSync(join(directory, name), Array.from({ length: count }, (_, at) => line(at)).join(''))
  try {
    expect((await baton(['history'])).stdout).toContain('nn1 -> nn2')
  } finally {
    rmSync(join(directory, name))
  }
})

test.each([
  [['history', '--since', '2x'], 2, '--since is "2x": expected 90m, 2h, 7d'],
  [['history', '--limit', '0'], 2, '--limit is "0": expected a whole number of at least 1'],
  [['explain', '--limit', '3'], 2, "unknown option '--limit'"],
  [['explain', '2'], 1, 'there is no change 2: `baton history` lists only 1'],
])('the invalid command line %j prints an error and exits with %i', async (argv, rc, text) => {
  const ran = await baton(argv)
  expect(ran).toMatchObject({ rc, stdout: '' })
  expect(ran.stderr).toContain(text)
})
