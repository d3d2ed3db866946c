import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { buildConsoleHistory } from '@baton/console/web'
import { measurePhases } from '@baton/drill'
import { ControlClient } from '@baton/zkfc'
import { afterAll, afterEach, expect, test, vi } from 'vitest'
import { run } from '../../test/test-io.ts'

const T0 = Date.UTC(2026, 11, 21, 3)
const NN1 = { namenodeId: 'nn1', address: 'nn1:8020' }
const directory = mkdtempSync(join(tmpdir(), 'baton-actions-'))
afterAll(() => rmSync(directory, { recursive: true }))
afterEach(() => vi.restoreAllMocks())

/** Runs a command. `rows` are the stored events, and `gaps` the failed answers by host. */
async function baton(command, rows, gaps = {}) {
  const lines = rows.map(([ms, namenodeId, kind, more]) =>
    JSON.stringify({ at: T0 + ms, nameserviceId: 'ns', namenodeId, kind, ...more }),
  )
  writeFileSync(join(directory, 'zkfc-ns.events'), `${lines.join('\n')}\n`)
  vi.spyOn(ControlClient.prototype, 'getEvents').mockImplementation(
    async ({ host }) => gaps[host] ?? { kind: 'answered', value: { events: [], hasMore: false } },
  )
  const keys = [
    'dfs.nameservices=ns',
    'dfs.ha.namenodes.ns=nn1,nn2',
    'dfs.namenode.rpc-address.ns.nn1=nn1:8020',
    'dfs.namenode.rpc-address.ns.nn2=nn2:8020',
    'dfs.ha.automatic-failover.enabled=true',
    `baton.zkfc.state-dir=${directory}`,
  ]
  return run([...keys.flatMap(key => ['-D', key]), ...command.split(' ')])
}

const attempt = (number, method, ok, cause, more) => [
  ...[11_000 + number, 'nn2', 'fencingAttempt'],
  { target: NN1, number, methodCount: 2, attempt: { method, ok, cause, output: '', ...more } },
]
const SCRIPT = attempt(2, 'shell(/bin/true)', true, 'the command ended with exit code 0')
const CANCELED = 'canceled, because the lease had already fenced the NameNode'
const FENCING = [
  attempt(1, 'sshfence', false, CANCELED, { isCanceled: true }),
  SCRIPT,
  attempt(3, 'lease', true, 'its lease has expired'),
]
const OLD_SSH = attempt(1, 'sshfence', false, 'killed because the failover was called off')
const SILENT = 'its host does not answer, and its lease has run out'
const takeover = fencing => [
  [10_000, 'nn2', 'lockAcquired'],
  [10_001, 'nn2', 'breadcrumbRead', { own: false, names: NN1 }],
  [10_300, 'nn2', 'gracefulFenceEnded', { target: NN1, ok: false, cause: SILENT }],
  ...fencing,
  [11_100, 'nn2', 'fencingEnded', { target: NN1, ok: true }],
  [11_200, 'nn2', 'activationEnded', { outcome: 'active' }],
  [11_201, 'nn2', 'failoverEnded', { ok: true, steps: [] }],
]
const FROZEN = [3_500, 'nn1', 'leaseChanged', { what: 'frozen', cause: 'the lease ran out' }]
const KILLED = [90_000, 'nn1', 'leaseChanged', { what: 'ended', cause: 'it was replaced' }]
const BACK = [120_000, 'nn1', 'healthChanged', { from: 'notResponding', to: 'healthy' }]
const UNREACHED = { nn1: { kind: 'silent', why: 'no answer' } }

test.each([
  ['this release', FENCING],
  ['release 0.3', [OLD_SSH, SCRIPT]],
])('explain credits the lease while the host is cut off, in events of %s', async (_, fencing) => {
  const { stdout } = await baton('explain', takeover(fencing), UNREACHED)
  expect(stdout).toContain(
    'nn2 took over from nn1: the host of nn1 was down or cut off. nn1 was fenced by the lease',
  )
  expect(stdout).toContain(`sshfence: ${CANCELED}`)
  expect(stdout).not.toMatch(/called off|Nothing fenced/)
  expect(stdout).toMatch(/^-> Check the power and the network of the host of nn1\. .* kills it/m)
  expect(stdout).toContain('Note: the controller of nn1 could not be asked')
})

test('a failover that was really called off is not credited to the lease', async () => {
  const again = [11_002, 'nn2', 'fencingStarted', { target: NN1, methodCount: 2 }]
  const { stdout } = await baton('explain', takeover([OLD_SSH, again, SCRIPT]))
  expect(stdout).toMatch(/Nothing fenced nn1[^]*called off/)
})

test('history shows the freeze, the takeover and the later kill', async () => {
  const rows = [FROZEN, ...takeover(FENCING), KILLED]
  for (const command of ['history', 'history --since 2026-12-21T03:01']) {
    const { stdout } = await baton(command, rows)
    expect(stdout).toMatch(/03:00:03 +the controller of nn1 froze its NameNode: the lease ran out/)
    expect(stdout).toMatch(/03:00:11 +the controller of nn2 fenced nn1 by the lease: its lease/)
    expect(stdout).toMatch(/03:01:30 +the controller of nn1 killed its NameNode: it was replaced/)
  }
  const { advice } = JSON.parse((await baton('explain --json', rows)).stdout)
  expect(advice).toEqual([expect.stringContaining('start nn1')])
})

test('explain names the freeze, the takeover and the later kill once each', async () => {
  const { stdout } = await baton('explain', [FROZEN, ...takeover(FENCING), KILLED])
  for (const words of ['the lease ran out', 'its lease has expired', 'it was replaced']) {
    expect(stdout.split(words), words).toHaveLength(2)
  }
  expect(stdout).toMatch(/03:00:03.500 +nn1 +its NameNode is frozen/)
  expect(stdout).toContain('03:01:30, the controller of nn1 killed its NameNode')
})

test('explain, the console and a drill agree on a fence that itself ends the NameNode', async () => {
  const frozen = FROZEN.with(3, { ...FROZEN[3], durationMs: 3_500 })
  const dead = [11_000, 'nn1', 'healthChanged', { from: 'healthy', to: 'notResponding' }]
  const rows = [frozen, ...takeover([dead, SCRIPT])]
  const sentence = 'Detection took between 6.5 s and 10.0 s, fencing 1.1 s, and activation 100 ms'
  expect((await baton('explain', rows)).stdout).toContain(sentence)
  const { events } = JSON.parse((await baton('explain --json', rows)).stdout)
  expect(buildConsoleHistory(events, {}, []).failovers[0].phasesText).toBe(sentence)
  expect(measurePhases(events, T0)).toEqual({
    detectionMs: 10_000,
    fencingMs: 1_100,
    activationMs: 100,
  })
})

test('the advice ends when the killed NameNode runs again', async () => {
  const { stdout } = await baton('explain', [FROZEN, ...takeover(FENCING), KILLED, BACK])
  expect(stdout).toContain('nn1 ran again at 2026-12-21 03:02:00')
  expect(stdout).not.toContain('-> ')
})

test('a kill after a further failover is shown with the failover that replaced the NameNode', async () => {
  const next = [
    [50_000, 'nn3', 'lockAcquired'],
    [50_100, 'nn3', 'failoverEnded', { ok: true, steps: [] }],
  ]
  const { stdout } = await baton('history --json', [...takeover(FENCING), ...next, KILLED])
  const kinds = JSON.parse(stdout).changes.map(({ actions }) => actions.map(({ kind }) => kind))
  expect(kinds).toEqual([[], ['leaseTakeover', 'kill']])
})

test('on the host that is cut off, explain says how the freeze ends', async () => {
  const { stdout } = await baton('explain', [FROZEN])
  expect(stdout).toContain('-> Restore the network of the host of nn1')
})

test('the kill of a hung NameNode is shown, unless the signal was refused', async () => {
  const hang = { verdict: 'stopped', isEnded: true, of: 'health', silentMs: 12_000, pid: 7 }
  const judged = [0, 'nn1', 'silenceJudged', hang]
  const text = 'process 7 hangs, but this controller cannot kill it, so it has to be fenced'
  expect((await baton('history', [judged, ...takeover([])])).stdout).toContain(
    'killed its NameNode: it had hung for 12.0 s, because its process was stopped',
  )
  const refused = await baton('history', [
    judged,
    [0, 'nn1', 'decision', { text }],
    ...takeover([]),
  ])
  expect(refused.stdout).not.toContain('killed its NameNode')
})

test('the outage of a dump during a pause ends when the NameNode answers again', async () => {
  const { stdout } = await baton('history --json', [
    [0, 'nn1', 'sessionReattach', { ok: true }],
    [56_000, 'nn1', 'healthChanged', { from: 'healthy', to: 'notResponding', silentMs: 46_000 }],
    [70_000, 'nn1', 'healthChanged', { from: 'notResponding', to: 'healthy' }],
  ])
  expect(JSON.parse(stdout).changes).toMatchObject([
    { from: 'nn1', to: 'nn1', endedAt: T0 + 70_000 },
  ])
})

test('an attach to the JVM is shown, also if no failover follows', async () => {
  const attach = [0, 'nn1', 'decision', { text: 'asked for a thread dump', isAttach: true }]
  const { stdout } = await baton('history', [attach])
  expect(stdout).toContain('the controller of nn1 asked for a thread dump')
})

test("history says that Hadoop's controllers keep no history, and not to run it elsewhere", async () => {
  const gap = { kind: 'foreign', why: '' }
  const { rc, stderr } = await baton('history', [], { nn1: gap, nn2: gap })
  expect(rc).toBe(1)
  expect(stderr).toContain("the controller of nn1 is Hadoop's own, which keeps no history")
  expect(stderr).not.toContain('Run this on')
})

test('the steps of explain do not repeat the proof of a hang, which its summary has', async () => {
  const proof = 'its process was stopped, by a signal or a debugger'
  const silence = { verdict: 'stopped', of: 'health', silentMs: 5_000, pid: 7, isEnded: true }
  const health = { from: 'healthy', to: 'notResponding', cause: `${proof}. It was killed` }
  const { stdout } = await baton('explain', [
    [0, 'nn1', 'activationEnded', { outcome: 'active' }],
    [9_000, 'nn1', 'silenceJudged', silence],
    [9_001, 'nn1', 'healthChanged', health],
    ...takeover([]),
  ])
  expect(stdout).toContain('It hangs, and is killed\n')
  expect(stdout.split(proof)).toHaveLength(2)
})

test.each([
  [
    'fetches only the newer events of a controller whose files are here',
    3_500,
    { sinceMs: T0 + 90_000 },
  ],
  [
    'fetches all events of a controller that has older ones than this host',
    1_000,
    { after: 'page 2' },
  ],
])('history %s', async (_, oldestMs, expected) => {
  const event = ([ms, namenodeId, kind, more]) => {
    return { at: T0 + ms, nameserviceId: 'ns', namenodeId, kind, ...more }
  }
  const first = { events: [event(FROZEN.with(0, oldestMs))], next: 'page 2', hasMore: true }
  const pages = [first, { events: [event(BACK)], hasMore: false }]
  const answers = {
    get nn1() {
      return { kind: 'answered', value: pages.shift() }
    },
  }
  const { stdout } = await baton('history', [FROZEN, KILLED], answers)
  expect(stdout).toContain('nn1 ran again at 2026-12-21 03:02:00')
  expect(ControlClient.prototype.getEvents.mock.lastCall[1]).toMatchObject(expected)
})
