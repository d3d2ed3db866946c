import { stallIn } from './stalls.ts'
import type { Pause } from '../core/pause-requests.ts'
import type { ControllerEvent, EventOf, FailureKind } from '../core/events.ts'
import type { FencingStep } from '../core/fencing/fence-results.ts'
import { fencingOutput } from './describe-change.ts'
import { holderOf } from './role-changes.ts'
import type { NameNodeIds } from './role-changes.ts'

/** The state of one controller, derived from its events. All times are wall-clock times. */
export interface ControllerView {
  readonly nameserviceId: string
  readonly namenodeId: string
  /** The newest event. */
  last: ControllerEvent
  stoppedAt?: number | undefined
  /** True if the controller does not answer now, so that its events may be out of date. */
  isSilent?: boolean
  health?: EventOf<'healthChanged'>
  /**
   * The controller's last judgment on whether its active NameNode is hung or only busy. Set only
   * while that NameNode does not answer.
   */
  silence?: EventOf<'silenceJudged'> | undefined
  /**
   * The time since which the controller has kept its NameNode frozen (SIGSTOP) because the host is
   * cut off.
   */
  frozenAt?: number | undefined
  /** The time since which the controller has had no connection to ZooKeeper. */
  disconnectedAt?: number | undefined
  /** The election's parent znode, if ZooKeeper has lost it or it was deleted. */
  missing?: { readonly path: string; readonly at: number } | undefined
  role: 'out' | 'contending' | 'active' | 'standby'
  roleAt: number
  /** The time at which the controller last got the lock. */
  lockedAt?: number | undefined
  /** The time since which the controller has stayed out of the election for an observer. */
  observerAt?: number | undefined
  /** Why the controller stays out of the election for a standby, and since when. */
  refusal?: { readonly text: string; readonly at: number } | undefined
  /** The NameNode whose controller holds the lock, while this controller is standby. */
  holder?: string | undefined
  /** The time until which the controller stays out of the election after a cedeActive request. */
  cededUntil?: number | undefined
  failure?: ActivationFailure | undefined
  /** The latest failure, even if the controller has left the election or been a standby since. */
  lastFailure?: ActivationFailure
  /** The NameNode that the controller is fencing now. */
  fencing?: RunningFence | undefined
  /** The NameNode that could not be fenced in the current attempt. */
  unfenced?: string | undefined
  fencingOutput: string
  /** The pauses of automatic failover that are in effect. */
  pauses: readonly Pause[]
}

interface RunningFence {
  readonly namenodeId: string
  readonly sinceMs: number
  /** What the fence waits for, and until when at most. Absent in its first second. */
  readonly step?: (FencingStep & { readonly untilMs: number | null }) | undefined
}

/** Describes a controller that keeps winning the lock but cannot activate its NameNode. */
export interface ActivationFailure {
  /** The time of the first failed attempt. */
  readonly sinceMs: number
  readonly reason: string
  readonly kind: FailureKind
  readonly nextTryAt: number
  readonly triedCount: number
  /** The NameNode that could not be fenced, if that was the cause. */
  readonly unfenced: string | null
  /** The last line that a fencing method wrote. */
  readonly output: string
}

/** Brings a controller's view up to date with its next event. A start begins a new view. */
export function updateView(
  known: ControllerView | undefined,
  event: ControllerEvent,
  nodes: NameNodeIds,
): ControllerView {
  const view = known === undefined || event.kind === 'controllerStarted' ? createView(event) : known
  apply(view, event, nodes)
  if (stallIn(event) === undefined) view.last = event
  return view
}

function createView(last: ControllerEvent): ControllerView {
  const { nameserviceId, namenodeId, at: roleAt } = last
  return { nameserviceId, namenodeId, last, role: 'out', roleAt, fencingOutput: '', pauses: [] }
}

function apply(view: ControllerView, event: ControllerEvent, nodes: NameNodeIds): void {
  const { at } = event
  switch (event.kind) {
    case 'controllerStopped':
      view.stoppedAt = at
      return
    case 'silenceJudged':
      view.silence = event
      return
    case 'silenceEnded':
      view.silence = undefined
      return
    case 'leaseChanged':
      view.frozenAt = event.what === 'frozen' ? at : undefined
      return
    case 'healthChanged':
      if (event.to === 'healthy') view.frozenAt = undefined
      view.silence = undefined
      view.health = event
      return
    case 'sessionChanged': {
      const isAway = event.state === 'disconnected' || event.state === 'expired'
      view.disconnectedAt = isAway ? (view.disconnectedAt ?? at) : undefined
      return
    }
    case 'electionZnodeMissing':
      view.missing = { path: event.path, at }
      return
    case 'electionJoined':
      view.cededUntil = undefined
      view.observerAt = undefined
      view.refusal = undefined
      return
    case 'lockAcquired':
      view.lockedAt = at
      view.unfenced = undefined
      view.fencingOutput = ''
      return enter(view, 'contending', at)
    case 'fencingAttempt':
      view.fencing &&= { ...view.fencing, step: undefined }
      view.fencingOutput =
        fencingOutput(event).at(-1)?.slice(0, LINE_LENGTH_MAX) ?? view.fencingOutput
      return
    case 'fencingStarted':
      view.fencing = { namenodeId: event.target.namenodeId, sinceMs: at }
      return
    case 'fencingEnded':
      view.fencing = undefined
      view.unfenced = event.ok ? undefined : event.target.namenodeId
      return
    case 'lockHeldByOther':
      view.holder = holderOf(event, nodes)
      view.failure = undefined
      return enter(view, 'standby', at)
    case 'sessionReattach':
      if (event.ok) enter(view, 'active', at)
      return
    case 'failoverEnded':
      if (event.ok) return becomeActive(view, at)
      if (view.failure !== undefined && event.cause !== undefined) {
        view.failure = { ...view.failure, reason: event.cause, kind: event.failure ?? 'other' }
      }
      return
    case 'decision':
      if (event.isAlreadyActive === true) becomeActive(view, at)
      if (event.isObserver === true) view.observerAt = at
      if (event.refusal !== undefined) view.refusal = { text: event.refusal, at }
      if (event.fencingStep !== undefined) {
        const { leftMs, ...step } = event.fencingStep
        const untilMs = leftMs === null ? null : at + leftMs
        view.fencing &&= { ...view.fencing, step: { ...step, untilMs } }
      }
      return
    case 'retryScheduled': {
      const decided = view.last.kind === 'decision' ? view.last : undefined
      // A reason that repeats is reported only once, and may be from before the last change of role.
      const earlier = view.failure ?? view.lastFailure
      const repeated = earlier?.reason ?? 'the attempt failed like the last one'
      view.failure = {
        sinceMs: view.failure?.sinceMs ?? at,
        reason: decided?.text.replaceAll('\n', ': ') ?? repeated,
        kind: (decided === undefined ? earlier?.kind : decided.failure) ?? 'other',
        nextTryAt: at + event.delayMs,
        triedCount: (view.failure?.triedCount ?? 0) + 1,
        unfenced: view.unfenced ?? null,
        output: view.fencingOutput,
      }
      view.lastFailure = view.failure
      return
    }
    case 'paused':
      view.pauses = [...withoutPause(view, event.pause.namenodeId), event.pause]
      return
    case 'resumed':
      view.pauses = withoutPause(view, event.of)
      return
    case 'cedeRequested':
      view.cededUntil = event.periodMs > 0 ? at + event.periodMs : undefined
      return
    case 'electionLeft':
      view.failure = undefined
      return enter(view, 'out', at)
    case 'lockLost':
      return enter(view, 'out', at)
    default:
      return
  }
}

const LINE_LENGTH_MAX = 200

function withoutPause({ pauses }: ControllerView, of: string | undefined): readonly Pause[] {
  return pauses.filter(({ namenodeId }) => namenodeId !== of)
}

function enter(view: ControllerView, role: ControllerView['role'], at: number): void {
  view.role = role
  view.roleAt = at
  view.missing = undefined
  view.fencing = undefined
}

function becomeActive(view: ControllerView, at: number): void {
  view.failure = undefined
  enter(view, 'active', at)
}
