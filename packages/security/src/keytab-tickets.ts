/**
 * Fetches the tickets of one principal with its keytab, and keeps them in an in-memory cache. The
 * automatic renewal of MIT Kerberos is not used, because it contacts the KDC during a login and
 * empties the cache before refilling it. Instead, this class fills a new cache and switches to it
 * when it is complete.
 */
import { GssError } from './gssapi.ts'
import type { KeytabCredential, RenewedTickets } from './gssapi.ts'
import {
  acquireCredential,
  initiatorStep,
  releaseCredential,
  USAGE_INITIATE,
} from './libgssapi-calls.ts'
import type { Calls } from './libgssapi-calls.ts'
import type { Pointer } from './libgssapi-functions.ts'
import { keytabProblem } from './node/keytab-problem.ts'

interface Cache {
  readonly name: string
  /** The services that have a ticket in this cache. A login to them does not contact the KDC. */
  readonly services: Set<string>
}

export class KeytabTickets {
  readonly #calls: Calls
  readonly #from: KeytabCredential
  readonly #wanted = new Set<string>()
  #cache: Cache | undefined
  /**
   * The previous cache. It is kept because a login that started before the renewal may still use
   * it.
   */
  #former: Cache | undefined
  #renewing: Promise<RenewedTickets> | undefined
  #count = 0

  /** `calls` is the queue for library calls that may contact a KDC. */
  constructor(calls: Calls, from: KeytabCredential) {
    this.#calls = calls
    this.#from = from
  }

  renew(services: readonly string[] = []): Promise<RenewedTickets> {
    for (const service of services) this.#wanted.add(service)
    this.#renewing ??= this.#renew().finally(() => (this.#renewing = undefined))
    return this.#renewing
  }

  has(service: string): boolean {
    return this.#cache?.services.has(service) === true
  }

  /**
   * Acquires a credential from the newest cache. The caller must release it. After getting a ticket
   * for a service, the caller adds the service to `services`, so that later renewals include it.
   */
  async credential(
    calls: Calls,
  ): Promise<{ readonly credential: Pointer; readonly services: Set<string> }> {
    if (this.#cache === undefined) await this.renew()
    const { name: ccache = '', services = new Set<string>() } = this.#cache ?? {}
    // An empty client keytab prevents the library from renewing the tickets by itself.
    const store = { ccache, client_keytab: 'MEMORY:none' }
    const found = await this.#calls.withName(this.#from.principal, name =>
      acquireCredential(calls, name, USAGE_INITIATE, store),
    )
    return { credential: found.credential, services }
  }

  async #renew(): Promise<RenewedTickets> {
    const { keytab, principal } = this.#from
    this.#count += 1
    for (const service of this.#cache?.services ?? []) this.#wanted.add(service)
    // Include the keytab in the cache name. Cache names are global to the process, which may use
    // two keytabs for the same principal.
    const name = `MEMORY:baton-${this.#count}-${principal}-${keytab}`
    const cache = { name, services: new Set<string>() }
    try {
      const found = await this.#fill(cache)
      if (this.#former !== undefined) this.#calls.native.destroyCache(this.#former.name)
      this.#former = this.#cache
      this.#cache = cache
      this.#wanted.clear()
      return found
    } catch (error) {
      this.#calls.native.destroyCache(cache.name)
      if (!(error instanceof GssError)) throw error
      // The library only reports that there is no ticket, so inspect the keytab to find the cause.
      const cause = error.lacksCredential ? await keytabProblem(keytab, principal) : undefined
      const what = `cannot log in as ${principal} with ${keytab}: ${cause ?? error.message}`
      throw new GssError(what, error.lacksCredential, error.isKdcSilent)
    }
  }

  async #fill(cache: Cache): Promise<RenewedTickets> {
    const store = { client_keytab: this.#from.keytab, ccache: cache.name }
    const { credential, lifeMs } = await this.#calls.withName(this.#from.principal, name =>
      acquireCredential(this.#calls, name, USAGE_INITIATE, store),
    )
    const lives = [lifeMs]
    const refused = new Map<string, string>()
    try {
      // This loop also visits services that are added while it runs.
      for (const service of this.#wanted) {
        try {
          lives.push(await this.#fetch(service, credential))
          cache.services.add(service)
        } catch (error) {
          if (!(error instanceof GssError) || error.isKdcSilent) throw error
          this.#wanted.delete(service)
          refused.set(service, error.message)
        }
      }
    } finally {
      releaseCredential(this.#calls, credential)
    }
    return { lifeMs: Math.min(...lives), refused }
  }

  /**
   * Gets a service ticket into the cache by starting a context and discarding it. Returns the
   * ticket's lifetime in milliseconds.
   */
  async #fetch(service: string, credential: Pointer): Promise<number> {
    const calls = this.#calls
    const context: [Pointer] = [null]
    const target = calls.importName(service)
    try {
      const { lifeMs } = await initiatorStep(calls, { credential, context, target })
      return lifeMs
    } finally {
      if (context[0] !== null) calls.run(calls.native.delete_sec_context, context, null)
      calls.releaseName(target)
    }
  }
}
