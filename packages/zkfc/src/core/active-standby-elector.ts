import { sameBytes, unreachable } from '@baton/runtime'
import { nameOf } from './active-breadcrumb.ts'
import { BreadcrumbRemoval } from './breadcrumb-removal.ts'
import type { CrumbProof } from './breadcrumb-removal.ts'
import type { LocalNameNode } from './local-name-node.ts'
import type { SessionChanged, ZkOperation, ZkResult, ZooKeeperInput } from './inputs-and-effects.ts'
import { RoleResumption } from './role-resumption.ts'
import type { FailoverSettings } from './settings.ts'
import type { StepContext } from './step-context.ts'
import { codeOf, isAbsent, ZkSession } from './zk-session.ts'
import type { SessionUser } from './zk-session.ts'

/*
 * Whose the lock is, agreed through ZooKeeper (Java: ActiveStandbyElector).
 *
 * Two znodes under /hadoop-ha/<nameservice>, byte for byte as Java's: the ephemeral
 * ActiveStandbyElectorLock (who may be active) and the persistent ActiveBreadCrumb (who must be
 * fenced before another may). One request is under way at a time: `task` names it, and `#tasks`
 * says what its answer leads to, what its loss, and what its time being up.
 *
 * Here the lock is contended for and watched. What is done with it is the business of others, to whom
 * the session is lent meanwhile: `SessionUser`. Whether to contend says the listener, and not why.
 *
 * | role    | means                                                                            |
 * | init    | not in the election                                                              |
 * | neutral | in it, and the next answer decides                                               |
 * | waiting | our own lock of an earlier session is waited out; nobody is demoted              |
 * | standby | another holds the lock                                                           |
 * | active  | we hold the lock, and our NameNode is active                                     |
 *
 * | session event | Java                                  | here                                  |
 * | disconnected  | neutral; the NameNode keeps its role  | the role stays, nothing is believed   |
 * | connected     | exists; an owner activates once more  | what was lost is read back; exists    |
 * | expired       | new session at once, rejoin           | the same; an activation is revoked    |
 * | auth failed   | fatal                                 | fatal                                 |
 *
 * Java gives up (and the process ends) after three lost connections; here the client goes on
 * connecting, for ever, and every loss is read back.
 */
type ElectorTask =
  | 'none'
  | 'checkParent'
  | 'createLock'
  | 'readLock'
  | 'monitor'
  | 'proveSync'
  | 'proveLock'
  /** Another part uses the session. */
  | 'lent'
  | 'closing'
  | 'backoff'
  /** The same while we hold the lock. */
  | 'fenceAgain'
  /** This controller may not contend for the lock, or another one goes first. */
  | 'heldBack'
  /** The znode of the election is gone, until people make it again. */
  | 'awaitParent'

interface Task {
  readonly onReply?: (result: ZkResult) => void
  /** Once the connection is back after the answer was lost. */
  readonly onLost?: () => void
  /** At `dueMs`. */
  readonly onDue?: () => void
}

/** Whose NameNode is active gets the lock first: its controller may only just start. */
export const HEAD_START_MS = 3000
const PARENT_EVERY_MS = 1000

/** After a failed attempt `dueMs` says when the next may begin. */
const BEFORE_NEXT_ATTEMPT: ReadonlySet<ElectorTask> = new Set(['closing', 'backoff', 'fenceAgain'])

export interface ElectorState {
  /** The start checks are done: the election may be joined. */
  begun: boolean
  /** What the lock and the breadcrumb hold while we are active. */
  ownData: Uint8Array
  role: 'init' | 'neutral' | 'waiting' | 'standby' | 'active'
  task: ElectorTask
  /** When the present task ends by itself; of `closing`, when a new session may be opened. */
  dueMs: number
  /** Why the last attempt to become active failed, while the next one waits. */
  refusal: string
  /** Whose lock is waited out in role `waiting`: an earlier session of our own. */
  waitedOwner: bigint
  /**
   * The service has lost its data, or somebody deleted the znode of the election, so all begins anew.
   * `awaited`: people were told that they have to make that znode again.
   */
  newElection: 'no' | 'suspected' | 'awaited'
  /**
   * A session ended unasked since our NameNode was last active, or the znode of the election was new
   * when we started. The service may have lost the breadcrumb, so one that is absent does not mean that
   * nobody is to be fenced.
   */
  mayMissCrumb: boolean
  /** Id of the side request for a failover on request: who is active? 0: none. */
  activeRead: number
}

/** What becomes of the election (Java: ActiveStandbyElectorCallback). */
export interface ElectionListener {
  mayContend(): boolean
  /** The lock is ours: who acts on it? That one ends with `keepLock`, `releaseLock` or another user. */
  chooseUser(): SessionUser
  /** Another controller holds the lock. */
  onStandby(): void
  /** A restarted controller kept the role. */
  onRoleResumed(): void
  /** The election was left: the session is closed, or was never there. */
  onElectionLeft(): void
  onActiveRead(result: ZkResult): void
}

export class ActiveStandbyElector {
  readonly state: ElectorState = {
    begun: false,
    ownData: new Uint8Array(0),
    role: 'init',
    task: 'none',
    dueMs: Infinity,
    refusal: '',
    waitedOwner: 0n,
    newElection: 'no',
    mayMissCrumb: false,
    activeRead: 0,
  }
  readonly session: ZkSession
  readonly #settings: FailoverSettings
  readonly #context: StepContext
  readonly #nameNode: LocalNameNode
  readonly #listener: ElectionListener
  /** Who has the session in task `lent`. */
  #user: SessionUser | undefined
  /** The session was taken over from before a restart and is not yet proven to hold the role. */
  #resumption: RoleResumption | undefined

  constructor(
    settings: FailoverSettings,
    parts: { readonly context: StepContext; readonly nameNode: LocalNameNode },
    listener: ElectionListener,
  ) {
    this.#settings = settings
    this.#context = parts.context
    this.session = new ZkSession(parts.context)
    this.#nameNode = parts.nameNode
    this.#listener = listener
  }

  readonly #tasks: Readonly<Record<ElectorTask, Task>> = {
    none: { onLost: () => this.#onIdleReconnected() },
    checkParent: { onReply: r => this.#onParentChecked(r), onLost: () => this.#checkParent() },
    createLock: { onReply: r => this.#onCreateLock(r), onLost: () => this.#readLock() },
    readLock: { onReply: r => this.#onReadLock(r), onLost: () => this.#readLock() },
    monitor: { onReply: r => this.#onMonitor(r), onLost: () => this.watchLock() },
    proveSync: { onReply: r => this.#onProveSync(r), onLost: () => this.#prove() },
    proveLock: { onReply: r => this.#onProveLock(r), onLost: () => this.#prove() },
    lent: {
      onReply: r => this.#user?.onReply(r),
      onLost: () => this.#user?.onAnswerLost(),
      onDue: () => this.#user?.onTick?.(),
    },
    closing: {},
    backoff: { onDue: () => this.#openSession() },
    fenceAgain: { onDue: () => this.useLock() },
    heldBack: { onLost: () => this.#createLock(), onDue: () => this.#goOn() },
    awaitParent: {
      onReply: r => this.#onParentAwaited(r),
      onLost: () => this.#awaitParent(),
      onDue: () => this.#awaitParent(),
    },
  }

  #setTask(task: ElectorTask, dueMs = Infinity): void {
    this.state.task = task
    this.state.dueMs = dueMs
    this.#user = undefined
  }

  #ask(task: ElectorTask, operation: ZkOperation): void {
    this.#setTask(task)
    this.session.ask(operation)
  }

  lend(user: SessionUser): void {
    this.#setTask('lent')
    this.#user = user
    user.start()
  }

  /** What is under way, for people. */
  get phase(): string {
    return this.#user?.phase ?? this.state.task
  }

  // Time

  get #dueMs(): number {
    const { task, dueMs } = this.state
    if (this.#user !== undefined) return this.#user.deadline ?? Infinity
    return this.#tasks[task].onDue === undefined ? Infinity : dueMs
  }

  get deadline(): number {
    return Math.min(this.session.nextBeatMs, this.#dueMs, this.session.state.retryAtMs)
  }

  onTick(): void {
    if (this.#context.now >= this.#dueMs) return this.#tasks[this.state.task].onDue?.()
    if (this.session.takeRetry()) this.#onAnswerLost()
  }

  // The session

  start(resume: boolean, sessionId = 0n): void {
    this.session.identify(sessionId)
    if (resume) {
      const untilMs = this.#context.now + this.#settings.sessionTimeoutMs
      this.#resumption = new RoleResumption(this.#context, this, untilMs)
    }
    this.#setTask('none')
    this.session.open(resume)
  }

  #openSession(): void {
    this.#setTask('none')
    this.session.open()
  }

  /** The lock goes with it. `nextMs`: when a new one may be opened. */
  #closeSession(nextMs = -Infinity): void {
    this.state.role = 'init'
    this.#resumption = undefined
    this.#setTask('closing', nextMs)
    this.session.close()
  }

  step(input: ZooKeeperInput): void {
    const { handle, link } = this.session.state
    if (input.handle !== handle) return
    switch (input.kind) {
      case 'session':
        if (link !== 'none') this.#onSession(input)
        return
      case 'zkReplied':
        if (input.id === 0) return
        if (input.id === this.state.activeRead) return this.#onActiveRead(input.result)
        if (this.session.onReply(input.id, input.result)) {
          this.#tasks[this.state.task].onReply?.(input.result)
        }
        return
      case 'watchFired':
        this.session.onWatchFired()
        return this.#onLockChanged(input.event)
      default:
        return unreachable(input)
    }
  }

  #onSession({ state, sessionId, timeoutMs, dataLoss }: SessionChanged): void {
    if (sessionId !== undefined) this.session.identify(sessionId)
    const cause = dataLoss === undefined ? {} : { cause: dataLoss }
    this.#context.event({ kind: 'sessionChanged', state, sessionId: this.session.name, ...cause })
    if (dataLoss !== undefined) this.state.newElection = 'suspected'
    switch (state) {
      case 'connected':
        return this.#onConnected(this.session.onConnected(timeoutMs))
      case 'disconnected':
        return this.session.onDisconnected()
      case 'expired':
        return this.#onSessionGone('the session expired')
      case 'authFailed':
        return this.#fatal('Unexpected Zookeeper watch event state: AuthFailed')
      case 'closed':
        return this.#onSessionGone('the session was closed')
      default:
        return unreachable(state)
    }
  }

  #onConnected(how: 'first' | 'again' | undefined): void {
    if (how === 'again') return this.#onAnswerLost()
    if (how !== 'first') return
    if (!this.state.begun) return this.#checkParent()
    if (this.#resumption !== undefined) return this.lend(this.#resumption)
    if (this.session.state.wanted) this.#contend()
  }

  #onAnswerLost(): void {
    if (this.session.isConnected && this.session.state.waiting === 0) {
      this.#tasks[this.state.task].onLost?.()
    }
  }

  /** The session is gone and all that hung on it; the role of the NameNode is not touched by that. */
  #onSessionGone(cause: string): void {
    const s = this.state
    const wasClosing = this.session.state.link === 'closing'
    if (s.activeRead !== 0) this.#onActiveRead({ ok: false, error: 'sessionExpired' })
    if (wasClosing) return this.#onClosed()
    s.mayMissCrumb = true
    this.session.onGone()
    this.#resumption?.onSessionGone()
    this.#context.emit({ kind: 'clearSession' })
    if (this.#resumption !== undefined) {
      this.#resumption = undefined
      return this.#openSession()
    }
    const user = this.#user
    if (user instanceof BreadcrumbRemoval) {
      user.onSessionGone(cause)
      return this.#onClosed()
    }
    if (this.isActive) this.#context.event({ kind: 'lockLost', cause })
    if (s.role !== 'init') s.role = 'neutral'
    if (user !== undefined) return user.onSessionGone(cause)
    this.#setTask('none')
    if (this.session.state.wanted || !s.begun) this.#openSession()
  }

  /** Nothing was heard for longer than the time-out: the server may have given the session up. */
  onSilent(): void {
    this.#context.emit({ kind: 'closeSession', handle: this.session.state.handle })
    this.#onSessionGone('ZooKeeper was silent for longer than the session time-out')
  }

  #fatal(text: string): void {
    this.#setTask('none')
    this.session.forgetRequest()
    this.#context.emit({ kind: 'fatal', text })
  }

  /** The request that ended with `result` leaves no way on. `text`: as Java's. */
  #fatalReply(result: ZkResult, text: string): void {
    const why = result.ok ? undefined : ACL_REFUSALS[result.error]
    this.#fatal(why === undefined ? text : `${text}: ${why}`)
  }

  // The start, and joining

  #checkParent(): void {
    this.#ask('checkParent', { op: 'exists', path: 'parent', watch: false })
  }

  #onParentChecked(result: ZkResult): void {
    if (!result.ok && result.error !== 'noNode') {
      const text = `Couldn't determine existence of znode '${this.#settings.parentPath}'`
      return this.#fatalReply(result, text)
    }
    if (result.ok && result.childVersion === 0) this.state.mayMissCrumb = true
    this.#setTask('none')
    this.#context.emit({ kind: 'parentChecked', exists: result.ok })
  }

  /** The start checks are done. */
  begin(ownData: Uint8Array): void {
    const s = this.state
    s.begun = true
    s.ownData = ownData
    const isIdle = this.session.isConnected && s.task === 'none'
    if (this.#resumption !== undefined && isIdle) this.lend(this.#resumption)
  }

  join(): void {
    const { task } = this.state
    if (this.session.state.wanted) return
    this.session.want(true)
    this.#context.event({ kind: 'electionJoined' })
    if (this.session.state.link === 'none' && task === 'none') return this.#openSession()
    if (!this.session.isConnected) return
    if (this.#resumption !== undefined) return this.#resumption.onHealthy()
    if (task === 'none') this.#contend()
  }

  #onIdleReconnected(): void {
    if (!this.state.begun) return
    if (this.#resumption !== undefined) return this.lend(this.#resumption)
    if (this.session.state.wanted) this.watchLock()
  }

  /** A restarted controller has the lock, and its NameNode is well. */
  onRoleProven(): void {
    this.#resumption = undefined
    if (this.#nameNode.state.reported !== 'active') {
      const cause = 'of the session that was taken up again'
      this.#context.event({ kind: 'lockAcquired', cause })
      return this.useLock()
    }
    this.state.role = 'active'
    this.watchLock()
    this.#listener.onRoleResumed()
  }

  /*
   * Contending for the lock, and watching it.
   *
   * Whose lock it is, is decided by its owner alone: `create` answered for this session, or a read
   * that shows this session as ephemeralOwner. Whether a healthy active NameNode must step down for
   * it takes more: `sync`, then a read that shows another's session *and* another's data. A lock
   * with our own data and another owner is our own from before a restart: it is waited out.
   */
  #contend(): void {
    if (this.state.newElection === 'no') this.#createLock()
    else this.#awaitParent()
  }

  /**
   * A service that lost its data knows neither lock nor breadcrumb, and people have to make the znode
   * above them again (`zkfc -formatZK`). Whose NameNode is active then gets the lock first, so that
   * nobody has to be fenced.
   */
  #awaitParent(): void {
    this.#ask('awaitParent', { op: 'exists', path: 'parent', watch: false })
  }

  #onParentAwaited(result: ZkResult): void {
    const s = this.state
    if (isAbsent(result)) {
      const { parentPath: path } = this.#settings
      if (s.newElection !== 'awaited') this.#context.event({ kind: 'electionZnodeMissing', path })
      s.newElection = 'awaited'
      return this.#setTask('awaitParent', this.#context.now + PARENT_EVERY_MS)
    }
    if (!result.ok) return this.#fatalReply(result, this.#readError(result))
    s.newElection = 'no'
    if (this.#nameNode.isActive) return this.#createLock()
    this.#setTask('heldBack', this.#context.now + HEAD_START_MS)
  }

  #createLock(): void {
    if (!this.#listener.mayContend()) return this.#setTask('heldBack')
    this.#ask('createLock', { op: 'create', path: 'lock', data: this.state.ownData })
  }

  #onCreateLock(result: ZkResult): void {
    if (result.ok) return this.#onWon()
    if (result.error === 'nodeExists') return this.#onHeldByOther()
    if (result.error === 'noNode') {
      this.state.newElection = 'suspected'
      this.state.mayMissCrumb = true
      return this.#awaitParent()
    }
    const { lockPath } = this.#settings
    const text = `Received create error from Zookeeper. code:${codeOf(result)} for path ${lockPath}`
    this.#fatalReply(result, text)
  }

  /** The create ended in connection loss: what became of it? */
  #readLock(): void {
    this.#ask('readLock', { op: 'getData', path: 'lock' })
  }

  #onReadLock(result: ZkResult): void {
    if (this.session.owns(result)) return this.#onWon()
    if (isAbsent(result)) return this.#createLock()
    if (result.ok) return this.#onHeldByOther()
    this.#fatalReply(result, this.#readError(result))
  }

  /** Whose is it now, and from now on? */
  watchLock(): void {
    this.#setTask('monitor')
    this.session.watchLock()
  }

  #onMonitor(result: ZkResult): void {
    const s = this.state
    if (this.session.owns(result)) return this.isActive ? this.#onWatched() : this.#onWon()
    if (isAbsent(result)) {
      this.#loseRole('the lock is gone')
      return this.#createLock()
    }
    if (!result.ok) {
      const text = `Received stat error from Zookeeper. code:${codeOf(result)}`
      return this.#fatalReply(result, text)
    }
    if (s.role === 'standby') return this.#onWatched()
    if (s.role === 'waiting' && result.owner === s.waitedOwner) return this.#onWatched()
    this.#loseRole('another session holds the lock')
    this.#onHeldByOther()
  }

  #onWatched(): void {
    if (this.session.state.unwatched) return this.watchLock()
    this.#setTask('none')
  }

  #onLockChanged(event: 'nodeDeleted' | 'nodeChanged'): void {
    const s = this.state
    if (s.task !== 'none' || !this.session.state.wanted || !this.session.isConnected) {
      // Somebody touched the lock while we act on it.
      if (event === 'nodeDeleted') this.session.distrust()
      return
    }
    if (event === 'nodeChanged') return this.watchLock()
    this.#loseRole('the lock was deleted')
    if (s.role === 'waiting') s.role = 'neutral'
    this.#createLock()
  }

  #loseRole(cause: string): void {
    if (!this.isActive) return
    this.state.role = 'neutral'
    this.#context.event({ kind: 'lockLost', cause })
  }

  #onHeldByOther(): void {
    if (this.#nameNode.isSurelyInactive) this.#becomeStandby(undefined)
    else this.#prove()
  }

  #prove(): void {
    this.#ask('proveSync', { op: 'sync', path: 'lock' })
  }

  #onProveSync(result: ZkResult): void {
    if (!result.ok) return this.#fatalReply(result, this.#readError(result))
    this.#ask('proveLock', { op: 'getData', path: 'lock' })
  }

  #onProveLock(result: ZkResult): void {
    if (this.session.owns(result)) return this.watchLock()
    if (isAbsent(result)) return this.#createLock()
    if (!result.ok) return this.#fatalReply(result, this.#readError(result))
    if (!sameBytes(result.data ?? new Uint8Array(0), this.state.ownData)) {
      return this.#becomeStandby(result.data)
    }
    this.state.role = 'waiting'
    this.state.waitedOwner = result.owner ?? 0n
    const text = 'the lock is our own, of an earlier session: wait for it to expire, demote nobody'
    this.#context.event({ kind: 'decision', text })
    this.watchLock()
  }

  #becomeStandby(lockData: Uint8Array | undefined): void {
    const isNews = this.state.role !== 'standby'
    const holder = nameOf(lockData)
    this.state.role = 'standby'
    if (isNews) {
      this.#context.event({ kind: 'lockHeldByOther', ...(holder === undefined ? {} : { holder }) })
    }
    this.watchLock()
    if (isNews) this.#listener.onStandby()
  }

  #readError(result: ZkResult): string {
    const { lockPath } = this.#settings
    return `Received getData error from Zookeeper. code:${codeOf(result)} for path ${lockPath}`
  }

  // The lock is ours

  #onWon(): void {
    this.state.role = 'neutral'
    this.session.trust()
    this.#context.event({ kind: 'lockAcquired' })
    this.#context.emit({ kind: 'storeSession', handle: this.session.state.handle })
    this.useLock()
  }

  /** Whoever has to act on it now does so. */
  useLock(): void {
    this.lend(this.#listener.chooseUser())
  }

  /** We hold the lock, certainly so as far as this session heard, and our NameNode is active. */
  get isActive(): boolean {
    return this.state.role === 'active'
  }

  /** And nothing is under way that may change that. */
  get isQuiet(): boolean {
    return this.state.task === 'none' || this.state.task === 'monitor'
  }

  /** Our NameNode is active. */
  keepLock(): void {
    this.state.role = 'active'
    this.state.mayMissCrumb = false
    this.#onWatched()
  }

  /** As `keepLock`, but another NameNode could not be fenced, for `refusal`: it is fenced again at `nextMs`. */
  fenceAgain(refusal: string, nextMs: number): void {
    this.state.role = 'active'
    this.state.refusal = refusal
    this.#setTask('fenceAgain', nextMs)
  }

  /**
   * A new session follows, so that another may take the lock. After a failure the next attempt begins
   * at `nextMs`.
   */
  releaseLock(refusal = '', nextMs = -Infinity): void {
    this.state.refusal = refusal
    if (this.session.state.link !== 'none') return this.#closeSession(nextMs)
    this.state.role = 'init'
    this.#openLater(nextMs)
  }

  /** The lock belongs to another controller, or to nobody. */
  onLockLost(): void {
    this.state.role = 'neutral'
  }

  /** Lets this controller contend for the lock, now or after `delayMs`. False: it was not held back. */
  contend(delayMs = 0): boolean {
    if (this.state.task !== 'heldBack') return false
    if (delayMs === 0) this.#goOn()
    else this.#setTask('heldBack', this.#context.now + delayMs)
    return true
  }

  /** What follows from another's holding the lock was not done. */
  recheckLock(): void {
    const s = this.state
    if (!this.isQuiet || this.isActive) return
    if (s.role === 'standby') {
      if (this.#nameNode.state.reported === 'standby') return this.#nameNode.expect('standby')
      s.role = 'neutral'
    }
    if (s.task === 'none') this.#onAnswerLost()
  }

  #goOn(): void {
    this.#setTask('heldBack')
    this.#onAnswerLost()
  }

  /** When the next attempt may begin after a failed one; -Infinity: none has failed. */
  get #nextAttemptMs(): number {
    const { task, dueMs } = this.state
    return BEFORE_NEXT_ATTEMPT.has(task) ? dueMs : -Infinity
  }

  /** Ends the wait after a failed attempt. False: there is none. */
  retry(): boolean {
    const { task } = this.state
    if (this.#nextAttemptMs <= this.#context.now) return false
    if (task === 'closing') this.#setTask('closing', -Infinity)
    this.#tasks[task].onDue?.()
    return true
  }

  /**
   * Leaving the election (Java: quitElection). The lock is released by closing the session. The
   * breadcrumb goes first where `proof` says that nobody needs to fence us; else it stays.
   */
  quit(proof: CrumbProof | undefined, untilMs: number): void {
    const { link, wanted } = this.session.state
    const user = this.#user
    const ownsCrumb = this.isActive || user?.ownsCrumb === true
    if (wanted) {
      this.#context.event({ kind: 'electionLeft', needFence: proof === undefined && ownsCrumb })
    }
    this.session.want(false)
    user?.abandon?.()
    if (link === 'closing') return this.#setTask('closing', -Infinity)
    if (user instanceof BreadcrumbRemoval) return
    if (link === 'none') {
      this.state.role = 'init'
      this.#setTask('none')
      return this.#listener.onElectionLeft()
    }
    if (link !== 'connected' || !this.isActive || proof === undefined) {
      if (ownsCrumb) this.#context.event({ kind: 'breadcrumbKept' })
      return this.#closeSession()
    }
    this.lend(new BreadcrumbRemoval(this.#context, this, { proof, untilMs }))
  }

  /** The session is closed, or was never there. */
  #onClosed(): void {
    const nextMs = this.#nextAttemptMs
    this.session.onGone()
    this.state.role = 'init'
    this.#setTask('none')
    if (!this.session.state.wanted) return this.#listener.onElectionLeft()
    this.#openLater(nextMs)
  }

  #openLater(nextMs: number): void {
    if (nextMs > this.#context.now) this.#setTask('backoff', nextMs)
    else this.#openSession()
  }

  // Who is active? For a failover on request

  /** Answered by `onActiveRead`, or at once with the reason why ZooKeeper is not asked. */
  readActive(): { readonly error: string; readonly isBackoff: boolean } | undefined {
    const s = this.state
    if (!this.session.isConnected || s.activeRead !== 0) {
      const waitMs = this.#nextAttemptMs - this.#context.now
      if (waitMs === -Infinity) {
        return { error: 'there is no connection to ZooKeeper', isBackoff: false }
      }
      const seconds = Math.max(1, Math.ceil(waitMs / 1000))
      const next = `The next try is in ${seconds} s.`
      return { error: `The last attempt failed: ${s.refusal}. ${next}`, isBackoff: true }
    }
    s.activeRead = this.#context.nextId()
    const { handle } = this.session.state
    const operation = { op: 'getData', path: 'lock' } as const
    this.#context.emit({ kind: 'zk', handle, id: s.activeRead, operation })
    return undefined
  }

  #onActiveRead(result: ZkResult): void {
    this.state.activeRead = 0
    this.#listener.onActiveRead(result)
  }
}

/** What an error code of ZooKeeper says about the configuration. */
export const ACL_REFUSALS: Readonly<Record<string, string>> = {
  invalidACL: 'the server refuses the ACL in ha.zookeeper.acl',
  noAuth:
    'the ACL of the znode lets in others than this controller, by ha.zookeeper.auth or its login',
}
