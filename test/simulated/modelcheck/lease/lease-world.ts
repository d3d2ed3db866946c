/*
 * One state of `lease-model.ts`: the real components of a controller, and the world `w` around
 * them. Every request that can be answered is answered at once, unless a fault makes it late.
 *
 * The clock always shows 0. When time passes, every point in time moves into the past instead,
 * because a growing clock would give the model infinitely many states.
 */
import { Shutdown } from '../../../../packages/zkfc/src/core/controller/shutdown.ts'
import { Watchdog } from '../../../../packages/zkfc/src/core/lease/watchdog.ts'
import { LeaseCore } from '../../../../packages/zkfc/test/support/lease-core.ts'

export const TICK_MS = 1000
const SETTINGS = {
  leaseMs: 4 * TICK_MS,
  gracefulFenceTimeoutMs: TICK_MS,
  writeTxnsMs: Infinity,
  journalNodeCount: 1,
}
const IDENTITY = { pid: 1, startTicks: '1', bootId: '1' }
const READ_ONLY = { cause: 'the lease file cannot be written', remedy: 'Repair its directory' }
/** The `mzxid` of the breadcrumb, by who has written our NameNode's name into it. */
const ZXIDS = { earlier: 1, ours: 2, foreign: 4 }
/** The record of a step-down is from before or after our last write of the breadcrumb. */
const STEP_DOWN_ZXIDS = { none: 0, old: 1, new: 3 }
/** A request or a confirmation of this age has expired, however much older it gets. */
const OLD_MS = -5 * TICK_MS
/** The points in time. `leaseMs` of the lease file is a duration, which must not shrink. */
const POINTS = /(?<!^lease)Ms$/
/** The times that are only compared with other times. */
const ORDERED = /^(asked|sent|since|activeSince|activated|resumed|frozen|heldBackSince)Ms$/

const INITIAL = {
  state: 'standby',
  process: 'running',
  isSilent: false,
  epoch: 0,
  ownEpoch: 0,
  /** Our transitionToActive: `sent`, or `done` if only its answer is missing. */
  call: null,
  /** The roll that tests the epoch, with the same values. */
  roll: null,
  lock: 'free',
  crumb: 'none',
  isLeaseValid: false,
  /** The successor's record of a step-down. It is `none` unless it is newer than the lease znode. */
  stepDown: 'old',
  suspendedTicks: 0,
  /** The end of the lease after a step of the clock, less the size of that step. */
  mustRunUntilMs: -Infinity,
  cut: 'none',
  late: null,
  controller: 'running',
  /** When the controller last started again or went on. */
  backMs: -Infinity,
  holdsRole: false,
  isStopping: false,
  isHealthy: true,
  hasWarned: false,
  successor: 'standby',
  waited: 0,
  isReplaced: false,
  /** True if the controller has seen the epoch of its NameNode after the activation. */
  knowsOwnEpoch: false,
  /** True if it also got the present epoch when it last wrote the breadcrumb. */
  canCompareEpochs: false,
  isReadOnly: false,
  /** True if a tick has passed without a successor, and the controller has had no fault since. */
  isSettled: false,
  /** The deadline that the controller has last given its watchdog. */
  watchdogDueMs: Infinity,
  /** True if the watchdog has frozen the NameNode, and the controller has not read that yet. */
  isFreezeUnread: false,
  isKnownFrozen: false,
  /** True if the watchdog had the whole last tick to notice that the host is cut off. */
  wasWatched: false,
}

export class LeaseWorld {
  w
  #core
  #shutdown
  #inputs = []

  constructor(saved) {
    this.w = saved?.w ?? { ...INITIAL }
    this.#boot()
    if (saved?.parts === undefined) return
    for (const [at, part] of this.#parts.entries()) Object.assign(part, saved.parts[at])
    this.#core.context.resumedMs = saved.resumedMs
    this.#core.context.lastId = 100
    this.#core.breadcrumb.ownZxid = saved.ownZxid
  }

  #boot() {
    const { w } = this
    const core = new LeaseCore(SETTINGS, IDENTITY)
    const leave = () =>
      Object.assign(w, { holdsRole: false, lock: w.lock === 'ours' ? 'free' : w.lock })
    this.#core = core
    this.#shutdown = new Shutdown(SETTINGS, {
      context: core.context,
      lease: core.keeper,
      leaseZnode: core.znode,
      session: core.session,
      health: {
        get isHealthy() {
          return w.isHealthy
        },
      },
      process: { isProving: false, onStopRequested() {} },
      pauses: {},
      // The NameNode of a hand-over does not step down, which is the case that needs the lease.
      nameNode: { expected: 'active', has: () => false },
      election: {
        get onlyWatchesLock() {
          return w.holdsRole && this.isKept
        },
        get isActive() {
          return w.holdsRole
        },
        get isKept() {
          return w.mode === 'keep'
        },
        ensureSession() {},
      },
      candidacy: { retire() {}, quit: leave },
    })
  }

  get #parts() {
    const { keeper, znode, observed } = this.#core
    return [keeper, keeper.epochs, keeper.freezer, znode, observed, this.#shutdown].map(
      part => part.state,
    )
  }

  /** Returns the state as plain data, in a form that is equal for states that behave alike. */
  save() {
    const { w } = this
    if (w.stage !== 'activating') w.roll = null
    w.watchdogDueMs = Math.max(w.watchdogDueMs, 0)
    w.wasWatched &&= w.cut === 'both' && w.successor !== 'standby' && w.successor !== 'gone'
    if (w.backMs <= -2 * TICK_MS) w.backMs = -Infinity
    if (w.mustRunUntilMs <= 0 || w.controller !== 'running') w.mustRunUntilMs = -Infinity
    if (w.controller === 'crashed' || w.controller === 'stopped') return { w }
    const { keeper, znode, observed, context, breadcrumb } = this.#core
    w.isKnownFrozen = keeper.freezer.phase !== 'running'
    const { state: watch, newest } = keeper.epochs
    const last = watch.probes.at(-1)
    watch.probes = watch.probes.filter(
      p => p === newest || p === last || p.id === w.late?.input?.id,
    )
    // The model leaves out the renewal after 30 s, and forgets times that can no longer matter.
    if (znode.state.renewedMs > -Infinity) znode.state.renewedMs = Infinity
    if (znode.state.nextMs <= 0) znode.state.nextMs = -Infinity
    if (keeper.state.confirmedMs < OLD_MS) keeper.state.confirmedMs = -Infinity
    keeper.freezer.state.writeSinceMs = -Infinity
    if (keeper.freezer.phase === 'running') {
      Object.assign(keeper.freezer.state, { frozenMs: -Infinity, heldBackSinceMs: Infinity })
    }
    // Either of these two facts has the same effect on a kill.
    keeper.state.wasOwnEpochKnown ||= keeper.state.isOtherNamedFirst
    keeper.state.isOtherNamedFirst = false
    const { nextEpoch } = keeper.state
    if (nextEpoch && observed.wasInactiveSince(nextEpoch.sinceMs)) nextEpoch.sinceMs = -Infinity
    observed.state.wasInactiveMs = -Infinity
    if (!observed.isActive) observed.state.activeSinceMs = -Infinity
    const saved = {
      w,
      parts: this.#parts,
      resumedMs: context.resumedMs ?? -Infinity,
      ownZxid: breadcrumb.ownZxid,
    }
    for (const [of, name] of fieldsOf(saved, /^(round|signal|until|answerDue)Ms$/)) {
      of[name] = Math.max(of[name], 0)
    }
    // The age of a request that may still confirm the lease is kept.
    const pending = [
      watch.probes.find(({ id }) => id === w.late?.input?.id)?.askedMs,
      znode.state.pending?.sentMs,
    ]
    packTimes(fieldsOf(saved, ORDERED), [0, ...pending])
    const ids = fieldsOf(saved, /^id$/).filter(([{ id }]) => id !== 0)
    const order = distinct(ids)
    for (const [of] of ids) of.id = order.length - order.indexOf(of.id)
    return saved
  }

  // The steps of the model

  pass(waitTicks) {
    const { w } = this
    const { context } = this.#core
    if (w.successor === 'waiting') w.waited = Math.min(w.waited + 1, waitTicks)
    if (w.controller === 'suspended') {
      w.suspendedTicks = Math.min(w.suspendedTicks + 1, waitTicks + 1)
      w.wasWatched = false
      return
    }
    for (const [of, name] of fieldsOf({ w, parts: this.#parts }, POINTS)) of[name] -= TICK_MS
    context.resumedMs = (context.resumedMs ?? -Infinity) - TICK_MS
    if (w.call === 'sent' && w.process === 'running') {
      w.epoch += 1
      Object.assign(w, { call: 'done', state: 'active', ownEpoch: w.epoch, isReplaced: false })
    }
    this.#inputs.push({ kind: 'tick' })
    if (this.#answers) this.#answer({ kind: 'status', state: w.state, askedMs: 0 })
    this.settle()
    this.#runWatchdog()
    const isAlone = w.crumb === 'ours' && w.lock !== 'theirs' && w.epoch === w.ownEpoch
    w.isSettled ||= isAlone && w.state === 'active' && w.call === null && this.#isUndisturbed
    if (w.late?.input === undefined) w.late = null
  }

  /**
   * Runs the real watchdog through the tick that has just passed. It needs no older state, because a
   * tick is as long as the silence that it waits for. The cut `both` isolates the whole host.
   */
  #runWatchdog() {
    const { w } = this
    w.wasWatched = w.cut === 'both'
    if (w.watchdogDueMs > 0) return
    const watchdog = new Watchdog()
    const duty = { identity: IDENTITY, dueMs: 0 }
    const order = { duty, journalNodes: [[{}]], nameNodes: [[{}]], controller: [] }
    watchdog.step({ kind: 'ordered', order }, -TICK_MS)
    for (let now = watchdog.wakeAt; now <= 0; now = watchdog.wakeAt) {
      for (const { kind, target } of watchdog.step({ kind: 'tick' }, now)) {
        const isAnswered = target === 0 ? !/both|journalNodes/.test(w.cut) : w.cut !== 'both'
        if (kind === 'connect' && isAnswered) watchdog.step({ kind: 'answered', target }, now)
        if (kind !== 'freeze' || w.process !== 'running') continue
        if (w.cut !== 'both') w.wrong = 'the watchdog freezes the NameNode of a connected host'
        if (w.controller === 'running' && w.backMs <= -2 * TICK_MS) {
          w.wrong = 'the watchdog freezes the NameNode of a controller that is in time'
        }
        const hasReader = w.controller === 'running' || w.controller === 'stalled'
        Object.assign(w, { process: 'frozen', isFreezeUnread: hasReader })
      }
    }
  }

  win() {
    const { w } = this
    const isOwn = w.crumb === 'ours' && this.#core.breadcrumb.ownZxid === ZXIDS.ours
    if (!isOwn && this.#core.keeper.hasRunOut) return
    Object.assign(w, { lock: 'ours', stage: 'writingBreadcrumb' })
    this.#run(() => this.#core.znode.writeBreadcrumb(new Uint8Array(0), 0))
  }

  activate() {
    const { w } = this
    const { keeper, observed } = this.#core
    if (w.state === 'standby') {
      Object.assign(w, { call: 'sent', knowsOwnEpoch: false })
      return this.#run(() => observed.onActivationSent())
    }
    if (keeper.isEpochLost && keeper.mayHaveMissedOwnEpoch) return void (w.roll = 'sent')
    if (keeper.isEpochLost) {
      if (w.epoch === w.ownEpoch) w.wrong = 'a NameNode that can write is sent to standby untested'
      return this.stepDown()
    }
    if (w.epoch > w.ownEpoch && w.canCompareEpochs && w.cut === 'none') {
      w.wrong = 'a NameNode that can no longer write is called active'
    }
    Object.assign(w, { stage: undefined, holdsRole: true })
    // Without the JournalNodes, the controller takes the next epoch that it sees for its own.
    w.knowsOwnEpoch &&= w.epoch === w.ownEpoch
  }

  /** A NameNode exits if no majority takes its edit. */
  roll() {
    const { w } = this
    if (w.state !== 'active') return
    const reachesMajority = w.cut !== 'both' && w.cut !== 'journalNodes'
    if (reachesMajority && w.epoch === w.ownEpoch) w.roll = 'done'
    else w.process = 'killed'
  }

  keepAfterRoll() {
    const { w } = this
    if (w.epoch > w.ownEpoch) w.wrong = 'a NameNode has lost its epoch since the roll, and is kept'
    Object.assign(w, { roll: null, stage: undefined, holdsRole: true })
  }

  stepDown() {
    const lock = this.w.lock === 'ours' ? 'free' : this.w.lock
    Object.assign(this.w, { state: 'standby', stage: undefined, roll: null, lock })
    this.#run(() => this.#core.observed.onSteppedDown())
  }

  confirm() {
    const { w } = this
    Object.assign(w, { call: null, holdsRole: w.stage !== undefined, stage: undefined })
    this.#run(() => this.#core.observed.onActivationEnded({ ok: true }, -TICK_MS))
  }

  /** If there is no lease file, the file is that of an earlier activation of the same process. */
  protectFile() {
    this.w.isReadOnly = true
    this.w.file ??= { epochs: [INITIAL.epoch], breadcrumbZxid: ZXIDS.earlier }
  }

  deliverLate() {
    this.#inputs.push(this.w.late.input)
    this.w.late = null
  }

  resume() {
    const { w } = this
    // The controller does not notice a shorter suspension, and the model's clock would not advance.
    const wallMs = Math.max(2, w.suspendedTicks) * TICK_MS
    const gap = w.controller === 'stalled' ? { dueMs: -TICK_MS } : { wallMs }
    this.#core.context.now = -TICK_MS
    Object.assign(w, { controller: 'running', backMs: 0, suspendedTicks: 0 })
    this.#run(() => {}, gap)
  }

  stepClock() {
    const stepMs = 2 * TICK_MS
    this.w.isSettled = false
    this.w.mustRunUntilMs =
      this.#core.keeper.state.confirmedMs + (SETTINGS.leaseMs * 7) / 8 - stepMs
    this.#run(() => {}, { wallMs: stepMs })
  }

  exit(controller) {
    const { w } = this
    const call =
      w.call === 'sent' ? { state: 'active', epoch: w.epoch + 1, ownEpoch: w.epoch + 1 } : {}
    Object.assign(w, call, { controller, holdsRole: false, stage: undefined, call: null })
    Object.assign(w, { late: null, query: undefined, isStopping: false, mode: undefined })
    Object.assign(w, { isFreezeUnread: false, isKnownFrozen: false })
  }

  restart() {
    const { w } = this
    Object.assign(w, { controller: 'running', backMs: 0 })
    if (w.file === undefined) return
    const record = { identity: IDENTITY, ...w.file }
    this.#inputs.push({ kind: 'leaseRestored', record, isStopped: w.process === 'frozen' })
  }

  stop(mode, isHealthy) {
    Object.assign(this.w, { isStopping: true, mode, isHealthy })
    this.#run(() => this.#shutdown.onRequested(mode))
  }

  /** Lets the controller handle everything that has become possible without the passing of time. */
  settle() {
    const { w } = this
    w.isSettled &&= this.#isUndisturbed
    while (w.controller === 'running') {
      const isConnected = w.cut !== 'both' && w.cut !== 'zooKeeper'
      if (isConnected && w.lock !== 'ours') Object.assign(w, { holdsRole: false, stage: undefined })
      if (w.isFreezeUnread) this.#inputs.push({ kind: 'frozenByWatchdog', identity: IDENTITY })
      w.isFreezeUnread = false
      // A query from the tick of a stall would be outdated, and be repeated without end.
      if (w.query !== undefined && this.#answers && this.#core.context.isCurrent(0)) {
        this.#inputs.push({ kind: 'called', id: w.query.id, outcome: { ok: true, state: w.state } })
        w.query = undefined
      }
      const input = this.#inputs.shift()
      this.#run(() => this.#dispatch(input ?? { kind: 'tick' }))
      if (input === undefined && this.#inputs.length === 0 && this.#core.wakeAt > 0) return
    }
  }

  get #isUndisturbed() {
    const { w } = this
    return w.controller === 'running' && !w.isStopping && w.cut === 'none' && w.late === null
  }

  get #answers() {
    return this.w.process === 'running' && !this.w.isSilent
  }

  #dispatch(input) {
    if (input.kind === 'status') return this.#core.observed.onAnswer(input.state, input.askedMs)
    if (input.kind === 'sessionKept') return this.#shutdown.onSessionKept(input)
    if (input.kind === 'zkReplied') {
      this.w.stage &&= 'activating'
      this.#core.breadcrumb.adopt(ZXIDS.ours)
    }
    this.#core.dispatch(input)
  }

  #run(act, gap = {}) {
    const { w } = this
    const core = this.#core
    const readRole = () => {
      const { holdsRole, stage } = w
      core.role = { holdsRole, stage, isWithdrawing: this.#shutdown.isWithdrawing }
    }
    core.session.isConnected = w.cut !== 'both' && w.cut !== 'zooKeeper'
    readRole()
    const time = { now: 0, wallMs: core.context.wallAheadMs, dueMs: Infinity, ...gap }
    const effects = core.step(time, () => {
      act()
      readRole()
    })
    this.#shutdown.advance()
    readRole()
    // The session may expire at any moment in this model, so the lock gives the watchdog no time.
    w.watchdogDueMs = core.keeper.watchdogDuty(-Infinity)?.dueMs ?? Infinity
    for (const effect of effects) this.#carryOut[effect.kind]?.(effect)
  }

  #answer(input) {
    const { w } = this
    if (w.controller !== 'running') return
    if (w.late?.kind === input.kind && w.late.input === undefined) w.late.input = input
    else this.#inputs.push(input)
  }

  #writeBreadcrumb(id, hasLease) {
    if (this.w.lock !== 'ours') return
    Object.assign(this.w, { crumb: 'ours', isLeaseValid: hasLease })
    this.w.stepDown = hasLease || this.w.stepDown === 'none' ? 'none' : 'old'
    this.#answer({ kind: 'zkReplied', id, result: { ok: true, hasLease } })
    this.w.canCompareEpochs =
      this.w.cut === 'none' && this.w.late === null && hasLease && this.w.knowsOwnEpoch
  }

  #carryOut = {
    askEpochs: ({ id }) => {
      const { w } = this
      const { cut, epoch } = w
      if (cut === 'both' || cut === 'journalNodes') return
      const isOwn = w.state === 'active' && epoch === w.ownEpoch && w.file?.epochs[0] === epoch
      w.knowsOwnEpoch ||= isOwn && w.call === null && w.late === null
      this.#answer({ kind: 'epochAnswered', id, journalNode: 0, epoch })
    },
    writeLease: ({ id, isOffered }) => {
      const { w } = this
      const breadcrumbZxid = ZXIDS[w.crumb]
      const isConfirmed = breadcrumbZxid !== undefined && w.lock !== 'theirs'
      if (isOffered ? isConfirmed : breadcrumbZxid !== undefined) {
        Object.assign(w, { isLeaseValid: isOffered, stepDown: 'none' })
      }
      const outcome = w.crumb === 'theirs' ? 'replaced' : isConfirmed ? 'confirmed' : 'unknown'
      const stepDownZxid = breadcrumbZxid === undefined ? STEP_DOWN_ZXIDS[w.stepDown] : 0
      const result = { outcome, successorId: 'nn2', breadcrumbZxid, stepDownZxid }
      this.#answer({ kind: 'leaseWritten', id, result })
    },
    writeBreadcrumbAndLease: ({ id }) => this.#writeBreadcrumb(id, true),
    zk: ({ id }) => this.#writeBreadcrumb(id, false),
    recordLease: ({ record }) => {
      const { w } = this
      if (w.isReadOnly) return record && this.#answer({ kind: 'leaseRecorded', problem: READ_ONLY })
      w.file = record && { epochs: record.epochs, breadcrumbZxid: record.breadcrumbZxid }
      w.knowsOwnEpoch &&= record !== undefined
      if (record !== undefined) this.#answer({ kind: 'leaseRecorded' })
    },
    call: ({ id }) => (this.w.query = { id }),
    checkFreeze: ({ askedMs }) => {
      const check = { busyCount: 0, deliveredCount: 1 }
      this.#answer({ kind: 'freezeChecked', askedMs, check })
    },
    signal: ({ signal }) => {
      const { w } = this
      const outcome = signal === 'stop' && w.process === 'frozen' ? 'stopped' : 'done'
      if (signal === 'continue' && w.isReplaced && w.state === 'active') {
        w.wrong = 'a NameNode that was replaced is continued'
      }
      if (signal === 'stop' && w.process === 'running' && w.mustRunUntilMs > 0) {
        w.wrong = 'a step of the clock costs the lease more than its size'
      }
      if (signal === 'stop' && w.process === 'running' && w.isSettled && w.epoch === w.ownEpoch) {
        w.wrong = 'a NameNode is frozen although the JournalNodes show that it was not replaced'
      }
      if (signal === 'kill' && w.epoch === w.ownEpoch && w.crumb === 'ours') {
        w.wrong = 'a NameNode that was not replaced is killed'
      }
      w.process = { stop: 'frozen', continue: 'running', kill: 'killed' }[signal] ?? w.process
      this.#answer({ kind: 'signalled', signal, outcome })
    },
    keepSession: ({ id }) => this.#answer({ kind: 'sessionKept', id, ok: true }),
    warn: () => (this.w.hasWarned = true),
    ended: () => this.exit('stopped'),
  }
}

/** Lists the numbers in `value` whose names match, each as `[object, name]`. */
function fieldsOf(value, pattern, found = [], seen = new Set()) {
  if (typeof value !== 'object' || value === null || seen.has(value)) return found
  seen.add(value)
  for (const name of Object.keys(value)) {
    if (typeof value[name] !== 'number') fieldsOf(value[name], pattern, found, seen)
    else if (pattern.test(name)) found.push([value, name])
  }
  return found
}

/** The distinct values of `fields`, the greatest first. */
function distinct(fields) {
  return [...new Set(fields.map(([of, name]) => of[name]))].sort((a, b) => b - a)
}

/** Moves the times as close to the present as their order allows. Those in `fixed` keep their age, up to `OLD_MS`. */
function packTimes(fields, fixed) {
  const packed = new Map()
  let lastMs = 0
  for (const ms of distinct(fields).filter(Number.isFinite)) {
    lastMs = fixed.includes(ms) ? Math.max(ms, Math.min(lastMs - 1, OLD_MS)) : lastMs - 1
    packed.set(ms, lastMs)
  }
  for (const [of, name] of fields) of[name] = packed.get(of[name]) ?? of[name]
}
