import { afterEach, describe, expect, test } from 'vitest'
import { createNodeRuntime } from '@baton/runtime/node'
import type { Address, CloseCause, Connection } from '@baton/runtime'
import { freePorts } from '@baton/runtime/node/free-ports'
import { implement, implementRead, IpcClient, IpcServer, ServiceException } from './index.ts'
import { encodeJournaledEdits, HAServiceProtocol, QJournalProtocol } from '../protocol/index.ts'

const runtime = createNodeRuntime()
const closers: (() => unknown)[] = []
afterEach(async () => {
  for (const close of closers.splice(0).reverse()) await close()
})

async function server(): Promise<Address> {
  const server = new IpcServer(runtime, { address: { host: '127.0.0.1', port: 0 } })
  server.register(HAServiceProtocol.name, {
    getServiceStatus: implement(HAServiceProtocol.getServiceStatus, () => ({
      state: 'standby' as const,
      readyToBecomeActive: true,
    })),
    monitorHealth: implement(HAServiceProtocol.monitorHealth, () => {
      throw new ServiceException('org.apache.hadoop.ha.HealthCheckFailedException', 'no space')
    }),
  })
  closers.push(() => server.close())
  return server.listen()
}

function client(): IpcClient {
  const client = new IpcClient(runtime, { user: 'hdfs' })
  closers.push(() => client.close())
  return client
}

describe('client and server of Hadoop RPC over real sockets', () => {
  test("the client receives a handler's response, or the Java class name of the error that the handler threw", async () => {
    const address = await server()
    const caller = client()
    const options = { rpcTimeoutMs: 60_000 }
    expect(await caller.call(address, HAServiceProtocol.getServiceStatus, {}, options)).toEqual({
      state: 'standby',
      readyToBecomeActive: true,
    })
    await expect(
      caller.call(address, HAServiceProtocol.monitorHealth, {}, options),
    ).rejects.toMatchObject({
      className: 'org.apache.hadoop.ha.HealthCheckFailedException',
      message: 'no space',
      errorDetail: 1,
      fatal: false,
    })
  })

  test("a request far above the server's size limit gets an error that names the limit", async () => {
    const address = await server()
    const caller = client()
    const { getServiceStatus } = HAServiceProtocol
    await caller.call(address, getServiceStatus, {}, { rpcTimeoutMs: 60_000 })
    // The server's limit is 4 MiB.
    const options = { rpcTimeoutMs: 60_000, callerContext: 'x'.repeat(20_000_000) }
    await expect(caller.call(address, getServiceStatus, {}, options)).rejects.toMatchObject({
      fatal: true,
      message: expect.stringMatching(
        /^a request has \d+ bytes, and ipc\.maximum\.data\.length allows/,
      ),
    })
  })

  test.each([100, 400_000])('an answer in 30 pieces of %i bytes arrives whole', async bytes => {
    const pieces = Array.from({ length: 30 }, (_, at) => Buffer.alloc(bytes, at))
    const { name, getJournaledEdits } = QJournalProtocol
    const journalNode = new IpcServer(runtime, { address: { host: '127.0.0.1', port: 0 } })
    closers.push(() => journalNode.close())
    const read = implementRead(getJournaledEdits, async () => encodeJournaledEdits(30, pieces))
    journalNode.register(name, { getJournaledEdits: read })
    const request = { jid: { identifier: 'ns' }, sinceTxId: 1, maxTxns: 30 }
    const address = await journalNode.listen()
    const answer = await client().call(address, getJournaledEdits, request, {
      rpcTimeoutMs: 60_000,
    })
    expect(Buffer.concat(pieces).equals(answer.editLog)).toBe(true)
  })

  test('the client notices immediately when the server disconnects, and fails the pending call', async () => {
    const links: Connection[] = []
    const listener = await runtime.network.listen({ host: '127.0.0.1', port: 0 }, link => {
      link.onData = () => {}
      links.push(link)
    })
    closers.push(() => listener.close())
    const caller = client()
    for (const [end, kind] of [
      [(link: Connection) => link.close(), 'end'],
      [(link: Connection) => link.destroy(), 'reset'],
    ] as const) {
      const options = { connectTimeoutMs: 60_000 }
      const connection = await caller.open(listener.address, HAServiceProtocol.name, options)
      const ended = new Promise<CloseCause>(resolve => {
        connection.onClose = resolve
      })
      const { monitorHealth } = HAServiceProtocol
      const call = connection.call(monitorHealth, {}, { rpcTimeoutMs: 60_000 })
      call.catch(() => {})
      while (links.length === 0) await new Promise(setImmediate)
      for (const link of links.splice(0)) end(link)
      expect((await ended).kind).toBe(kind)
      await expect(call).rejects.toMatchObject({ code: kind === 'end' ? 'closed' : 'reset' })
    }
  })

  test('a call to a closed port fails immediately with the code "refused"', async () => {
    const [port] = await freePorts(1)
    const address = { host: '127.0.0.1', port }
    await expect(
      client().call(address, HAServiceProtocol.monitorHealth, {}, { rpcTimeoutMs: 0 }),
    ).rejects.toMatchObject({ code: 'refused', address })
  })
})
