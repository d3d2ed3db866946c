import { expect, test } from 'vitest'
import { IpcError } from '../ipc/index.ts'
import { ClientProbe } from './client-probe.ts'

test.each([
  [7, 'its own host', true],
  [60, 'another host', false],
])('a JVM that stands still for an hour gets %d calls from %s', async (expected, _, isLocal) => {
  const address = { host: 'nn1', port: 8020 }
  let [nowMs, callCount] = [0, 0]
  const call = async (_method, _request, { rpcTimeoutMs }) => {
    callCount += 1
    nowMs += rpcTimeoutMs
    throw new IpcError('timeout', address, '')
  }
  const clock = { now: () => nowMs }
  const ipc = { open: async () => ({ call, close() {} }) }
  const probe = new ClientProbe({ ipc, clock, address, isLocal })
  while (clock.now() < 3_600_000) await probe.call()
  expect([callCount, probe.wait.sinceMs]).toEqual([expected, 0])
})
