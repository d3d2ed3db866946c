/**
 * Queries the running daemons at the addresses in a host's configuration. `baton check` then
 * compares their answers with the configuration files.
 */
import { askWord, parseConnectString, withTls, ZooKeeper, ZooKeeperError } from '@baton/client'
import { readElectionConfig, type NameserviceWatch } from '@baton/diagnosis/status'
import { isKerberosOn, requireOffered } from '@baton/hadoop'
import {
  batonCmd,
  formatAddress,
  parentDirectory,
  type Address,
  type Runtime,
} from '@baton/runtime'
import { withTicketLogin, zooKeeperAccess } from '@baton/zkfc'
import type { ZkfcConfig } from '@baton/zkfc'
import { LogQuoter } from '@baton/host/logs/log-quoter'
import { read } from '@baton/host/access/readable-files'
import { resolveHosts } from '@baton/host/resources/resolve-hosts'
import {
  nameNodesOf,
  parseServerLine,
  type Running,
  type RunningServer,
  type Site,
} from '@baton/diagnosis/check'
import { askClocks } from '@baton/diagnosis/node/ask-clocks'
import type { Login } from '../shared/cluster/command-login.ts'
import type { CliIo } from '../shared/io/cli-io.ts'
import { queryStatuses, withWatches } from '../shared/cluster/watches.ts'
import { askForOpenZnodes } from './open-znodes.ts'

const ANSWER_WITHIN_MS = 2_000

/**
 * Queries all daemons in parallel. Rejects with `ConfigurationError` if their addresses are not
 * configured, and with `GssError` if this host cannot use Kerberos.
 */
export async function askRunning(io: CliIo, site: Site): Promise<Running> {
  const { conf } = site
  requireOffered(conf, ['rpc'])
  const runtime = await io.runtime()
  const [node] = nameNodesOf(conf)
  const config = node && (await readElectionConfig(node.conf, node.nameserviceId, runtime))
  const servers = config === undefined ? [] : parseConnectString(config.quorum).servers
  const ask = (watches: readonly NameserviceWatch[], { credential }: Login) =>
    Promise.all([
      queryStatuses(watches, { isPatient: true, mayDump: false }).then(found =>
        new LogQuoter(io, conf).quoteAll(watches, found),
      ),
      Promise.all(servers.map(address => askServer(withTls(runtime, config?.tls), address))),
      askClocks(runtime, conf, credential),
      config &&
        listNameservices(
          runtime,
          isKerberosOn(conf) ? withTicketLogin(config, credential) : config,
        ),
      isKerberosOn(conf) ? askForOpenZnodes(runtime, conf, credential) : [],
    ])
  const answers = await withWatches(io, conf, undefined, ask, { command: batonCmd('check') })
  const [statuses, running, clocks, nameservices, openZnodes] = answers
  const lines = running.flat().flatMap(({ values }) => [...values].map(line => line.join('=')))
  const hosts = lines.map(line => parseServerLine(line).host).filter(host => host !== '')
  return {
    addresses: await resolveHosts(runtime, hosts),
    site,
    statuses,
    servers: running.flat(),
    ...clocks,
    nameservices,
    openZnodes,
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

/** Lists the nameservices that have a znode. Returns undefined if the servers do not tell. */
async function listNameservices(
  runtime: Runtime,
  config: ZkfcConfig,
): Promise<readonly string[] | undefined> {
  const zookeeper = new ZooKeeper({ runtime, ...zooKeeperAccess(config) })
  try {
    const above = parentDirectory(config.parentPath)
    return (await zookeeper.getChildren(above, { timeoutMs: ANSWER_WITHIN_MS })).children
  } catch (error) {
    // The status reports a missing, protected or unreachable znode.
    if (error instanceof ZooKeeperError) return undefined
    throw error
  } finally {
    await zookeeper.close()
  }
}
