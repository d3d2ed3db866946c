/**
 * Limits the rate of new connections with a token bucket (ZooKeeper 3.9 `BlueThrottle`). While the
 * bucket is empty, a growing share of connections is dropped at random. Without that, the clients
 * that arrive late in each refill interval would always lose.
 */
import type { Random } from '@baton/runtime'
import type { ConnectionThrottleValues } from '../../config/server-settings.ts'

/**
 * The kind of session that a client requests. In the connection throttle, a new global session
 * costs the most tokens, because creating it needs a txn.
 */
export type SessionKind = 'global' | 'local' | 'renewed'

const CHANCES = 2 ** 32

export class ConnectionThrottle {
  readonly #limits: ConnectionThrottleValues
  readonly #tokensMax: number
  readonly #refill: number
  readonly #random: Pick<Random, 'int'>
  #tokens: number
  #filledMs: number
  #judgedMs: number
  #dropChance = 0

  constructor(limits: ConnectionThrottleValues, nowMs: number, random: Pick<Random, 'int'>) {
    this.#limits = limits
    this.#random = random
    // The settings count global sessions, but the bucket counts tokens. So multiply the settings by
    // the number of tokens that one global session costs.
    const weight = limits.throttleWeighs ? this.#weightOf('global') : 1
    this.#tokensMax = limits.throttleTokens * weight
    this.#refill = limits.throttleFillCount * weight
    this.#tokens = this.#tokensMax
    this.#filledMs = nowMs
    this.#judgedMs = nowMs
  }

  admits(kind: SessionKind, nowMs: number): boolean {
    if (this.#tokensMax === 0) return true
    this.#fill(nowMs)
    if (this.#limits.throttleFreezeMs >= 0 && this.#isUnlucky(nowMs)) return false
    const needed = this.#limits.throttleWeighs ? this.#weightOf(kind) : 1
    if (this.#tokens < needed) return false
    this.#tokens -= needed
    return true
  }

  /** The probability that a new connection is dropped. */
  get dropChance(): number {
    return this.#dropChance
  }

  /** The number of tokens that are missing from the full bucket. */
  get deficit(): number {
    return this.#tokensMax - this.#tokens
  }

  #fill(nowMs: number): void {
    const { throttleFillMs } = this.#limits
    const passedMs = nowMs - this.#filledMs
    if (passedMs <= throttleFillMs) return
    const more = Math.floor((passedMs * this.#refill) / throttleFillMs)
    this.#tokens = Math.min(this.#tokens + more, this.#tokensMax)
    this.#filledMs = nowMs
  }

  #isUnlucky(nowMs: number): boolean {
    const limits = this.#limits
    if (nowMs - this.#judgedMs > limits.throttleFreezeMs) {
      this.#judgedMs = nowMs
      const missing = this.#tokensMax - this.#tokens
      if (this.#tokens === 0) {
        this.#dropChance = Math.min(this.#dropChance + limits.throttleDropIncrease, 1)
      } else if (missing <= Math.round(this.#tokensMax * limits.throttleDecreaseRatio)) {
        this.#dropChance = Math.max(this.#dropChance - limits.throttleDropDecrease, 0)
      }
    }
    return this.#random.int(CHANCES) < this.#dropChance * CHANCES
  }

  /** Returns the tokens that a session costs. No kind costs less than a local session. */
  #weightOf(kind: SessionKind): number {
    const { throttleLocalWeight, throttleGlobalWeight, throttleRenewWeight } = this.#limits
    if (kind === 'local') return throttleLocalWeight
    const weight = kind === 'global' ? throttleGlobalWeight : throttleRenewWeight
    return Math.max(weight, throttleLocalWeight)
  }
}
