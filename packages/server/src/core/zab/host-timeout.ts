/**
 * The host timeout (`baton.server.hostTimeoutMs`) lets an ensemble replace a leader whose host has
 * lost its power or its network, without waiting for `syncLimit`.
 *
 * Silence alone cannot tell a dead host from a server that is only slow, because of garbage
 * collection, its disk, a busy link or SIGSTOP. ZooKeeper waits `syncLimit` for such a server, and
 * so does Baton. So a server probes a silent peer by opening TCP connections to it. The peer's
 * kernel accepts them even while the peer's process does not run. A host counts as unreachable only
 * if it has sent nothing and accepted none of several probes.
 *
 * A learner leaves an unreachable leader. A leader steps down if its reachable followers are no
 * quorum. Both must use the same timeout: a leader that outlived its successor's election would keep
 * answering the pings of its clients, while the successor expires their sessions. So each learner
 * offers its setting in ACKEPOCH, and uses only the timeout that the leader then sends.
 *
 * The timeout only ends roles. Zab is safe if any role ends at any time, which is the fault
 * `timeouts` of the model check.
 */
import { maxOf } from '@baton/runtime'
import type { Core } from '@baton/runtime'

/**
 * Returns the host timeout for an ensemble: the longest that a voter has offered. Returns 0, which
 * turns the timeout off, unless every voter has offered one. Java servers offer none.
 */
export function agreedHostTimeoutMs(
  voters: Iterable<number>,
  offersMs: ReadonlyMap<number, number>,
): number {
  const offered = [...voters].map(sid => offersMs.get(sid) ?? 0)
  return offered.some(ms => ms <= 0) ? 0 : Math.max(0, maxOf(offered))
}

/** The probes are spread over the second half of the timeout. */
const PROBE_COUNT = 5

export type ReachabilityInput =
  /** Bytes have arrived from the peer, or its host has accepted a probe. */
  | { readonly kind: 'heard' }
  /** Sets the timeout, and starts to count it from now. 0 turns it off. */
  | { readonly kind: 'timeout'; readonly timeoutMs: number }
  | { readonly kind: 'tick' }

export type ReachabilityEffect = 'probe' | 'unreachable'

const NOTHING: readonly ReachabilityEffect[] = []

/**
 * Decides whether the host of one peer is reachable. It counts probes instead of comparing the
 * time with a deadline, and sends each from its own timer. If this process stalls, the stall
 * therefore counts as one interval, and the sockets are read before the next one ends.
 */
export class Reachability implements Core<ReachabilityInput, ReachabilityEffect> {
  timeoutMs = 0
  isUnreachable = false
  #probeCount = 0
  #nextProbeAt = 0

  get wakeAt(): number {
    return this.timeoutMs <= 0 || this.isUnreachable ? Infinity : this.#nextProbeAt
  }

  step(input: ReachabilityInput, now: number): readonly ReachabilityEffect[] {
    if (input.kind === 'tick') return now < this.wakeAt ? NOTHING : [this.#onSilence(now)]
    if (input.kind === 'timeout') this.timeoutMs = input.timeoutMs
    this.isUnreachable = false
    this.#probeCount = 0
    this.#nextProbeAt = now + this.timeoutMs / 2
    return NOTHING
  }

  #onSilence(now: number): ReachabilityEffect {
    this.isUnreachable = this.#probeCount === PROBE_COUNT
    if (this.isUnreachable) return 'unreachable'
    this.#probeCount++
    this.#nextProbeAt = now + this.timeoutMs / 2 / PROBE_COUNT
    return 'probe'
  }
}

/** After a false alarm, a server offers no host timeout for this long. */
export const FALSE_ALARM_PAUSE_MS = 600_000

/** A learner makes its offer only once per connection, so the offer says when a pause ends. */
export interface OfferTerms {
  /** The timeout, or 0 for none. */
  readonly timeoutMs: number
  /** The time until the pause after a false alarm ends, or 0. */
  readonly delayMs: number
}

/** Returns the timeout that an offer amounts to when it is `ageMs` old. */
export function offeredTimeoutMs(terms: OfferTerms | undefined, ageMs: number): number {
  return terms === undefined || ageMs < terms.delayMs ? 0 : terms.timeoutMs
}

/**
 * The host timeout that this server offers. If a host that it gave up on returns within
 * `syncLimit`, ZooKeeper would have needed no election. The server then offers no timeout for a
 * while, so that an unsteady network cannot cause one election after another.
 */
export class HostTimeoutOffer {
  readonly #timeoutMs: number
  readonly #syncLimitMs: number
  #suspects: readonly number[] = []
  #suspectedUntil = 0
  #pausedUntil = Number.NEGATIVE_INFINITY

  constructor(limits: { readonly hostTimeoutMs: number; readonly syncLimitMs: number }) {
    this.#syncLimitMs = limits.syncLimitMs
    this.#timeoutMs = limits.hostTimeoutMs < limits.syncLimitMs ? limits.hostTimeoutMs : 0
  }

  termsAt(now: number): OfferTerms {
    return { timeoutMs: this.#timeoutMs, delayMs: Math.ceil(Math.max(0, this.#pausedUntil - now)) }
  }

  /** Records that this server has ended its role because these servers were unreachable. */
  onAlarm(sids: readonly number[], now: number): void {
    this.#suspects = sids
    this.#suspectedUntil = now + this.#syncLimitMs - this.#timeoutMs
  }

  /** Records a message from server `sid`. Returns true if it shows that an alarm was false. */
  onHeard(sid: number, now: number): boolean {
    if (now > this.#suspectedUntil || !this.#suspects.includes(sid)) return false
    this.#suspects = []
    this.#pausedUntil = now + FALSE_ALARM_PAUSE_MS
    return true
  }
}
