import { once } from 'node:events'
import { createServer } from 'node:http'
import { ZooKeeper } from '@baton/client'
import {
  CONTROL_PROTOCOL,
  encodeActiveNodeInfo,
  IpcServer,
  QJournalProtocol,
  ServiceException,
} from '@baton/hadoop'
import { createNodeRuntime } from '@baton/runtime/node'
import { onTestFinished } from 'vitest'
import { ScriptedCluster, type ScriptedNode } from '../haadmin/scripted-cluster.ts'
import { run } from '../test-io.ts'

const AUTHORIZATION = 'org.apache.hadoop.security.authorize.AuthorizationException'
const PATIENCE_MS = 300_000
let siteCount = 0

/**
 * Starts what a switchover sees of Hadoop's own daemons under service authorization, with nn1 active.
 * The JournalNode admits no command. `quorum` is the address of a coordination server.
 */
export async function startScriptedSite(quorum: string) {
  const cluster = await ScriptedCluster.start()
  onTestFinished(() => cluster.stop())
  const { nn1, nn2 } = cluster
  const unknown = new ServiceException(AUTHORIZATION, `Unknown protocol: ${CONTROL_PROTOCOL}`)
  for (const node of [nn1, nn2]) node.failures.set(CONTROL_PROTOCOL, unknown)
  nn2.onGracefulFailover = () => {
    nn1.state = 'standby'
    nn2.state = 'active'
  }
  const web = { nn1: await startWebPort(), nn2: await startWebPort() }
  const argv = cluster.argv(true, {
    'ha.zookeeper.quorum': quorum,
    'ha.zookeeper.parent-znode': await takeLock(quorum, nn1),
    'dfs.ha.fencing.methods': 'shell(/bin/true)',
    'dfs.namenode.http-address.mycluster.nn1': web.nn1.address,
    'dfs.namenode.http-address.mycluster.nn2': web.nn2.address,
    'dfs.namenode.shared.edits.dir': `qjournal://${await startJournalNode()}/mycluster`,
  })
  const baton = (args: readonly string[], processUser = 'alice', io = {}) =>
    run([...argv, ...args], {
      io: { processUser, runtime: async () => createSiteRuntime(), ...io },
    })
  return { nn1, nn2, web, baton }
}

/**
 * Returns a runtime in which a switchover repeats its checks at once, and waits for every answer of
 * a web port. On a busy machine, a late answer would otherwise count as an unknown fact.
 */
function createSiteRuntime() {
  const runtime = createNodeRuntime()
  const after = runtime.clock.after.bind(runtime.clock)
  const clock = Object.create(runtime.clock)
  // Some time limits have the same length as the pause, so only the caller tells them apart.
  clock.after = (delayMs, task) => {
    const { stack } = new Error('the caller')
    if (/\bsleep .*\n.*run-preflight/.test(stack)) return after(0, task)
    return after(/\brequestHttp /.test(stack) ? PATIENCE_MS : delayMs, task)
  }
  const connect = runtime.network.connect.bind(runtime.network)
  runtime.network.connect = (address, options) =>
    connect(address, { ...options, timeoutMs: PATIENCE_MS })
  return { ...runtime, clock }
}

/** Returns the parent znode. */
async function takeLock(connectString: string, node: ScriptedNode): Promise<string> {
  const zookeeper = new ZooKeeper({ runtime: createNodeRuntime(), connectString })
  onTestFinished(() => zookeeper.close())
  const parent = `/site-${++siteCount}`
  const data = encodeActiveNodeInfo({
    nameserviceId: 'mycluster',
    namenodeId: node.id,
    hostname: node.address.host,
    port: node.address.port,
    zkfcPort: node.zkfcAddress.port,
  })
  await Promise.all([
    zookeeper.create(parent, ''),
    zookeeper.create(`${parent}/mycluster`, ''),
    zookeeper.create(`${parent}/mycluster/ActiveBreadCrumb`, data),
    zookeeper.create(`${parent}/mycluster/ActiveStandbyElectorLock`, data, { mode: 'ephemeral' }),
  ])
  return parent
}

/** A test changes the answers through `attributes`, which all beans share, and through `keys`. */
async function startWebPort() {
  const attributes = {
    Version: '3.4.3, r1',
    Safemode: '',
    JournalTransactionInfo: '{"LastAppliedOrWrittenTxId":"7"}',
    NameJournalStatus: '[{"stream":"Writing segment beginning at txid 1"}]',
  }
  const keys = { 'dfs.permissions.enabled': 'true', 'dfs.ha.automatic-failover.enabled': 'true' }
  const server = createServer((_, response) => {
    const properties = Object.entries(keys).map(([key, value]) => ({ key, value }))
    response.end(JSON.stringify({ beans: [attributes], properties }))
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => void server.close())
  return { address: `127.0.0.1:${server.address().port}`, attributes, keys }
}

async function startJournalNode(): Promise<string> {
  const server = new IpcServer(createNodeRuntime(), {
    address: { host: '127.0.0.1', port: 0 },
    authorize: async (protocol, { user }) => {
      throw new ServiceException(AUTHORIZATION, `User ${user} is not authorized for ${protocol}`)
    },
  })
  server.register(QJournalProtocol.name, {})
  onTestFinished(() => server.close())
  return `127.0.0.1:${(await server.listen()).port}`
}
