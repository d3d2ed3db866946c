/**
 * The table of all server metrics, with the names and meanings of ZooKeeper 3.9. `mntr`, the
 * AdminServer's `monitor` and the Prometheus endpoint each format these rows in their own way.
 * Times are in milliseconds.
 */
import type { ServerStatus } from './server-status.ts'
import { Distribution, type DistributionSet, type Sizes } from './statistics.ts'

/** The type of the value for each kind of metric. */
interface Sources {
  text: string
  counter: number
  gauge: number
  /** A gauge whose value the four-letter word `mntr` always prints with a decimal point. */
  decimal: number
  summary: Distribution
  /** A summary for which `mntr` also prints quantiles. */
  quantiles: Distribution
  /** One summary per key, such as a server id or a namespace. */
  summaries: DistributionSet
  counters: ReadonlyMap<string, number>
  gauges: ReadonlyMap<string, number>
}
type Kind = keyof Sources

export interface RowOf<K extends Kind> {
  readonly kind: K
  readonly name: string
  readonly help: string
  /** Reads the value. Returns undefined if the metric does not apply to the server's role. */
  readonly of: (status: ServerStatus) => Sources[K] | undefined
}
export type MetricRow = { [K in Kind]: RowOf<K> }[Kind]

function rowFactory<K extends Kind>(kind: K) {
  return (name: string, help: string, of: RowOf<K>['of']): MetricRow =>
    ({ kind, name, help, of }) as MetricRow
}
const text = rowFactory('text')
const counter = rowFactory('counter')
const gauge = rowFactory('gauge')
const decimal = rowFactory('decimal')
const summary = rowFactory('summary')
const quantiles = rowFactory('quantiles')
const summaries = rowFactory('summaries')
const counters = rowFactory('counters')
const gauges = rowFactory('gauges')

const PEER_STATES: Readonly<Record<string, string>> = {
  leader: 'leading - broadcast',
  follower: 'following - broadcast',
  observer: 'observing - broadcast',
}

const STATE: readonly MetricRow[] = [
  text('version', 'Version of the server', s => s.version),
  text('server_state', 'Role of the server', s => s.serverState),
  text('peer_state', 'Role of the server and its Zab phase', s =>
    s.quorum === undefined ? undefined : PEER_STATES[s.serverState],
  ),
  gauge('quorum_size', 'Servers that vote', s => s.quorum?.votersCount),
  gauge('learners', 'Servers connected to this leader', s => s.quorum?.leader?.learnersCount),
  gauge(
    'synced_followers',
    'Followers in sync with this leader',
    s => s.quorum?.leader?.syncedFollowersCount,
  ),
  gauge(
    'synced_non_voting_followers',
    'Followers in sync that are not in the quorum configuration',
    s => s.quorum?.leader?.syncedNonVotersCount,
  ),
  gauge(
    'synced_observers',
    'Observers in sync with this leader',
    s => s.quorum?.leader?.syncedObserversCount,
  ),
  gauge(
    'pending_syncs',
    'Client sync requests that wait for a commit',
    s => s.quorum?.leader?.pendingSyncsCount,
  ),
  gauge('leader_uptime', 'Time since this leader started serving, ms', s =>
    wholeOr(s.quorum?.leader?.uptimeMs),
  ),
  gauge('last_proposal_size', 'Bytes of the last proposal', s => leaderProposalSizes(s)?.lastBytes),
  gauge(
    'max_proposal_size',
    'Bytes of the largest proposal',
    s => leaderProposalSizes(s)?.maxBytes,
  ),
  gauge(
    'min_proposal_size',
    'Bytes of the smallest proposal',
    s => leaderProposalSizes(s)?.minBytes,
  ),

  gauge('ephemerals_count', 'Ephemeral znodes', s => s.tree.ephemeralsCount),
  gauge('num_alive_connections', 'Connections of clients', s => s.connectionCount),
  decimal('avg_latency', 'Mean time of a request, ms', s => s.metrics.latencies.avg),
  gauge('outstanding_requests', 'Requests in progress', s => s.outstandingCount),
  gauge('znode_count', 'Znodes', s => s.tree.nodeCount),
  gauge('global_sessions', 'Sessions of the ensemble', s => s.sessionCount),
  gauge('local_sessions', 'Local sessions, which only this server knows', s => s.localSessionCount),
  gauge('last_client_response_size', 'Bytes of the last reply', s => s.metrics.responses.lastBytes),
  gauge(
    'min_client_response_size',
    'Bytes of the smallest reply',
    s => s.metrics.responses.minBytes,
  ),
  gauge(
    'max_client_response_size',
    'Bytes of the largest reply',
    s => s.metrics.responses.maxBytes,
  ),
  gauge('packets_sent', 'Replies and events sent', s => s.metrics.packetsSentCount),
  gauge('packets_received', 'Requests received', s => s.metrics.packetsReceivedCount),
  gauge('watch_count', 'Watches', s => s.tree.watchCount),
  gauge('auth_failed_count', 'Logins that failed', s => s.metrics.authFailedCount),
  gauge('min_latency', 'Shortest time of a request, ms', s => Math.floor(s.metrics.latencies.min)),
  gauge('max_latency', 'Longest time of a request, ms', s => Math.floor(s.metrics.latencies.max)),
  gauge(
    'approximate_data_size',
    'Bytes of all paths and data',
    s => s.tree.approximateDataSizeBytes,
  ),
  gauge('uptime', 'Time since the server started serving in its current role, ms', s =>
    Math.floor(s.servingMs),
  ),
  gauge(
    'host_timeout_ms',
    'Time after which an unreachable leader is replaced; 0 if syncLimit applies',
    s => s.quorum?.hostTimeoutMs,
  ),
  gauge('open_file_descriptor_count', 'Open files', s => s.openFiles?.openCount),
  gauge('max_file_descriptor_count', 'Limit of open files', s => s.openFiles?.maxCount),
]

const COUNTED: readonly MetricRow[] = [
  counter('bytes_received_count', 'Bytes of requests', s => s.metrics.bytesReceivedCount),
  counter('response_bytes', 'Bytes of replies', s => s.metrics.responseBytes),
  counter('watch_bytes', 'Bytes of watch events', s => s.metrics.watchBytes),
  counter(
    'connection_request_count',
    'Connect requests of clients',
    s => s.metrics.connectionRequestCount,
  ),
  counter('connection_rejected', 'Connections refused', s => s.metrics.connectionRejectedCount),
  counter(
    'connection_drop_count',
    'Connections that clients ended without closing their session',
    s => s.metrics.connectionDropCount,
  ),
  counter(
    'connection_revalidate_count',
    'Attempts to resume an existing session',
    s => s.metrics.connectionRevalidateCount,
  ),
  decimal(
    'connection_drop_probability',
    'Probability that the throttle drops a new connection',
    s => s.connectionDropChance,
  ),
  summary(
    'connection_token_deficit',
    'Tokens missing from the token bucket of the connection throttle when a client connected',
    s => s.metrics.connectionTokenDeficit,
  ),
  counter(
    'throttled_ops',
    'Requests refused because they were throttled for too long',
    s => s.metrics.throttledCount,
  ),
  counter(
    'request_throttle_wait_count',
    'Requests that the throttler delayed',
    s => s.metrics.throttleWaitsCount,
  ),
  counters(
    'quota_exceeded_error_per_namespace',
    'Writes refused by a hard quota',
    s => s.metrics.quotaExceeded,
  ),
  gauges('quota_count_limit_per_namespace', 'Quota for znodes', s => s.quotas.countLimits),
  gauges('quota_count_usage_per_namespace', 'Znodes counted toward quotas', s => s.quotas.counts),
  gauges('quota_bytes_limit_per_namespace', 'Quota for bytes', s => s.quotas.bytesLimits),
  gauges('quota_bytes_usage_per_namespace', 'Bytes counted toward quotas', s => s.quotas.bytes),
  counter(
    'sessionless_connections_expired',
    'Connections closed because no connect request arrived',
    s => s.metrics.sessionlessExpiredCount,
  ),
  counter('stale_sessions_expired', 'Sessions expired', s => s.metrics.staleSessionsExpiredCount),
  counter(
    'unrecoverable_error_count',
    'Errors that stopped the server',
    s => s.metrics.unrecoverableErrorCount,
  ),
  counter('proposal_count', 'Txns proposed by this leader', s => s.metrics.proposalCount),
  counter('commit_count', 'Txns committed by this leader', s => s.metrics.commitCount),
  counter(
    'learner_proposal_received_count',
    'Proposals received from the leader',
    s => s.metrics.proposalsReceivedCount,
  ),
  counter(
    'learner_commit_received_count',
    'Commits received from the leader',
    s => s.metrics.commitsReceivedCount,
  ),
  counter('diff_count', 'Learners synchronized with a DIFF', s => s.metrics.diffCount),
  counter('snap_count', 'Learners synchronized with a SNAP', s => s.metrics.snapCount),
  counter(
    'digest_mismatches_count',
    "Comparisons in which this server's digest differed from the leader's",
    s => s.metrics.digestMismatchCount,
  ),
  counter('looking_count', 'Elections started', s => s.metrics.lookingCount),
  counter(
    'snapshot_error_count',
    'Failed snapshot commands of the AdminServer',
    s => s.metrics.snapshotErrorCount,
  ),
  counter(
    'snapshot_rate_limited_count',
    'Snapshot commands refused by the rate limit',
    s => s.metrics.snapshotRateLimitedCount,
  ),
  counter(
    'restore_error_count',
    'Failed restore commands of the AdminServer',
    s => s.metrics.restoreErrorCount,
  ),
  counter(
    'restore_rate_limited_count',
    'Restore commands refused by the rate limit',
    s => s.metrics.restoreRateLimitedCount,
  ),
  counter(
    'revalidate_count',
    'Session revalidations that learners sent to this leader',
    s => s.metrics.revalidateCount,
  ),
  counter(
    'quit_leading_due_to_disloyal_voter',
    'Times this server gave up leading because its voters changed their votes',
    s => s.metrics.disloyalVoterCount,
  ),
]

const MEASURED: readonly MetricRow[] = [
  quantiles('readlatency', 'Time of a read, ms', s => s.metrics.readLatency),
  quantiles('updatelatency', 'Time of a write, ms', s => s.metrics.updateLatency),
  quantiles(
    'propagation_latency',
    'Time from the creation of a txn until this server applied it, ms',
    s => s.metrics.propagationLatency,
  ),
  quantiles(
    'quorum_ack_latency',
    'Time from the creation of a txn until a quorum had logged it, ms',
    s => s.metrics.quorumAckLatency,
  ),
  summaries(
    'ack_latency',
    'Time from the creation of a txn until each server acknowledged it, ms',
    s => s.metrics.ackLatency,
  ),
  summaries(
    'learner_handler_qp_size',
    'Packets sent in one batch, by learner',
    s => s.metrics.learnerPackets,
  ),
  quantiles(
    'proposal_latency',
    'Time from the creation of a txn until its proposal arrived, ms',
    s => s.metrics.proposalLatency,
  ),
  quantiles(
    'commit_propagation_latency',
    'Time from the creation of a txn until its commit arrived, ms',
    s => s.metrics.commitPropagationLatency,
  ),
  summary('election_time', 'Time of an election, ms', s => s.metrics.electionTime),
  summary(
    'follower_sync_time',
    'Time that this follower took to synchronize, ms',
    s => s.metrics.followerSyncTime,
  ),
  summary(
    'observer_sync_time',
    'Time that this observer took to synchronize, ms',
    s => s.metrics.observerSyncTime,
  ),
  summary(
    'unavailable_time',
    'Time from the start of an election until this server began to serve clients, ms',
    s => s.metrics.unavailableTime,
  ),
  summary(
    'leader_unavailable_time',
    'Time from the start of an election until this server began to serve as leader, ms',
    s => s.metrics.leaderUnavailableTime,
  ),
  summary('inflight_diff_count', 'Concurrent DIFF synchronizations', s => s.metrics.diffsInFlight),
  summary('inflight_snap_count', 'Concurrent SNAP synchronizations', s => s.metrics.snapsInFlight),
  summary('fsynctime', 'Time of a sync of the txn log, ms', s => s.metrics.fsyncTime),
  quantiles(
    'sync_processor_queue_flush_time_ms',
    'Time of a sync of the txn log, ms',
    s => s.metrics.fsyncTime,
  ),
  summary(
    'sync_processor_batch_size',
    'Txns written per sync of the txn log',
    s => s.metrics.syncedTogether,
  ),
  counter(
    'sync_processor_request_queued',
    'Txns logged by this server',
    s => s.metrics.syncedTogether.sum,
  ),
  summary('snapshottime', 'Time to write a snapshot, ms', s => s.metrics.snapshotTime),
  summary('restore_time', 'Time to restore a snapshot, ms', s => s.metrics.restoreTime),
  summary('dbinittime', 'Time to load the data at startup, ms', s => s.metrics.startTime),
  summary(
    'startup_snap_load_time',
    'Time to load the snapshot and the txn log at startup, ms',
    s => s.metrics.startTime,
  ),
  summary('startup_txns_loaded', 'Txns read from the log at the start', s => s.metrics.startTxns),
  summary(
    'node_created_watch_count',
    'Watchers notified per created znode',
    s => s.metrics.watchersNotified.created,
  ),
  summary(
    'node_deleted_watch_count',
    'Watchers notified per deleted znode',
    s => s.metrics.watchersNotified.deleted,
  ),
  summary(
    'node_changed_watch_count',
    'Watchers notified per change of data',
    s => s.metrics.watchersNotified.changed,
  ),
  summary(
    'node_children_watch_count',
    'Watchers notified per change of children',
    s => s.metrics.watchersNotified.children,
  ),
  quantiles('jvm_pause_time_ms', 'Pauses of this process, ms', s => s.metrics.pauseTime),
  summaries(
    'read_per_namespace',
    'Bytes of paths and data read, by top-level znode',
    s => s.metrics.readsByNamespace,
  ),
  summaries(
    'write_per_namespace',
    'Bytes of paths and data written, by top-level znode',
    s => s.metrics.writesByNamespace,
  ),
]

const NOTHING = new Distribution()

/**
 * Returns table rows for ZooKeeper metrics that do not apply to Baton. They are still reported,
 * with the value 0, because existing dashboards expect them.
 */
function without(
  why: string,
  names: Partial<Record<'counter' | 'gauge' | 'summary' | 'quantiles', string>>,
): MetricRow[] {
  return Object.entries(names).flatMap(([kind, list]) => {
    const row = rowFactory(kind as keyof typeof names)
    const value = kind === 'summary' || kind === 'quantiles' ? NOTHING : 0
    return list.split(/\s+/).map(name => row(name, `Always 0: ${why}`, () => value))
  })
}

const ABSENT: readonly MetricRow[] = [
  ...without('startup_snap_load_time includes this time', {
    summary: 'startup_txns_load_time',
  }),
  ...without('replies are not cached', {
    counter: `response_packet_cache_hits response_packet_cache_misses
      response_packet_get_children_cache_hits response_packet_get_children_cache_misses`,
  }),
  ...without('watches are removed as soon as their connection closes', {
    counter: 'dead_watchers_queued dead_watchers_cleared add_dead_watcher_stall_time',
    quantiles: 'dead_watchers_cleaner_latency',
  }),
  ...without('Baton does not support the authentication scheme "ensemble"', {
    counter: 'ensemble_auth_success ensemble_auth_fail ensemble_auth_skip',
  }),
  ...without('Baton does not limit or count TLS handshakes separately', {
    gauge: 'outstanding_tls_handshake non_mtls_remote_conn_count non_mtls_local_conn_count',
    counter: 'tls_handshake_exceeded insecure_admin_count',
  }),
  ...without('observers connect only to the leader', {
    quantiles: 'om_proposal_process_time_ms om_commit_process_time_ms',
  }),
  ...without(
    'Baton has no queues between request processors. See readlatency and updatelatency for the total time of a request',
    {
      quantiles: `prep_processor_queue_time_ms close_session_prep_time read_commitproc_time_ms
      write_commitproc_time_ms local_write_committed_time_ms server_write_committed_time_ms
      read_final_proc_time_ms write_final_proc_time_ms sync_processor_queue_time_ms
      sync_processor_queue_and_flush_time_ms proposal_ack_creation_latency`,
      summary: `prep_processor_queue_size prep_process_time proposal_process_time sync_processor_queue_size
      sync_process_time commit_process_time read_commit_proc_req_queued write_commit_proc_req_queued
      commit_commit_proc_req_queued read_commit_proc_issued write_commit_proc_issued
      requests_in_session_queue pending_session_queue_size reads_after_write_in_session_queue
      reads_issued_from_session_queue session_queues_drained
      concurrent_request_processing_in_commit_processor
      time_waiting_empty_pool_in_commit_processor_read_ms write_batch_time_in_commit_processor
      learner_request_processor_queue_size socket_closing_time
      netty_queued_buffer_capacity`,
    },
  ),
  ...without('Baton delays throttled requests, and drops them only if their connection closes', {
    counter: `large_requests_rejected stale_requests stale_requests_dropped
      stale_replies`,
  }),
  ...without('Baton has no queues between request processors', {
    counter: `prep_processor_request_queued outstanding_changes_queued outstanding_changes_removed
      request_commit_queued skip_learner_request_to_next_processor_count
      requests_not_forwarded_to_commit_processor cnxn_closed_without_zk_server_running`,
  }),
]

export const METRICS: readonly MetricRow[] = [...STATE, ...COUNTED, ...MEASURED, ...ABSENT]

function wholeOr(value: number | undefined): number | undefined {
  return value === undefined ? undefined : Math.floor(value)
}

function leaderProposalSizes({ quorum, metrics }: ServerStatus): Sizes | undefined {
  return quorum?.leader === undefined ? undefined : metrics.proposals
}
