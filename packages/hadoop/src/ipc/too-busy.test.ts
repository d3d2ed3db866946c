import { expect, test } from 'vitest'
import { silentLogger } from '@baton/runtime'
import { FakeLink, ManualClock, settled } from '../../test/ipc/fake-link.ts'
import { HAServiceProtocol } from '../protocol/index.ts'
import { IpcClient, isTooBusy, RemoteException } from './index.ts'
import { STATUS_ERROR, STATUS_FATAL } from './rpc-constants.ts'
import { encodeError } from './rpc-messages.ts'

const RETRIABLE = 'org.apache.hadoop.ipc.RetriableException'

test.each([
  [true, RETRIABLE, 'Server too busy'],
  [true, RETRIABLE, 'Server too busy - disconnecting'],
  [true, RETRIABLE, 'Server is too busy.'],
  [true, 'org.apache.hadoop.ipc.StandbyException', 'Server too busy - disconnect and failover'],
  [false, RETRIABLE, 'NameNode still not started'],
  [false, 'java.io.IOException', 'cedeActive failed: Server too busy'],
])('it is %s that "%s: %s" is a rejection for overload', (expected, className, message) => {
  expect(isTooBusy(new RemoteException(className, message, {}))).toBe(expected)
})

/** Starts a call. `reject` answers its latest attempt, and then lets `thenMs` pass. */
function start(how, options) {
  const [clock, links] = [new ManualClock(), []]
  const network = { connect: async () => links[links.push(new FakeLink()) - 1] }
  const random = { bytes: count => new Uint8Array(count) }
  const client = new IpcClient({ clock, random, network, logger: silentLogger }, { user: 'hdfs' })
  const called = client[how]({ host: 'nn1', port: 1 }, HAServiceProtocol.monitorHealth, {}, options)
  let callId = 0
  const reject = async (status, thenMs, message = 'Server too busy') => {
    await settled()
    const call = { callId: callId++, clientId: new Uint8Array(16), retryCount: 0 }
    links.at(-1).onData(encodeError(call, status, { className: RETRIABLE, message, detail: 4 }))
    await settled()
    clock.advance(thenMs)
    await settled()
  }
  return { clock, links, reject, failure: called.catch(error => error) }
}

test.each(['call', 'poll'])('a rejected %s is repeated until its limit', async how => {
  const { links, reject, failure } = start(how, { rpcTimeoutMs: 600 })
  await reject(STATUS_ERROR, 250)
  await reject(STATUS_FATAL, 250)
  await reject(STATUS_FATAL, 100)
  expect(await failure).toMatchObject({ code: 'timeout' })
  expect(isTooBusy(await failure)).toBe(true)
  expect(links).toHaveLength(2)
})

test('a call that is admitted late gets only the rest of its time', async () => {
  const { clock, reject, failure } = start('call', { rpcTimeoutMs: 600 })
  await reject(STATUS_FATAL, 250)
  clock.advance(350)
  expect(await failure).toMatchObject({ code: 'timeout' })
  expect(isTooBusy(await failure)).toBe(false)
})

test('a call without a limit is repeated until it gets another answer', async () => {
  const { reject, failure } = start('call', { rpcTimeoutMs: 0 })
  await reject(STATUS_FATAL, 3_600_000)
  await reject(STATUS_ERROR, 0, 'NameNode still not started')
  expect((await failure).message).toBe('NameNode still not started')
})

test('a call that is aborted between two attempts is not sent again', async () => {
  const abort = new AbortController()
  const { links, reject, failure } = start('call', { rpcTimeoutMs: 0, signal: abort.signal })
  await reject(STATUS_FATAL, 249)
  abort.abort()
  expect(await failure).toMatchObject({ code: 'aborted' })
  expect(links).toHaveLength(1)
})
