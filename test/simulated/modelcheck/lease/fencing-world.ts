/*
 * One state of `fencing-model.ts`: the sequence, and the world that answers its requests and judges
 * its effects. The time is always 0, so a tick moves every stored time into the past.
 */
import { FencingSequence } from '../../../../packages/zkfc/src/core/fencing/fencing-sequence.ts'

const TICK_MS = 250
const PATIENCE_TICKS = 5
/** The length of the lease, of the request to step down, of a script's limit, and of fresh evidence. */
const SHORT_TICKS = 2
const SHORT_MS = SHORT_TICKS * TICK_MS
const NODE = Object.freeze({ nameserviceId: 'c', namenodeId: 'nn1', host: 'h1', port: 1 })

/** The times in the sequence, each with the age beyond which it makes no difference. */
const AGES_MAX_MS = {
  ...{ atMs: SHORT_MS, evidenceMs: SHORT_MS, expiryMs: SHORT_MS, sinceMs: SHORT_MS },
  ...{
    fencedMs: SHORT_MS,
    forgottenMs: SHORT_MS,
    deadlineMs: 0,
    giveUpMs: 0,
    staleMs: 0,
    estimateMs: 0,
    wakeAt: 0,
  },
}

/** The facts without which our NameNode cannot serve. */
const NEEDS = ['isReady', 'hasNames']
const PREREQUISITES = ['ownState', 'names', 'namespace', 'journal']

const reportFreeze = w => (w.nameNode === 'frozen' ? 'hasFrozen' : 'hasNotFrozen')

/** How each state of the old controller looks from outside. `foreign` is Hadoop's controller. */
export const CONTROLLERS = {
  running: { port: 'accepts', answer: reportFreeze },
  /** The controller was restarted or has just resumed, and has not yet frozen its NameNode. */
  returning: { port: 'accepts', answer: reportFreeze },
  stalled: { port: 'accepts' },
  dead: { port: 'refuses' },
  foreign: { port: 'accepts', answer: () => 'hasNoLease' },
}

/** What the world remembers about one attempt. */
const NEW_ATTEMPT = {
  /** The truth at the last check of the host that was answered. */
  seen: null,
  /** The ticks since the old NameNode last answered or failed to. */
  askedAge: SHORT_TICKS,
  hasSaidStandby: false,
  wasUnreachable: false,
  hasSentEpoch: false,
  hasJournalFailed: false,
  hasHeardGreeting: false,
  wasStopped: false,
  /** `failed` if all methods have failed by themselves, or `claimed` after a success. */
  outcome: 'open',
}

export function initialWorld(start) {
  const w = {
    ...{ isCut: false, controller: 'running', nameNode: 'active', isQueueFull: false },
    ...{
      hasLease: true,
      isReady: true,
      hasNames: true,
      hasJournal: true,
      /** True if the old host reaches the JournalNodes even while it is cut off from ours. */
      reachesJournal: false,
      ...start,
      ...NEW_ATTEMPT,
    },
    ...{ order: 'none', pending: [], late: null, check: null, method: null },
    /** The ticks until the lease expires, or null before the epoch is raised. */
    expiresIn: null,
    /** The ticks since the first attempt began after another controller had held the lock. */
    age: 0,
    breadcrumbZxid: 1,
    /** The ticks for which the old host's watchdog has been greeting the JournalNodes. */
    greetingAge: start.controller === 'stalled' ? SHORT_TICKS : 0,
    /** For each of `NEEDS` that is missing, the ticks for which that may still go unnoticed. */
    unnoticed: { isReady: 0, hasNames: 0 },
    /** A peer that has answered late is trusted for longer. */
    hasSlowPeer: false,
    hasSlowJournal: false,
  }
  return new FencingWorld({ w }).save()
}

const result = (ok, value) => (ok ? { ok, value } : { ok, reason: 'no' })
const isAnswering = w => !w.isCut && ['active', 'standby'].includes(w.nameNode)
const mayServe = w => ['active', 'hung'].includes(w.nameNode)
const isGreeting = w => w.reachesJournal && w.controller === 'stalled' && mayServe(w)
/** Such a watchdog freezes nothing, and the successor has had the time to hear of it. */
const isOnlyLinkCut = w => w.seen.wasCut && isGreeting(w) && w.greetingAge === SHORT_TICKS
const cannotServe = w => NEEDS.some(need => !w[need] && w.unnoticed[need] === 0)

function forbid(isBroken, rule) {
  if (isBroken) throw new Error(rule)
}

const ANSWERS = {
  stepDown: w => {
    if (w.nameNode !== 'gone') w.nameNode = 'standby'
    return { ok: w.nameNode !== 'gone', text: '' }
  },
  oldState: w => {
    w.askedAge = 0
    w.hasSaidStandby ||= isAnswering(w) && w.nameNode === 'standby'
    return isAnswering(w) ? { ok: true, state: w.nameNode } : { ok: false }
  },
  oldHost: w => {
    const { ports, ...truth } = w.check
    const controller =
      ports.controllerPort === 'accepts' ? CONTROLLERS[w.controller].answer?.(w) : undefined
    const hasNoKeeper = ports.controllerPort === 'refuses' || controller === 'hasNoLease'
    w.seen = { ...truth, wasUnkept: hasNoKeeper && ports.nameNodePort !== 'refuses' }
    w.check = null
    w.wasUnreachable ||= truth.wasCut && w.pending.includes('stepDown')
    w.hasSaidStandby &&= !truth.wasCut
    return { ...ports, controller, atMs: -truth.age * TICK_MS }
  },
  plan: w => ({ addressText: '', methods: w.methods.map(traitsOf) }),
  lease: ({ hasLease }) =>
    hasLease
      ? { kind: 'valid', leaseMs: 0, marksProbes: true, hasGreeting: true, firstSeenMs: -Infinity }
      : { kind: 'none', reason: 'none' },
  ownState: w => result(w.isReady),
  names: w => result(w.hasNames),
  namespace: () => result(true),
  journal: w => {
    w.hasHeardGreeting = isGreeting(w)
    const greeting = w.hasHeardGreeting && { greetingAgeMs: 0 }
    return result(w.hasJournal, { probeAgesMs: [w.isCut ? 1000 : 0], ...greeting })
  },
  raiseEpoch: w => {
    if (!w.hasJournal) return result(false)
    w.expiresIn ??= SHORT_TICKS
    return result(true, { epoch: 2, probeAgesMs: [1000 - w.expiresIn * TICK_MS] })
  },
}

function traitsOf(text) {
  const leasePolicy = text === 'sshfence' ? 'replaceable' : 'runsToItsEnd'
  return { text, leasePolicy, timeoutMs: Infinity, limitAfterLeaseMs: SHORT_MS }
}

function checkPorts({ isCut, controller, nameNode, isQueueFull }) {
  const livePort = isQueueFull ? 'silent' : 'accepts'
  const ports = {
    nameNodePort: isCut ? 'silent' : nameNode === 'gone' ? 'refuses' : livePort,
    controllerPort: isCut ? 'silent' : CONTROLLERS[controller].port,
  }
  return { ports, age: 0, wasCut: isCut, wasOpen: ports.nameNodePort === 'accepts' }
}

const isSilentNow = ({ seen }) => seen?.wasCut && seen.age < SHORT_TICKS

/** Judges each effect of the sequence, and carries it out. */
const EFFECTS = {
  send: (w, { request }) => {
    forbid(w.pending.includes(request), 'a busy peer is asked twice')
    w.pending.push(request)
    if (request === 'oldHost') w.check = checkPorts(w)
    if (request !== 'raiseEpoch') return
    const isForced = w.outcome === 'claimed'
    forbid(w.seen.wasUnkept, 'the epoch is raised although the lease cannot count')
    forbid(
      isOnlyLinkCut(w) && !isForced && !w.hasSlowJournal,
      'the epoch is raised although the watchdog would not freeze',
    )
    forbid(cannotServe(w) && !isForced, 'a successor that cannot serve raises the epoch')
    forbid(
      w.wasUnreachable && w.seen.wasOpen && !w.hasSentEpoch,
      'the epoch is raised although the NameNode can be asked again',
    )
    w.hasSentEpoch = true
  },
  cancel: (w, { request }) => {
    // Only a lost lock excuses this, as the controller's known limits say.
    forbid(
      request === 'raiseEpoch' && w.order !== 'none',
      "a new epoch may collide with our NameNode's",
    )
    w.pending = w.pending.filter(one => one !== request)
    if (w.late === request) w.late = null
    if (request === 'oldHost') w.check = null
  },
  startMethod: (w, { index }) => {
    forbid(w.order !== 'runFencing', 'a method starts without the lock')
    forbid(w.method !== null, 'two methods run at the same time')
    forbid(w.wasStopped && !isSilentNow(w), 'a method follows a stopped one on a host that answers')
    forbid(w.askedAge >= SHORT_TICKS && !isSilentNow(w), 'a method starts on old evidence')
    forbid(w.hasSaidStandby, 'a method starts against a standby')
    forbid(
      w.wasUnreachable &&
        w.seen.wasCut &&
        cannotServe(w) &&
        !w.hasSentEpoch &&
        w.age < PATIENCE_TICKS &&
        w.nameNode !== 'gone',
      "a successor that cannot serve acts sooner than Hadoop's controller",
    )
    w.method = { name: w.methods[index], isLast: index === w.methods.length - 1 }
  },
  stopMethod: w => {
    const isScript = w.method.name !== 'sshfence' && w.order === 'runFencing'
    forbid(isScript && w.expiresIn !== 0, 'a script is stopped before the lease has fenced')
    w.wasStopped = true
  },
  fenced: (w, { ok }) => {
    if (ok && mayServe(w)) judgeSecondActive(w)
    const isRefusal = !ok && w.order === 'gracefulFence'
    if (isRefusal && !w.wasUnreachable) w.askedAge = 0
    forbid(
      !ok &&
        w.outcome === 'failed' &&
        w.expiresIn === 0 &&
        w.hasSentEpoch &&
        w.hasJournal &&
        !w.hasHeardGreeting &&
        !w.hasJournalFailed &&
        isSilentNow(w) &&
        w.askedAge > 0,
      'a silent host is not replaced',
    )
    w.order = ok ? 'done' : isRefusal ? 'lockCheck' : 'none'
  },
}

/** Each exception is a row of "Two active NameNodes" in the manual. */
function judgeSecondActive(w) {
  const isLeaseUseless =
    !w.hasLease || w.seen?.wasUnkept || (w.hasJournalFailed && w.age === PATIENCE_TICKS)
  if (w.outcome === 'claimed' && isLeaseUseless) return
  if (w.outcome === 'claimed' && w.hasHeardGreeting) return
  forbid(
    isOnlyLinkCut(w) && w.outcome !== 'claimed',
    'both NameNodes answer, and only the link between them is cut',
  )
  forbid(w.expiresIn !== 0, 'both NameNodes answer, and a valid lease has not expired')
  forbid(w.seen.wasUnkept, 'both NameNodes answer, and nobody keeps the lease')
  forbid(w.seen.wasCut && !isSilentNow(w), 'both NameNodes answer, and the silence is old')
  forbid(
    !w.seen.wasCut && w.outcome === 'open',
    'both NameNodes answer, and the fencing methods were canceled on a host that answers',
  )
}

export class FencingWorld {
  #core = new FencingSequence(PATIENCE_TICKS * TICK_MS)

  constructor({ w, states = [] }) {
    this.w = w
    for (const [at, state] of states.entries()) this.#parts[at].state = state
  }

  get #parts() {
    return [this.#core, this.#core.context, this.#core.old, this.#core.lease]
  }

  save() {
    this.#keepLease()
    // The time of a request that is never repeated would only multiply the states.
    const { sent, answers } = this.#core.context.state
    for (const [request, last] of Object.entries(sent)) {
      const isNeeded = PREREQUISITES.includes(request) && !answers.raiseEpoch?.ok
      const isPolled = isNeeded || request === 'journal' || request.startsWith('old')
      const isFinal = !isPolled && answers[request]?.ok !== false
      if (!isNeeded) delete last.staleMs
      if (isFinal && !last.isPending) last.atMs = -SHORT_MS
    }
    return { w: this.w, states: this.#parts.map(({ state }) => state) }
  }

  /** The request that is answered before any time passes, unless it is late. */
  get dueRequest() {
    const { w } = this
    const canStepDown = isAnswering(w) || (!w.isCut && w.nameNode === 'gone')
    return w.pending.find(one => one !== w.late && (one !== 'stepDown' || canStepDown))
  }

  order(kind) {
    if (kind === 'gracefulFence') Object.assign(this.w, NEW_ATTEMPT)
    this.w.order = kind
    this.#step({
      kind,
      id: 1,
      node: NODE,
      limitMs: SHORT_MS,
      breadcrumbZxid: this.w.breadcrumbZxid,
    })
  }

  toggleNeed(need) {
    const { w } = this
    w[need] = !w[need]
    w.unnoticed[need] = w[need] ? 0 : SHORT_TICKS * (w.hasSlowPeer ? 2 : 1)
  }

  delay(request) {
    this.w.late = request
    this.w.hasSlowPeer ||= request === 'ownState' || request === 'names'
    this.w.hasSlowJournal ||= request === 'journal' && this.w.reachesJournal
  }

  callOff() {
    this.w.order = 'none'
    if (this.w.method !== null) this.w.method.isAbandoned = true
    this.#step({ kind: 'abortFencing', id: 1 })
  }

  answer(request) {
    const { w } = this
    w.pending = w.pending.filter(one => one !== request)
    const truth = ANSWERS[request](w)
    if (request === 'journal' || request === 'raiseEpoch') w.hasJournalFailed = !truth.ok
    this.#step({ kind: 'answered', request, answer: truth })
  }

  endMethod(ok) {
    const { w } = this
    const { name, isLast, isAbandoned } = w.method
    w.method = null
    if (ok && name !== 'shell(true)') w.nameNode = 'gone'
    if (ok && name === 'shell(power)') Object.assign(w, { isCut: true, reachesJournal: false })
    if (ok && !isAbandoned) w.outcome = 'claimed'
    else if (isLast && !isAbandoned && !w.wasStopped) w.outcome = 'failed'
    this.#step({ kind: 'methodEnded', verdict: { ok, cause: '' } })
  }

  tick() {
    const { w } = this
    const { answers } = this.#core.context.state
    const wasBeforeExpiry = answers.oldHost?.atMs < this.#core.lease.state.expiryMs
    moveIntoPast([w, ...this.#parts.map(({ state }) => state)])
    if (wasBeforeExpiry && answers.oldHost.atMs === -SHORT_MS) answers.oldHost.atMs -= 1
    if (w.seen !== null) w.seen.age = Math.min(w.seen.age + 1, SHORT_TICKS)
    if (w.check !== null) w.check.age = Math.min(w.check.age + 1, SHORT_TICKS + 1)
    w.askedAge = Math.min(w.askedAge + 1, SHORT_TICKS)
    w.age = Math.min(w.age + 1, PATIENCE_TICKS)
    w.greetingAge = Math.min(w.greetingAge + 1, SHORT_TICKS)
    for (const need of NEEDS) w.unnoticed[need] = Math.max(w.unnoticed[need] - 1, 0)
    if (w.expiresIn > 0) w.expiresIn -= 1
    this.#keepLease()
    if (w.wakeAt === 0) this.#step({ kind: 'tick' })
  }

  #keepLease() {
    const { w } = this
    if (w.controller === 'running' && w.expiresIn === 0 && mayServe(w)) w.nameNode = 'frozen'
    if (!isGreeting(w)) w.greetingAge = 0
  }

  #step(input) {
    const { w } = this
    for (const effect of this.#core.step(input, 0)) EFFECTS[effect.kind]?.(w, effect)
    w.wakeAt = Math.ceil(this.#core.wakeAt / TICK_MS) * TICK_MS
    const isWaiting = w.pending.length > 0 || w.method !== null || w.wakeAt < Infinity
    forbid(['gracefulFence', 'runFencing'].includes(w.order) && !isWaiting, 'the sequence is stuck')
    forbid(
      ['done', 'none'].includes(w.order) && w.pending.length > 0,
      'a request outlives its attempt',
    )
  }
}

function moveIntoPast(value) {
  for (const [key, field] of Object.entries(value)) {
    if (typeof field === 'object' && field !== null) moveIntoPast(field)
    else if (key in AGES_MAX_MS && field !== undefined) {
      value[key] = Math.max(field - TICK_MS, 0 - AGES_MAX_MS[key])
    }
  }
}
