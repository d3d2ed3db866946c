import { sameBytes, unreachable } from '@baton/runtime'
import { nameOf } from './active-breadcrumb.ts'
import { BreadcrumbRemoval } from './breadcrumb-removal.ts'
import type { InactivityProof } from './breadcrumb-removal.ts'
import type { LocalNameNode } from '../name-node/local-name-node.ts'
import type {
  SessionChanged,
  ZkOperation,
  ZkResult,
  ZooKeeperInput,
} from '../inputs-and-effects.ts'
import { RoleResumption } from './role-resumption.ts'
import type { FailoverSettings } from '../settings.ts'
import type { StepContext } from '../step-context.ts'
import { codeOf, isAbsent, ZkSession } from './zk-session.ts'
import type { SessionUser } from './zk-session.ts'

/*
 * Elects the active NameNode through ZooKeeper (Java: ActiveStandbyElector).
 *
 * There are two znodes under /hadoop-ha/<nameservice>, with the same bytes as Hadoop writes. The
 * ephemeral ActiveStandbyElectorLock names the NameNode that may be active. The persistent
 * ActiveBreadCrumb names the NameNode that must be fenced before another becomes active.
 *
 * The elector has one pending ZooKeeper request at a time, and the field `task` names it. For each
 * task, the table `#tasks` has the handlers for a reply, for a lost reply and for the deadline.
 *
 * This class only contends for the lock and watches it. Once it has the lock, it lends the session
 * to a `SessionUser`, such as the class `Activation`, which fences the old active NameNode and
 * makes ours active. The `ElectionListener` decides whether the elector may contend for the lock.
 *
 * | role    | meaning                                                                           |
 * | init    | the controller is not in the election                                             |
 * | neutral | the controller is in the election, and the next reply decides its role            |
 * | waiting | our own earlier session holds the lock; we wait for its expiry and demote nothing |
 * | standby | another controller holds the lock                                                 |
 * | active  | this controller holds the lock, and our NameNode is active                        |
 *
 * | session event | Hadoop's controller               | this controller                        |
 * | disconnected  | goes neutral, leaves the NameNode | keeps its role, but distrusts the lock |
 * | connected     | checks the lock; if it is the     | reads back lost writes, then checks    |
 * |               | owner, activates again            | the lock                               |
 * | expired       | rejoins with a new session        | also revokes an unfinished activation  |
 * | auth failed   | exits                             | exits                                  |
 *
 * Hadoop's controller exits after three connection losses. This one reconnects without a limit.
 */
type ElectorTask =
  | 'none'
  | 'checkParent'
  | 'createLock'
  | 'readLock'
  | 'monitor'
  | 'proveSync'
  | 'proveLock'
  /** Another object (a `SessionUser`) has exclusive use of the ZooKeeper session. */
  | 'lent'
  | 'closing'
  | 'backoff'
  /** Fencing has failed. The controller keeps the lock and waits before it tries again. */
  | 'fenceAgain'
  /**
   * The controller does not try to take the election lock now. Either it is not allowed to, or it
   * lets another controller try first.
   */
  | 'heldBack'
  /** The election's parent znode is missing, and an operator has to create it again. */
  | 'awaitParent'

interface Task {
  readonly onReply?: (result: ZkResult) => void
  /** Called after a reconnect to ZooKeeper, if the reply to the task's request was lost. */
  readonly onLost?: () => void
  /** Called when the deadline of the task (`dueMs`) is reached. */
  readonly onDue?: () => void
}

/**
 * How long a standby's controller waits before it contends for the lock. This gives the active
 * NameNode's controller, which may still be starting, time to take the lock first.
 */
export const HEAD_START_MS = 3000
const PARENT_EVERY_MS = 1000
/** How long the controller of a standby that is not ready leaves a released lock to a ready one. */
const YIELD_MS = 1000
/** It yields only once in this time, because the ready standby may fail to become active. */
const YIELD_EVERY_MS = 30_000

/**
 * The elector's tasks during which it waits after a failed attempt to make our NameNode active. In
 * these tasks, `dueMs` is the time of the next attempt.
 */
const BEFORE_NEXT_ATTEMPT: ReadonlySet<ElectorTask> = new Set(['closing', 'backoff', 'fenceAgain'])

export interface ElectorState {
  /** True if the controller's checks at startup have passed, so that it may join the election. */
  begun: boolean
  /** The bytes that identify our NameNode. They are written into the lock and breadcrumb znodes. */
  ownData: Uint8Array
  role: 'init' | 'neutral' | 'waiting' | 'standby' | 'active'
  task: ElectorTask
  /**
   * The deadline of the current task. In the task `closing`, it is the earliest time at which a new
   * ZooKeeper session may be opened.
   */
  dueMs: number
  /** Why the last attempt to activate our NameNode failed. Valid until the next attempt begins. */
  refusal: string
  /**
   * The id of this controller's earlier ZooKeeper session, which still owns the election lock. It
   * is valid in the role `waiting`, in which the controller waits for that session to expire.
   */
  waitedOwner: bigint
  /**
   * Says whether the election must start from scratch, because ZooKeeper has lost its data or the
   * parent znode was deleted. `suspected` means that this may have happened. `awaited` means that
   * the controller has reported the missing znode and waits for an operator to create it.
   */
  newElection: 'no' | 'suspected' | 'awaited'
  /**
   * True if ZooKeeper may have lost the breadcrumb znode. A missing breadcrumb then does not prove
   * that fencing is unnecessary. The flag is set if a session has ended unexpectedly since our
   * NameNode was last active, or if the election's parent znode was found new or missing.
   */
  mayHaveLostBreadcrumb: boolean
  /** The id of the pending read that finds the active NameNode for a graceful failover, or 0. */
  activeRead: number
  /** The last time at which this controller let another one try the lock first. */
  yieldedAtMs: number
}

/** Receives the results of the election (Java: ActiveStandbyElectorCallback). */
export interface ElectionListener {
  mayContend(): boolean
  /**
   * Chooses the component that uses the ZooKeeper session after the election lock is won, for
   * example to activate the NameNode. When that component has finished, it calls `keepLock` or
   * `releaseLock`, or passes the session on to another component.
   */
  chooseUser(): SessionUser
  /** Called when the election shows that another controller holds the lock. */
  onStandby(): void
  /** Called when a restarted controller has kept the lock and its NameNode stays active. */
  onRoleResumed(): void
  /** Called when the controller has left the election and has no ZooKeeper session. */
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
    mayHaveLostBreadcrumb: false,
    activeRead: 0,
    yieldedAtMs: -Infinity,
  }
  readonly session: ZkSession
  readonly #settings: FailoverSettings
  readonly #context: StepContext
  readonly #nameNode: LocalNameNode
  readonly #listener: ElectionListener
  /** The object that has exclusive use of the ZooKeeper session now, such as the `Activation`. */
  #user: SessionUser | undefined
  /**
   * Set after a restart, while the controller checks that its stored session still holds the lock.
   */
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

  /** The name of the step that the elector or the user of its session is in, for status reports. */
  get phase(): string {
    return this.#user?.phase ?? this.state.task
  }

  // The methods below compute the elector's next deadline and act when it is reached.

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

  // The methods below open and close the ZooKeeper session and handle its events.

  start(resume: boolean, sessionId = 0n): void {
    this.session.identify(sessionId)
    if (resume) {
      const untilMs = this.#context.now + this.#settings.sessionTimeoutMs
      this.#resumption = new RoleResumption(this.#context, this, untilMs)
    }
    this.#setTask('none')
    this.session.open(resume)
  }

  /** Opens a session without joining the election, unless there is one or one is planned. */
  ensureSession(): void {
    if (this.session.state.link === 'none' && this.state.task === 'none') this.#openSession()
  }

  #openSession(): void {
    this.#setTask('none')
    this.session.open()
  }

  /**
   * Closes the ZooKeeper session, which releases the election lock. `nextMs` is the earliest time
   * at which a new session may be opened.
   */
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

  /**
   * Handles the end of the ZooKeeper session, which also releases the lock. The NameNode is not
   * sent to standby for this reason alone.
   */
  #onSessionGone(cause: string): void {
    const s = this.state
    const wasClosing = this.session.state.link === 'closing'
    if (s.activeRead !== 0) this.#onActiveRead({ ok: false, error: 'sessionExpired' })
    if (wasClosing) return this.#onClosed()
    s.mayHaveLostBreadcrumb = true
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

  /** Gives the session up after ZooKeeper has been silent for longer than the session timeout. */
  onSilent(): void {
    this.#context.emit({ kind: 'closeSession', handle: this.session.state.handle })
    this.#onSessionGone('ZooKeeper was silent for longer than the session time-out')
  }

  #fatal(text: string): void {
    this.#setTask('none')
    this.session.forgetRequest()
    this.#context.emit({ kind: 'fatal', text })
  }

  /** Stops the controller because of the error in `result`. `text` is Hadoop's message. */
  #fatalReply(result: ZkResult, text: string): void {
    const why = result.ok ? undefined : ACL_REFUSALS[result.error]
    this.#fatal(why === undefined ? text : `${text}: ${why}`)
  }

  // The methods below check the election's parent znode at startup and join the election.

  #checkParent(): void {
    this.#ask('checkParent', { op: 'exists', path: 'parent', watch: false })
  }

  #onParentChecked(result: ZkResult): void {
    if (!result.ok && result.error !== 'noNode') {
      const text = `Couldn't determine existence of znode '${this.#settings.parentPath}'`
      return this.#fatalReply(result, text)
    }
    if (result.ok && result.childVersion === 0) this.state.mayHaveLostBreadcrumb = true
    this.#setTask('none')
    this.#context.emit({ kind: 'parentChecked', exists: result.ok })
  }

  /** Called when the controller's checks at startup have passed. It may then join the election. */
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

  /** Called when a restarted controller still holds the lock and its NameNode is healthy. */
  onRoleProven(): void {
    this.#resumption = undefined
    if (this.#nameNode.state.reported !== 'active') {
      const cause = 'the resumed session still owns it'
      this.#context.event({ kind: 'lockAcquired', cause })
      return this.useLock()
    }
    this.state.role = 'active'
    this.watchLock()
    this.#listener.onRoleResumed()
  }

  /*
   * The methods below contend for the election lock and watch it.
   *
   * This controller holds the lock only if its `create` succeeded, or if a read shows its session
   * as the ephemeralOwner. A read may be stale, so the controller checks more before it sends a
   * healthy active NameNode to standby. It sends a `sync`, and the read after that must show both
   * another session *and* another NameNode's data. A lock with our own data but another session was
   * created by this controller before a restart, so the controller waits for it to expire.
   */
  #contend(): void {
    if (this.state.newElection === 'no') this.#createLock()
    else this.#awaitParent()
  }

  /**
   * Polls for the election's parent znode. After ZooKeeper has lost its data, an operator has to
   * create that znode again (`zkfc -formatZK`). Once it exists, the controllers of standby
   * NameNodes wait for `HEAD_START_MS`. The active NameNode's controller therefore gets the lock
   * first, and no fencing is needed.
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
      this.state.mayHaveLostBreadcrumb = true
      return this.#awaitParent()
    }
    const { lockPath } = this.#settings
    const text = `Received create error from Zookeeper. code:${codeOf(result)} for path ${lockPath}`
    this.#fatalReply(result, text)
  }

  /**
   * Reads the lock znode. This shows whether ZooKeeper applied a `create` whose reply was lost
   * together with the connection.
   */
  #readLock(): void {
    this.#ask('readLock', { op: 'getData', path: 'lock' })
  }

  #onReadLock(result: ZkResult): void {
    if (this.session.owns(result)) return this.#onWon()
    if (isAbsent(result)) return this.#createLock()
    if (result.ok) return this.#onHeldByOther()
    this.#fatalReply(result, this.#readError(result))
  }

  /** Reads the owner of the lock and sets a watch on it. */
  watchLock(): void {
    this.#setTask('monitor')
    this.session.watchLock()
  }

  #onMonitor(result: ZkResult): void {
    const s = this.state
    if (this.session.owns(result)) return this.isActive ? this.#onWatched() : this.#onWon()
    if (isAbsent(result)) {
      this.#loseRole('the lock is gone')
      return this.#onLockReleased()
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
      // The lock znode changed while another task was running. If it was deleted, it must be read
      // again before the controller acts as its owner.
      if (event === 'nodeDeleted') this.session.distrust()
      return
    }
    if (event === 'nodeChanged') return this.watchLock()
    this.#loseRole('the lock was deleted')
    if (s.role === 'waiting') s.role = 'neutral'
    this.#onLockReleased()
  }

  #onLockReleased(): void {
    const s = this.state
    const { now, isOutranked } = this.#context
    const mayYield = s.role === 'standby' && now - s.yieldedAtMs >= YIELD_EVERY_MS
    if (!isOutranked || !mayYield) return this.#createLock()
    s.yieldedAtMs = now
    const text = 'this NameNode is not ready, so a ready standby may try the lock first'
    this.#context.event({ kind: 'decision', text })
    this.#setTask('heldBack', now + YIELD_MS)
  }

  #loseRole(cause: string): void {
    if (!this.isActive) return
    this.state.role = 'neutral'
    this.#context.event({ kind: 'lockLost', cause })
  }

  #onHeldByOther(): void {
    if (this.#nameNode.isInactiveAndNeverActivated) this.#becomeStandby(undefined)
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
    const text =
      'the lock belongs to an earlier session of this controller: waiting for that session to expire, and leaving the state of the NameNode unchanged'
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

  // The methods below act on an election lock that was won: they use, keep or release it.

  #onWon(): void {
    this.state.role = 'neutral'
    this.session.trust()
    this.#context.event({ kind: 'lockAcquired' })
    this.#context.emit({ kind: 'storeSession', handle: this.session.state.handle })
    this.useLock()
  }

  /**
   * Hands the ZooKeeper session to the component that acts now that the election lock is won, for
   * example by activating the NameNode.
   */
  useLock(): void {
    this.lend(this.#listener.chooseUser())
  }

  /** True if this controller holds the lock, as far as it knows, and our NameNode is active. */
  get isActive(): boolean {
    return this.state.role === 'active'
  }

  /**
   * True if the elector is idle or only watching the lock, so that its role is not about to change.
   */
  get isQuiet(): boolean {
    return this.state.task === 'none' || this.state.task === 'monitor'
  }

  /** Keeps the election lock and takes the role `active`, because our NameNode is active. */
  keepLock(): void {
    this.state.role = 'active'
    this.state.mayHaveLostBreadcrumb = false
    this.#onWatched()
  }

  /**
   * Keeps the election lock although fencing has failed, and tries to fence again at the time
   * `nextMs`. `refusal` is the reason for the failure.
   */
  fenceAgain(refusal: string, nextMs: number): void {
    this.state.role = 'active'
    this.state.refusal = refusal
    this.#setTask('fenceAgain', nextMs)
  }

  /**
   * Closes the session so that another controller can take the lock, then opens a new session.
   * After a failure, `nextMs` is the time of the next attempt.
   */
  releaseLock(refusal = '', nextMs = -Infinity): void {
    this.state.refusal = refusal
    if (this.session.state.link !== 'none') return this.#closeSession(nextMs)
    this.state.role = 'init'
    this.#openLater(nextMs)
  }

  /**
   * Called when a read has shown that the lock belongs to another controller, or does not exist.
   */
  onLockLost(): void {
    this.state.role = 'neutral'
  }

  /**
   * Lets a controller that was kept out of the election (the task `heldBack`) try to take the lock
   * after `delayMs`. Returns false and does nothing if the elector is in another task.
   */
  contend(delayMs = 0): boolean {
    if (this.state.task !== 'heldBack') return false
    if (delayMs === 0) this.#goOn()
    else this.#setTask('heldBack', this.#context.now + delayMs)
    return true
  }

  /**
   * Reads the election lock again after an operator's pause of automatic failover has ended. If
   * another controller holds the lock, our NameNode is sent to standby now, because the controller
   * was not allowed to send transitionToStandby during the pause.
   */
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

  /**
   * The earliest time at which the controller may try again to make its NameNode active. It is
   * -Infinity if no attempt has failed.
   */
  get #nextAttemptMs(): number {
    const { task, dueMs } = this.state
    return BEFORE_NEXT_ATTEMPT.has(task) ? dueMs : -Infinity
  }

  /**
   * Ends the wait (backoff) that follows a failed attempt to make our NameNode active, so that the
   * next attempt starts now. Returns false if the controller is not in such a wait.
   */
  retry(): boolean {
    const { task } = this.state
    if (this.#nextAttemptMs <= this.#context.now) return false
    if (task === 'closing') this.#setTask('closing', -Infinity)
    this.#tasks[task].onDue?.()
    return true
  }

  /**
   * Leaves the election (Java: quitElection). Closing the session releases the lock. The breadcrumb
   * is deleted first, but only if `proof` shows that our NameNode needs no fencing.
   */
  quit(proof: InactivityProof | undefined, untilMs: number): void {
    const { link, wanted } = this.session.state
    const user = this.#user
    const ownsBreadcrumb = this.isActive || user?.ownsBreadcrumb === true
    if (wanted) {
      this.#context.event({
        kind: 'electionLeft',
        needFence: proof === undefined && ownsBreadcrumb,
      })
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
      if (ownsBreadcrumb) this.#context.event({ kind: 'breadcrumbKept' })
      return this.#closeSession()
    }
    this.lend(new BreadcrumbRemoval(this.#context, this, { proof, untilMs }))
  }

  /**
   * Called when a session that the controller was giving up has ended. If the controller still
   * wants to be in the election, it opens a new session after any backoff. Otherwise it tells the
   * listener that it has left the election.
   */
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

  // The methods below find the active NameNode for a graceful failover.

  /**
   * Reads the lock znode to find the active NameNode, and passes the result to `onActiveRead`. If
   * the lock cannot be read now, it returns the reason.
   */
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

/** Explains ZooKeeper's ACL errors in terms of the configuration. */
export const ACL_REFUSALS: Readonly<Record<string, string>> = {
  invalidACL: 'the server refuses the ACL in ha.zookeeper.acl',
  noAuth:
    'the ACL of the znode does not grant access to this controller; check ha.zookeeper.auth or its login',
}
