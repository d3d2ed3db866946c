/**
 * The server's counters and distributions (ZooKeeper 3.9 `ServerStats`, `ServerMetrics`). They are
 * plain fields, because the hot path updates them. `metric-table.ts` has their public names and
 * descriptions. Times are in milliseconds.
 */
import { ErrorCode, EventType } from '@baton/jute'
import { operationOf } from '../core/requests/operations.ts'
import { counterOf, epochOf } from '../core/tree/zxid.ts'
import { Distribution, DistributionSet, Sizes, Summary } from './statistics.ts'

/**
 * The maximum number of namespaces that get their own metrics. A namespace is the first component
 * of a znode path. Without a limit, clients could create any number of metrics.
 */
const NAMESPACES_MAX = 100

export class ServerMetrics {
  // The metrics below describe client connections and sessions.
  packetsReceivedCount = 0
  packetsSentCount = 0
  bytesReceivedCount = 0
  connectionRequestCount = 0
  connectionRejectedCount = 0
  readonly connectionTokenDeficit = new Distribution()
  /** Connections that the client closed without closing its session. */
  connectionDropCount = 0
  /** Attempts of clients to reconnect to an existing session. */
  connectionRevalidateCount = 0
  sessionlessExpiredCount = 0
  staleSessionsExpiredCount = 0
  authFailedCount = 0
  responseBytes = 0
  watchBytes = 0
  /** The sizes of replies and watch events. */
  responses = new Sizes()

  // The metrics below describe the requests of clients.
  throttledCount = 0
  throttleWaitsCount = 0
  /** The number of writes that a quota refused, by the first component of their path. */
  readonly quotaExceeded = new Map<string, number>()
  readonly latencies = new Summary()
  readonly readLatency = new Distribution()
  readonly updateLatency = new Distribution()
  readonly readsByNamespace = new DistributionSet(NAMESPACES_MAX)
  readonly writesByNamespace = new DistributionSet(NAMESPACES_MAX)
  /** The number of watchers that each event notified, by event type. */
  readonly watchersNotified = {
    created: new Distribution(),
    deleted: new Distribution(),
    changed: new Distribution(),
    children: new Distribution(),
  }

  // Replication metrics. Each latency starts at the timestamp that the leader wrote into the txn.
  readonly propagationLatency = new Distribution()
  proposalCount = 0
  commitCount = 0
  readonly quorumAckLatency = new Distribution()
  /** The latency of acknowledgements, by server id. */
  readonly ackLatency = new DistributionSet()
  /** The number of packets that the leader sent to a learner in one batch, by the learner's id. */
  readonly learnerPackets = new DistributionSet()
  proposalsReceivedCount = 0
  commitsReceivedCount = 0
  readonly proposalLatency = new Distribution()
  readonly commitPropagationLatency = new Distribution()
  /** The sizes of the proposals since this server became the leader. */
  proposals = new Sizes()

  // The metrics below describe this server's work in the ensemble.
  lookingCount = 0
  digestMismatchCount = 0
  disloyalVoterCount = 0
  revalidateCount = 0
  /** The number of learners synchronized with a DIFF, and with a SNAP. */
  diffCount = 0
  snapCount = 0
  readonly electionTime = new Distribution()
  readonly followerSyncTime = new Distribution()
  readonly observerSyncTime = new Distribution()
  readonly unavailableTime = new Distribution()
  readonly leaderUnavailableTime = new Distribution()
  readonly diffsInFlight = new Distribution()
  readonly snapsInFlight = new Distribution()

  // The metrics below describe the disk and the server process.
  unrecoverableErrorCount = 0
  slowFsyncCount = 0
  readonly fsyncTime = new Distribution()
  readonly syncedTogether = new Distribution()
  readonly snapshotTime = new Distribution()
  snapshotErrorCount = 0
  snapshotRateLimitedCount = 0
  readonly restoreTime = new Distribution()
  restoreErrorCount = 0
  restoreRateLimitedCount = 0
  readonly startTime = new Distribution()
  readonly startTxns = new Distribution()
  readonly pauseTime = new Distribution()

  readonly #fsyncWarningMs: number
  /** The watch event that the server is currently sending to its watchers. */
  #event: { readonly type: EventType } | undefined
  #eventWatchers = 0
  #syncedZxid: number | undefined

  constructor(fsyncWarningMs = Number.POSITIVE_INFINITY) {
    this.#fsyncWarningMs = fsyncWarningMs
  }

  /**
   * Stops recording distributions, such as latencies, but not counters. This is used when zoo.cfg
   * selects `NullMetricsProvider`.
   */
  mute(): void {
    for (const value of [...Object.values(this), ...Object.values(this.watchersNotified)]) {
      if (value instanceof Distribution || value instanceof DistributionSet) value.mute()
    }
  }

  /** Resets all metrics to their initial values. */
  reset(): void {
    const fresh: Readonly<Record<string, unknown>> = { ...new ServerMetrics() }
    for (const [name, value] of Object.entries(this)) {
      const isPlain = typeof value === 'number' || value instanceof Sizes
      if (isPlain) Object.assign(this, { [name]: fresh[name] })
      else if (value instanceof Summary || value instanceof DistributionSet) value.reset()
    }
    for (const distribution of Object.values(this.watchersNotified)) distribution.reset()
    this.quotaExceeded.clear()
  }

  /** Records the latency of an answered request. */
  onAnswered(type: number, latencyMs: number): void {
    this.latencies.add(latencyMs)
    const kind = operationOf(type)?.kind
    const latency = kind === 'write' || kind === 'session' ? this.updateLatency : this.readLatency
    latency.add(latencyMs)
  }

  onResponse(bytes: number): void {
    this.responseBytes += bytes
    this.#onPacket(bytes)
  }

  #onPacket(bytes: number): void {
    this.packetsSentCount++
    this.responses.add(bytes)
  }

  onError(code: number): void {
    if (code === ErrorCode.throttledOp) this.throttledCount++
  }

  /**
   * Counts a write that was refused because it exceeded a quota. `name` is the first component of
   * the write's path.
   */
  onQuotaExceeded(name: string): void {
    this.quotaExceeded.set(name, (this.quotaExceeded.get(name) ?? 0) + 1)
  }

  /** Counts a watch event that was sent to one watcher. */
  onEvent(event: { readonly type: EventType }, bytes: number): void {
    this.watchBytes += bytes
    this.#onPacket(bytes)
    if (event !== this.#event) this.endEvent()
    this.#event = event
    this.#eventWatchers++
  }

  /** Records in the metrics how many watchers received the most recent watch event. */
  endEvent(): void {
    if (this.#event === undefined) return
    this.#watchSummaryOf(this.#event.type)?.add(this.#eventWatchers)
    this.#event = undefined
    this.#eventWatchers = 0
  }

  #watchSummaryOf(type: EventType): Summary | undefined {
    const { created, deleted, changed, children } = this.watchersNotified
    if (type === EventType.nodeCreated) return created
    if (type === EventType.nodeDeleted) return deleted
    if (type === EventType.nodeDataChanged) return changed
    return type === EventType.nodeChildrenChanged ? children : undefined
  }

  /** Counts a proposal of this leader and its size. */
  onProposal(bytes: number): void {
    this.proposalCount++
    this.proposals.add(bytes)
  }

  /** Records the time that loading the data took, and the number of txns replayed from the log. */
  onStarted(durationMs: number, txnsCount: number): void {
    this.startTime.add(durationMs)
    this.startTxns.add(txnsCount)
  }

  /** Records a txn that was applied `latencyMs` after the leader created it. */
  onDelivered(latencyMs: number, role: string): void {
    this.propagationLatency.add(latencyMs)
    if (role === 'leader') {
      this.commitCount++
      this.quorumAckLatency.add(latencyMs)
    } else if (role === 'follower' || role === 'observer') {
      this.commitsReceivedCount++
      this.commitPropagationLatency.add(latencyMs)
    }
  }

  /** Records a proposal that this follower has received. */
  onProposalReceived(latencyMs: number): void {
    this.proposalsReceivedCount++
    this.proposalLatency.add(latencyMs)
  }

  /** Records a sync of the txn log that made all txns up to `zxid` durable. */
  onLogSynced(zxid: number): void {
    const last = this.#syncedZxid ?? zxid - 1
    this.#syncedZxid = zxid
    this.syncedTogether.add(epochOf(zxid) === epochOf(last) ? zxid - last : counterOf(zxid))
  }

  onFsync(durationMs: number): void {
    this.fsyncTime.add(durationMs)
    if (durationMs >= this.#fsyncWarningMs) this.slowFsyncCount++
  }
}

/** Formats a value like Java's `Double.toString`, rounded to four decimal places. */
export function javaDouble(value: number): string {
  const rounded = Math.round(value * 10_000) / 10_000
  return Number.isInteger(rounded) ? `${rounded}.0` : String(rounded)
}
