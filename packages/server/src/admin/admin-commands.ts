/**
 * The table of the AdminServer's commands (ZooKeeper 3.9 `Commands`). Each row has the names of a
 * command, the primary name first, and a function that builds the response with ZooKeeper's fields.
 */
import { formatAddress, type Disk } from '@baton/runtime'
import type { ServerConfig } from '../config/config.ts'
import { interestOps } from '../clients/four-letter-words/connection-texts.ts'
import { computeTreeDigest } from '../clients/four-letter-words/digest-listing.ts'
import type { WordSource } from '../clients/four-letter-words/four-letter-words.ts'
import { monitorValues } from '../metrics/monitor-values.ts'
import type { ServerCnxn } from '../clients/connections/server-cnxn.ts'
import type { ServerStatus } from '../metrics/server-status.ts'
import { CnxnStatistics, type Sizes } from '../metrics/statistics.ts'
import {
  pathsBySession,
  sessionsByPath,
  type Gathering,
} from '../clients/four-letter-words/watch-listing.ts'
import { shortNameOf } from '../core/requests/operations.ts'
import { counterOf, epochOf, formatZxid } from '../core/tree/zxid.ts'
import { dataDirectories, listDataFiles } from '../storage/files/data-files.ts'
import type { Json } from './json-text.ts'
import type { PeerView } from './peer-view.ts'

/** The state of a running server that the commands can read. */
export interface ServerView extends WordSource {
  /** The state of this server in its ensemble, or undefined for a standalone server. */
  readonly peer: PeerView | undefined
}

export interface AdminSource extends ServerView {
  readonly config: ServerConfig
  /** The text of zoo.cfg when the server started, with secrets masked. */
  readonly initialConfiguration: string
  readonly disk: Disk
}

export type Fields = Readonly<Record<string, Json>>
export type AdminAnswer = Fields | Gathering<Fields> | Promise<Fields>

export interface AdminCommand {
  readonly names: readonly string[]
  /** True if the AdminServer refuses this command while the server is not serving clients. */
  readonly needsServing: boolean
  readonly answer: (source: AdminSource, query: URLSearchParams) => AdminAnswer
}

function serving(names: string, answer: AdminCommand['answer']): AdminCommand {
  return { names: names.split(' '), needsServing: true, answer }
}

function always(names: string, answer: AdminCommand['answer']): AdminCommand {
  return { names: names.split(' '), needsServing: false, answer }
}

export const ADMIN_COMMANDS: readonly AdminCommand[] = [
  serving('configuration conf config', ({ config, status }) => configuration(config, status)),
  serving('connection_stat_reset crst', ({ cnxns }) => {
    for (const cnxn of cnxns) cnxn.statistics = new CnxnStatistics()
    return {}
  }),
  serving('connections cons', ({ cnxns }) => connections(cnxns, connection)),
  serving('dirs', ({ status: { directories } }) => ({
    datadir_size: directories.dataBytes,
    logdir_size: directories.logBytes,
  })),
  serving('dump', dump),
  always('environment env envi', ({ status, facts }) => ({
    'zookeeper.version': status.version,
    ...Object.fromEntries(facts.environment()),
  })),
  always('get_trace_mask gtmk', ({ trace }) => ({ tracemask: trace.mask })),
  serving('hash', hash),
  serving('initial_configuration icfg', ({ initialConfiguration }) => ({
    initial_configuration: initialConfiguration,
  })),
  serving('is_read_only isro', ({ status }) => ({ read_only: isReadOnly(status) })),
  serving('last_snapshot lsnp', lastSnapshot),
  serving('leader lead', ({ peer, status }) =>
    peer === undefined
      ? { error: 'server is not initialized' }
      : {
          is_leader: status.serverState === 'leader',
          leader_id: peer.leader?.sid ?? -1,
          leader_ip: peer.leader?.host ?? '',
        },
  ),
  always('monitor mntr', ({ status }) =>
    Object.fromEntries(monitorValues(status).map(({ name, value }) => [name, rounded(value)])),
  ),
  serving('observer_connection_stat_reset orst', () => ({})),
  serving('observers obsr', ({ peer }) => {
    const observers = peer?.observers ?? []
    return { synced_observers: observers.length, observers }
  }),
  serving('ruok', () => ({})),
  serving('server_stats srvr', ({ status }) => serverStats(status)),
  always('set_trace_mask stmk', setTraceMask),
  serving('stat_reset srst', ({ status }) => {
    status.metrics.reset()
    return {}
  }),
  serving('stats stat', ({ status, cnxns }) => ({
    ...serverStats(status),
    ...connections(cnxns, briefly),
  })),
  always('system_properties sysp', ({ facts }) => Object.fromEntries(facts.environment())),
  serving('voting_view', ({ peer }) => ({ current_config: peer?.voters ?? {} })),
  serving('watch_summary wchs', ({ tree: { dataWatches } }) => ({
    num_connections: dataWatches.watcherCount,
    num_paths: dataWatches.pathCount,
    num_total_watches: dataWatches.size,
  })),
  serving('watches wchc', function* ({ tree }) {
    return { session_id_to_watched_paths: signed(yield* pathsBySession(tree)) }
  }),
  serving('watches_by_path wchp', function* ({ tree }) {
    const found = yield* sessionsByPath(tree)
    return { path_to_session_ids: new Map([...found].map(([path, ids]) => [path, ids.map(long)])) }
  }),
  always('zabstate', ({ peer, status }) =>
    peer === undefined ? { voting: false, zabstate: '' } : zabState(peer, status),
  ),
]

/** Converts a session id to a signed 64-bit value, as Java prints it. */
function long(id: bigint): bigint {
  return BigInt.asIntN(64, id)
}

function signed<T>(bySession: ReadonlyMap<bigint, T>): Map<bigint, T> {
  return new Map([...bySession].map(([id, value]) => [long(id), value]))
}

/** Rounds a number to four decimal places, as ZooKeeper does for averages. */
function rounded(value: string | number): string | number {
  return typeof value === 'number' ? Math.round(value * 10_000) / 10_000 : value
}

function isReadOnly({ serverState }: ServerStatus): boolean {
  return serverState === 'read-only'
}

function configuration(config: ServerConfig, status: ServerStatus): Fields {
  const rows = Object.fromEntries(status.configuration)
  return {
    client_port: rows['clientPort'] ?? -1,
    data_dir: rows['dataDir'] ?? '',
    data_log_dir: rows['dataLogDir'] ?? '',
    tick_time: config.tickTimeMs,
    max_client_cnxns: config.maxClientCnxns,
    min_session_timeout: config.minSessionTimeoutMs,
    max_session_timeout: config.maxSessionTimeoutMs,
    server_id: rows['serverId'] ?? 0,
    client_port_listen_backlog: config.clientPortListenBacklog,
  }
}

function connections(
  cnxns: readonly ServerCnxn[],
  describe: (cnxn: ServerCnxn) => Fields,
): Record<'connections' | 'secure_connections', Fields[]> {
  return {
    connections: cnxns.filter(({ isSecure }) => !isSecure).map(describe),
    secure_connections: cnxns.filter(({ isSecure }) => isSecure).map(describe),
  }
}

function briefly(cnxn: ServerCnxn): Fields {
  const { remote, queue, statistics } = cnxn
  return {
    remote_socket_address: formatAddress(remote),
    interest_ops: interestOps(cnxn),
    outstanding_requests: queue?.length ?? 0,
    packets_received: statistics.receivedCount,
    packets_sent: statistics.sentCount,
  }
}

function connection(cnxn: ServerCnxn): Fields {
  const { statistics, session } = cnxn
  const { latencies } = statistics
  return {
    ...briefly(cnxn),
    session_id: long(cnxn.sessionId),
    last_operation: shortNameOf(statistics.lastType),
    established: cnxn.openedWallMs,
    session_timeout: session?.timeoutMs ?? 0,
    last_cxid: statistics.lastCxid,
    last_zxid: statistics.lastZxid,
    last_response_time: Math.floor(statistics.lastAnsweredMs),
    last_latency: Math.floor(statistics.lastLatencyMs),
    min_latency: Math.floor(latencies.min),
    avg_latency: Math.floor(latencies.avg),
    max_latency: Math.floor(latencies.max),
  }
}

function dump({ sessions, tree }: AdminSource): Fields {
  const ends = new Map<number, bigint[]>()
  if (sessions.isExpiring) {
    for (const { id, deadline } of sessions.all.sessions()) {
      const at = Math.floor(deadline)
      const ids = ends.get(at) ?? []
      ids.push(long(id))
      ends.set(at, ids)
    }
  }
  const owners = [...tree.ephemeralSessions()].map(id => [id, tree.ephemerals(id)] as const)
  return {
    expiry_time_to_session_ids: ends,
    session_id_to_ephemeral_paths: signed(new Map(owners)),
  }
}

function* hash({ tree }: AdminSource): Gathering<Fields> {
  const found = yield* computeTreeDigest(tree)
  const digests = found === undefined ? [] : [{ ...found, digest_version: 2 }]
  return { digests }
}

async function lastSnapshot({ config, disk, facts }: AdminSource): Promise<Fields> {
  const last = (await listDataFiles(disk, dataDirectories(config).snapshots)).snapshots.at(-1)
  const writtenMs = last === undefined ? undefined : facts.modifiedMs(last.path)
  if (last === undefined || writtenMs === undefined)
    return { zxid: 'ffffffffffffffff', timestamp: -1 }
  return { zxid: last.zxid.toString(16), timestamp: Math.floor(writtenMs / 1000) }
}

function setTraceMask({ trace }: AdminSource, query: URLSearchParams): Fields {
  const given = query.get('traceMask')
  const wanted = 'setTraceMask requires long traceMask argument'
  if (given === null) return { error: wanted }
  if (!/^[+-]?\d{1,19}$/.test(given)) return { error: `${wanted}, got ${given}` }
  trace.mask = long(BigInt(given))
  return { tracemask: trace.mask }
}

function bufferStats({ lastBytes, minBytes, maxBytes }: Sizes): Fields {
  return { last_buffer_size: lastBytes, min_buffer_size: minBytes, max_buffer_size: maxBytes }
}

function serverStats(status: ServerStatus): Fields {
  const { metrics, directories } = status
  const responses = bufferStats(metrics.responses)
  const proposals = bufferStats(metrics.proposals)
  return {
    version: status.version,
    read_only: isReadOnly(status),
    server_stats: {
      packets_sent: metrics.packetsSentCount,
      packets_received: metrics.packetsReceivedCount,
      fsync_threshold_exceed_count: metrics.slowFsyncCount,
      client_response_stats: responses,
      provider_null: false,
      data_dir_size: directories.dataBytes,
      log_dir_size: directories.logBytes,
      last_processed_zxid: status.tree.lastProcessedZxid,
      outstanding_requests: status.outstandingCount,
      server_state: status.serverState,
      avg_latency: rounded(metrics.latencies.avg),
      max_latency: Math.floor(metrics.latencies.max),
      min_latency: Math.floor(metrics.latencies.min),
      num_alive_client_connections: status.connectionCount,
      uptime: Math.floor(status.servingMs),
      auth_failed_count: metrics.authFailedCount,
      non_mtlsremote_conn_count: 0,
      non_mtlslocal_conn_count: 0,
    },
    client_response: responses,
    ...(status.quorum?.leader === undefined ? {} : { proposal_stats: proposals }),
    node_count: status.tree.nodeCount,
  }
}

function zabState(peer: PeerView, status: ServerStatus): Fields {
  const zxid = status.tree.lastProcessedZxid
  return {
    myid: peer.sid,
    is_leader: status.serverState === 'leader',
    quorum_address: peer.quorumAddress,
    election_address: peer.electionAddress,
    client_address: peer.clientAddress,
    voting: peer.isVoting,
    last_zxid: formatZxid(zxid),
    zab_epoch: epochOf(zxid),
    zab_counter: counterOf(zxid),
    zabstate: peer.phase,
  }
}
