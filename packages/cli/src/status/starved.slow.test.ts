import { expect, onTestFinished, test } from 'vitest'
import { freePorts } from '@baton/runtime/node/free-ports'
import { createNodeRuntime } from '@baton/runtime/node'
import { startServer } from '../../test/running-server.ts'
import { run } from '../../test/test-io.ts'

test('a status that gets no processor time for longer than its time limits blames no daemon', async () => {
  const server = await startServer()
  onTestFinished(() => server.stop())
  const ports = await freePorts(6)
  const entries = [
    ...['dfs.nameservices=ns', 'dfs.ha.namenodes.ns=a,b', `ha.zookeeper.quorum=${server.address}`],
    ...['dfs.ha.automatic-failover.enabled=true', 'dfs.ha.fencing.methods=shell(/bin/true)'],
    ...['a', 'b'].flatMap(id => [
      `dfs.namenode.rpc-address.ns.${id}=127.0.0.1:${ports.pop()}`,
      `dfs.namenode.http-address.ns.${id}=127.0.0.1:${ports.pop()}`,
      `dfs.ha.zkfc.port.ns.${id}=${ports.pop()}`,
    ]),
  ]
  const runtime = createNodeRuntime()
  const connect = runtime.network.connect.bind(runtime.network)
  let stallCount = 1
  runtime.network.connect = (address, options) => {
    const stall = () => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 2_500)
    if (stallCount-- > 0) setImmediate(stall)
    return connect(address, options)
  }
  const words = [...entries.flatMap(entry => ['-D', entry]), 'status', '--json']
  const { stdout } = await run(words, { io: { runtime: async () => runtime } })
  const [{ coordinationServers, nameNodes, findings }] = JSON.parse(stdout).nameservices
  expect(coordinationServers).toMatchObject([{ mode: 'standalone' }])
  expect(nameNodes).toMatchObject([{ refusesConnections: true }, { refusesConnections: true }])
  expect(JSON.stringify(findings)).not.toContain('no answer')
})
