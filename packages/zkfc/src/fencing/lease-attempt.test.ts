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
    return Promise.resolve({ ok, cause: ok ? 'frozen' : 'no promise', output: '', timedOut: false })
  },
})

async function fence(methods, promise) {
  const conf = configuration({ 'dfs.ha.fencing.methods': methods })
  const fencer = NodeFencer.create(conf, fencingRuntime(deadHost))
  const { ok, attempts } = await fencer.fence(NN1, { signal: never(), lease: promise })
  return [ok, attempts.map(({ method }) => method)]
}

test.each([
  [
    'it counts in place of sshfence, which waits for the host',
    'sshfence',
    true,
    ['sshfence', 'lease'],
  ],
  [
    'a script behind sshfence still runs',
    'sshfence\nshell(x)',
    true,
    ['sshfence', 'shell(x)', 'lease'],
  ],
  ['a script alone has failed first', 'shell(x)', true, ['shell(x)', 'lease']],
  ['no method at all is enough', '', true, ['lease']],
])('%s', async (_, methods, ok, order) => {
  expect(await fence(methods, lease(true))).toEqual([ok, order])
})

test('without a promise all is as before', async () => {
  expect(await fence('shell(x)', lease(false))).toEqual([false, ['shell(x)', 'lease']])
})

test('always-fail.sh leaves it to people', async () => {
  const promise = lease(true)
  const path = '/usr/lib/baton/always-fail.sh'
  expect(await fence(`shell(${path})`, promise)).toEqual([false, [`shell(${path})`]])
  expect(promise.calls).toBe(0)
})
