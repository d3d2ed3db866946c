/** What the four-letter words tell of the server, gathered when one is asked. */
import { BUILD, type Metric } from '@baton/runtime'
import type { ServerConfig } from '../config/config.ts'
import type { ServerMetrics } from './metrics.ts'
import type { QuorumConfig } from '../config/quorum-config.ts'
import type { ProcessFacts, Rows } from './process-facts.ts'
import { quotaFigures, type QuotaFigures } from './quota-figures.ts'
import type { DataTree } from '../core/tree/data-tree.ts'

/** In ZooKeeper's form, since clients parse it: one without a date would call the server ill. */
const { version, commitDate = '1970-01-01 00:00 UTC' } = BUILD
/** The protocol and file formats are those of release 3.9.5. */
export const SERVER_VERSION = `3.9.5-baton-${version}, built on ${commitDate}`

/** What the client side knows of itself. */
interface ServerFigures {
  /** `standalone`, `leader`, `follower`, `observer`, `read-only`; `looking`: it serves nobody. */
  readonly serverState: string
  /** False while it has no role, and for a leader that leaves clients to the others. */
  readonly isServing: boolean
  readonly tree: DataTree
  /** Of the whole ensemble, as far as this server knows. */
  readonly sessionCount: number
  readonly localSessionCount: number
  readonly outstandingCount: number
  readonly connectionCount: number
  /** Of a new connection to be refused by chance. */
  readonly connectionDropChance: number
  readonly uptimeMs: number
  /** Since the present role began to serve. */
  readonly servingMs: number
  readonly metrics: ServerMetrics
}

/** What the words tell of. */
export interface ServerStatus extends ServerFigures {
  readonly version: string
  readonly quotas: QuotaFigures
  /** Of any process, for Prometheus. */
  readonly processMetrics: readonly Metric[]
  readonly openFiles: ReturnType<ProcessFacts['openFiles']>
  readonly directories: { readonly dataBytes: number; readonly logBytes: number }
  /** Lines of `conf`, in order. */
  readonly configuration: Rows
  /** Of a member of an ensemble. */
  readonly quorum: QuorumStatus | undefined
}

export interface QuorumStatus {
  readonly votersCount: number
  /** The servers, one a line, and the version of the list. */
  readonly membership: string
  /** Of the one that leads. */
  readonly leader: (LeaderStatus & { readonly uptimeMs: number }) | undefined
}

/** What a leader knows of those that follow. */
export interface LeaderStatus {
  /** All that are connected. */
  readonly learnersCount: number
  readonly syncedFollowersCount: number
  /** Synced followers that are in no list here: they follow while a list of servers is changed. */
  readonly syncedNonVotersCount: number
  readonly syncedObserversCount: number
  /** Clients' syncs that wait for a commit. */
  readonly pendingSyncsCount: number
}

interface StatusSource {
  readonly config: ServerConfig
  readonly ports: { readonly plain: number; readonly secure: number }
  readonly facts: ProcessFacts
  /** Of the one that leads. */
  readonly learners: LeaderStatus | undefined
}

export function serverStatus(figures: ServerFigures, source: StatusSource): ServerStatus {
  const { config } = source
  return {
    ...figures,
    version: SERVER_VERSION,
    // Getters, since these ask the system, and most words do not want them.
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
      const { data, log } = directoriesOf(source)
      return { dataBytes: data.bytes, logBytes: log.bytes }
    },
    get configuration() {
      return configurationRows(source)
    },
    quorum: config.quorum && {
      votersCount: config.quorum.verifier.voters.size,
      membership: config.quorum.verifier.text,
      leader: source.learners && { ...source.learners, uptimeMs: figures.servingMs },
    },
  }
}

type Directory = ReturnType<ProcessFacts['directory']>

function directoriesOf({ config, facts }: StatusSource): { data: Directory; log: Directory } {
  return {
    data: facts.directory(`${config.dataDir}/version-2`),
    log: facts.directory(`${config.dataLogDir}/version-2`),
  }
}

function configurationRows(source: StatusSource): Rows {
  const { config, ports } = source
  const { data, log } = directoriesOf(source)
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
    // ZooKeeper standalone says 0 here, though its session ids say 1.
    ['serverId', config.quorum?.myId ?? 0],
    ...(config.quorum === undefined ? [] : quorumRows(config.quorum)),
  ]
}

function quorumRows({ initLimit, syncLimit, myId, observer, verifier }: QuorumConfig): Rows {
  const own = verifier.servers.get(myId)
  return [
    ['initLimit', initLimit],
    ['syncLimit', syncLimit],
    // The only election there is, in ZooKeeper too.
    ['electionAlg', 3],
    ['electionPort', own?.electionAddress.port ?? -1],
    ['quorumPort', own?.quorumAddress.port ?? -1],
    ['peerType', observer ? 1 : 0],
  ]
}
