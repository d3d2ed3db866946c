/** Fetches the replacements for the rejected tickets of one client. `ServiceTicket` decides when. */
import { GssError } from '../gssapi.ts'
import type { Rejection, ReplacementListener } from '../gssapi.ts'
import type { KeytabTickets } from '../keytab-tickets.ts'
import { cachedCredential, fetchTicket, releaseCredential } from '../libgssapi-calls.ts'
import type { Calls } from '../libgssapi-calls.ts'
import { PrincipalChoice } from '../principal-choice.ts'
import { ServiceTicket, type ChosenTicket } from '../service-ticket.ts'

export class TicketReplacements {
  /** The names of in-memory ticket caches must be unique within the process. */
  static #cacheCount = 0
  listener: ReplacementListener | undefined
  readonly #calls: Calls
  readonly #tickets: KeytabTickets | undefined
  readonly #services = new Map<string, ServiceTicket>()
  readonly #choices = new Map<string, PrincipalChoice>()

  /** `calls` may contact a KDC. Without `tickets`, the client uses the user's ticket cache. */
  constructor(calls: Calls, tickets?: KeytabTickets) {
    this.#calls = calls
    this.#tickets = tickets
  }

  /** Returns the choice among `names` that all logins and renewals of this client share. */
  choiceOf(names: readonly string[]): PrincipalChoice {
    const key = names.join('\n')
    const choice = this.#choices.get(key) ?? new PrincipalChoice(names, () => performance.now())
    this.#choices.set(key, choice)
    choice.preferCached(name => this.#isCached(name))
    return choice
  }

  /** Returns the ticket for a login. If new tickets do not help, another principal gets its turn. */
  choose(service: string, choice: PrincipalChoice): ChosenTicket {
    const ticket = this.#ticketOf(service).choose()
    const leave = (): Promise<boolean> =>
      choice.leave(service, {
        isCached: name => this.#isCached(name),
        fetch: name => this.#fetchInto(this.#tickets?.cache, name),
      })
    const replace = async (rejection: Rejection): Promise<boolean> => {
      const isReplaced = await ticket.replace(rejection)
      if (isReplaced && !ticket.isFresh) return true
      return (await leave()) || isReplaced
    }
    return { ...ticket, replace }
  }

  #isCached(service: string): boolean {
    const cache = this.#tickets?.cache
    if (this.#tickets !== undefined && cache === undefined) return false
    return this.#calls.native.hasTicket(cache, service)
  }

  #ticketOf(service: string): ServiceTicket {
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
    return found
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

  /** Adds a ticket to the named cache, or else to the user's. */
  async #fetchInto(cache: string | undefined, service: string): Promise<void> {
    const calls = this.#calls
    const credential = cache === undefined ? null : await cachedCredential(calls, cache)
    await fetchTicket(calls, service, credential).finally(() =>
      releaseCredential(calls, credential),
    )
  }

  async #fillNewCache(service: string, logInto: (cache: string) => Promise<void>): Promise<string> {
    const calls = this.#calls
    const cache = `MEMORY:baton-replacement-${++TicketReplacements.#cacheCount}`
    try {
      await logInto(cache)
      await this.#fetchInto(cache, service)
      return cache
    } catch (error) {
      calls.native.destroyCache(cache)
      throw error
    }
  }
}
