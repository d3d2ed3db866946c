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
  /** A gauge that `mntr` always prints with a decimal point. */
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

function rowsOf<K extends Kind>(kind: K) {
  return (name: string, help: string, of: RowOf<K>['of']): MetricRow =>
    ({ kind, name, help, of }) as MetricRow
}
const text = rowsOf('text')
const counter = rowsOf('counter')
const gauge = rowsOf('gauge')
const decimal = rowsOf('decimal')
const summary = rowsOf('summary')
const quantiles = rowsOf('quantiles')
const summaries = rowsOf('summaries')
const counters = rowsOf('counters')
const gauges = rowsOf('gauges')

const PEER_STATES: Readonly<Record<string, string>> = {
  leader: 'leading - broadcast',
  follower: 'following - broadcast',
  observer: 'observing - broadcast',
}

const STATE: readonly MetricRow[] = [
  text('version', 'The release', s => s.version),
  text('server_state', 'The role', s => s.serverState),
  text('peer_state', 'The role, and where it stands', s =>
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
    'Followers in sync that are in no list of servers',
    s => s.quorum?.leader?.syncedNonVotersCount,
  ),
  gauge(
    'synced_observers',
    'Observers in sync with this leader',
    s => s.quorum?.leader?.syncedObserversCount,
  ),
  gauge(
    'pending_syncs',
    'Syncs of clients that wait for a commit',
    s => s.quorum?.leader?.pendingSyncsCount,
  ),
  gauge('leader_uptime', 'Since this leader began to serve, ms', s =>
    wholeOr(s.quorum?.leader?.uptimeMs),
  ),
  gauge('last_proposal_size', 'Bytes of the last proposal', s => proposalsOf(s)?.lastBytes),
  gauge('max_proposal_size', 'Bytes of the largest proposal', s => proposalsOf(s)?.maxBytes),
  gauge('min_proposal_size', 'Bytes of the smallest proposal', s => proposalsOf(s)?.minBytes),

  gauge('ephemerals_count', 'Ephemeral znodes', s => s.tree.ephemeralsCount),
  gauge('num_alive_connections', 'Connections of clients', s => s.connectionCount),
  decimal('avg_latency', 'Mean time of a request, ms', s => s.metrics.latencies.avg),
  gauge('outstanding_requests', 'Requests in progress', s => s.outstandingCount),
  gauge('znode_count', 'Znodes', s => s.tree.nodeCount),
  gauge('global_sessions', 'Sessions of the ensemble', s => s.sessionCount),
  gauge('local_sessions', 'Sessions known to this server alone', s => s.localSessionCount),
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
  gauge('uptime', 'Since the present role began to serve, ms', s => Math.floor(s.servingMs)),
  gauge('open_file_descriptor_count', 'Open files', s => s.openFiles?.openCount),
  gauge('max_file_descriptor_count', 'Files that may be open', s => s.openFiles?.maxCount),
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
    'Clients that came back with a session',
    s => s.metrics.connectionRevalidateCount,
  ),
  decimal(
    'connection_drop_probability',
    'Of a new connection to be refused by chance',
    s => s.connectionDropChance,
  ),
  summary(
    'connection_token_deficit',
    'Tokens that were taken when a client connected',
    s => s.metrics.connectionTokenDeficit,
  ),
  counter(
    'throttled_ops',
    'Requests that waited for too long and were not begun',
    s => s.metrics.throttledCount,
  ),
  counter(
    'request_throttle_wait_count',
    'Requests that had to wait until they were begun',
    s => s.metrics.throttleWaitsCount,
  ),
  counters(
    'quota_exceeded_error_per_namespace',
    'Writes that a quota had no room for',
    s => s.metrics.quotaExceeded,
  ),
  gauges('quota_count_limit_per_namespace', 'Znodes allowed', s => s.quotas.countLimits),
  gauges('quota_count_usage_per_namespace', 'Znodes that a quota counts', s => s.quotas.counts),
  gauges('quota_bytes_limit_per_namespace', 'Bytes allowed', s => s.quotas.bytesLimits),
  gauges('quota_bytes_usage_per_namespace', 'Bytes that a quota counts', s => s.quotas.bytes),
  counter(
    'sessionless_connections_expired',
    'Connections closed since no connect request came',
    s => s.metrics.sessionlessExpiredCount,
  ),
  counter('stale_sessions_expired', 'Sessions expired', s => s.metrics.staleSessionsExpiredCount),
  counter(
    'unrecoverable_error_count',
    'Errors after which the server could not go on',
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
  counter('diff_count', 'Learners sent the txns that they lacked', s => s.metrics.diffCount),
  counter('snap_count', 'Learners sent the whole tree', s => s.metrics.snapCount),
  counter(
    'digest_mismatches_count',
    "Times at which the tree of this server was not the leader's",
    s => s.metrics.digestMismatchCount,
  ),
  counter('looking_count', 'Elections begun', s => s.metrics.lookingCount),
  counter(
    'snapshot_error_count',
    'Snapshots that were asked for, and could not be written',
    s => s.metrics.snapshotErrorCount,
  ),
  counter(
    'snapshot_rate_limited_count',
    'Snapshots that were asked for too soon after one another',
    s => s.metrics.snapshotRateLimitedCount,
  ),
  counter(
    'restore_error_count',
    'Snapshots that were sent to be restored, and were not',
    s => s.metrics.restoreErrorCount,
  ),
  counter(
    'restore_rate_limited_count',
    'Snapshots that were sent to be restored too soon after one another',
    s => s.metrics.restoreRateLimitedCount,
  ),
  counter(
    'revalidate_count',
    'Sessions that learners asked this leader for',
    s => s.metrics.revalidateCount,
  ),
  counter(
    'quit_leading_due_to_disloyal_voter',
    'Leaderships ended before they began, as voters changed their mind',
    s => s.metrics.disloyalVoterCount,
  ),
]

const MEASURED: readonly MetricRow[] = [
  quantiles('readlatency', 'Time of a read, ms', s => s.metrics.readLatency),
  quantiles('updatelatency', 'Time of a write, ms', s => s.metrics.updateLatency),
  quantiles(
    'propagation_latency',
    'From when the leader made a txn to when it was applied here, ms',
    s => s.metrics.propagationLatency,
  ),
  quantiles(
    'quorum_ack_latency',
    'From when a txn was made to when a quorum had logged it, ms',
    s => s.metrics.quorumAckLatency,
  ),
  summaries(
    'ack_latency',
    'From when a txn was made to the acknowledgement of each server, ms',
    s => s.metrics.ackLatency,
  ),
  summaries(
    'learner_handler_qp_size',
    'Packets that left together for each server',
    s => s.metrics.learnerPackets,
  ),
  quantiles(
    'proposal_latency',
    'From when the leader made a txn to when it came here, ms',
    s => s.metrics.proposalLatency,
  ),
  quantiles(
    'commit_propagation_latency',
    'From when the leader made a txn to when its commit came here, ms',
    s => s.metrics.commitPropagationLatency,
  ),
  summary('election_time', 'Time of an election, ms', s => s.metrics.electionTime),
  summary(
    'follower_sync_time',
    'Time in which this follower came in sync, ms',
    s => s.metrics.followerSyncTime,
  ),
  summary(
    'observer_sync_time',
    'Time in which this observer came in sync, ms',
    s => s.metrics.observerSyncTime,
  ),
  summary(
    'unavailable_time',
    'From the begin of an election until this server served, ms',
    s => s.metrics.unavailableTime,
  ),
  summary(
    'leader_unavailable_time',
    'The same, where this server was elected, ms',
    s => s.metrics.leaderUnavailableTime,
  ),
  summary(
    'inflight_diff_count',
    'Learners that were sent txns at a time',
    s => s.metrics.diffsInFlight,
  ),
  summary(
    'inflight_snap_count',
    'Learners that were sent the tree at a time',
    s => s.metrics.snapsInFlight,
  ),
  summary('fsynctime', 'Time of a sync of the txn log, ms', s => s.metrics.fsyncTime),
  quantiles(
    'sync_processor_queue_flush_time_ms',
    'Time of a sync of the txn log, ms',
    s => s.metrics.fsyncTime,
  ),
  summary(
    'sync_processor_batch_size',
    'Txns that shared a sync of the log',
    s => s.metrics.syncedTogether,
  ),
  counter(
    'sync_processor_request_queued',
    'Txns logged by this server',
    s => s.metrics.syncedTogether.sum,
  ),
  summary('snapshottime', 'Time in which a snapshot was written, ms', s => s.metrics.snapshotTime),
  summary('restore_time', 'Time in which a snapshot was restored, ms', s => s.metrics.restoreTime),
  summary(
    'dbinittime',
    'Time in which the data was read at the start, ms',
    s => s.metrics.startTime,
  ),
  summary(
    'startup_snap_load_time',
    'The same: snapshot and log are read in one go',
    s => s.metrics.startTime,
  ),
  summary('startup_txns_loaded', 'Txns read from the log at the start', s => s.metrics.startTxns),
  summary(
    'node_created_watch_count',
    'Watchers told of each znode created',
    s => s.metrics.watchersTold.created,
  ),
  summary(
    'node_deleted_watch_count',
    'Watchers told of each znode deleted',
    s => s.metrics.watchersTold.deleted,
  ),
  summary(
    'node_changed_watch_count',
    'Watchers told of each change of data',
    s => s.metrics.watchersTold.changed,
  ),
  summary(
    'node_children_watch_count',
    'Watchers told of each change of children',
    s => s.metrics.watchersTold.children,
  ),
  quantiles('jvm_pause_time_ms', 'Pauses of this process, ms', s => s.metrics.pauseTime),
  summaries(
    'read_per_namespace',
    'Bytes of paths and data read, by the first name of the path',
    s => s.metrics.readsByNamespace,
  ),
  summaries(
    'write_per_namespace',
    'Bytes of paths and data written, by the first name of the path',
    s => s.metrics.writesByNamespace,
  ),
]

const NOTHING = new Distribution()

/** Defines ZooKeeper metrics that do not apply to Baton. Dashboards expect them, so they are 0. */
function without(
  why: string,
  names: Partial<Record<'counter' | 'gauge' | 'summary' | 'quantiles', string>>,
): MetricRow[] {
  return Object.entries(names).flatMap(([kind, list]) => {
    const row = rowsOf(kind as keyof typeof names)
    const value = kind === 'summary' || kind === 'quantiles' ? NOTHING : 0
    return list.split(/\s+/).map(name => row(name, `Nothing: ${why}`, () => value))
  })
}

const ABSENT: readonly MetricRow[] = [
  ...without('startup_snap_load_time has it', {
    summary: 'startup_txns_load_time',
  }),
  ...without('replies are not cached', {
    counter: `response_packet_cache_hits response_packet_cache_misses
      response_packet_get_children_cache_hits response_packet_get_children_cache_misses`,
  }),
  ...without('watches go with their connection at once', {
    counter: 'dead_watchers_queued dead_watchers_cleared add_dead_watcher_stall_time',
    quantiles: 'dead_watchers_cleaner_latency',
  }),
  ...without('clients name no ensemble', {
    counter: 'ensemble_auth_success ensemble_auth_fail ensemble_auth_skip',
  }),
  ...without('handshakes have no limit of their own', {
    gauge: 'outstanding_tls_handshake non_mtls_remote_conn_count non_mtls_local_conn_count',
    counter: 'tls_handshake_exceeded insecure_admin_count',
  }),
  ...without('observers learn from the leader alone', {
    quantiles: 'om_proposal_process_time_ms om_commit_process_time_ms',
  }),
  ...without(
    'a request has no queues between its stages; readlatency and updatelatency have its whole time',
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
  ...without('a request waits with its connection, and goes with it', {
    counter: `large_requests_rejected stale_requests stale_requests_dropped
      stale_replies`,
  }),
  ...without('a request has no queues between its stages', {
    counter: `prep_processor_request_queued outstanding_changes_queued outstanding_changes_removed
      request_commit_queued skip_learner_request_to_next_processor_count
      requests_not_forwarded_to_commit_processor cnxn_closed_without_zk_server_running`,
  }),
]

export const METRICS: readonly MetricRow[] = [...STATE, ...COUNTED, ...MEASURED, ...ABSENT]

function wholeOr(value: number | undefined): number | undefined {
  return value === undefined ? undefined : Math.floor(value)
}

function proposalsOf({ quorum, metrics }: ServerStatus): Sizes | undefined {
  return quorum?.leader === undefined ? undefined : metrics.proposals
}
