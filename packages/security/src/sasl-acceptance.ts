import type { SecurityContext } from './gssapi.ts'
import { GssapiAcceptor } from './gssapi-mechanism.ts'
import { saslFailure } from './sasl-error.ts'

/** What a server answers to one who logs in by SASL, whatever the mechanism, whatever carries it. */
export interface SaslAcceptance {
  /**
   * The next challenge; undefined: there is none any more. Rejects with `GssError` or `SaslError`
   * where the other side did not prove who it is.
   */
  evaluate(token: Uint8Array): Promise<Uint8Array | undefined>
  /** Who it is, once that is proven: a principal of Kerberos, or a name. */
  readonly user: string | undefined
  /** Forgets what it holds; nothing may be called afterwards. */
  release(): void
}

/**
 * With Kerberos, and nothing of what follows the login protected. ZooKeeper's clients in C may say
 * for whom they want to act: as in ZooKeeper, each acts for itself.
 */
export class KerberosAcceptance implements SaslAcceptance {
  readonly #context: SecurityContext
  readonly #mechanism: GssapiAcceptor
  #user: string | undefined

  constructor(context: SecurityContext) {
    this.#context = context
    this.#mechanism = new GssapiAcceptor(context, ['authentication'], { refusesOtherNames: false })
  }

  get user(): string | undefined {
    return this.#user
  }

  async evaluate(token: Uint8Array): Promise<Uint8Array | undefined> {
    if (this.#user !== undefined) throw saslFailure('the login is over')
    const challenge = await this.#mechanism.evaluate(token)
    if (this.#mechanism.protection === undefined) return challenge
    this.#user = this.#context.initiator
    return undefined
  }

  release(): void {
    this.#context.release()
  }
}
