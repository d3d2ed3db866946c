import type { SecurityContext } from './gssapi.ts'
import { GssapiAcceptor } from './gssapi-mechanism.ts'
import { saslFailure } from './sasl-error.ts'

/** The server side of a SASL login, independent of the mechanism and the transport. */
export interface SaslAcceptance {
  /**
   * Returns the next challenge, or undefined if there are no more challenges. Rejects with
   * `GssError` or `SaslError` if the client fails to authenticate.
   */
  evaluate(token: Uint8Array): Promise<Uint8Array | undefined>
  /** The client's Kerberos principal or user name, once the client is authenticated. */
  readonly user: string | undefined
  /** Frees the login's resources. The object must not be used afterwards. */
  release(): void
}

/**
 * The server's side of a Kerberos login, after which traffic is neither signed nor encrypted.
 * ZooKeeper's C client can send a SASL authorization ID, which asks to act as another user. Like
 * ZooKeeper, this class ignores that ID and logs the client in as its own principal.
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
    if (this.#user !== undefined) throw saslFailure('the SASL login is already complete')
    const challenge = await this.#mechanism.evaluate(token)
    if (this.#mechanism.protection === undefined) return challenge
    this.#user = this.#context.initiator
    return undefined
  }

  release(): void {
    this.#context.release()
  }
}
