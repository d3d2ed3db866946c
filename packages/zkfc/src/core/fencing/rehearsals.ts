/**
 * Schedules the rehearsals of the fencing methods and keeps their results. This is a separate core,
 * which the controller's core does not know. Real fencing cancels a running rehearsal and blocks
 * new ones, so that a failover never competes with a rehearsal for the host, the ssh port or the
 * management controller.
 *
 * A rehearsal never runs a fencing command. It runs only what the operator has configured for that
 * purpose: the check of a `shell` method, or a login for `sshfence`.
 *
 * A rehearsal that has failed while the other host was away says nothing about the method. It is
 * repeated when that host returns, and its failure is not reported meanwhile.
 */
import { Effects, type Core } from '@baton/runtime'
import type { Return } from '../name-node/contacts.ts'
import { REHEARSAL_LIMIT_MS, untried } from './fence-results.ts'
import type { MethodRehearsal } from './fence-results.ts'

/**
 * The time limit of one round of rehearsals (dry runs of the fencing methods). It is long enough
 * for two ssh logins, which `sshfence` needs if it passes its key through an ssh agent.
 */
const ROUND_LIMIT_MS = 2.5 * REHEARSAL_LIMIT_MS
/**
 * How long fencing dry runs are suspended after real fencing. Hosts may be rebooting or under
 * repair during this time.
 */
const AFTER_FENCE_MS = 60_000
/**
 * The interval between fencing dry runs varies at random by this fraction, so that the controllers
 * do not all run them at the same time.
 */
const JITTER = 0.1
/**
 * The result of a fencing dry run counts as outdated after this many scheduled runs were missed.
 */
const ROUNDS_MISSED_MAX = 3
/**
 * How often a failed round is repeated ahead of the schedule: once for the host, and once for its
 * NameNode. Without a limit, a flapping link could cause enough failed logins to lock an account.
 */
const REPEATS_MAX = 2

/** A `Proof` as the status report shows it. Times are in ms since 1970. */
export interface FencingProof extends Omit<Proof, 'workedAtMs'> {
  /** Null if no rehearsal has passed since the controller started. */
  readonly workedAtMs: number | null
}

export type RehearsalInput =
  | { readonly kind: 'begin'; readonly jitterSeed: number }
  | { readonly kind: 'tick' }
  | { readonly kind: 'fenceBegan' }
  | { readonly kind: 'fenceEnded' }
  | { readonly kind: 'methodsChanged' }
  | ({ readonly kind: 'returned' } & Return)
  | { readonly kind: 'rehearsed'; readonly found: readonly NodeRehearsal[] }

export interface NodeRehearsal extends MethodRehearsal {
  readonly namenodeId: string
}

export type RehearsalEffect =
  | { readonly kind: 'rehearse' }
  | { readonly kind: 'callOff' }
  /** Reports that the dry run of a fencing method had a different outcome than before. */
  | { readonly kind: 'tell'; readonly found: NodeRehearsal }

/**
 * The result of the last dry run of one fencing method against one NameNode. Times are on the same
 * clock as the time that is passed to `step`.
 */
export interface Proof extends NodeRehearsal {
  readonly atMs: number
  /** The time since which every dry run of this fencing method has had the same outcome. */
  readonly sinceMs: number
  /** The time of the last rehearsal that did not fail. */
  readonly workedAtMs: number | undefined
  /** True if the result is outdated, because several scheduled dry runs did not take place. */
  readonly isOld: boolean
}

export class Rehearsals implements Core<RehearsalInput, RehearsalEffect> {
  readonly #effects = new Effects<RehearsalEffect>()
  readonly #intervalMs: number
  #jitter = 0
  #dueMs = Infinity
  #fenceCount = 0
  /**
   * The round of dry runs that is in progress, if any. `isVoid` is true if real fencing has
   * interrupted the round. Its results are then discarded.
   */
  #running: { limitMs: number; isVoid: boolean; isOutdated?: true } | undefined
  /** No round begins before this time, because real fencing has just ended. */
  #quietUntilMs = 0
  /** True if `#proofs` are about methods that the configuration has since replaced. */
  #areProofsOutdated = false
  #proofs: readonly Omit<Proof, 'isOld'>[] = []
  /** The NameNodes that have returned since a failed rehearsal against them began. */
  #returnedIds: readonly string[] = []
  /** The NameNodes that have returned while the present round was running. */
  #returnsInRound: readonly Return[] = []
  /** The repeats since the last round that ran for another reason. */
  #repeatCount = 0

  /** With an `intervalMs` of 0, the methods are rehearsed only at the start and after a change. */
  constructor(intervalMs: number) {
    this.#intervalMs = intervalMs
  }

  get wakeAt(): number {
    if (this.#running !== undefined) return this.#running.limitMs
    return this.#fenceCount > 0 ? Infinity : this.#dueMs
  }

  proofs(now: number): readonly Proof[] {
    if (this.#areProofsOutdated) return []
    const isKept = this.#intervalMs > 0
    const oldMs = ROUNDS_MISSED_MAX * this.#intervalMs + ROUND_LIMIT_MS
    return this.#proofs.map(proof => ({
      ...proof,
      ...(isFailed(proof) && this.#returnedIds.includes(proof.namenodeId) && asOutdated(proof)),
      isOld: isKept && now - proof.atMs > oldMs,
    }))
  }

  step(input: RehearsalInput, now: number): readonly RehearsalEffect[] {
    const effects = this.#effects.begin()
    this.#onInput(input, now)
    return effects
  }

  #onInput(input: RehearsalInput, now: number): void {
    switch (input.kind) {
      case 'begin':
        this.#jitter = input.jitterSeed >>> 0
        this.#dueMs = now
        return this.#onTick(now)
      case 'tick':
        return this.#onTick(now)
      case 'fenceBegan':
        this.#fenceCount += 1
        if (this.#running !== undefined) this.#running.isVoid = true
        return this.#callOff()
      case 'fenceEnded':
        this.#fenceCount -= 1
        this.#quietUntilMs = now + AFTER_FENCE_MS
        this.#dueMs = Math.max(this.#dueMs, this.#quietUntilMs)
        return
      case 'methodsChanged':
        this.#areProofsOutdated = true
        this.#dueMs = Math.max(now, this.#quietUntilMs)
        if (this.#running !== undefined) this.#running.isOutdated = true
        return
      case 'returned':
        if (this.#running !== undefined) this.#returnsInRound = [...this.#returnsInRound, input]
        return this.#onReturned(input, now)
      case 'rehearsed':
        this.#onRehearsed(input.found, now)
        for (const one of this.#returnsInRound) this.#onReturned(one, now)
        this.#returnsInRound = []
        return
    }
  }

  #onReturned({ namenodeId, answeredMs }: Return, now: number): void {
    const hasFailedMeanwhile = this.#proofs.some(
      one => one.namenodeId === namenodeId && isFailed(one) && one.atMs >= answeredMs,
    )
    if (!hasFailedMeanwhile || this.#repeatCount >= REPEATS_MAX) return
    // A repeat runs the whole round, and a burst of refused logins can get this host banned.
    if (this.#proofs.some(one => one.isLoginRefused)) return
    this.#returnedIds = [...new Set([...this.#returnedIds, namenodeId])]
    this.#dueMs = Math.min(this.#dueMs, Math.max(now, this.#quietUntilMs))
  }

  #onTick(now: number): void {
    if (now < this.wakeAt) return
    if (this.#running !== undefined) return this.#callOff()
    this.#running = { limitMs: now + ROUND_LIMIT_MS, isVoid: false }
    this.#effects.emit({ kind: 'rehearse' })
  }

  #callOff(): void {
    if (this.#running === undefined || this.#running.limitMs === Infinity) return
    this.#running.limitMs = Infinity
    this.#effects.emit({ kind: 'callOff' })
  }

  #onRehearsed(found: readonly NodeRehearsal[], now: number): void {
    const { isVoid = false, isOutdated = false } = this.#running ?? {}
    this.#running = undefined
    // The round for the new methods is due already.
    if (isOutdated) return
    this.#dueMs = Math.max(now, this.#dueMs) + (isVoid ? AFTER_FENCE_MS : this.#pauseMs())
    if (isVoid) return
    this.#areProofsOutdated = false
    this.#repeatCount = this.#returnedIds.length > 0 ? this.#repeatCount + 1 : 0
    this.#returnedIds = []
    const before = this.#proofs
    this.#proofs = found.map(one => updateProof(one, before.find(isSame(one)), now))
    for (const one of found) {
      const last = before.find(isSame(one))
      // `partly` is the outcome of every method without a check, so it is no news as a first result.
      const { outcome } = last ?? { outcome: 'partly' }
      const isOtherText = last?.text !== one.text || last.textWithOutput !== one.textWithOutput
      const isNews = outcome !== one.outcome || (isFailed(one) && isOtherText)
      if (isNews) this.#effects.emit({ kind: 'tell', found: one })
    }
  }

  #pauseMs(): number {
    if (this.#intervalMs === 0) return Infinity
    // Compute the next pseudo-random number with a linear congruential generator. The constants are
    // from Numerical Recipes.
    this.#jitter = (Math.imul(this.#jitter, 1_664_525) + 1_013_904_223) >>> 0
    return this.#intervalMs * (1 - JITTER + 2 * JITTER * (this.#jitter / 2 ** 32))
  }
}

const isFailed = ({ outcome }: NodeRehearsal): boolean => outcome === 'failed'

/** Only the report changes. The controller decides by the last real result, as `checkOutcome`. */
function asOutdated({ namenodeId, outcome, checkOutcome = outcome }: NodeRehearsal) {
  const why = `the last result is outdated, because ${namenodeId} was away then. The rehearsal is repeated soon`
  return { ...untried(why), textWithOutput: undefined, checkOutcome }
}

const isSame =
  ({ namenodeId, method }: NodeRehearsal) =>
  (other: NodeRehearsal): boolean =>
    other.namenodeId === namenodeId && other.method === method

function updateProof(
  found: NodeRehearsal,
  last: Omit<Proof, 'isOld'> | undefined,
  now: number,
): Omit<Proof, 'isOld'> {
  return {
    ...found,
    atMs: now,
    sinceMs: last?.outcome === found.outcome ? last.sinceMs : now,
    workedAtMs: isFailed(found) ? last?.workedAtMs : now,
  }
}
