import { sameBytes, unreachable } from '@baton/runtime'
import type {
  SessionChanged,
  ZkOperation,
  ZkResult,
  ZooKeeperInput,
} from '../inputs-and-effects.ts'
import type { StepContext } from '../step-context.ts'
import { dataIn } from './zk-results.ts'

/*
 * The ZooKeeper session that owns the lock, and how certain it is that the session is still alive.
 * One request is pending on it at a time.
 *
 * If ZooKeeper rejects a request because of load (`THROTTLEDOP`, `REQUESTTIMEOUT`), the controller
 * waits for a second, reads back whether the request was applied, and repeats it if necessary.
 */
interface ZkSessionState {
  handle: number
  link: SessionLink
  /** The bytes that name our NameNode in the lock and in the breadcrumb. */
  ownData: Uint8Array
  sessionId: bigint
  timeoutMs: number
  /** The id of the pending request, or 0 if there is none or its reply was lost. */
  waiting: number
  /** True while `verifyLock` waits for its `sync`, or if that has failed. */
  isSyncing: boolean
  /** The time at which the controller repeats a request that ZooKeeper did not accept. */
  retryAtMs: number
  /**
   * True if the controller takes part in the election. Only then does it check whether its own
   * process has been stalled.
   */
  wanted: boolean
  heardMs: number
  /** The later of the times at which the controller joined the election and the session was opened. */
  joinedMs: number
  /**
   * True after a disconnect from ZooKeeper or a change of the lock znode. The controller must then
   * read the lock again before it acts as its owner.
   */
  suspect: boolean
  /**
   * True if the lock znode has no watch: none was set in this session, or the last one has fired.
   */
  unwatched: boolean
}

export type SessionLink = 'none' | 'connecting' | 'connected' | 'disconnected' | 'closing'

/** What an input from ZooKeeper means for the election. */
export type SessionNews =
  | { readonly kind: 'opened' }
  /** The same session is connected again. The reply to any pending request is lost. */
  | { readonly kind: 'reconnected' }
  | { readonly kind: 'gone'; readonly cause: string; readonly isDataLost: boolean }
  | { readonly kind: 'loginRefused'; readonly reason: string }
  | { readonly kind: 'replied'; readonly result: ZkResult }
  | { readonly kind: 'lockChanged'; readonly isDeleted: boolean }

/** The version that stands for a breadcrumb that does not exist. */
export const NO_BREADCRUMB = -1

const RETRY_MS = 1000

export class ZkSession {
  private readonly state: ZkSessionState = {
    handle: 0,
    link: 'none',
    ownData: new Uint8Array(0),
    sessionId: 0n,
    timeoutMs: 0,
    waiting: 0,
    isSyncing: false,
    retryAtMs: Infinity,
    wanted: false,
    heardMs: -Infinity,
    joinedMs: -Infinity,
    suspect: false,
    unwatched: true,
  }
  readonly #context: StepContext

  constructor(context: StepContext) {
    this.#context = context
  }

  get handle(): number {
    return this.state.handle
  }

  get link(): SessionLink {
    return this.state.link
  }

  get ownData(): Uint8Array {
    return this.state.ownData
  }

  /** True if the controller takes part in the election. */
  get isWanted(): boolean {
    return this.state.wanted
  }

  get isWatching(): boolean {
    return !this.state.unwatched
  }

  /** True if the session is connected and no request is pending. */
  get isReady(): boolean {
    return this.isConnected && this.state.waiting === 0
  }

  /** True if there is a session, and the server has assigned its id. */
  get isIdentified(): boolean {
    return this.state.link !== 'none' && this.state.sessionId !== 0n
  }

  get deadline(): number {
    return Math.min(this.#nextBeatMs, this.state.retryAtMs)
  }

  setOwnData(ownData: Uint8Array): void {
    this.state.ownData = ownData
  }

  /** Records that the controller has joined or left the election. */
  want(wanted: boolean): void {
    if (wanted && !this.state.wanted) this.state.joinedMs = this.#context.now
    this.state.wanted = wanted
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

  /** Handles an input from ZooKeeper. Returns undefined if nothing follows from it. */
  step(input: ZooKeeperInput): SessionNews | undefined {
    const s = this.state
    if (input.handle !== s.handle) return undefined
    switch (input.kind) {
      case 'session':
        return s.link === 'none' ? undefined : this.#onChanged(input)
      case 'loginRefused':
        return { kind: 'loginRefused', reason: input.reason }
      case 'zkReplied':
        if (!this.#onReply(input.id, input.result)) return undefined
        if (!s.isSyncing || !input.result.ok) return { kind: 'replied', result: input.result }
        this.ask({ op: 'getData', path: 'lock' })
        return undefined
      case 'watchFired':
        // A watch fires only once, so it must be set again.
        s.unwatched = true
        return { kind: 'lockChanged', isDeleted: input.event === 'nodeDeleted' }
      default:
        return unreachable(input)
    }
  }

  /** The session timeout that ZooKeeper has granted, or 0 before the first connection. */
  get timeoutMs(): number {
    return this.state.timeoutMs
  }

  get joinedMs(): number {
    return this.state.joinedMs
  }

  #onChanged({ state, sessionId, timeoutMs, dataLoss }: SessionChanged): SessionNews | undefined {
    if (sessionId !== undefined) this.identify(sessionId)
    const why = dataLoss === undefined ? {} : { cause: dataLoss }
    this.#context.event({ kind: 'sessionChanged', state, sessionId: this.name, ...why })
    switch (state) {
      case 'connected':
        return this.#onConnected(timeoutMs)
      case 'disconnected':
        if (this.isConnected) this.state.link = 'disconnected'
        this.distrust()
        return undefined
      case 'expired':
      case 'closed': {
        this.state.link = 'none'
        this.forgetRequest()
        const cause = state === 'expired' ? 'the session expired' : 'the session was closed'
        return { kind: 'gone', cause, isDataLost: dataLoss !== undefined }
      }
      default:
        return unreachable(state)
    }
  }

  #onConnected(timeoutMs = this.state.timeoutMs): SessionNews | undefined {
    const s = this.state
    const { link } = s
    if (link === 'closing' || link === 'connected') return undefined
    s.link = 'connected'
    s.timeoutMs = timeoutMs
    s.heardMs = Math.max(s.heardMs, this.#context.now)
    if (link !== 'connecting') return { kind: 'reconnected' }
    s.suspect = false
    s.joinedMs = this.#context.now
    return { kind: 'opened' }
  }

  /** Records that the lock znode was just read or created, so that its owner is known again. */
  trust(): void {
    this.state.suspect = false
  }

  /**
   * Records that the lock's owner is in doubt. The controller must read it again before it acts.
   */
  distrust(): void {
    this.state.suspect = true
  }

  forgetRequest(): void {
    this.state.waiting = 0
    this.state.isSyncing = false
    this.state.retryAtMs = Infinity
  }

  ask(operation: ZkOperation): void {
    this.#context.emit({ kind: 'zk', handle: this.handle, id: this.reserveRequest(), operation })
  }

  /** Returns the id for a request that the caller sends. The session waits for its reply. */
  reserveRequest(): number {
    this.forgetRequest()
    return (this.state.waiting = this.#context.nextId())
  }

  awaits(id: number): boolean {
    return this.state.waiting === id
  }

  /**
   * Reads the lock after a `sync`, because a plain read may be stale. The caller gets one reply: that
   * of the read, or the error of the `sync`.
   */
  verifyLock(): void {
    this.ask({ op: 'sync', path: 'lock' })
    this.state.isSyncing = true
  }

  get isSyncing(): boolean {
    return this.state.isSyncing
  }

  /** Reads the owner of the lock and sets a watch on it. */
  watchLock(): void {
    this.state.unwatched = false
    this.ask({ op: 'exists', path: 'lock', watch: true })
  }

  /**
   * Handles a reply from ZooKeeper. Returns true if it answers the pending request and the caller
   * should act on it. Returns false if it belongs to an abandoned request, if the request will be
   * repeated, or if the connection was lost.
   */
  #onReply(id: number, result: ZkResult): boolean {
    const s = this.state
    if (id !== s.waiting || id === 0) return false
    s.waiting = 0
    if (result.ok || !NOT_TAKEN.has(result.error)) {
      return result.ok || result.error !== 'sessionExpired'
    }
    // A connection loss is followed by a session event. Other errors are retried after a delay.
    if (result.error !== 'connectionLoss') s.retryAtMs = this.#context.now + RETRY_MS
    s.suspect = true
    return false
  }

  /** Plans to repeat a request that ZooKeeper has refused. Such a request has set no watch. */
  retryLater(): void {
    this.state.retryAtMs = this.#context.now + RETRY_MS
    this.state.suspect = true
    this.state.unwatched = true
  }

  /**
   * Returns true when it is time to repeat a request that ZooKeeper did not accept. It returns true
   * only once for each such request.
   */
  takeRetry(): boolean {
    if (this.#context.now < this.state.retryAtMs) return false
    this.state.retryAtMs = Infinity
    return true
  }

  /** True if `result` shows this session as the owner of the znode. */
  owns(result: ZkResult): boolean {
    const { sessionId } = this.state
    return result.ok && result.owner === sessionId && sessionId !== 0n
  }

  /** True if `result` shows exactly the data that names our NameNode. */
  hasOwnData(result: ZkResult): boolean {
    return result.ok && sameBytes(dataIn(result), this.state.ownData)
  }

  /** The session id in hexadecimal, as in ZooKeeper's log. */
  get name(): string {
    return `0x${BigInt.asUintN(64, this.state.sessionId).toString(16)}`
  }

  get isConnected(): boolean {
    return this.state.link === 'connected'
  }

  /** The time at which ZooKeeper may expire the session, counted from the last contact. */
  get endsAtMs(): number {
    return this.state.heardMs + this.state.timeoutMs
  }

  /**
   * True if the controller can rely on what it knows about the lock without reading it again. The
   * session must be connected. Since the last check, there must have been no disconnect, no change
   * of the lock znode and no stall of this process.
   */
  get isTrusted(): boolean {
    const s = this.state
    return s.link === 'connected' && !s.suspect && this.#context.isCurrent(s.heardMs)
  }

  /**
   * True if the lock need not be read again (`isTrusted`), and the last contact with ZooKeeper was
   * at most a third of the session timeout ago.
   */
  get hasRecentContact(): boolean {
    const s = this.state
    return this.isTrusted && this.#context.now - s.heardMs <= s.timeoutMs / 3
  }

  /** A timer is always running during the election, so that `StepContext` notices every stall. */
  get #nextBeatMs(): number {
    const { wanted, link, timeoutMs } = this.state
    if (!wanted || link === 'none' || timeoutMs === 0) return Infinity
    return this.#context.now + Math.min(500, Math.max(50, timeoutMs / 20))
  }

  /**
   * Stores `heardMs`, the time at which the client sent the newest request that ZooKeeper has
   * answered. The session cannot expire earlier than one timeout after that time.
   */
  onHeard(heardMs: number | undefined): void {
    if (heardMs !== undefined) this.state.heardMs = heardMs
  }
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
