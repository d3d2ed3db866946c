import { fail, succeed } from '@baton/runtime'
import { expect, test, vi } from 'vitest'
import {
  configuration,
  FakeExec,
  fencingRuntime,
  never,
  NN1,
} from '../../test/fencing/fake-exec.ts'
import { NodeFencer } from './index.ts'

/** Simulates ssh to a dead host: it runs until it is canceled. Only the script `true` succeeds. */
const deadHost = new FakeExec(({ command, options }) => {
  if (command[0] !== 'ssh') return { exitCode: command.at(-1) === 'true' ? 0 : 1 }
  if (options.signal?.aborted) return { exitCode: 255 }
  return new Promise(resolve => {
    options.signal?.addEventListener('abort', () => resolve({ exitCode: 255 }))
  })
})

const lease = ok => vi.fn(async () => (ok ? succeed('frozen') : fail('no lease')))

async function fence(methods, fenceByLease) {
  const conf = configuration({ 'dfs.ha.fencing.methods': methods })
  const fencer = NodeFencer.create(conf, fencingRuntime(deadHost))
  const { ok, attempts } = await fencer.fence(NN1, { signal: never(), lease: fenceByLease })
  return [ok, attempts.map(({ method }) => method)]
}

test.each([
  [
    "fencing succeeds through the old NameNode's expired lease while sshfence still waits for a dead host",
    'sshfence',
    true,
    ['sshfence', 'lease'],
  ],
  [
    'a fencing script after sshfence is still run before the expired lease counts as fencing',
    'sshfence\nshell(x)',
    true,
    ['sshfence', 'shell(x)', 'lease'],
  ],
  [
    'fencing succeeds through the expired lease after the only fencing script has failed',
    'shell(x)',
    true,
    ['shell(x)', 'lease'],
  ],
  [
    'fencing succeeds through the expired lease if no fencing method is configured',
    '',
    true,
    ['lease'],
  ],
])('%s', async (_, methods, ok, order) => {
  expect(await fence(methods, lease(true))).toEqual([ok, order])
})

test('sshfence is recorded as canceled by the lease, and not as a failover that was called off', async () => {
  const conf = configuration({ 'dfs.ha.fencing.methods': 'sshfence\nshell(true)' })
  const fencer = NodeFencer.create(conf, fencingRuntime(deadHost))
  const { attempts } = await fencer.fence(NN1, { signal: never(), lease: lease(true) })
  expect(attempts).toMatchObject([
    { isCanceled: true, cause: 'canceled, because the lease had already fenced the NameNode' },
    { method: 'shell(true)', ok: true },
    { method: 'lease', ok: true },
  ])
})

test('after a script has succeeded, the lease is awaited but not required', async () => {
  expect(await fence('shell(true)', lease(true))).toEqual([true, ['shell(true)', 'lease']])
  expect(await fence('shell(true)', lease(false))).toEqual([true, ['shell(true)']])
})

test.each([
  ['active', false],
  ['standby', true],
])('the wait after a script ends if the NameNode answers as %s (fenced: %s)', async (state, ok) => {
  const conf = configuration({ 'dfs.ha.fencing.methods': 'shell(true)' })
  const answered = new AbortController()
  const fenced = NodeFencer.create(conf, fencingRuntime(deadHost)).fence(NN1, {
    signal: never(),
    answersAgain: answered.signal,
    lease: async () => {
      answered.abort(state)
      return fail('called off')
    },
  })
  expect(await fenced).toMatchObject({ ok })
})

test('fencing fails if all methods fail and there is no lease', async () => {
  expect(await fence('shell(x)', lease(false))).toEqual([false, ['shell(x)', 'lease']])
})

test("the expiry of the old controller's lease does not count as fencing if always-fail.sh is a configured fencing method", async () => {
  const fenceByLease = lease(true)
  const path = '/usr/lib/baton/always-fail.sh'
  expect(await fence(`shell(${path})`, fenceByLease)).toEqual([false, [`shell(${path})`]])
  expect(fenceByLease).not.toHaveBeenCalled()
})

test('if the old active NameNode answers again during fencing, sshfence is canceled and no fencing script is started', async () => {
  const conf = configuration({ 'dfs.ha.fencing.methods': 'sshfence\nshell(x)' })
  const answered = new AbortController()
  const runCount = deadHost.runs.length
  const fenced = NodeFencer.create(conf, fencingRuntime(deadHost)).fence(NN1, {
    signal: never(),
    answersAgain: answered.signal,
  })
  await expect.poll(() => deadHost.runs.length).toBeGreaterThan(runCount)
  answered.abort('standby')
  const { ok, attempts } = await fenced
  expect([ok, attempts.map(({ method }) => method)]).toEqual([false, ['sshfence']])
  expect(attempts[0]?.cause).toMatch(/^canceled, because the NameNode answers again/)
})
