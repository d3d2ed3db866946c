/**
 * Rate-limits warnings that remote hosts can trigger repeatedly, such as a port scanner or a client
 * that reconnects every second. The first warning for each host is logged at once. Repetitions are
 * counted and summarized after a minute, then at growing intervals of up to an hour.
 */
import { formatAddress, type Address } from '../network/address.ts'
import type { Cancel, Clock } from '../time/clock.ts'
import type { Logger } from './logger.ts'

const PERIOD_MS_MIN = 60_000
const PERIOD_MS_MAX = 60 * PERIOD_MS_MIN
/**
 * The maximum number of remote hosts for which the same warning is logged with a line of its own.
 * For further hosts, the warning is only counted.
 */
const LOGGED_HOSTS_MAX = 20
const MESSAGES_MAX = 100

interface Repeated {
  /** The remote hosts for which this warning has already been logged with a line of its own. */
  readonly loggedHosts: Set<string>
  /** How often this warning has been repeated since its count was last logged. */
  count: number
  remotes: Set<string>
  periodMs: number
  dueMs: number
}

export class RepeatedWarnings {
  readonly #clock: Pick<Clock, 'now' | 'every'>
  readonly #logger: Pick<Logger, 'warn'>
  readonly #messages = new Map<string, Repeated>()
  #cancel: Cancel | undefined

  constructor(clock: Pick<Clock, 'now' | 'every'>, logger: Pick<Logger, 'warn'>) {
    this.#clock = clock
    this.#logger = logger
  }

  /**
   * Logs a warning about the host `remote`, or only counts it if it is a repetition. Repetitions
   * are recognized by `message`, so keep that text constant and put variable details into `fields`.
   */
  warn(remote: Address, message: string, fields: object = {}): void {
    const known = this.#messages.get(message) ?? this.#begin(message)
    if (known === undefined) return
    if (known.loggedHosts.size < LOGGED_HOSTS_MAX && !known.loggedHosts.has(remote.host)) {
      known.loggedHosts.add(remote.host)
      return this.#logger.warn({ remote: formatAddress(remote), ...fields }, message)
    }
    known.count++
    if (known.remotes.size < LOGGED_HOSTS_MAX) known.remotes.add(remote.host)
  }

  /**
   * Logs the number of repeated warnings that have been counted but not yet reported, and stops the
   * timer for the periodic summaries.
   */
  stop(): void {
    for (const [message, repeated] of this.#messages) this.#tellCount(message, repeated)
    this.#messages.clear()
    this.#cancel?.()
    this.#cancel = undefined
  }

  #begin(message: string): Repeated | undefined {
    if (this.#messages.size >= MESSAGES_MAX) return undefined
    const made = {
      loggedHosts: new Set<string>(),
      count: 0,
      remotes: new Set<string>(),
      periodMs: PERIOD_MS_MIN,
      dueMs: this.#clock.now() + PERIOD_MS_MIN,
    }
    this.#messages.set(message, made)
    this.#cancel ??= this.#clock.every(PERIOD_MS_MIN, () => this.#tellDue(), { inBackground: true })
    return made
  }

  #tellDue(): void {
    const now = this.#clock.now()
    for (const [message, repeated] of this.#messages) {
      if (now < repeated.dueMs) continue
      if (repeated.count === 0) {
        this.#messages.delete(message)
        continue
      }
      this.#tellCount(message, repeated)
      repeated.periodMs = Math.min(2 * repeated.periodMs, PERIOD_MS_MAX)
      repeated.dueMs = now + repeated.periodMs
    }
    if (this.#messages.size > 0) return
    this.#cancel?.()
    this.#cancel = undefined
  }

  #tellCount(message: string, repeated: Repeated): void {
    const { count, remotes } = repeated
    if (count === 0) return
    this.#logger.warn({ count, remotes: [...remotes] }, `${message} (${count} more times)`)
    repeated.count = 0
    repeated.remotes = new Set()
  }
}
