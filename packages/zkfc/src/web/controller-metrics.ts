import type { Checkpoint } from '@baton/hadoop'
import { WEB_REFUSAL_ADVICE } from '@baton/hadoop'
import { BUILD, prometheusText } from '@baton/runtime'
import type { Metric, Sample } from '@baton/runtime'
import type { ControllerReport } from '../core/controller/report.ts'
import type { ControllerCounts } from './controller-counts.ts'
import { isCheckpointOverdue } from '../core/edit-log/checkpoint.ts'
import { fencesNothing } from '../core/fencing/method-names.ts'
import { LEASE_ADVICE } from '../core/lease-faults.ts'
import type { Takeover } from '../core/readiness/takeover.ts'
import { isActive } from './health.ts'

const HEALTH = ['initializing', 'healthy', 'unhealthy', 'notResponding', 'monitorFailed']
const ROLES = ['init', 'neutral', 'waiting', 'standby', 'active']
const FAULTS = Object.keys({ ...LEASE_ADVICE, ...WEB_REFUSAL_ADVICE })

/** A metric is a gauge unless its row names a type. */
type Row = Omit<Metric, 'type'> & Partial<Pick<Metric, 'type'>>

export interface MetricSources {
  readonly report: ControllerReport
  readonly counts: ControllerCounts
  /** Undefined unless the NameNode is active. */
  readonly checkpoint?: Checkpoint | undefined
  /** The number of events that were dropped from a full queue, by sink. */
  readonly droppedEvents: Readonly<Record<string, number>>
}

/**
 * Formats the controller's metrics for Prometheus. Every sample has labels for the nameservice and
 * the NameNode, so that alert rules work without labels from the scrape configuration.
 */
export function controllerMetrics(
  { report, counts, checkpoint, droppedEvents }: MetricSources,
  takeover: Takeover | undefined,
): string {
  const { nameserviceId: nameservice, namenodeId: namenode } = report
  const proofs = report.fencingProofs.map(({ namenodeId, method, ...proof }) => ({
    ...proof,
    labels: { target: namenodeId, method },
  }))
  const { lease, problemKinds = [] } = report
  const faults = {
    ...Object.fromEntries(FAULTS.map(kind => [kind, problemKinds.some(one => one === kind)])),
    cannotFreeze: lease?.freezeProblem !== undefined,
    leaseFailed: Boolean(lease?.problem) && lease?.freezeProblem === undefined,
  }
  const rows: readonly Row[] = [
    {
      name: 'baton_zkfc_info',
      help: 'The version of the controller, as a label.',
      samples: [{ labels: { version: BUILD.version }, value: 1 }],
    },
    {
      name: 'baton_zkfc_start_time_seconds',
      help: 'When the controller started.',
      samples: one(report.startedAtMs / 1000),
    },
    {
      name: 'baton_zkfc_namenode_active',
      help: 'Whether the NameNode reports that it is active, even if it should not be.',
      samples: one(report.nameNode.reported === 'active' || isActive(report)),
    },
    {
      name: 'baton_zkfc_namenode_health',
      help: 'The health of the NameNode: 1 for the current state, 0 for the others.',
      samples: states(HEALTH, report.health.state),
    },
    {
      name: 'baton_zkfc_election_role',
      help: 'The role of the controller in the election. standby means that another controller holds the lock.',
      samples: states(ROLES, report.role),
    },
    {
      name: 'baton_zkfc_can_take_over',
      help: 'Whether the NameNode is a standby that can take over now. baton status gives the reason if not.',
      samples: one(takeover?.isPossible === true),
    },
    {
      name: 'baton_zkfc_protection_off',
      help: 'Whether the lease or another protection is off for this cause. baton status gives the remedy.',
      samples: Object.entries(faults).map(([cause, isOff]) => ({
        labels: { cause: snakeCase(cause) },
        value: Number(isOff),
      })),
    },
    {
      name: 'baton_zkfc_lock_held',
      help: 'Whether the controller holds the lock of the election.',
      samples: one(report.lockHolder === namenode),
    },
    {
      name: 'baton_zkfc_session_connected',
      help: 'Whether the controller is connected to the coordination service, which a failover needs.',
      samples: one(report.session.state === 'connected'),
    },
    {
      name: 'baton_zkfc_paused',
      help: 'Whether failovers are paused.',
      samples: one(report.pauses.length > 0),
    },
    {
      name: 'baton_zkfc_checkpoint_age_seconds',
      help: 'The age of the newest image of the active NameNode.',
      samples: checkpoint === undefined ? [] : one(Math.round(checkpoint.ageMs / 1000)),
    },
    {
      name: 'baton_zkfc_checkpoint_overdue',
      help: 'Whether that image is older than three times dfs.namenode.checkpoint.period.',
      samples: checkpoint === undefined ? [] : one(isCheckpointOverdue(checkpoint)),
    },
    {
      name: 'baton_zkfc_failovers_total',
      help: 'Attempts of the controller to make its NameNode active.',
      type: 'counter',
      samples: (['success', 'failure'] as const).flatMap(result =>
        (['request', 'automatic'] as const).map(cause => ({
          labels: { result, cause },
          value: counts.failovers[result][cause],
        })),
      ),
    },
    {
      name: 'baton_zkfc_failover_phase_seconds',
      help: 'How long the phases of successful failovers took.',
      type: 'summary',
      samples: [...counts.phases].flatMap(([name, { count, totalMs }]) => {
        const labels = { phase: snakeCase(name) }
        return [
          { labels, part: 'sum', value: totalMs / 1000 } as const,
          { labels, part: 'count', value: count } as const,
        ]
      }),
    },
    {
      name: 'baton_zkfc_fences_total',
      help: 'Attempts to fence another NameNode with the configured methods.',
      type: 'counter',
      samples: [...counts.fences].flatMap(([target, found]) =>
        (['success', 'failure'] as const).map(result => ({
          labels: { target, result },
          value: found[result],
        })),
      ),
    },
    {
      name: 'baton_zkfc_fencing_would_work',
      help: 'Whether a recent rehearsal showed that the method would fence the target NameNode.',
      samples: proofs.map(({ labels, outcome, isOld }) => ({
        labels,
        value: Number(outcome !== 'failed' && !isOld && !fencesNothing(labels.method)),
      })),
    },
    {
      name: 'baton_zkfc_fencing_last_success_timestamp_seconds',
      help: 'When a rehearsal of the method last succeeded.',
      samples: proofs.flatMap(({ labels, workedAtMs }) =>
        workedAtMs === null ? [] : [{ labels, value: workedAtMs / 1000 }],
      ),
    },
    {
      name: 'baton_zkfc_events_dropped_total',
      help: 'Events that were dropped from a full queue and are missing from the history.',
      type: 'counter',
      samples: Object.entries(droppedEvents).map(([sink, value]) => ({ labels: { sink }, value })),
    },
  ]
  const withOwnLabels = (sample: Sample): Sample => ({
    ...sample,
    labels: { nameservice, namenode, ...sample.labels },
  })
  return prometheusText(
    rows.map(row => ({ type: 'gauge', ...row, samples: row.samples.map(withOwnLabels) })),
  )
}

function one(value: number | boolean): readonly Sample[] {
  return [{ value: Number(value) }]
}

function states(all: readonly string[], now: string): readonly Sample[] {
  return all.map(state => ({ labels: { state: snakeCase(state) }, value: Number(state === now) }))
}

function snakeCase(name: string): string {
  return name.replace(/[A-Z]/g, letter => `_${letter.toLowerCase()}`)
}
