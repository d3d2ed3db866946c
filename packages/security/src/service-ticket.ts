/**
 * Chooses a client's ticket for one service, and replaces it if the service rejects it.
 *
 * A replacement has a ticket cache of its own, in memory. The client's cache is never changed, so a
 * failed request costs no ticket. The replacement is used until it expires, or until all tickets of
 * the client are renewed.
 */
import { GssError } from './gssapi.ts'
import type { Rejection, SentTicket } from './gssapi.ts'

export interface ServiceTicketOptions {
  /** Returns a monotonic time in milliseconds. */
  now(): number
  /** Identifies the client's own tickets. A change of this value outdates the replacement. */
  origin(): string | undefined
  /** Fetches a ticket into a new cache, and returns its name. Rejects with `GssError`. */
  fetch(): Promise<string>
  isValid(cache: string): boolean
  destroy(cache: string): void
  /** Is called after each request to the KDC, with the error if there was one. */
  report(error?: GssError): void
}

export interface ChosenTicket extends SentTicket {
  /** The cache of the replacement, or undefined if the client's own cache is to be used. */
  readonly cache: string | undefined
  /** True for a replacement that has just arrived. If it is rejected, another one hardly helps. */
  readonly isFresh: boolean
}

interface Ticket {
  readonly cache?: string
  isRefused: boolean
}

/** The pause between two requests doubles, because a replica of the KDC may lag only briefly. */
const PAUSE_MS_MIN = 1_000
const PAUSE_MS_MAX = 30_000
/** After this long without a request, the next pause is the shortest again. */
const QUIET_MS = 120_000
/** A replacement counts as fresh for longer than a client pauses between two attempts. */
const FRESH_MS = 10_000
/** A login that has just begun may still read the cache of the previous replacement. */
const CACHES_KEPT = 2

export class ServiceTicket {
  readonly #options: ServiceTicketOptions
  readonly #caches: string[] = []
  #origin: string | undefined
  #original: Ticket = { isRefused: false }
  #replacement: Required<Ticket> | undefined
  /** A replacement that is not used until the original ticket has been rejected again. */
  #waiting: Ticket | undefined
  #fetching: Promise<void> | undefined
  #fetchedAtMs = Number.NEGATIVE_INFINITY
  #pauseMs = 0

  constructor(options: ServiceTicketOptions) {
    this.#options = options
  }

  /** Returns the ticket for the next login. No KDC is asked. */
  choose(): ChosenTicket {
    const ticket = this.#best()
    const isFresh =
      ticket === this.#replacement && this.#options.now() - this.#fetchedAtMs < FRESH_MS
    return {
      cache: ticket.cache,
      isFresh,
      replace: rejection => this.#replace(ticket, rejection, isFresh),
    }
  }

  #best(): Ticket {
    const origin = this.#options.origin()
    const replacement = this.#replacement
    const hasExpired = replacement !== undefined && !this.#options.isValid(replacement.cache)
    if (origin !== this.#origin || hasExpired) {
      this.#origin = origin
      this.#original = { isRefused: false }
      this.#replacement = undefined
    }
    // A connection can close for any reason, and the KDC may have a key that the service has not
    // received yet. Only the original ticket works then.
    if (this.#replacement?.isRefused === true && !this.#original.isRefused) return this.#original
    // A rejection does not prove that the ticket was at fault, so the two tickets take turns.
    if (this.#replacement === this.#waiting) return this.#original
    return this.#replacement ?? this.#original
  }

  async #replace(ticket: Ticket, rejection: Rejection, isFresh: boolean): Promise<boolean> {
    if (rejection === 'refused') ticket.isRefused = true
    const best = this.#best()
    if (ticket === this.#original) this.#waiting = undefined
    // Another login, or a renewal, may have fetched a newer ticket in the meantime.
    if (ticket !== best && ticket !== this.#replacement && !best.isRefused) return true
    if (this.#options.now() - this.#fetchedAtMs >= this.#pauseMs) {
      this.#fetching ??= this.#fetch().finally(() => (this.#fetching = undefined))
    }
    await this.#fetching
    const isReplaced = ticket !== this.#best()
    // A newer replacement waits too. Otherwise rare logins would never return to the original.
    const mayOriginalWork =
      ticket !== this.#original && (rejection === 'closed' || isFresh) && !this.#original.isRefused
    if (ticket === this.#replacement || mayOriginalWork) this.#waiting = this.#replacement
    return isReplaced
  }

  async #fetch(): Promise<void> {
    const options = this.#options
    const wasQuiet = options.now() - this.#fetchedAtMs >= QUIET_MS
    try {
      const cache = await options.fetch()
      this.#replacement = { cache, isRefused: false }
      this.#caches.unshift(cache)
      for (const old of this.#caches.splice(CACHES_KEPT)) options.destroy(old)
      options.report()
    } catch (error) {
      if (!(error instanceof GssError)) throw error
      options.report(error)
    } finally {
      this.#fetchedAtMs = options.now()
      this.#pauseMs = wasQuiet ? PAUSE_MS_MIN : Math.min(2 * this.#pauseMs, PAUSE_MS_MAX)
    }
  }
}
