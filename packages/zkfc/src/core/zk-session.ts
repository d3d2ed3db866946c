import type { InputCircumstances, ZkOperation, ZkResult } from './inputs-and-effects.ts'
import type { StepContext } from './step-context.ts'

/*
 * The ZooKeeper session that owns the lock, and how certain it is that the session is still alive.
 * One request is pending on it at a time.
 *
 * If ZooKeeper rejects a request because of load (`THROTTLEDOP`, `REQUESTTIMEOUT`), the controller
 * waits for a second, reads back whether the request was applied, and repeats it if necessary.
 */
export interface ZkSessionState {
  handle: number
  link: 'none' | 'connecting' | 'connected' | 'disconnected' | 'closing'
  sessionId: bigint
  timeoutMs: number
  /** The id of the pending request, or 0 if there is none or its reply was lost. */
  waiting: number
  /** When to repeat a request that ZooKeeper did not accept. */
  retryAtMs: number
  /** Whether the controller is in the election. Only then does it watch for its own stalls. */
  wanted: boolean
  heardMs: number
  /**
   * Set by a disconnect or a change of the lock. The lock has to be read again before any action.
   */
  suspect: boolean
  /** Whether no watch has been set on the lock since it changed or since the session began. */
  unwatched: boolean
  /**
   * `beatMs` is when this process last checked itself for a stall, `lagMs` when it last found one.
   */
  beatMs: number
  lagMs: number
  /** The wall clock minus the monotonic clock at the last step, or null before the first step. */
  wallAheadMs: number | null
}

const BEAT_LAG_MAX_MS = 200
/**
 * A forward jump of the wall clock above this limit counts as a stall of this process, and the lock
 * is read again. A smaller jump is taken for a clock correction.
 */
const WALL_JUMP_MAX_MS = 1000
const RETRY_MS = 1000

export class ZkSession {
  readonly state: ZkSessionState = {
    handle: 0,
    link: 'none',
    sessionId: 0n,
    timeoutMs: 0,
    waiting: 0,
    retryAtMs: Infinity,
    wanted: false,
    heardMs: -Infinity,
    suspect: false,
    unwatched: true,
    beatMs: 0,
    lagMs: -Infinity,
    wallAheadMs: null,
  }
  readonly #context: StepContext

  constructor(context: StepContext) {
    this.#context = context
  }

  /** Records that the controller has joined or left the election. */
  want(wanted: boolean): void {
    this.state.wanted = wanted
    if (wanted) this.state.beatMs = this.#context.now
  }

  open(resume = false): void {
    const s = this.state
    s.handle += 1
    s.link = 'connecting'
    s.timeoutMs = 0
    s.unwatched = true
    this.forgetRequest()
    this.#context.emit({ kind: 'openSession', handle: s.handle, resume })
  }

  /** Closes the session, which releases the lock. The session event `closed` follows. */
  close(): void {
    const s = this.state
    s.link = 'closing'
    this.forgetRequest()
    this.#context.emit({ kind: 'clearSession' })
    this.#context.emit({ kind: 'closeSession', handle: s.handle })
  }

  identify(sessionId: bigint): void {
    this.state.sessionId = sessionId
  }

  /**
   * Returns `first` for a new session, `again` for a reconnect, and undefined for a stale event.
   */
  onConnected(timeoutMs = this.state.timeoutMs): 'first' | 'again' | undefined {
    const s = this.state
    const { link } = s
    if (link === 'closing' || link === 'connected') return undefined
    s.link = 'connected'
    s.timeoutMs = timeoutMs
    s.heardMs = Math.max(s.heardMs, this.#context.now)
    s.beatMs = this.#context.now
    if (link !== 'connecting') return 'again'
    s.suspect = false
    return 'first'
  }

  onDisconnected(): void {
    if (this.state.link === 'connected') this.state.link = 'disconnected'
    this.state.suspect = true
  }

  onGone(): void {
    this.state.link = 'none'
    this.forgetRequest()
  }

  /** Called when the lock has just been read or created. */
  trust(): void {
    this.state.suspect = false
  }

  /**
   * Records that the watch on the lock has fired. A watch fires only once, so it must be set again.
   */
  onWatchFired(): void {
    this.state.unwatched = true
  }

  /** Requires another read of the lock before any further action. */
  distrust(): void {
    this.state.suspect = true
  }

  forgetRequest(): void {
    this.state.waiting = 0
    this.state.retryAtMs = Infinity
  }

  ask(operation: ZkOperation): void {
    const s = this.state
    this.forgetRequest()
    s.waiting = this.#context.nextId()
    this.#context.emit({ kind: 'zk', handle: s.handle, id: s.waiting, operation })
  }

  /** Reads the owner of the lock and sets a watch on it. */
  watchLock(): void {
    this.state.unwatched = false
    this.ask({ op: 'exists', path: 'lock', watch: true })
  }

  /**
   * Returns true if this is a usable reply to the pending request. Otherwise the reply is stale,
   * the request will be repeated, or a session event follows.
   */
  onReply(id: number, result: ZkResult): boolean {
    const s = this.state
    if (id !== s.waiting) return false
    s.waiting = 0
    if (result.ok || !NOT_TAKEN.has(result.error)) {
      return result.ok || result.error !== 'sessionExpired'
    }
    // A connection loss is followed by a session event. Other errors are retried after a delay.
    if (result.error !== 'connectionLoss') s.retryAtMs = this.#context.now + RETRY_MS
    s.suspect = true
    return false
  }

  /** Returns true, once, when it is time to repeat a request that ZooKeeper did not accept. */
  takeRetry(): boolean {
    if (this.#context.now < this.state.retryAtMs) return false
    this.state.retryAtMs = Infinity
    return true
  }

  /** Whether `result` shows this session as the owner of the znode. */
  owns(result: ZkResult): boolean {
    const { sessionId } = this.state
    return result.ok && result.owner === sessionId && sessionId !== 0n
  }

  /** The session id in hexadecimal, as in ZooKeeper's log. */
  get name(): string {
    return `0x${BigInt.asUintN(64, this.state.sessionId).toString(16)}`
  }

  get isConnected(): boolean {
    return this.state.link === 'connected'
  }

  /** When the server may expire the session, counted from the last contact. */
  get endsAtMs(): number {
    return this.state.heardMs + this.state.timeoutMs
  }

  /**
   * Whether the lock can be relied on without another read: the session is connected, and there has
   * been no unchecked disconnect, change of the lock or stall of this process.
   */
  get isTrusted(): boolean {
    const s = this.state
    return s.link === 'connected' && !s.suspect && s.heardMs > s.lagMs
  }

  /** Whether the session is trusted, and the last contact is within a third of its timeout. */
  get hasRecentContact(): boolean {
    const s = this.state
    return this.isTrusted && this.#context.now - s.heardMs <= s.timeoutMs / 3
  }

  /** When the next periodic timer is due. If that timer fires late, this process has stalled. */
  get nextBeatMs(): number {
    const { wanted, link, timeoutMs, beatMs } = this.state
    if (!wanted || link === 'none' || timeoutMs === 0) return Infinity
    return beatMs + Math.min(500, Math.max(50, timeoutMs / 20))
  }

  /**
   * Called first in every step. A step that comes much later than requested means that this process
   * has stalled or was stopped, and data in its buffers may be as old as that gap. The monotonic
   * clock stops while the host is suspended, so only the wall clock shows that kind of gap.
   */
  observe({ heardMs, wallMs }: InputCircumstances): void {
    const s = this.state
    const { now } = this.#context
    if (now > this.nextBeatMs + BEAT_LAG_MAX_MS) s.lagMs = now
    if (wallMs !== undefined) {
      const aheadMs = wallMs - now
      if (s.wallAheadMs !== null && aheadMs > s.wallAheadMs + WALL_JUMP_MAX_MS) s.lagMs = now
      s.wallAheadMs = aheadMs
    }
    if (now >= this.nextBeatMs || s.timeoutMs === 0 || !s.wanted) s.beatMs = now
    if (heardMs !== undefined) s.heardMs = heardMs
  }
}

/**
 * A component that has exclusive use of the session for a while. When it is done it notifies the
 * elector, which takes the session back or lends it to another component.
 */
export interface SessionUser {
  /** The name of the current phase, for the status report. */
  readonly phase: string
  /** Whether our breadcrumb may exist, so that the next active has to fence our NameNode. */
  readonly ownsBreadcrumb?: boolean
  start(): void
  /** Called when `deadline` is reached. */
  onTick?(): void
  readonly deadline?: number
  onReply(result: ZkResult): void
  /** Called after a reconnect. The reply to any pending request is lost. */
  onAnswerLost(): void
  /** Called when the session has ended, and the lock with it. */
  onSessionGone(cause: string): void
  /** Called when the controller leaves the election. The component has to stop its work. */
  abandon?(): void
}

/** The part of the elector that a `SessionUser` needs. */
export interface SessionLender {
  readonly session: ZkSession
  /** `ownData` is the data of the lock and the breadcrumb while our NameNode is active. */
  readonly state: { readonly ownData: Uint8Array }
  releaseLock(): void
}

/**
 * ZooKeeper errors after which a request may or may not have been applied. The controller reads the
 * znode to find out, and repeats the request if necessary.
 */
const NOT_TAKEN: ReadonlySet<string> = new Set([
  'connectionLoss',
  'operationTimeout',
  'sessionMoved',
  // ZooKeeper returns these two errors under load. Hadoop's controller exits on them; Baton's
  // retries.
  'requestTimeout',
  'throttledOp',
])

export function isAbsent(result: ZkResult): boolean {
  return !result.ok && result.error === 'noNode'
}

/** Returns the error code as Java spells it: `nodeExists` becomes NODEEXISTS. */
export function codeOf(result: ZkResult): string {
  return result.ok ? 'OK' : result.error.toUpperCase()
}
