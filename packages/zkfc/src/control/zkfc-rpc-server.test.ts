import { IpcClient, ServiceException, ZKFCProtocol } from '@baton/hadoop'
import { silentLogger } from '@baton/runtime'
import { createNodeRuntime } from '@baton/runtime/node'
import { expect, test } from 'vitest'
import { ZkfcRpcServer } from './zkfc-rpc-server.ts'

test("repeatedly refused RPC requests do not flood the controller's event history", async () => {
  const runtime = { ...createNodeRuntime(), logger: silentLogger }
  const callers = []
  const server = new ZkfcRpcServer({
    runtime,
    address: { host: '127.0.0.1', port: 0 },
    access: { check: () => Promise.reject(new ServiceException('x', 'not you')) },
    events: { send: ({ caller }) => void callers.push(caller) },
  })
  const address = await server.listen()
  const client = new IpcClient(runtime, { user: 'joe'.repeat(1_000) })
  for (let count = 0; count < 12; count++) {
    const call = client.call(address, ZKFCProtocol.gracefulFailover, {}, { rpcTimeoutMs: 0 })
    await expect(call).rejects.toThrow('not you')
  }
  await client.close()
  await server.close()
  expect(callers).toHaveLength(10)
  expect(callers[0]).toMatch(/^(joe){33}j at 127\.0\.0\.1:\d+$/)
})
