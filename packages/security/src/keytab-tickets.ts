/**
 * The tickets of one principal, fetched with its keytab into a cache in memory. MIT's own renewal
 * would ask the KDC when a login comes, and empty the cache before it fills it; here a new cache
 * takes the place of the old one once it is whole.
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
  /** Those it has a ticket for: nobody is asked when one is shown. */
  readonly services: Set<string>
}

export class KeytabTickets {
  readonly #calls: Calls
  readonly #from: KeytabCredential
  readonly #wanted = new Set<string>()
  #cache: Cache | undefined
  /** A login that began before the last renewal may still read it. */
  #former: Cache | undefined
  #renewing: Promise<RenewedTickets> | undefined
  #count = 0

  /** `calls`: for what may ask a KDC. */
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
   * Of the newest cache; the caller releases it, and adds to `services` what it got a ticket for,
   * which is fetched ahead from then on.
   */
  async credential(
    calls: Calls,
  ): Promise<{ readonly credential: Pointer; readonly services: Set<string> }> {
    if (this.#cache === undefined) await this.renew()
    const { name: ccache = '', services = new Set<string>() } = this.#cache ?? {}
    // With a keytab that has no key the library never fetches by itself.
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
    // The whole process has these names in common, and maybe two keytabs of one principal.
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
      // The library tells the absence of a ticket, not its cause.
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
      // Whoever is added meanwhile is seen to as well.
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

  /** A conversation is begun, which puts the ticket into the cache, and given up. */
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
