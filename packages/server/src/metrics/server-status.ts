/** Collects the server's status for the four-letter words, the AdminServer and the metrics. */
import { BUILD, type Metric } from '@baton/runtime'
import type { ServerConfig } from '../config/config.ts'
import type { ServerMetrics } from './metrics.ts'
import type { QuorumConfig } from '../config/quorum-config.ts'
import type { ProcessFacts, Rows } from './process-facts.ts'
import { quotaFigures, type QuotaFigures } from './quota-figures.ts'
import type { DataTree } from '../core/tree/data-tree.ts'

/**
 * Use a default date if the build has none, because some monitoring tools report a server as
 * unhealthy if its version line has no build date.
 */
const { version, commitDate = '1970-01-01 00:00 UTC' } = BUILD
/** The version that the server reports. Baton has the protocol and file formats of 3.9.5. */
export const SERVER_VERSION = `3.9.5-baton-${version}, built on ${commitDate}`

/** The status values that the class `ZooKeeperServer` provides directly. */
interface ServerFigures {
  /** `standalone`, `leader`, `follower`, `observer` or `read-only`, or `looking` without a role. */
  readonly serverState: string
  /**
   * True if the server serves clients. False while it has no role, such as during an election, and
   * for a leader with `leaderServes=no`.
   */
  readonly isServing: boolean
  /** True if the server started with an empty data directory and has received no data since. */
  readonly isBlank: boolean
  /** True while the server receives the leader's snapshot. */
  readonly isReceivingSnapshot: boolean
  /** True if the server has found that its tree is not the leader's. */
  readonly hasOtherTree: boolean
  /** True if the disk of `dataDir` or of `dataLogDir` is full. */
  readonly isDiskFull: boolean
  /** True if one of these disks does not answer. */
  readonly isDiskHung: boolean
  /** The longest recent wait for one of these disks, if that disk is slow. */
  readonly diskWaitMs?: number | undefined
  /** True if the Kerberos tickets for the other servers have not been renewed in time. */
  readonly areTicketsOverdue: boolean
  readonly tree: DataTree
  /** The number of sessions in the whole ensemble, as far as this server knows. */
  readonly sessionCount: number
  readonly localSessionCount: number
  readonly outstandingCount: number
  readonly connectionCount: number
  /** The probability that the connection throttle drops a new connection. */
  readonly connectionDropChance: number
  readonly uptimeMs: number
  /** The time since the server started serving in its current role. */
  readonly servingMs: number
  readonly metrics: ServerMetrics
}

/** The complete status of a server. */
export interface ServerStatus extends ServerFigures {
  readonly version: string
  readonly quotas: QuotaFigures
  /** The Prometheus metrics of the process, such as its memory and CPU time. */
  readonly processMetrics: readonly Metric[]
  readonly openFiles: ReturnType<ProcessFacts['openFiles']>
  readonly directories: { readonly dataBytes: number; readonly logBytes: number }
  /** The lines that the four-letter word `conf` prints, in order. */
  readonly configuration: Rows
  /** The status of the ensemble, or undefined for a standalone server. */
  readonly quorum: QuorumStatus | undefined
}

export interface QuorumStatus {
  readonly votersCount: number
  /** The host timeout that is in force, or 0 if only `syncLimit` applies. */
  readonly hostTimeoutMs: number
  /** The quorum configuration as text: one line per server, and the version. */
  readonly membership: string
  readonly myId: number
  /** The statistics that only a leader has, or undefined if this server is not the leader. */
  readonly leader: (LeaderStatus & { readonly uptimeMs: number }) | undefined
}

/** The leader's counts of its followers and observers, and of their pending syncs. */
export interface LeaderStatus {
  /** The number of connected followers and observers. */
  readonly learnersCount: number
  readonly syncedFollowersCount: number
  /**
   * Followers that are in sync but not in the quorum configuration, as during a reconfiguration.
   */
  readonly syncedNonVotersCount: number
  readonly syncedObserversCount: number
  /** The number of `sync` requests that wait for a commit. */
  readonly pendingSyncsCount: number
}

interface StatusSource {
  readonly config: ServerConfig
  readonly ports: { readonly plain: number; readonly secure: number }
  readonly facts: ProcessFacts
  readonly hostTimeoutMs: number
  /** The counts of followers and observers, or undefined if this server is not the leader. */
  readonly learners: LeaderStatus | undefined
}

export function serverStatus(figures: ServerFigures, source: StatusSource): ServerStatus {
  const { config } = source
  const directories = (): Directories => directoriesOf(source, figures.isDiskHung)
  return {
    ...figures,
    version: SERVER_VERSION,
    // The following values are getters, because they are expensive and most commands skip them.
    get openFiles() {
      return source.facts.openFiles()
    },
    get quotas() {
      return quotaFigures(figures.tree)
    },
    get processMetrics() {
      return config.metricsOfProcess ? source.facts.metrics() : []
    },
    get directories() {
      const { data, log } = directories()
      return { dataBytes: data.bytes, logBytes: log.bytes }
    },
    get configuration() {
      return configurationRows(source, directories())
    },
    quorum: config.quorum && {
      votersCount: config.quorum.verifier.voters.size,
      hostTimeoutMs: source.hostTimeoutMs,
      membership: config.quorum.verifier.text,
      myId: config.quorum.myId,
      leader: source.learners && { ...source.learners, uptimeMs: figures.servingMs },
    },
  }
}

type Directories = Readonly<Record<'data' | 'log', ReturnType<ProcessFacts['directory']>>>

/** Reports a size of 0 for a hung disk, because reading the directory could block the process. */
function directoriesOf({ config, facts }: StatusSource, isDiskHung: boolean): Directories {
  const read = (path: string): Directories['data'] =>
    isDiskHung ? { path, bytes: 0 } : facts.directory(path)
  return { data: read(`${config.dataDir}/version-2`), log: read(`${config.dataLogDir}/version-2`) }
}

function configurationRows({ config, ports }: StatusSource, { data, log }: Directories): Rows {
  return [
    ['clientPort', ports.plain],
    ['secureClientPort', ports.secure],
    ['dataDir', data.path],
    ['dataDirSize', data.bytes],
    ['dataLogDir', log.path],
    ['dataLogSize', log.bytes],
    ['tickTime', config.tickTimeMs],
    ['maxClientCnxns', config.maxClientCnxns],
    ['minSessionTimeout', config.minSessionTimeoutMs],
    ['maxSessionTimeout', config.maxSessionTimeoutMs],
    ['clientPortListenBacklog', config.clientPortListenBacklog],
    // A standalone ZooKeeper reports 0 here, although its session ids contain the server id 1.
    ['serverId', config.quorum?.myId ?? 0],
    ...(config.quorum === undefined ? [] : quorumRows(config.quorum)),
  ]
}

function quorumRows({ initLimit, syncLimit, myId, observer, verifier }: QuorumConfig): Rows {
  const own = verifier.servers.get(myId)
  return [
    ['initLimit', initLimit],
    ['syncLimit', syncLimit],
    // 3 means fast leader election, which is the only algorithm in both Baton and ZooKeeper.
    ['electionAlg', 3],
    ['electionPort', own?.electionAddress.port ?? -1],
    ['quorumPort', own?.quorumAddress.port ?? -1],
    ['peerType', observer ? 1 : 0],
  ]
}
