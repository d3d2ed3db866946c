/*
 * A model of the takeover by lease. It checks that the wait which the real `remainingLeaseMs`
 * computes is long enough: once the wait is over, the old controller has no valid evidence and
 * cannot get any. `lease-model.ts` checks the other half, that a controller without valid evidence
 * has frozen its NameNode.
 *
 * Time advances in ticks of a second, and all times are stored as ages. The old controller may send
 * a probe or a renewal at any moment, and each request may be delayed for any time or lost. An
 * answer reaches it at once, and its NameNode runs until the whole margin is used up. Both are the
 * worst case for safety. One probe and one renewal at a time are enough, because the evidence that
 * counts comes from one request, and further requests only make the successor wait longer.
 */
import {
  LEASE_MARGIN_MS,
  remainingLeaseMs,
} from '../../../../packages/zkfc/src/core/lease/lease-expiry.ts'
import { Interner } from '../actors/interner.ts'

const TICK_MS = 1000
const LEASE_MS = 2000
/** Evidence of this age has expired. The model does not distinguish greater ages. */
const EXPIRED = (LEASE_MS + LEASE_MARGIN_MS) / TICK_MS
const MAJORITY = 2

/** Says whether the old controller marks its probes, and how many JournalNodes are Hadoop's. */
export const TAKEOVER_STARTS = [
  { marksProbes: true, javaCount: 0 },
  { marksProbes: true, javaCount: 1 },
  { marksProbes: false, javaCount: 0 },
]

export class TakeoverModel {
  #starts
  #computeWaitMs
  #ageAfterRestart
  #states = new Interner()

  /** A test can replace the two rules with wrong ones, to show that the model notices that. */
  constructor({ starts, computeWaitMs = remainingLeaseMs, ageAfterRestart = 0 }) {
    this.#starts = starts
    this.#computeWaitMs = computeWaitMs
    this.#ageAfterRestart = ageAfterRestart
  }

  get distinctCount() {
    return `${this.#states.size} states`
  }

  get initial() {
    return this.#starts.map(({ marksProbes, javaCount }) =>
      this.#row({
        marksProbes,
        evidenceAge: EXPIRED,
        /** The ages of the pending probe and the pending renewal, or null if there is none. */
        probeAge: null,
        renewalAge: null,
        /** How long the successor has seen the lease znode's current version, or null. */
        seenAge: null,
        isLockTaken: false,
        journalNodes: [0, 1, 2].map(at => ({
          isJava: at < javaCount,
          probedAge: EXPIRED,
          hasConfirmedProbe: false,
          hasPromised: false,
          reportedAge: null,
        })),
        /** The ticks that the successor still waits, or null before a majority has promised. */
        wait: null,
      }),
    )
  }

  expand(row, steps) {
    const world = this.#states.valueOf(row[0])
    const step = (words, change) => {
      const next = this.#states.copyOf(row[0])
      change(next)
      steps.begin(row, false, () => words).set(this.#row(next))
      steps.end()
    }
    step('a second goes by', pass)
    step('the old controller sends a probe', sendProbe)
    if (!world.isLockTaken) {
      step('the old controller sends a renewal', next => (next.renewalAge = 0))
      if (world.renewalAge !== null) step('the renewal is committed', commitRenewal)
      step('the successor reads the lease znode', next => (next.seenAge ??= 0))
      step('the successor takes the lock', takeLock)
    }
    for (const [at, { hasPromised }] of world.journalNodes.entries()) {
      // A JournalNode that has promised the new epoch gives no more evidence.
      if (hasPromised) continue
      const name = `JournalNode ${at + 1}`
      if (world.probeAge !== null) step(`${name} answers the probe`, next => answerProbe(next, at))
      step(`${name} restarts`, next => (next.journalNodes[at].probedAge = this.#ageAfterRestart))
      if (world.isLockTaken && world.wait === null) {
        step(`${name} promises the new epoch`, next => this.#promise(next, at))
      }
    }
  }

  #promise(world, at) {
    const node = world.journalNodes[at]
    node.hasPromised = true
    node.reportedAge = node.isJava ? null : node.probedAge
    const majority = world.journalNodes.filter(({ hasPromised }) => hasPromised)
    if (majority.length < MAJORITY) return
    const waitMs = this.#computeWaitMs({
      leaseMs: LEASE_MS,
      marksProbes: world.marksProbes,
      renewalAgeMs: world.seenAge * TICK_MS,
      probeAgesMs: majority.map(({ reportedAge }) =>
        reportedAge === null ? undefined : reportedAge * TICK_MS,
      ),
    })
    world.wait = waitMs / TICK_MS
  }

  check(row) {
    const { wait, evidenceAge } = this.#states.valueOf(row[0])
    return wait === 0 && evidenceAge < EXPIRED ? 'both NameNodes answer' : undefined
  }

  describe(row) {
    return JSON.stringify(this.#states.valueOf(row[0]))
  }

  #row(world) {
    return Int32Array.of(this.#states.idOf(world), 0)
  }
}

function pass(world) {
  for (const name of ['evidenceAge', 'probeAge', 'renewalAge', 'seenAge']) {
    world[name] = older(world[name])
  }
  for (const node of world.journalNodes) node.probedAge = older(node.probedAge)
  if (world.wait > 0) world.wait -= 1
}

function older(age) {
  return age === null ? null : Math.min(age + 1, EXPIRED)
}

function sendProbe(world) {
  world.probeAge = 0
  for (const node of world.journalNodes) node.hasConfirmedProbe = false
}

function answerProbe(world, at) {
  const node = world.journalNodes[at]
  node.hasConfirmedProbe = true
  if (world.marksProbes) node.probedAge = 0
  const confirmed = world.journalNodes.filter(({ hasConfirmedProbe }) => hasConfirmedProbe)
  if (confirmed.length >= MAJORITY) world.evidenceAge = Math.min(world.evidenceAge, world.probeAge)
}

function commitRenewal(world) {
  world.evidenceAge = Math.min(world.evidenceAge, world.renewalAge)
  world.renewalAge = null
  world.seenAge = null
}

/**
 * The successor reads the lease znode again once it holds the lock. A renewal that is committed
 * after that is no evidence, because the old controller then reads the successor's lock.
 */
function takeLock(world) {
  world.isLockTaken = true
  world.renewalAge = null
  world.seenAge ??= 0
}
