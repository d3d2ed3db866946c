import type { Pause } from './control/pause-requests.ts'
import type { FenceAttempt, RehearsalOutcome } from './fencing/fence-method.ts'
import { fencesNothing, LEASE_METHOD } from './fencing/method-names.ts'

/*
 * What a controller tells the outside: one event for every state change, decision, fencing try and
 * failover step. A listener gets each event once, in the order in which things happened, and must
 * return at once: nobody waits for it and what it throws is not the controller's business to mend
 * (`notifyAll` below). Logs, the demo's live view and the shared history are all made from these,
 * so an event holds plain JSON values only: no secrets, no objects of a driver.
 *
 * Adding a kind: one member of `EventDetails`, one row of `DESCRIPTIONS`; the compiler
 * asks for both.
 */

/** Another NameNode as an event names it. `address` is host:port. */
export interface NodeName {
  readonly namenodeId: string
  readonly address: string
}

/** A controller that may not see all that a breadcrumb names. */
export interface BreadcrumbReader {
  readonly namenodeId: string
  /** The controller is Hadoop's own; false: it does not answer, and may be. */
  readonly isForeign: boolean
  /** Whom it would not fence, should it take over. */
  readonly misses: readonly string[]
}

/** Wall times. */
export interface LastSeen {
  /** Of the controller. */
  readonly aliveAtMs: number
  /** When its NameNode last said that it was active; absent: it never did. */
  readonly activeAtMs?: number
}

export type HealthState =
  | 'initializing'
  | 'healthy'
  | 'unhealthy'
  | 'notResponding'
  | 'monitorFailed'

/** The kinds, each with the fields it has beyond `EventBase`. */
export interface EventDetails {
  /** `reattached`: the old session was taken up again and the role kept. */
  controllerStarted: {
    readonly reattached: boolean
    readonly rpcAddress: string
    /** The run before. */
    readonly earlier?: LastSeen
  }
  /** `returnByWallTime`: with `keep`, when the session would expire and another take over. */
  controllerStopping: {
    readonly mode: 'keep' | 'handOver' | 'abort'
    readonly returnByWallTime?: number
  }
  controllerStopped: { readonly exitCode: number }
  /** `silentMs`: for how long nothing had been heard, where that is why. */
  healthChanged: {
    readonly from: HealthState
    readonly to: HealthState
    readonly silentMs?: number
  }
  healthConnectionEnded: {
    readonly how: 'end' | 'reset' | 'refused' | 'timeout' | 'login' | 'other'
  }
  /** What the owner of the NameNode's listening socket was found to be. */
  processEvidence: { readonly verdict: 'gone' | 'alive' | 'unknown'; readonly pid?: number }
  /**
   * What the host saw of the process of a NameNode that owes an answer, or waits for its disk. The first three verdicts are
   * proofs that it hangs; `isEnded`: so it is ended, as another NameNode is ready. `of`: what it owes. `cpuMs`: the
   * processor time that it used meanwhile. `threads`: those that wait for each other for ever.
   */
  silenceJudged: {
    readonly verdict: 'stopped' | 'disk' | 'deadlock' | 'busy' | 'idle' | 'unknown'
    readonly isEnded: boolean
    readonly of: 'health' | 'namespace' | 'disk'
    readonly silentMs: number
    readonly pid: number
    readonly cpuMs: number
    readonly threads: readonly string[]
  }
  /** The NameNode answers again, after `silentMs`. */
  silenceEnded: { readonly silentMs: number }
  /** The NameNode reports another state than the one it was told to take. */
  stateMismatch: {
    readonly expected: string
    readonly reported: string
    readonly consecutiveCount: number
  }
  sessionChanged: { readonly state: string; readonly sessionId?: string }
  sessionReattach: { readonly ok: boolean; readonly sessionId: string }
  /** The service lost it, or somebody deleted it. Nobody can become active before it is there. */
  electionZnodeMissing: { readonly path: string }
  electionJoined: object
  electionLeft: { readonly needFence: boolean }
  lockAcquired: object
  lockLost: object
  lockHeldByOther: { readonly holder?: NodeName }
  breadcrumbRead: { readonly names?: NodeName; readonly own: boolean }
  breadcrumbWritten: object
  /** The breadcrumb names several NameNodes, of which Hadoop's own controller sees only the first. */
  breadcrumbMisread: {
    readonly names: readonly string[]
    readonly readers: readonly BreadcrumbReader[]
  }
  /** `proof`: why nobody needs to fence this NameNode. */
  breadcrumbDeleted: { readonly proof: 'standbyConfirmed' | 'processGone' }
  /** `isUnanswered`: its deletion was asked for, and nothing was heard of it in time. */
  breadcrumbKept: { readonly isUnanswered?: true }
  gracefulFenceStarted: { readonly target: NodeName }
  gracefulFenceEnded: { readonly target: NodeName; readonly ok: boolean }
  fencingStarted: { readonly target: NodeName; readonly methodCount: number }
  fencingAttempt: {
    readonly target: NodeName
    readonly attempt: FenceAttempt
    readonly number: number
    readonly methodCount: number
  }
  fencingEnded: { readonly target: NodeName; readonly ok: boolean }
  /** Whether a method would work has changed, by a try without harm. Later ones are not told. */
  fencingRehearsed: {
    readonly target: NodeName
    readonly method: string
    readonly outcome: RehearsalOutcome
  }
  activationStarted: object
  activationEnded: { readonly outcome: 'active' | 'failed' | 'unknown' }
  standbyStarted: object
  standbyEnded: { readonly ok: boolean }
  /** From the first sign of trouble (or the request) to the end, as this controller saw it. */
  failoverEnded: {
    readonly ok: boolean
    readonly from?: NodeName
    readonly steps: readonly FailoverStep[]
  }
  cedeRequested: { readonly periodMs: number; readonly caller: string }
  cedeEnded: { readonly ok: boolean; readonly needFence: boolean }
  gracefulFailoverRequested: { readonly caller: string; readonly reason?: string }
  gracefulFailoverEnded: { readonly ok: boolean }
  requestRefused: { readonly request: string; readonly caller: string }
  /** No role moves while it holds. */
  paused: { readonly pause: Pause }
  /** `of`: whose pause is over; absent: that of the nameservice. */
  resumed: { readonly of?: string }
  retryScheduled: { readonly what: string; readonly delayMs: number; readonly attempt: number }
  /** The state of the lease has changed. `ended`: the frozen NameNode was killed. */
  leaseChanged: { readonly what: 'kept' | 'problem' | 'frozen' | 'thawed' | 'ended' }
  threadDump: { readonly text: string }
  /** A decision that is none of the above, in plain words; the cause says why. */
  decision: { readonly text: string }
  /** The history has a hole: a sink dropped this many events. */
  eventsDropped: { readonly count: number }
}

export interface FailoverStep {
  readonly name:
    | 'detection'
    | 'election'
    | 'gracefulFence'
    | 'fencing'
    | 'breadcrumb'
    | 'activation'
  readonly durationMs: number
}

export type EventKind = keyof EventDetails

/** How the decision ends that a NameNode kept its role while the lock was won anew. */
export const ALREADY_ACTIVE = 'is active already: it is not told again'

export interface EventBase {
  /** Wall time, ms since 1970. For people; durations are measured on the monotonic clock. */
  readonly at: number
  readonly nameserviceId: string
  /** The NameNode whose controller speaks. */
  readonly namenodeId: string
  /** Why, in plain words. */
  readonly cause?: string
  readonly durationMs?: number
}

export type EventOf<K extends EventKind> = EventBase & { readonly kind: K } & EventDetails[K]
export type ControllerEvent = { [K in EventKind]: EventOf<K> }[EventKind]
export type EventListener = (event: ControllerEvent) => void

/** Hands `event` to every listener; `onError` is told of one that threw, the rest still get it. */
export function notifyAll(
  listeners: readonly EventListener[],
  event: ControllerEvent,
  onError: (error: unknown) => void,
): void {
  for (const listener of listeners) {
    try {
      listener(event)
    } catch (error) {
      onError(error)
    }
  }
}

const at = (node: NodeName): string => `${node.namenodeId} (${node.address})`
const okOr = (ok: boolean, good: string, bad: string): string => (ok ? good : bad)

const HEALTH_WORDS: Readonly<Record<HealthState, string>> = {
  initializing: 'not yet known',
  healthy: 'healthy',
  unhealthy: 'unhealthy',
  notResponding: 'not responding',
  monitorFailed: 'unknown: the health monitor failed',
}

const STOP_WORDS: Readonly<Record<'keep' | 'handOver' | 'abort', string>> = {
  keep: 'keeps the role for a restart',
  handOver: 'hands the role over',
  abort: 'ends at once',
}

const CONNECTION_WORDS = {
  end: 'was closed by the NameNode',
  reset: 'was reset',
  refused: 'was refused',
  timeout: 'timed out',
  login: 'could not log in, though the NameNode answers',
  other: 'failed',
} as const

const ACTIVATION_WORDS = {
  active: 'is active',
  failed: 'could not become active',
  unknown: 'was asked to become active and did not answer: its state is unknown',
} as const

const REHEARSAL_WORDS = {
  proven: 'would work now',
  partly: 'would work now as far as can be told',
  failed: 'would fail now',
} as const

const LEASE_WORDS = {
  kept: 'its NameNode will be frozen if this host is cut off, so that another can take over',
  problem: 'should this host be cut off, another NameNode can take over only by a fencing method',
  frozen: 'its NameNode is frozen',
  thawed: 'its NameNode continues',
  ended: 'its frozen NameNode was killed and has to be started again',
} as const

const EVIDENCE_WORDS = {
  gone: 'the process is proven gone',
  alive: 'the process still exists',
  unknown: 'it is not known whether the process still exists',
} as const

function attemptWord({ ok, method }: FenceAttempt): string {
  if (!ok) return 'failed'
  return fencesNothing(method) ? 'counts as fenced, though this method does nothing' : 'fenced'
}

/** The promise is none of the configured methods, and is tried beside them. */
function methodWord({ attempt, number, methodCount }: EventOf<'fencingAttempt'>): string {
  return attempt.method === LEASE_METHOD
    ? 'lease of its own controller'
    : `method ${number}/${methodCount} ${attempt.method}`
}

const DESCRIPTIONS: { readonly [K in EventKind]: (event: EventOf<K>) => string } = {
  controllerStarted: e =>
    `controller started on ${e.rpcAddress}` +
    (e.reattached ? ' and took its session up again: the role is kept' : ''),
  controllerStopping: e =>
    `controller is stopping and ${STOP_WORDS[e.mode]}` +
    (e.returnByWallTime === undefined
      ? ''
      : `; it must be back by ${timeOfDay(e.returnByWallTime)}, else another controller takes ` +
        'over (the time is ha.zookeeper.session-timeout.ms)'),
  controllerStopped: e => `controller stopped, exit code ${e.exitCode}`,
  healthChanged: e => `health is ${HEALTH_WORDS[e.to]} (was ${HEALTH_WORDS[e.from]})`,
  healthConnectionEnded: e => `the health connection ${CONNECTION_WORDS[e.how]}`,
  processEvidence: e =>
    EVIDENCE_WORDS[e.verdict] + (e.pid === undefined ? '' : ` (process ${e.pid})`),
  silenceJudged: describeSilence,
  silenceEnded: e => `the NameNode goes on, after ${seconds(e.silentMs)}`,
  stateMismatch: e =>
    `the NameNode reports ${e.reported}, expected ${e.expected} (${e.consecutiveCount} in a row)`,
  sessionChanged: e =>
    `ZooKeeper session ${e.state}` + (e.sessionId === undefined ? '' : ` (${e.sessionId})`),
  sessionReattach: e =>
    `ZooKeeper session ${e.sessionId} ` +
    okOr(e.ok, 'was taken up again', 'could not be taken up again'),
  electionZnodeMissing: e =>
    `the coordination service has no ${e.path}: run \`baton zkfc -formatZK\` on one host, and the ` +
    'controllers go on by themselves',
  electionJoined: () => 'joined the election',
  electionLeft: e =>
    'left the election' +
    okOr(e.needFence, '; the next active must fence this NameNode', ' cleanly'),
  lockAcquired: () => 'holds the lock',
  lockLost: () => 'lost the lock',
  lockHeldByOther: e =>
    `the lock is held by ${e.holder === undefined ? 'another controller' : at(e.holder)}`,
  breadcrumbRead: e => describeBreadcrumb(e.names, e.own),
  breadcrumbWritten: () => 'wrote its breadcrumb',
  breadcrumbMisread: e =>
    `${e.names.join(' and ')} may be active, and the breadcrumb names them all. Hadoop's own controller ` +
    `sees ${e.names[0]} alone: ${e.readers.map(describeReader).join('; ')}`,
  breadcrumbDeleted: e =>
    'deleted its breadcrumb: ' +
    (e.proof === 'processGone' ? 'the process is proven gone' : 'standby is confirmed'),
  breadcrumbKept: e =>
    e.isUnanswered
      ? 'asked to delete its breadcrumb and heard nothing in time: where it still stands, the next active will fence this NameNode'
      : 'left its breadcrumb in place: the next active will fence this NameNode',
  gracefulFenceStarted: e => `asks ${at(e.target)} to become standby`,
  gracefulFenceEnded: e =>
    `${at(e.target)} ` + okOr(e.ok, 'is standby', 'did not confirm that it is standby'),
  fencingStarted: e =>
    `begins to fence ${at(e.target)} by ${e.methodCount === 1 ? 'one method' : `${e.methodCount} methods`}`,
  fencingAttempt: e =>
    `fencing ${at(e.target)}, ${methodWord(e)}: ${attemptWord(e.attempt)}, ${e.attempt.cause}`,
  fencingEnded: e => `${at(e.target)} ` + okOr(e.ok, 'is fenced', 'could not be fenced'),
  fencingRehearsed: e =>
    `fencing ${at(e.target)} by ${e.method} ` +
    (fencesNothing(e.method) ? 'would do nothing' : REHEARSAL_WORDS[e.outcome]),
  activationStarted: () => 'asks its NameNode to become active',
  activationEnded: e => `its NameNode ${ACTIVATION_WORDS[e.outcome]}`,
  standbyStarted: () => 'asks its NameNode to become standby',
  standbyEnded: e => `its NameNode ` + okOr(e.ok, 'is standby', 'did not confirm standby'),
  failoverEnded: e => describeFailover(e.ok, e.from, e.steps),
  cedeRequested: e =>
    e.periodMs > 0
      ? `${e.caller} asks to cede the active role for ${e.periodMs} ms`
      : `${e.caller} ends the cede period`,
  cedeEnded: e =>
    okOr(e.ok, 'ceded the active role', 'could not cede the active role') +
    (e.needFence ? '; the next active must fence this NameNode' : ''),
  gracefulFailoverRequested: e =>
    `${e.caller} asks for a failover to this NameNode` + (e.reason ? ` (${e.reason})` : ''),
  gracefulFailoverEnded: e => `the failover to this NameNode ${okOr(e.ok, 'is done', 'failed')}`,
  requestRefused: e => `refused ${e.request} of ${e.caller}`,
  paused: e => describePause(e.pause),
  resumed: e => `the pause of ${e.of ?? 'the nameservice'} is over: roles move again`,
  retryScheduled: e => `tries ${e.what} again in ${Math.round(e.delayMs)} ms (try ${e.attempt})`,
  leaseChanged: e => LEASE_WORDS[e.what],
  threadDump: () => 'got a thread dump of the NameNode',
  decision: e => e.text,
  eventsDropped: e => `${e.count} events are missing here: they could not be kept`,
}

/** `12:34:56 UTC` of a wall time in ms since 1970. */
export function timeOfDay(wallTime: number): string {
  const seconds = Math.floor(wallTime / 1000) % 86_400
  const parts = [Math.floor(seconds / 3600), Math.floor(seconds / 60) % 60, seconds % 60]
  return `${parts.map(part => String(part).padStart(2, '0')).join(':')} UTC`
}

/** Why nothing happens, and what to do. */
export function describePause(pause: Pause): string {
  const whom = pause.namenodeId ?? 'the nameservice'
  return `${whom} is ${pausedUntil(pause)}. No role moves until then; \`baton resume\` ends it`
}

/** `2026-12-21 03:00` */
const MINUTES = new Intl.DateTimeFormat('sv-SE', {
  dateStyle: 'short',
  timeStyle: 'short',
  timeZone: 'UTC',
})

export function pausedUntil({ untilMs, owner, reason }: Pause): string {
  const until = MINUTES.format(untilMs)
  return `paused until ${until} UTC by ${owner}: ${reason}`
}

function describeReader({ namenodeId, isForeign, misses }: BreadcrumbReader): string {
  const what = isForeign ? 'is one' : 'does not answer, and may be one'
  const todo =
    misses.length === 0 ? '' : `. Before it takes over, stop ${misses.join(' and ')} by hand`
  return `that of ${namenodeId} ${what}${todo}`
}

type Silence = EventDetails['silenceJudged']

/** What proves that a NameNode hangs. */
export const HANG_PROOFS = {
  stopped: 'its process was stopped, by a signal or a debugger',
  disk: 'its edits or requests wait for a disk that completes nothing',
  deadlock: 'threads of it wait for each other for ever, and requests for them',
} as const

const hangs = (proof: string, { isEnded }: Silence): string =>
  `It hangs, and ${isEnded ? 'is killed' : 'no other NameNode with its controller is ready to take over'}: ${proof}`

const SILENCE_WORDS: Readonly<Record<Silence['verdict'], (silence: Silence) => string>> = {
  stopped: e => hangs(HANG_PROOFS.stopped, e),
  disk: e => hangs(HANG_PROOFS.disk, e),
  deadlock: e => hangs(`${HANG_PROOFS.deadlock} (${e.threads.join(', ')})`, e),
  busy: e => `It keeps its role, because it works: it used ${seconds(e.cpuMs)} of processor time`,
  idle: () => 'Nothing proves that it hangs, nor that it works',
  unknown: () => 'Its process cannot be looked at from here',
}

const OWED_WORDS = {
  health: 'has not answered',
  namespace: 'has not answered what needs the namespace',
  disk: 'has waited for its disk',
} as const

const seconds = (ms: number): string => `${(ms / 1000).toFixed(1)} s`

/** What becomes of a NameNode that owes an answer, and why. */
export function describeSilence(silence: Silence): string {
  const { of, silentMs, pid, verdict } = silence
  const who = `the NameNode (process ${pid}) ${OWED_WORDS[of]} for ${seconds(silentMs)}`
  return `${who}. ${SILENCE_WORDS[verdict](silence)}`
}

function describeBreadcrumb(names: NodeName | undefined, own: boolean): string {
  if (own) return 'the breadcrumb is its own: nobody to fence'
  if (names === undefined) return 'there is no breadcrumb: nobody to fence'
  return `the breadcrumb names ${at(names)} as the last active`
}

function describeFailover(
  ok: boolean,
  from: NodeName | undefined,
  steps: readonly FailoverStep[],
): string {
  const source = from === undefined ? '' : ` from ${at(from)}`
  const times = steps.map(step => `${step.name} ${Math.round(step.durationMs)} ms`).join(', ')
  return `failover${source} ${ok ? 'is done' : 'failed'}` + (times === '' ? '' : ` (${times})`)
}

/** One line in plain words: who, what, how long it took, why. */
export function describeEvent(event: ControllerEvent): string {
  return `${event.namenodeId}: ${describeDeed(event)}`
}

/** The same without who. */
export function describeDeed(event: ControllerEvent): string {
  const describe = DESCRIPTIONS[event.kind] as (event: ControllerEvent) => string
  // The time of a retry is that of the try before it: "again in 600 ms in 24 ms" would confuse.
  const timed = event.durationMs !== undefined && event.kind !== 'retryScheduled'
  const word = event.kind === 'leaseChanged' ? 'after' : 'in'
  const took = timed ? ` ${word} ${Math.round(event.durationMs)} ms` : ''
  const why = event.cause === undefined ? '' : `: ${event.cause}`
  return `${describe(event)}${took}${why}`
}
