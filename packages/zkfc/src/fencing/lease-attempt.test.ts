import { expect, test } from 'vitest'
import {
  configuration,
  FakeExec,
  fencingRuntime,
  never,
  NN1,
} from '../../test/fencing/fake-exec.ts'
import { NodeFencer } from './index.ts'

/** Simulates ssh to a dead host: it runs until it is canceled. Every other command fails. */
const deadHost = new FakeExec(({ command, options }) => {
  if (command[0] !== 'ssh') return { exitCode: 1 }
  return new Promise(resolve => {
    options.signal?.addEventListener('abort', () => resolve({ exitCode: 255 }))
  })
})

const lease = ok => ({
  calls: 0,
  tryFence() {
    this.calls += 1
    return Promise.resolve({
      ok,
      cause: ok ? 'frozen' : 'no lease',
      output: '',
      timedOut: false,
    })
  },
})

async function fence(methods, fenceByLease) {
  const conf = configuration({ 'dfs.ha.fencing.methods': methods })
  const fencer = NodeFencer.create(conf, fencingRuntime(deadHost))
  const { ok, attempts } = await fencer.fence(NN1, { signal: never(), lease: fenceByLease })
  return [ok, attempts.map(({ method }) => method)]
}

test.each([
  [
    'the lease replaces an sshfence that is waiting for a dead host',
    'sshfence',
    true,
    ['sshfence', 'lease'],
  ],
  [
    'a script after sshfence still runs before the lease counts',
    'sshfence\nshell(x)',
    true,
    ['sshfence', 'shell(x)', 'lease'],
  ],
  ['the lease counts after the only script has failed', 'shell(x)', true, ['shell(x)', 'lease']],
  ['the lease is enough without any method', '', true, ['lease']],
])('%s', async (_, methods, ok, order) => {
  expect(await fence(methods, lease(true))).toEqual([ok, order])
})

test('fencing fails if all methods fail and there is no lease', async () => {
  expect(await fence('shell(x)', lease(false))).toEqual([false, ['shell(x)', 'lease']])
})

test('the lease is not used if always-fail.sh is configured', async () => {
  const fenceByLease = lease(true)
  const path = '/usr/lib/baton/always-fail.sh'
  expect(await fence(`shell(${path})`, fenceByLease)).toEqual([false, [`shell(${path})`]])
  expect(fenceByLease.calls).toBe(0)
})
