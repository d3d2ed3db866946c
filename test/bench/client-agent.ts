/** Measures what `baton client-agent` costs on a host with many connections to a NameNode. */
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { ClientProtocol, implement, IpcServer } from '@baton/hadoop'
import { createNodeRuntime } from '@baton/runtime/node'
import { Teardown, until } from '../support/child.ts'
import { startClientAgent } from '../support/client-agent.ts'
import { NamespaceFabric } from '../support/namespace-fabric.ts'
import { temporaryDirectory } from '../support/paths.ts'
import { writeSite } from '../support/site.ts'

export const SOCKET_COUNTS = ['0', '10', '500'] as const
const WARM_UP_MS = 30_000
const MEASURED_MS = 60_000

export async function benchClientAgent({ only }: { only: readonly string[] }): Promise<string> {
  const teardown = new Teardown()
  try {
    const counts = only.length === 0 ? SOCKET_COUNTS : only
    const rows = await Promise.all(counts.map(count => measure(teardown, Number(count))))
    const head = ['sockets to the NameNode | share of a core | requests a second | memory']
    return [...head, '--- | --- | --- | ---', ...rows].map(row => `| ${row} |`).join('\n')
  } finally {
    await teardown.run()
  }
}

/** The agent and the application share a network namespace. The NameNodes are stand-ins. */
async function measure(teardown: Teardown, socketCount: number): Promise<string> {
  const { path, remove } = temporaryDirectory('client-agent')
  teardown.add(remove)
  const fabric = await NamespaceFabric.create(1)
  teardown.add(() => fabric.close())
  let requestCount = 0
  const startNameNode = (state: 'active' | 'standby') => {
    const address = { host: fabric.ownHost, port: 0 }
    const server = new IpcServer(createNodeRuntime(), { address, handshakeTimeoutMs: 600_000 })
    const answer = implement(ClientProtocol.getHAServiceState, () => (requestCount++, state))
    server.register(ClientProtocol.name, { getHAServiceState: answer })
    teardown.add(() => server.close())
    return server.listen()
  }
  const [nn1, nn2] = [await startNameNode('active'), await startNameNode('standby')]
  const hdfs = {
    'dfs.namenode.rpc-address.mycluster.nn1': `${nn1.host}:${nn1.port}`,
    'dfs.namenode.rpc-address.mycluster.nn2': `${nn2.host}:${nn2.port}`,
  }
  writeSite(path, { core: {}, hdfs })
  const onHost = (command: readonly string[]) => fabric.command(1, command)
  const script = `const all = Array.from({ length: ${socketCount} }, () => net.connect(${JSON.stringify(nn1)}))
    Promise.all(all.map(each => events.once(each, 'connect'))).then(() => console.log('connected'))`
  const command = onHost([process.execPath, '-e', script])
  const application = teardown.start({ name: 'sockets', command, logFile: join(path, 'log') })
  await until('the application has connected', () => application.log.includes('connected'))
  const agent = await startClientAgent(teardown, { onHost, configuration: path, logs: path })
  await sleep(WARM_UP_MS)
  const [cpuBeforeMs, requestsBefore] = [agent.cpuMs(), requestCount]
  await sleep(MEASURED_MS)
  const share = (100 * (agent.cpuMs() - cpuBeforeMs)) / MEASURED_MS
  const rate = (1000 * (requestCount - requestsBefore)) / MEASURED_MS
  const megabytes = Math.round(agent.residentBytes() / 1e6)
  return `${socketCount} | ${share.toFixed(2)} % | ${rate.toFixed(2)} | ${megabytes} MB`
}
