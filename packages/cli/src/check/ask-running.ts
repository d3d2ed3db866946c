/**
 * Queries the running daemons at the addresses in a host's configuration. `baton check` then
 * compares their answers with the configuration files.
 */
import { askWord, parseConnectString, withTls, ZooKeeper, ZooKeeperError } from '@baton/client'
import { decodeActiveNodeInfo, isKerberosOn, requireOffered } from '@baton/hadoop'
import { formatAddress, parentDirectory, type Address, type Runtime } from '@baton/runtime'
import { readZkfcConfig, withTicketLogin, zooKeeperAccess } from '@baton/zkfc'
import type { ZkfcConfig } from '@baton/zkfc'
import type { CliIo } from '../shared/io/cli-io.ts'
import { read } from '../shared/io/readable-files.ts'
import { queryStatuses, withWatches } from '../status/watches.ts'
import { askClocks } from './ask-clocks.ts'
import { resolveHosts } from './resolve-hosts.ts'
import {
  nameNodesOf,
  nameservicesOf,
  parseServerLine,
  type NamedNode,
  type Running,
  type RunningServer,
  type Site,
} from '@baton/diagnosis/check'

const ANSWER_WITHIN_MS = 2_000
const ELECTION = ['ActiveStandbyElectorLock', 'ActiveBreadCrumb']

/**
 * Queries all daemons in parallel. Rejects with `ConfigurationError` if their addresses are not
 * configured, and with `GssError` if Kerberos is enabled and the user has no ticket.
 */
export async function askRunning(io: CliIo, site: Site): Promise<Running> {
  const { conf } = site
  requireOffered(conf, ['rpc'])
  const runtime = await io.runtime()
  const [node] = nameNodesOf(conf)
  const config = node && (await readZkfcConfig(node.conf, node.nameserviceId, runtime))
  const servers = config === undefined ? [] : parseConnectString(config.quorum).servers
  const [statuses, running, clocks, znodes] = await Promise.all([
    withWatches(io, conf, undefined, queryStatuses),
    Promise.all(servers.map(address => askServer(withTls(runtime, config?.tls), address))),
    askClocks(runtime, conf),
    config &&
      askZnodes(
        runtime,
        isKerberosOn(conf) ? withTicketLogin(config) : config,
        nameservicesOf(conf),
      ),
  ])
  const lines = running.flat().flatMap(({ values }) => [...values].map(line => line.join('=')))
  const hosts = lines.map(line => parseServerLine(line).host).filter(host => host !== '')
  return {
    addresses: await resolveHosts(runtime, hosts),
    site,
    statuses,
    servers: running.flat(),
    ...clocks,
    nameservices: znodes?.nameservices,
    namedNodes: znodes?.namedNodes ?? [],
    log4j: await read(`${site.directory}/log4j.properties`),
  }
}

/**
 * Reads a ZooKeeper server's settings with the four-letter command `conf`. Returns an empty list if
 * the server gives no such answer, for example because `conf` is not in its whitelist.
 */
async function askServer(runtime: Runtime, address: Address): Promise<readonly RunningServer[]> {
  const answer = await askWord(runtime, address, 'conf')
  if (answer.kind !== 'text') return []
  const values = new Map(
    answer.text.split('\n').flatMap(line => {
      const [, key, value = ''] = /^([\w.]+)=(.*)$/.exec(line) ?? []
      return key === undefined ? [] : [[key, value]]
    }),
  )
  return values.has('serverId') ? [{ address: formatAddress(address), values }] : []
}

async function askZnodes(
  runtime: Runtime,
  config: ZkfcConfig,
  nameservices: readonly string[],
): Promise<Pick<Running, 'nameservices' | 'namedNodes'>> {
  const above = parentDirectory(config.parentPath)
  const limits = { timeoutMs: ANSWER_WITHIN_MS }
  const zookeeper = new ZooKeeper({ runtime, ...zooKeeperAccess(config) })
  try {
    const { children } = await zookeeper.getChildren(above, limits)
    const paths = nameservices.flatMap(id => ELECTION.map(name => `${above}/${id}/${name}`))
    const named = paths.map(async (znode): Promise<readonly NamedNode[]> => {
      const found = await zookeeper.getData(znode, limits).catch(ignoreZooKeeperError)
      return !found?.data ? [] : [{ znode, ...decodeActiveNodeInfo(found.data) }]
    })
    return { nameservices: children, namedNodes: (await Promise.all(named)).flat() }
  } catch (error) {
    ignoreZooKeeperError(error)
    return { nameservices: undefined, namedNodes: [] }
  } finally {
    await zookeeper.close()
  }
}

/**
 * Ignores a ZooKeeper error and rethrows any other error. A missing, protected or unreachable znode
 * does not show a mistake in the configuration files, so `baton check` does not report it here.
 */
function ignoreZooKeeperError(error: unknown): undefined {
  if (!(error instanceof ZooKeeperError)) throw error
}
