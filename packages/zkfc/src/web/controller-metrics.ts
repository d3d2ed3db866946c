import type { Checkpoint } from '@baton/hadoop'
import { STALL_CAUSES, WEB_REFUSAL_ADVICE } from '@baton/hadoop'
import { BUILD, prometheusText } from '@baton/runtime'
import type { Metric } from '@baton/runtime'
import type { ControllerReport } from '../reports/report.ts'
import type { ControllerCounts } from './controller-counts.ts'
import { isCheckpointOverdue } from '../core/edit-log/checkpoint.ts'
import { fencesNothing } from '../core/fencing/method-names.ts'
import { ACTION_KINDS } from '../reports/automatic-actions.ts'
import { LEASE_ADVICE } from '../core/lease-faults.ts'
import type { TakeoverVerdict } from '../core/readiness/takeover.ts'
import type { Facts } from '../core/survey/facts.ts'
import { isActive } from './health.ts'

const HEALTH = ['initializing', 'healthy', 'unhealthy', 'notResponding', 'monitorFailed']
const ROLES = ['init', 'neutral', 'waiting', 'standby', 'active']
const FAULTS = Object.keys({ ...LEASE_ADVICE, ...WEB_REFUSAL_ADVICE })

export interface MetricSources {
  readonly report: ControllerReport
  readonly counts: ControllerCounts
  /** Undefined unless the NameNode is active. */
  readonly checkpoint?: Checkpoint | undefined
  /** Undefined if the NameNode is active, because the others are then not asked. */
  readonly otherStates?: Facts['otherStates'] | undefined
  /** The number of events that were dropped from a full queue, by sink. */
  readonly droppedEvents: Readonly<Record<string, number>>
}

type Sources = MetricSources & { readonly takeover: TakeoverVerdict | undefined }

interface MetricRow extends Omit<Metric, 'samples'> {
  readonly help: string
  /** The names of the labels besides `nameservice` and `namenode`. */
  readonly labels: readonly string[]
  /** Returns the only value, or each value with its labels in the order of `labels`. */
  readonly read: (sources: Sources) => Reading[1] | readonly Reading[]
}
type Reading = readonly [labels: readonly string[], value: number | boolean, part?: 'sum' | 'count']

/** `signature` is the name of the metric, and then the names of its labels. */
function row(signature: string, help: string, read: MetricRow['read']): MetricRow {
  const [name = '', ...labels] = signature.split(' ')
  return { name, type: name.endsWith('_total') ? 'counter' : 'gauge', help, labels, read }
}

/** All metrics of a controller. */
export const CONTROLLER_METRICS: readonly MetricRow[] = [
  row('baton_zkfc_info version', 'The version of the controller, as a label.', () => [
    [[BUILD.version], 1],
  ]),
  row(
    'baton_zkfc_start_time_seconds',
    'When the controller started.',
    s => s.report.startedAtMs / 1000,
  ),
  row(
    'baton_zkfc_namenode_active',
    'Whether the NameNode reports that it is active, even if it should not be.',
    ({ report }) => report.nameNode.reported === 'active' || isActive(report),
  ),
  row(
    'baton_zkfc_namenode_observer',
    'Whether the NameNode is an Observer.',
    ({ report }) => report.nameNode.reported === 'observer',
  ),
  row(
    'baton_zkfc_other_namenode target state',
    "Whether another NameNode reports that it is active or standby. The active NameNode's controller does not ask.",
    ({ report: { places, namenodeId }, otherStates }) => {
      if (otherStates === undefined) return []
      const others = places.map(place => place.namenodeId).filter(id => id !== namenodeId)
      return others.flatMap(id =>
        ['active', 'standby'].map((state): Reading => [[id, state], otherStates[id] === state]),
      )
    },
  ),
  row(
    'baton_zkfc_namenode_health state',
    'The health of the NameNode: 1 for the current state, 0 for the others.',
    ({ report }) => byKind(HEALTH, state => state === report.health.state),
  ),
  row(
    'baton_zkfc_namenode_frozen',
    'Whether the controller keeps its NameNode frozen now.',
    ({ report }) => report.lease?.isFrozen === true,
  ),
  row(
    'baton_zkfc_namenode_stall_seconds cause',
    'For how long the active NameNode has been stalling for this cause, or 0.',
    ({ report: { service } }) =>
      byKind(STALL_CAUSES, cause =>
        service?.stall?.cause === cause ? service.stall.durationMs / 1000 : 0,
      ),
  ),
  row('baton_zkfc_namenode_stalls_total cause', 'The stalls that have ended.', ({ counts }) =>
    byKind(STALL_CAUSES, cause => counts.stalls.get(cause) ?? 0),
  ),
  row(
    'baton_zkfc_namenode_heap_nearly_full',
    "Whether the NameNode's heap stays nearly full, or its JVM mostly collects garbage.",
    ({ report }) => Boolean(report.service?.heapWarning),
  ),
  row(
    'baton_zkfc_election_role state',
    'The role of the controller in the election. standby means that another controller holds the lock.',
    ({ report }) => byKind(ROLES, role => role === report.role),
  ),
  row(
    'baton_zkfc_can_take_over',
    'Whether the NameNode is a standby that can take over now. baton status gives the reason if not.',
    ({ takeover }) => takeover?.isPossible === true,
  ),
  row(
    'baton_zkfc_edits_stuck',
    'Whether the NameNode is a standby that cannot load edits.',
    ({ takeover }) => takeover?.obstacles.some(({ kind }) => kind === 'edits') === true,
  ),
  row(
    'baton_zkfc_lease_held',
    'Whether the controller keeps a lease for its NameNode now.',
    ({ report }) => report.lease?.problem === '',
  ),
  row(
    'baton_zkfc_protection_off cause',
    'Whether the lease or another protection is off for this cause. baton status gives the remedy.',
    ({ report: { lease, problemKinds } }) => [
      ...byKind(FAULTS, kind => problemKinds.some(one => one === kind)),
      [['no_watchdog'], problemKinds.includes('noWatchdog')],
      [['cannot_freeze'], lease?.freezeProblem !== undefined],
      [['lease_failed'], Boolean(lease?.problem) && lease?.freezeProblem === undefined],
    ],
  ),
  row(
    'baton_zkfc_tickets_overdue',
    'Whether the renewal of the Kerberos tickets is overdue.',
    ({ report: { problemKinds } }) => problemKinds.includes('ticketsOverdue'),
  ),
  row(
    'baton_zkfc_deadlock_detection_off',
    "Whether the NameNode's JVM has no attach socket, so that the controller cannot prove a deadlock.",
    ({ report }) => report.lacksAttachSocket === true,
  ),
  row(
    'baton_zkfc_actions_total action',
    'How often the controller has frozen, continued, killed or attached to its NameNode, or fenced another by the lease.',
    ({ counts }) => byKind(ACTION_KINDS, kind => counts.actions[kind]),
  ),
  row(
    'baton_zkfc_last_action_timestamp_seconds action',
    'When the controller last took that action, also before its restart. baton history gives the reason.',
    ({ report: { actions } }) =>
      byKind(ACTION_KINDS, kind => (actions.findLast(a => a.kind === kind)?.atMs ?? 0) / 1000),
  ),
  row(
    'baton_zkfc_lock_held',
    'Whether the controller holds the lock of the election.',
    ({ report }) => report.lockHolder === report.namenodeId,
  ),
  row(
    'baton_zkfc_session_connected',
    'Whether the controller is connected to the coordination service, which a failover needs.',
    ({ report }) => report.session.state === 'connected',
  ),
  row(
    'baton_zkfc_paused',
    'Whether failovers are paused.',
    ({ report }) => report.pauses.length > 0,
  ),
  row(
    'baton_zkfc_edits_missing',
    'Whether the controller activates no NameNode because most JournalNodes lack committed edits.',
    ({ report }) => report.failure?.kind === 'missingEdits',
  ),
  row(
    'baton_zkfc_checkpoint_age_seconds',
    'The age of the newest image of the active NameNode.',
    s => (s.checkpoint ? Math.round(s.checkpoint.ageMs / 1000) : []),
  ),
  row(
    'baton_zkfc_checkpoint_overdue',
    'Whether the newest image is older than three times dfs.namenode.checkpoint.period.',
    ({ checkpoint }) => (checkpoint ? isCheckpointOverdue(checkpoint) : []),
  ),
  row(
    'baton_zkfc_failovers_total result cause',
    'Attempts of the controller to make its NameNode active. The cause is request, automatic, or start if no NameNode is known to have been active before.',
    s => Object.entries(s.counts.failovers).flatMap(([result, found]) => withLabel(result, found)),
  ),
  {
    name: 'baton_zkfc_failover_phase_seconds',
    type: 'summary',
    labels: ['phase'],
    help: 'How long the phases of successful failovers took.',
    read: ({ counts }) =>
      [...counts.phases].flatMap(([name, { count, totalMs }]): Reading[] => [
        [[snakeCase(name)], totalMs / 1000, 'sum'],
        [[snakeCase(name)], count, 'count'],
      ]),
  },
  row(
    'baton_zkfc_fences_total target result',
    'Attempts to fence another NameNode with the configured methods.',
    ({ counts, report: { places, namenodeId } }) => {
      // Prometheus sees the first attempt as an increase only if the series began with 0.
      const others = places.map(place => place.namenodeId).filter(id => id !== namenodeId)
      return [...new Set([...others, ...counts.fences.keys()])].flatMap(target =>
        withLabel(target, counts.fences.get(target) ?? { success: 0, failure: 0 }),
      )
    },
  ),
  row(
    'baton_zkfc_fencing_would_work target method',
    'Whether no fault of the method is known. It is also 1 for a method that was not tried.',
    ({ report }) =>
      report.fencingProofs.map(({ namenodeId, method, outcome, isOld }) => [
        [namenodeId, method],
        outcome !== 'failed' && !isOld && !fencesNothing(method),
      ]),
  ),
  row(
    'baton_zkfc_fencing_proven target method',
    'Whether the method has recently passed its full check against the target NameNode.',
    ({ report }) =>
      report.fencingProofs.map(({ namenodeId, method, outcome, isOld }) => [
        [namenodeId, method],
        outcome === 'proven' && !isOld && !fencesNothing(method),
      ]),
  ),
  row(
    'baton_zkfc_fencing_last_success_timestamp_seconds target method',
    'When a rehearsal of the method last found no fault.',
    ({ report }) =>
      report.fencingProofs.flatMap(({ namenodeId, method, workedAtMs }): Reading[] =>
        workedAtMs === null ? [] : [[[namenodeId, method], workedAtMs / 1000]],
      ),
  ),
  row(
    'baton_zkfc_notification_lost',
    'Whether a notification was lost within 24 hours, or none can be sent.',
    ({ report: { problemKinds } }) => problemKinds.includes('notificationLost'),
  ),
  row(
    'baton_zkfc_events_dropped_total sink',
    'Events that were dropped from a full queue and are missing from the history.',
    ({ droppedEvents }) => Object.entries(droppedEvents).map(([sink, count]) => [[sink], count]),
  ),
]

/**
 * Formats the controller's metrics for Prometheus. Every sample has labels for the nameservice and
 * the NameNode, so that alert rules work without labels from the scrape configuration.
 */
export function controllerMetrics(
  sources: MetricSources,
  takeover: TakeoverVerdict | undefined,
): string {
  const own = { nameservice: sources.report.nameserviceId, namenode: sources.report.namenodeId }
  const metrics = CONTROLLER_METRICS.map(({ labels: names, read, ...metric }) => {
    const found = read({ ...sources, takeover })
    const readings: readonly Reading[] = typeof found === 'object' ? found : [[[], found]]
    const samples = readings.map(([values, value, part]) => {
      const more = Object.fromEntries(names.map((name, at) => [name, values[at] ?? '']))
      return { labels: { ...own, ...more }, value: Number(value), ...(part && { part }) }
    })
    return { ...metric, samples }
  })
  return prometheusText(metrics)
}

function byKind<K extends string>(all: readonly K[], read: (kind: K) => Reading[1]): Reading[] {
  return all.map(kind => [[snakeCase(kind)], read(kind)])
}

function withLabel(first: string, counts: Readonly<Record<string, number>>): readonly Reading[] {
  return Object.entries(counts).map(([second, count]) => [[first, second], count])
}

function snakeCase(name: string): string {
  return name.replace(/[A-Z]/g, letter => `_${letter.toLowerCase()}`)
}
