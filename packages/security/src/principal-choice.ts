/**
 * Finds out which of its possible principals a service has. Usually the KDCs know only one of them.
 * But Active Directory issues a ticket for `HTTP/` on each of its hosts, so a rejection by the
 * service counts too.
 */
import { GssError } from './gssapi.ts'

/** After a rejection, the KDCs are asked for the other principals at most this often. */
const PAUSE_MS = 30_000

export class PrincipalChoice {
  readonly #names: readonly string[]
  readonly #now: () => number
  #chosen: string | undefined
  #search: { readonly startedMs: number; readonly ended: Promise<unknown> } | undefined

  /** `now` returns a monotonic time in milliseconds. */
  constructor(names: readonly string[], now: () => number) {
    this.#names = names
    this.#now = now
  }

  /** The principal that is tried first. */
  get name(): string {
    return this.#chosen ?? this.#names[0] ?? ''
  }

  /** Starts with a principal whose ticket the client already has, because that needs no KDC. */
  preferCached(isCached: (name: string) => boolean): void {
    if (this.#names.length > 1) this.#chosen ??= this.#names.find(isCached)
  }

  /** Calls `getTicket` with one principal after the other, until it succeeds. Rejects with `GssError`. */
  async attempt<T>(getTicket: (name: string) => Promise<T>): Promise<T> {
    const before = this.#chosen
    const errors = new Map<string, GssError>()
    for (const name of new Set([this.name, ...this.#names])) {
      try {
        const ticket = await getTicket(name)
        // A rejection may have changed the choice in the meantime.
        if (this.#chosen === before) this.#chosen = name
        return ticket
      } catch (error) {
        if (!(error instanceof GssError) || error.lacksCredential) throw error
        // An outage of the KDC is no reason to give up the principal that is in use.
        if (error.isKdcSilent && name === before) throw error
        errors.set(name, error)
      }
    }
    // The more likely principal decides whether to wait for a KDC. The other one's KDC may never be
    // reachable, and waiting for it would block all renewals.
    const [first] = errors.values()
    if (errors.size === 1 || first?.isKdcSilent) throw first
    const reasons = [...errors].map(([name, error]) => `${name}: ${error.message}`)
    throw new GssError(reasons.join('; '), false)
  }

  /**
   * Turns to another principal, because the service has rejected all tickets for `rejected`. The
   * choice changes only when the other ticket has arrived. Resolves to true if it has changed.
   */
  async leave(
    rejected: string,
    tickets: { isCached(name: string): boolean; fetch(name: string): Promise<unknown> },
  ): Promise<boolean> {
    const other = this.#names.find(name => name !== rejected)
    if (other === undefined) return false
    if (!tickets.isCached(other)) {
      if (this.#search === undefined || this.#now() - this.#search.startedMs >= PAUSE_MS) {
        this.#search = { startedMs: this.#now(), ended: tickets.fetch(other).catch(expectRefusal) }
      }
      await this.#search.ended
      if (!tickets.isCached(other)) return false
    }
    this.#chosen = other
    return true
  }
}

/** The other principal usually does not exist. The login then reports the service's rejection. */
function expectRefusal(error: unknown): void {
  if (!(error instanceof GssError)) throw error
}
