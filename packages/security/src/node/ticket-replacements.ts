/** Fetches the replacements for the rejected tickets of one client. `ServiceTicket` decides when. */
import { GssError } from '../gssapi.ts'
import type { ReplacementListener } from '../gssapi.ts'
import type { KeytabTickets } from '../keytab-tickets.ts'
import { cachedCredential, fetchTicket, releaseCredential } from '../libgssapi-calls.ts'
import type { Calls } from '../libgssapi-calls.ts'
import { ServiceTicket, type ChosenTicket } from '../service-ticket.ts'

export class TicketReplacements {
  /** The names of in-memory ticket caches must be unique within the process. */
  static #cacheCount = 0
  listener: ReplacementListener | undefined
  readonly #calls: Calls
  readonly #tickets: KeytabTickets | undefined
  readonly #services = new Map<string, ServiceTicket>()

  /** `calls` may contact a KDC. Without `tickets`, the client uses the user's ticket cache. */
  constructor(calls: Calls, tickets?: KeytabTickets) {
    this.#calls = calls
    this.#tickets = tickets
  }

  choose(service: string): ChosenTicket {
    const { native } = this.#calls
    const found =
      this.#services.get(service) ??
      new ServiceTicket({
        now: () => performance.now(),
        origin: () => (this.#tickets === undefined ? native.userPrincipal() : this.#tickets.cache),
        fetch: () => this.#fetch(service),
        isValid: cache => native.hasTicket(cache, service),
        destroy: cache => native.destroyCache(cache),
        report: error => this.listener?.(service, error),
      })
    this.#services.set(service, found)
    return found.choose()
  }

  /**
   * Uses the client's ticket-granting ticket, which takes one request and cannot count toward a
   * lockout. The keytab is used only if the KDC refuses that, as it may after a principal was
   * created anew.
   */
  async #fetch(service: string): Promise<string> {
    const tickets = this.#tickets
    try {
      return await this.#fillNewCache(service, async cache => {
        if (this.#calls.native.copyGrantingTicket({ from: tickets?.cache, to: cache })) return
        throw new GssError('there is no valid ticket-granting ticket', true)
      })
    } catch (error) {
      if (tickets === undefined || !(error instanceof GssError) || error.isKdcSilent) throw error
      return this.#fillNewCache(service, cache => tickets.logInto(cache))
    }
  }

  async #fillNewCache(service: string, logInto: (cache: string) => Promise<void>): Promise<string> {
    const calls = this.#calls
    const cache = `MEMORY:baton-replacement-${++TicketReplacements.#cacheCount}`
    try {
      await logInto(cache)
      const credential = await cachedCredential(calls, cache)
      await fetchTicket(calls, service, credential).finally(() =>
        releaseCredential(calls, credential),
      )
      return cache
    } catch (error) {
      calls.native.destroyCache(cache)
      throw error
    }
  }
}
