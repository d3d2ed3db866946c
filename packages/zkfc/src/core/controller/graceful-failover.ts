import { enterPhase, INT32_MS_MAX } from '@baton/runtime'
import type { PhaseTable } from '@baton/runtime'
import { reasonIn } from './reason.ts'
import { describePause } from '../events.ts'
import { configuredAs, includes, namedIn } from '../session/active-breadcrumb.ts'
import type { Breadcrumb } from '../election/breadcrumb.ts'
import type { Election } from '../election/election.ts'
import type { AttemptResult } from '../session/session-user.ts'
import { dataIn } from '../session/zk-results.ts'
import type { ZkSession } from '../session/zk-session.ts'
import type { HealthMonitor } from '../name-node/health-monitor.ts'
import type { EndedCall, LocalNameNode } from '../name-node/local-name-node.ts'
import type { Pauses } from '../election/pauses.ts'
import type {
  Called,
  ServiceAnswerError,
  ServiceRequest,
  ZooKeeperInput,
} from '../inputs-and-effects.ts'
import type { FailoverSettings } from '../settings.ts'
import type { StepContext } from '../step-context.ts'
import type { RefusalWatch } from '../survey/refusal-watch.ts'

/*
 * A graceful failover, run by the target's controller (Java:
 * ZKFailoverController.doGracefulFailover). T is twice the graceful-fence timeout. The phases are:
 *
 * - `reading` finds the active NameNode in ZooKeeper. If there is none, the request fails. If it is
 *   our own, `checking` follows.
 * - `ceding` sends cedeActive(T) to the other controllers in turn, to the old active's last. The
 *   request fails if the call to the old active's controller fails.
 * - `waiting` waits at most T + 60 s for the election to activate our NameNode.
 * - `releasing` sends cedeActive(-1) to the controllers that ceded, so that they rejoin.
 * - `checking` reads our NameNode's state, and reports success only if it is active.
 *
 * There are two differences from Hadoop. An unreachable third controller is skipped; if it wins the
 * lock after all, the failover fails in the ordinary way. And the controllers that ceded are
 * released after a failure, too. A request that arrives during a failover gets that failover's
 * result.
 */
const ATTEMPT_EXTRA_MS = 60_000
const WAITERS_MAX = 64
export const SERVICE_FAILED = 'org.apache.hadoop.ha.ServiceFailedException'
const IO_EXCEPTION = 'java.io.IOException'

type Phase = 'idle' | 'reading' | 'ceding' | 'waiting' | 'releasing' | 'checking'

const PHASES: PhaseTable<Phase> = {
  idle: { next: ['reading'] },
  reading: { next: ['ceding', 'checking', 'idle'] },
  ceding: { next: ['waiting', 'releasing'] },
  waiting: { next: ['releasing'] },
  releasing: { next: ['checking', 'idle'] },
  checking: { next: ['idle'] },
}

interface GracefulState {
  phase: Phase
  /** In the phase `reading`, the id of the read of the lock and the handle of its session. */
  read: { readonly id: number; readonly handle: number } | null
  requests: number[]
  callerContext: string | null
  sinceMs: number
  dueMs: number
  /**
   * The NameNodes whose controllers have not been sent cedeActive yet. The old active NameNode is
   * the last in the list.
   */
  toAsk: string[]
  oldActive: string
  ceded: string[]
  /** The ids of the pending calls to other controllers. */
  waiting: number[]
  asking: string
  failure: ServiceAnswerError | null
  /**
   * The result of activating our NameNode, if the activation ended before the old active NameNode's
   * controller answered cedeActive. Otherwise null.
   */
  early: AttemptResult | null
}

function idle(): GracefulState {
  return {
    phase: 'idle',
    read: null,
    requests: [],
    callerContext: null,
    sinceMs: 0,
    dueMs: Infinity,
    toAsk: [],
    oldActive: '',
    ceded: [],
    waiting: [],
    asking: '',
    failure: null,
    early: null,
  }
}

interface Parts {
  readonly context: StepContext
  readonly health: Pick<HealthMonitor, 'isHealthy'>
  readonly session: Pick<ZkSession, 'handle' | 'link' | 'isConnected'>
  readonly election: Pick<Election, 'failure'>
  readonly breadcrumb: Pick<Breadcrumb, 'owner'>
  readonly nameNode: LocalNameNode
  readonly pauses: Pauses
  readonly refusals: Pick<RefusalWatch, 'objection'>
}

export class GracefulFailover {
  private readonly state: GracefulState = idle()
  readonly #settings: FailoverSettings
  readonly #context: StepContext
  readonly #parts: Parts

  constructor(settings: FailoverSettings, parts: Parts) {
    this.#settings = settings
    this.#context = parts.context
    this.#parts = parts
  }

  get deadline(): number {
    return this.state.dueMs
  }

  /** True once other controllers may have left the election for this failover. */
  get isMoving(): boolean {
    return this.state.phase !== 'idle' && this.state.phase !== 'reading'
  }

  #enter(phase: Phase): void {
    enterPhase(PHASES, this.state, phase)
    this.state.read = null
    // Stopping halfway would leave no active NameNode, so a pause must wait for the end.
    this.#parts.pauses.setIgnored(this.isMoving)
  }

  onTick(): void {
    const s = this.state
    if (this.#context.now < s.dueMs || s.phase !== 'waiting') return
    this.#release(this.#parts.health.isHealthy ? NO_OPPORTUNITY : BECAME_UNHEALTHY)
  }

  onRequested(input: ServiceRequest): void {
    const s = this.state
    const { request, caller, callerContext } = input
    const reason = reasonIn(callerContext)
    this.#context.event({ kind: 'gracefulFailoverRequested', caller, ...reason })
    if (s.phase !== 'idle') {
      if (s.requests.length < WAITERS_MAX) s.requests.push(request)
      else this.#context.emit({ kind: 'answer', request, error: failed('too many requests') })
      return
    }
    this.#enter('reading')
    s.requests = [request]
    s.callerContext = callerContext ?? null
    s.sinceMs = this.#context.now
    const name = this.#settings.localName
    if (!this.#parts.health.isHealthy) {
      const text = `${name} is not currently healthy. Cannot be failover target`
      return this.#end(failed(text))
    }
    if (this.#parts.nameNode.isObserver) {
      return this.#end(failed(`${name} is in observer state. Cannot be failover target`))
    }
    const { objection } = this.#parts.refusals
    if (objection !== undefined) {
      return this.#end(failed(`${name} cannot be failover target: ${objection}`))
    }
    this.#readLock()
  }

  /** Reads the lock to find the active NameNode. This does not disturb the election's requests. */
  #readLock(): void {
    const { session, election } = this.#parts
    if (session.isConnected) {
      const read = { id: this.#context.nextId(), handle: session.handle }
      this.state.read = read
      return this.#context.emit({ kind: 'zk', ...read, operation: { op: 'getData', path: 'lock' } })
    }
    const { failure } = election
    if (failure === null) return this.#onUnreadable('there is no connection to ZooKeeper')
    const seconds = Math.max(1, Math.ceil((failure.nextMs - this.#context.now) / 1000))
    const why = `The last attempt failed: ${failure.text}. The next try is in ${seconds} s.`
    this.#end(failed(`Failed to become active. ${why}`))
  }

  /** Fails the request if the session on which it reads the lock has ended. */
  checkSession(): void {
    const { read } = this.state
    const { link, handle } = this.#parts.session
    if (read === null || (link !== 'none' && handle === read.handle)) return
    this.#onUnreadable('sessionExpired')
  }

  #onUnreadable(error: string): void {
    const message = `Unexpected ZooKeeper issue fetching active node info: ${error}`
    this.#end({ className: IO_EXCEPTION, message })
  }

  /** Handles the result of reading the lock. Ignores other replies from ZooKeeper. */
  onLockRead({ id, handle, result }: Extract<ZooKeeperInput, { kind: 'zkReplied' }>): void {
    const { read } = this.state
    if (id !== read?.id || handle !== read.handle) return
    if (result.ok) return this.#onActiveKnown(dataIn(result))
    if (result.error !== 'noNode') return this.#onUnreadable(result.error)
    this.#end(failed('No other node is currently active.'))
  }

  #onActiveKnown(data: Uint8Array): void {
    const s = this.state
    const { local, others } = this.#settings
    const [active] = namedIn(data)
    const isOurs = active !== undefined && includes(this.#parts.breadcrumb.owner.members, active)
    const known = isOurs ? configuredAs(active, [local, ...others]) : undefined
    if (known === undefined) {
      return this.#end(failed('Active node does not match any known remote node'))
    }
    // We hold the lock, but our NameNode may not be active yet.
    if (known === local) return this.#check()
    const { pauses } = this.#parts
    const pause = pauses.ours ?? pauses.of(known.namenodeId)
    if (pause !== undefined) return this.#end(failed(describePause(pause)))
    s.oldActive = known.namenodeId
    const rest = others.map(node => node.namenodeId).filter(id => id !== s.oldActive)
    s.toAsk = [...rest, s.oldActive]
    s.ceded = []
    this.#enter('ceding')
    this.#askNext()
  }

  #askNext(): void {
    const s = this.state
    const next = s.toAsk.shift()
    if (next === undefined) {
      this.#enter('waiting')
      s.dueMs = this.#context.now + this.#periodMs() + ATTEMPT_EXTRA_MS
      if (s.early !== null) this.#onAttempt(s.early)
      else if (!this.#parts.health.isHealthy) this.#release(BECAME_UNHEALTHY)
      return
    }
    s.asking = next
    this.#cede(next, this.#periodMs())
  }

  /** Handles the result of a `cedeActive` call to another controller. */
  onCalled(input: Called): void {
    const s = this.state
    if (!s.waiting.includes(input.id)) return
    s.waiting = s.waiting.filter(id => id !== input.id)
    if (s.phase === 'ceding') return this.#onCeded(input)
    if (s.phase === 'releasing' && s.waiting.length === 0) this.#check()
  }

  #onCeded(input: Called): void {
    const s = this.state
    if (input.outcome.ok) {
      s.ceded.push(s.asking)
      return this.#askNext()
    }
    const text = `cedeActive to the controller of ${s.asking} failed: ${input.outcome.text}`
    this.#context.event({ kind: 'decision', text })
    if (s.asking !== s.oldActive || s.early?.isActive === true) return this.#askNext()
    // The other controller may have left the election although the cedeActive call failed. So it is
    // told to rejoin, like the controllers whose call succeeded.
    s.ceded.push(s.asking)
    s.failure = { className: IO_EXCEPTION, message: text }
    this.#releaseAll()
  }

  /** Called when an attempt to activate our NameNode has succeeded or failed. */
  onAttemptEnded(attempt: AttemptResult): void {
    const s = this.state
    if (s.phase === 'ceding' && (attempt.isActive || s.asking === s.oldActive)) s.early = attempt
    if (s.phase === 'waiting') this.#onAttempt(attempt)
  }

  #onAttempt({ isActive, text }: AttemptResult): void {
    this.#release(isActive ? undefined : `Failed to become active. ${text}`)
  }

  onUnhealthy(): void {
    if (this.state.phase === 'waiting') this.#release(BECAME_UNHEALTHY)
  }

  #release(failure: string | undefined): void {
    this.state.failure = failure === undefined ? null : failed(failure)
    this.#releaseAll()
  }

  #releaseAll(): void {
    const s = this.state
    this.#enter('releasing')
    s.dueMs = Infinity
    for (const id of s.ceded) this.#cede(id, -1)
    if (s.waiting.length === 0) this.#check()
  }

  #cede(namenodeId: string, periodMs: number): void {
    const s = this.state
    const id = this.#context.nextId()
    s.waiting.push(id)
    const limitMs = this.#periodMs()
    const caller = s.callerContext === null ? {} : { callerContext: s.callerContext }
    this.#context.emit({ kind: 'cedeRemote', id, namenodeId, periodMs, limitMs, ...caller })
  }

  #check(): void {
    const s = this.state
    if (s.failure !== null) return this.#end(s.failure)
    this.#enter('checking')
    this.#parts.nameNode.call({ call: 'status', purpose: 'read' })
  }

  onStateRead({ outcome }: EndedCall): void {
    // A NameNode is often busy just after it has confirmed its activation, when all clients arrive.
    const wasActivated = this.state.ceded.length > 0 && this.#parts.nameNode.expected === 'active'
    const isActive = outcome.ok
      ? outcome.state === 'active'
      : outcome.how === 'noAnswer' && wasActivated
    if (isActive) return this.#end(null)
    this.#end(failed(`${this.#settings.localName} ${NOT_CONFIRMED}`))
  }

  #end(error: ServiceAnswerError | null): void {
    const s = this.state
    const durationMs = this.#context.now - s.sinceMs
    const cause = error && { cause: error.message }
    this.#context.event({ kind: 'gracefulFailoverEnded', ok: error === null, durationMs, ...cause })
    for (const request of s.requests) {
      this.#context.emit({ kind: 'answer', request, ...(error && { error }) })
    }
    this.#enter('idle')
    Object.assign(s, idle())
  }

  #periodMs(): number {
    // A longer period would arrive as a negative number, which tells the peer to rejoin at once.
    return Math.min(this.#settings.gracefulFenceTimeoutMs * 2, INT32_MS_MAX)
  }
}

const BECAME_UNHEALTHY =
  'Unable to become active. Service became unhealthy while trying to failover.'
const NO_OPPORTUNITY =
  'Unable to become active. Local node did not get an opportunity to do so from ZooKeeper, or ' +
  'the local node took too long to transition to active.'
const NOT_CONFIRMED = 'was made active but does not report active'

function failed(message: string): ServiceAnswerError {
  return { className: SERVICE_FAILED, message }
}
