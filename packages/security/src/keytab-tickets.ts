/**
 * Fetches the Kerberos tickets of one principal with its keytab, and keeps them in an in-memory
 * cache. This class does not use the automatic renewal of MIT Kerberos, which would make a login
 * wait for the KDC, and which empties the cache before it has new tickets. Instead, the class fills
 * a new cache and switches to it when it is complete.
 */
import { GssError, UnresolvedKdcError } from './gssapi.ts'
import type { KeytabCredential, RenewedTickets } from './gssapi.ts'
import {
  acquireCredential,
  fetchTicket,
  releaseCredential,
  USAGE_INITIATE,
} from './libgssapi-calls.ts'
import type { Acquired, Calls } from './libgssapi-calls.ts'
import { keytabProblem } from './node/keytab-problem.ts'
import { WrongKeyMemory } from './node/wrong-key.ts'
import type { PrincipalChoice } from './principal-choice.ts'

export class KeytabTickets {
  readonly #calls: Calls
  readonly #from: KeytabCredential
  readonly #wrongKey: WrongKeyMemory
  /** The services whose tickets each renewal fetches. */
  readonly #wanted = new Set<PrincipalChoice>()
  #cache: string | undefined
  /**
   * The ticket cache from before the latest renewal. It is not destroyed yet, because a login that
   * started before the renewal might still be using it.
   */
  #former: string | undefined
  #renewing: Promise<RenewedTickets> | undefined
  #count = 0

  /** `calls` is the queue for library calls that may contact a KDC. */
  constructor(calls: Calls, from: KeytabCredential) {
    this.#calls = calls
    this.#from = from
    this.#wrongKey = new WrongKeyMemory(from)
  }

  renew(services: readonly PrincipalChoice[] = []): Promise<RenewedTickets> {
    for (const service of services) this.#wanted.add(service)
    this.#renewing ??= this.#renew().finally(() => (this.#renewing = undefined))
    return this.#renewing
  }

  /** The name of the newest ticket cache, or undefined until the first renewal has succeeded. */
  get cache(): string | undefined {
    return this.#cache
  }

  /** Makes later renewals fetch the ticket for `service` too. */
  keep(service: PrincipalChoice): void {
    this.#wanted.add(service)
  }

  /** Logs in with the keytab, and puts the ticket-granting ticket into the caller's `cache`. */
  async logInto(cache: string): Promise<void> {
    const { credential } = await this.#wrongKey.attempt(() => this.#logIn(cache))
    releaseCredential(this.#calls, credential)
  }

  #logIn(ccache: string): Promise<Acquired> {
    const store = { client_keytab: this.#from.keytab, ccache }
    return this.#calls.withName(this.#from.principal, name =>
      acquireCredential(this.#calls, name, USAGE_INITIATE, store),
    )
  }

  async #renew(): Promise<RenewedTickets> {
    const { keytab, principal } = this.#from
    this.#count += 1
    // The names of in-memory ticket caches must be unique within the process. The process might use
    // two keytabs for the same principal, so the name includes the keytab's path.
    const cache = `MEMORY:baton-${this.#count}-${principal}-${keytab}`
    try {
      const found = await this.#wrongKey.attempt(() => this.#fill(cache))
      this.#wrongKey.onRenewed(found.lifeMs)
      if (this.#former !== undefined) this.#calls.native.destroyCache(this.#former)
      this.#former = this.#cache
      this.#cache = cache
      return found
    } catch (error) {
      this.#calls.native.destroyCache(cache)
      if (!(error instanceof GssError)) throw error
      // If the keytab is unusable, the library's error says only that there is no ticket. Inspect
      // the keytab to give the operator the real cause.
      const cause = error.lacksCredential ? await keytabProblem(keytab, principal) : undefined
      const what = `cannot log in as ${principal} with ${keytab}: ${cause ?? error.message}`
      throw new GssError(what, error.lacksCredential, error.isKdcSilent)
    }
  }

  async #fill(ccache: string): Promise<RenewedTickets> {
    const { credential, lifeMs } = await this.#logIn(ccache)
    const lives = [lifeMs]
    const refused = new Map<string, string>()
    try {
      // Other code can add services to the set while this loop waits for a ticket. A `for...of`
      // loop over a Set visits those services too.
      for (const service of this.#wanted) {
        try {
          lives.push(await service.attempt(name => fetchTicket(this.#calls, name, credential)))
        } catch (error) {
          // Another realm that krb5.conf does not know must not cost the tickets of our own.
          const isForeign =
            error instanceof UnresolvedKdcError && this.#isOfOtherRealm(service.name)
          if (!(error instanceof GssError) || (error.isKdcSilent && !isForeign)) throw error
          this.#wanted.delete(service)
          refused.set(service.name, error.message)
        }
      }
    } finally {
      releaseCredential(this.#calls, credential)
    }
    return { lifeMs: lives.reduce((a, b) => Math.min(a, b), Infinity), refused }
  }

  #isOfOtherRealm(service: string): boolean {
    const [own, other] = [this.#from.principal, service].map(name => name.split('@')[1])
    return own !== undefined && other !== undefined && own !== other
  }
}
