/*
 * A model of the lease. The lease is the guarantee of the active NameNode's controller that it
 * freezes that NameNode with SIGSTOP unless it renews the lease in time. The model runs the real
 * `LeaseKeeper` of that controller, and a successor controller that relies on the lease to take
 * over.
 *
 * In this model the `LeaseKeeper` cannot reach the JournalNodes, so only its renewals in ZooKeeper
 * extend the lease. The answers of the JournalNodes could arrive in too many orders to try them
 * all, so `lease-keeper.test.ts` tries random orders instead. Time advances in ticks of a quarter
 * of the lease time. The timer that is set for 7/8 of the lease time therefore fires an eighth
 * late. One renewal is pending at a time. It may take any time, and may be lost.
 *
 * The successor may take the lock at any moment. It then raises the epoch at one JournalNode after
 * the other. Once a majority has promised the epoch, it waits for `waitTicks` and takes over. By
 * then the old NameNode must be frozen.
 */
import { Interner } from '../actors/interner.ts'
import { LeaseKeeper } from '../../../packages/zkfc/src/core/lease/lease-keeper.ts'

const LEASE_TICKS = 4
const JOURNAL_NODES = 3
const MAJORITY = 2
const IDENTITY = { pid: 1, startTicks: '1', bootId: '1' }
const TIMES = ['evidenceMs', 'frozenMs', 'signalMs', 'roundMs', 'renewMs']
/** Times older than this no longer affect the `LeaseKeeper`, so the model treats them as equal. */
const OLD = -2 * LEASE_TICKS

export class LeaseModel {
  #waitTicks
  #states = new Interner()

  constructor({ waitTicks }) {
    this.#waitTicks = waitTicks
  }

  get distinctCount() {
    return `${this.#states.size} states`
  }

  /** The initial state: the lease file has been written, and the first renewal is pending. */
  get initial() {
    const world = {
      keeper: new LeaseKeeper({ leaseMs: LEASE_TICKS, journalNodeCount: JOURNAL_NODES }).state,
      /** The pending write that renews the lease, with its outcome, or null if there is none. */
      written: null,
      epochs: [0, 0, 0],
      isLockOurs: true,
      isRunning: true,
      /**
       * The ticks since a majority of the JournalNodes promised the successor's epoch, or null if
       * that has not happened.
       */
      waited: null,
    }
    give(world, { kind: 'held', identity: IDENTITY, stage: 'active' })
    for (const journalNode of [0, 1]) {
      give(world, { kind: 'epochAnswered', id: 1, journalNode, epoch: 0 })
    }
    give(world, { kind: 'recorded' })
    return [this.#row(world)]
  }

  expand(row, steps) {
    const world = this.#worldOf(row)
    const step = (words, change) => {
      const next = this.#worldOf(row)
      change(next)
      steps.begin(row, false, () => words).set(this.#row(next))
      steps.end()
    }
    if (world.waited === this.#waitTicks) return
    step('time goes by', pass)
    if (world.written !== null) {
      step('the write or its answer is lost', next => (next.written = null))
      step('the write is answered', answer)
    }
    if (world.isLockOurs) return step('the lock is lost', next => (next.isLockOurs = false))
    for (const [at, epoch] of world.epochs.entries()) {
      if (epoch === 0) step(`JournalNode ${at + 1} promises a newer epoch`, next => raise(next, at))
    }
  }

  check(row) {
    const { waited, isRunning } = this.#worldOf(row)
    if (waited === this.#waitTicks && isRunning) return 'both NameNodes answer'
    return undefined
  }

  describe(row) {
    const { keeper, isRunning, waited, epochs } = this.#worldOf(row)
    const evidence = `evidence of ${keeper.evidenceMs}`
    return `${keeper.phase}, ${isRunning ? 'runs' : 'is frozen'}, ${evidence}, epochs ${epochs}, waited ${waited}`
  }

  #worldOf(row) {
    return this.#states.copyOf(row[0])
  }

  #row(world) {
    return Int32Array.of(this.#states.idOf(world), 0)
  }
}

/**
 * Advances time by one tick. The clock of the `LeaseKeeper` always stays at 0, and the timestamps
 * in its state move one tick into the past instead. A clock that kept growing would give the model
 * infinitely many states.
 */
function pass(world) {
  const { keeper } = world
  for (const name of TIMES) keeper[name] = older(keeper[name])
  if (keeper.renewal !== null) keeper.renewal.sentMs = older(keeper.renewal.sentMs)
  if (world.waited !== null) world.waited += 1
  give(world, { kind: 'tick' })
}

function older(time) {
  return time - 1 < OLD ? -Infinity : time - 1
}

function answer(world) {
  const { id, outcome } = world.written
  world.written = null
  give(world, { kind: 'renewalEnded', id, result: { outcome } })
}

function raise(world, at) {
  world.epochs[at] = 1
  const raisedCount = world.epochs.filter(epoch => epoch === 1).length
  if (raisedCount >= MAJORITY) world.waited ??= 0
}

function give(world, first) {
  const keeper = new LeaseKeeper({ leaseMs: LEASE_TICKS, journalNodeCount: JOURNAL_NODES })
  Object.assign(keeper.state, world.keeper)
  const inputs = [first]
  for (const input of inputs) {
    for (const effect of keeper.step({ ...input, wallMs: 0, isPaused: false }, 0)) {
      if (effect.kind === 'checkFreeze') {
        // The NameNode has no write in flight, so nothing but the lease keeps it frozen.
        const check = { busyCount: 0, hasAbandonedCalls: false }
        inputs.push({ kind: 'freezeChecked', askedMs: 0, check })
      } else if (effect.kind !== 'signal') ask(world, effect)
      else {
        const outcome = effect.signal === 'stop' && !world.isRunning ? 'stopped' : 'done'
        world.isRunning = effect.signal === 'continue'
        inputs.push({ kind: 'signalled', signal: effect.signal, outcome })
      }
    }
  }
  world.keeper = keeper.state
  renumber(world)
}

function ask(world, { kind, id }) {
  // Decide the outcome of a lease renewal at the moment when it is sent. That is the worst case for
  // safety: the controller may lose the lock before the answer arrives, and still receive a
  // success.
  const outcome = world.isLockOurs ? 'renewed' : 'unknown'
  if (kind === 'renew') world.written ??= { id, outcome }
}

/**
 * Resets the ids of the renewal requests to 0 or 1. States that differ only in the number of
 * earlier requests then become equal. This loses nothing, because an id is used only to tell
 * whether the pending write is the renewal that the `LeaseKeeper` waits for.
 */
function renumber({ keeper, written }) {
  if (keeper.phase === 'preparing') return
  keeper.probes = []
  if (keeper.ownStateId !== 0) keeper.ownStateId = 1
  const { renewal } = keeper
  const isKnown = renewal !== null && written?.id === renewal.id
  if (renewal !== null) renewal.id = 1
  if (written !== null) written.id = isKnown ? 1 : 0
  keeper.lastId = 1
}
