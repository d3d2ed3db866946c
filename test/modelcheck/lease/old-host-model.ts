/*
 * A model of the successor's decisions. It runs the real `decideLeaseFence` against every behavior of
 * the old host, and checks that the old NameNode runs beside the new one only in the cases of
 * `deploy/failover.md`. It relies on two other models: `takeover-model.ts` shows that the old
 * controller has no valid evidence after the expiry, and `lease-model.ts` that a running controller
 * has then frozen its NameNode.
 *
 * Times are stored as ages. The host may change at any moment, also between the check of its ports
 * and the answer of its controller, and any step of the successor may be late.
 */
import { decideLeaseFence } from '../../../packages/zkfc/src/core/lease/lease-as-fence.ts'
import { Interner } from '../actors/interner.ts'

const TICK_MS = 250
/** The model does not distinguish greater ages. */
const AGE_MAX = 3
const LEASE_TICKS = 3

export const OLD_HOST_STARTS = [
  { wasUnreachable: false },
  { wasUnreachable: true },
  { wasUnreachable: true, hasLyingScript: true },
]

/** How each state of the old controller looks from outside. `foreign` is Hadoop's controller. */
const CONTROLLERS = {
  running: { port: 'accepts', answer: isFrozen => (isFrozen ? 'hasFrozen' : 'hasNotFrozen') },
  /** The controller was restarted or has just resumed, and has not yet frozen its NameNode. */
  returning: { port: 'accepts', answer: isFrozen => (isFrozen ? 'hasFrozen' : 'hasNotFrozen') },
  stalled: { port: 'accepts' },
  dead: { port: 'refuses' },
  foreign: { port: 'accepts', answer: () => 'hasNoLease' },
}

/** Each row is a name, and a function that returns true if the state breaks the rule. */
const RULES = [
  ['the lease counts before it has expired', w => w.next === 'done' && w.expiresIn !== 0],
  [
    'both NameNodes answer, and the fencing methods were canceled on a host that answers',
    w => isSecondActive(w) && !w.seen.wasCut && !w.haveMethodsFailed,
  ],
  [
    'both NameNodes answer, and the successor could see that nobody keeps the lease',
    w => isSecondActive(w) && w.seen.wasUnkept,
  ],
  [
    'the host was last seen silent too long ago',
    w => w.next === 'fenced' && w.seen.wasCut && w.decidedAge * TICK_MS >= 500,
  ],
  [
    'the epoch is raised although the lease cannot count, or the NameNode can be asked again',
    w => w.next === 'raiseEpoch' && (w.seen.wasUnkept || (w.seen.wasBack && !w.hasLyingScript)),
  ],
  [
    'the word of a script counts although the NameNode is there and its lease is kept',
    w => w.next === 'refused' && w.hasLyingScript && w.nameNode !== 'gone' && !w.seen.wasUnkept,
  ],
  ['a silent host is not replaced', w => w.next === 'refused' && w.seen.wasCut],
]

function isSecondActive({ next, nameNode }) {
  return next === 'done' && nameNode === 'running'
}

export class OldHostModel {
  #starts
  #decide
  #states = new Interner()

  /** A test can replace the decision with a wrong one, to show that the model notices that. */
  constructor({ starts, decide = decideLeaseFence }) {
    this.#starts = starts
    this.#decide = decide
  }

  get distinctCount() {
    return `${this.#states.size} states`
  }

  get initial() {
    return this.#starts.map(({ wasUnreachable, hasLyingScript = false }) =>
      this.#row({
        wasUnreachable,
        /** If true, the last method reports success where the others fail, and fences nothing. */
        hasLyingScript,
        isCut: false,
        controller: 'running',
        nameNode: 'running',
        /** The ticks until the lease expires, or null before the epoch is raised. */
        expiresIn: null,
        haveMethodsFailed: false,
        /** The last check of the host, with the truth at that time. */
        seen: null,
        /** The successor's next step, and the ticks that it waits before it. */
        next: 'checkHost',
        waitTicks: 0,
        /** The age that the check of the host will have when the lease counts. */
        decidedAge: 0,
      }),
    )
  }

  expand(row, steps) {
    const world = this.#states.valueOf(row[0])
    const step = (words, change) => {
      const next = this.#states.copyOf(row[0])
      change(next)
      const mustFreeze = next.controller === 'running' && next.expiresIn === 0
      if (mustFreeze && next.nameNode === 'running') next.nameNode = 'frozen'
      steps.begin(row, false, () => words).set(this.#row(next))
      steps.end()
    }
    if (world.next === 'refused') return
    this.#changeOldHost(world, step)
    if (world.next === 'done') return
    step('a tick goes by', pass)
    if (!world.haveMethodsFailed) step('all methods fail', next => (next.haveMethodsFailed = true))
    if (world.waitTicks === 0) this.#runSuccessor(world, step)
  }

  #changeOldHost(world, step) {
    step('the link changes', next => (next.isCut = !next.isCut))
    for (const state of Object.keys(CONTROLLERS)) {
      step(`the controller is ${state}`, next => (next.controller = state))
    }
    if (world.nameNode === 'gone') return
    step('the NameNode ends', next => (next.nameNode = 'gone'))
    if (world.controller !== 'running' || world.expiresIn === 0) return
    step('the controller freezes its NameNode', next => (next.nameNode = 'frozen'))
    step('an answer continues the NameNode', next => (next.nameNode = 'running'))
  }

  #runSuccessor({ next: name, controller }, step) {
    if (name === 'fenced') return step('the lease counts', next => (next.next = 'done'))
    if (name === 'decide') return step('the successor decides', next => this.#decideNext(next))
    if (name === 'checkHost') {
      step('the successor checks the ports', next => checkPorts(next, 'accepts'))
      return step("it checks them, and the NameNode's is full", next => checkPorts(next, 'silent'))
    }
    if (name === 'ask') {
      step('the controller does not answer', next => (next.next = 'decide'))
      if (CONTROLLERS[controller].answer !== undefined) step('the controller answers', answer)
      return
    }
    for (const ticks of [0, 1, LEASE_TICKS]) {
      step(`the epoch is raised, and ${ticks} ticks are left`, next => raise(next, ticks))
    }
  }

  #decideNext(world) {
    const { seen, haveMethodsFailed, expiresIn, wasUnreachable } = world
    // An event that came after the check of the host is dated now, and any other long before.
    const pastMs = isAfterCheck => (isAfterCheck ? 0 : -Number.MAX_SAFE_INTEGER)
    const expiryMs = expiresIn > 0 ? expiresIn * TICK_MS : pastMs(!seen.hadExpired)
    const { kind, afterMs = 0 } = this.#decide({
      nowMs: 0,
      host: { ...seen.host, atMs: -seen.age * TICK_MS - 1 },
      wasUnreachable,
      hasScriptSucceeded: haveMethodsFailed && world.hasLyingScript,
      methodsEndedMs: haveMethodsFailed ? pastMs(!seen.hadFailed) : Infinity,
      expiryMs: expiresIn === null ? undefined : expiryMs,
    })
    world.next = kind
    world.waitTicks = Math.ceil(afterMs / TICK_MS)
    world.decidedAge = kind === 'fenced' ? seen.age + world.waitTicks : 0
    if (kind === 'checkHost') world.seen = null
  }

  check(row) {
    const world = this.#states.valueOf(row[0])
    return RULES.find(([, isBroken]) => isBroken(world))?.[0]
  }

  describe(row) {
    return JSON.stringify(this.#states.valueOf(row[0]))
  }

  #row(world) {
    return Int32Array.of(this.#states.idOf(world), 0)
  }
}

function pass(world) {
  if (world.seen !== null) world.seen.age = Math.min(world.seen.age + 1, AGE_MAX)
  if (world.expiresIn > 0) world.expiresIn -= 1
  if (world.waitTicks > 0) world.waitTicks -= 1
}

function checkPorts(world, livePort) {
  const { isCut, controller, nameNode } = world
  const nameNodePort = nameNode === 'gone' ? 'refuses' : livePort
  const host = isCut
    ? { nameNodePort: 'silent', controllerPort: 'silent' }
    : { nameNodePort, controllerPort: CONTROLLERS[controller].port }
  world.seen = {
    host,
    age: 0,
    hadExpired: world.expiresIn === 0,
    hadFailed: world.haveMethodsFailed,
    wasCut: isCut,
    wasUnkept: !isCut && controller === 'dead' && nameNode !== 'gone',
    wasBack: world.wasUnreachable && host.nameNodePort === 'accepts',
  }
  world.next = host.controllerPort === 'accepts' ? 'ask' : 'decide'
}

function answer(world) {
  const { seen, controller, nameNode } = world
  seen.host.controller = CONTROLLERS[controller].answer(nameNode === 'frozen')
  seen.wasUnkept = controller === 'foreign' && nameNode !== 'gone'
  world.next = 'decide'
}

function raise(world, ticks) {
  world.expiresIn = ticks
  world.next = 'decide'
}
