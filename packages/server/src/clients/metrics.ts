/**
 * What the server counts about itself (ZooKeeper 3.9 `ServerStats`, `ServerMetrics`): fields, added
 * to on the hot path. What each is called outside, and what it says, is in `metric-table.ts`. Times
 * are in ms.
 */
import { ErrorCode, EventType } from '@baton/jute'
import { operationOf } from '../core/requests/operations.ts'
import { counterOf, epochOf } from '../core/tree/zxid.ts'
import { Distribution, DistributionSet, Sizes, Summary } from './statistics.ts'

/** Clients choose the names; more are not told apart. */
const NAMESPACES_MAX = 100

export class ServerMetrics {
  // Connections and sessions
  packetsReceivedCount = 0
  packetsSentCount = 0
  bytesReceivedCount = 0
  connectionRequestCount = 0
  connectionRejectedCount = 0
  readonly connectionTokenDeficit = new Distribution()
  /** Ended by the other side, without the end of its session. */
  connectionDropCount = 0
  /** Clients that came back with a session. */
  connectionRevalidateCount = 0
  sessionlessExpiredCount = 0
  staleSessionsExpiredCount = 0
  authFailedCount = 0
  responseBytes = 0
  watchBytes = 0
  /** Replies and events. */
  responses = new Sizes()

  // Requests
  throttledCount = 0
  throttleWaitsCount = 0
  /** Writes refused, by the first name of their path. */
  readonly quotaExceeded = new Map<string, number>()
  readonly latencies = new Summary()
  readonly readLatency = new Distribution()
  readonly updateLatency = new Distribution()
  readonly readsByNamespace = new DistributionSet(NAMESPACES_MAX)
  readonly writesByNamespace = new DistributionSet(NAMESPACES_MAX)
  /** How many watchers each event of a kind had. */
  readonly watchersTold = {
    created: new Distribution(),
    deleted: new Distribution(),
    changed: new Distribution(),
    children: new Distribution(),
  }

  // Txns on their way: each time is counted from the leader's clock in the txn.
  readonly propagationLatency = new Distribution()
  proposalCount = 0
  commitCount = 0
  readonly quorumAckLatency = new Distribution()
  /** By server id. */
  readonly ackLatency = new DistributionSet()
  /** Packets that left together, by server id. */
  readonly learnerPackets = new DistributionSet()
  proposalsReceivedCount = 0
  commitsReceivedCount = 0
  readonly proposalLatency = new Distribution()
  readonly commitPropagationLatency = new Distribution()
  /** Of this leadership. */
  proposals = new Sizes()

  // The ensemble
  lookingCount = 0
  digestMismatchCount = 0
  disloyalVoterCount = 0
  revalidateCount = 0
  /** Learners that were sent what they lacked, or the whole tree. */
  diffCount = 0
  snapCount = 0
  readonly electionTime = new Distribution()
  readonly followerSyncTime = new Distribution()
  readonly observerSyncTime = new Distribution()
  readonly unavailableTime = new Distribution()
  readonly leaderUnavailableTime = new Distribution()
  readonly diffsInFlight = new Distribution()
  readonly snapsInFlight = new Distribution()

  // Disk and process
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
  /** The last event, while it still goes to one watcher after another. */
  #event: { readonly type: EventType } | undefined
  #eventWatchers = 0
  #syncedZxid: number | undefined

  constructor(fsyncWarningMs = Number.POSITIVE_INFINITY) {
    this.#fsyncWarningMs = fsyncWarningMs
  }

  /** Counts on, and measures nothing: `NullMetricsProvider`. */
  mute(): void {
    for (const value of [...Object.values(this), ...Object.values(this.watchersTold)]) {
      if (value instanceof Distribution || value instanceof DistributionSet) value.mute()
    }
  }

  /** All begins anew, as after a start. */
  reset(): void {
    const fresh: Readonly<Record<string, unknown>> = { ...new ServerMetrics() }
    for (const [name, value] of Object.entries(this)) {
      const isPlain = typeof value === 'number' || value instanceof Sizes
      if (isPlain) Object.assign(this, { [name]: fresh[name] })
      else if (value instanceof Summary || value instanceof DistributionSet) value.reset()
    }
    for (const told of Object.values(this.watchersTold)) told.reset()
    this.quotaExceeded.clear()
  }

  /** A request of this type was answered. */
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

  /** A write was refused, since a quota has no room for it. */
  onQuotaExceeded(name: string): void {
    this.quotaExceeded.set(name, (this.quotaExceeded.get(name) ?? 0) + 1)
  }

  /** An event went to one of its watchers. */
  onEvent(event: { readonly type: EventType }, bytes: number): void {
    this.watchBytes += bytes
    this.#onPacket(bytes)
    if (event !== this.#event) this.endEvent()
    this.#event = event
    this.#eventWatchers++
  }

  /** Nobody else is told of the last event. */
  endEvent(): void {
    if (this.#event === undefined) return
    this.#watchersOf(this.#event.type)?.add(this.#eventWatchers)
    this.#event = undefined
    this.#eventWatchers = 0
  }

  #watchersOf(type: EventType): Summary | undefined {
    const { created, deleted, changed, children } = this.watchersTold
    if (type === EventType.nodeCreated) return created
    if (type === EventType.nodeDeleted) return deleted
    if (type === EventType.nodeDataChanged) return changed
    return type === EventType.nodeChildrenChanged ? children : undefined
  }

  /** A leader proposed a txn of so many bytes. */
  onProposal(bytes: number): void {
    this.proposalCount++
    this.proposals.add(bytes)
  }

  /** The data was read, and so many txns of the log with it. */
  onStarted(durationMs: number, txnsCount: number): void {
    this.startTime.add(durationMs)
    this.startTxns.add(txnsCount)
  }

  /** A txn was applied, `latencyMs` after its leader made it. */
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

  /** A follower was sent a txn. */
  onProposalReceived(latencyMs: number): void {
    this.proposalsReceivedCount++
    this.proposalLatency.add(latencyMs)
  }

  /** All txns up to `zxid` are durable here. */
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

/** Java's `Double.toString` of a value rounded to four places: at least one digit after the dot. */
export function javaDouble(value: number): string {
  const rounded = Math.round(value * 10_000) / 10_000
  return Number.isInteger(rounded) ? `${rounded}.0` : String(rounded)
}
