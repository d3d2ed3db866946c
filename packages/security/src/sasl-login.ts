import type { InitiatorCredential, SecurityContext, SentTicket } from './gssapi.ts'
import { GssapiMechanism } from './gssapi-mechanism.ts'
import { saslNotConfigured } from './sasl-error.ts'

/** The client side of a SASL login, independent of the mechanism and the transport. */
export interface SaslLogin {
  /**
   * Returns the next token for the server, or undefined when the login is complete. The first call
   * takes no challenge. Rejects with `GssError` or `SaslError`.
   */
  evaluate(challenge?: Uint8Array): Promise<Uint8Array | undefined>
  /** The Kerberos ticket that the server has been sent and has not accepted yet. */
  readonly sentTicket?: SentTicket | undefined
  /** Frees the login's resources. The object must not be used afterwards. */
  release(): void
}

/** The client's side of a Kerberos login, after which traffic is neither signed nor encrypted. */
export class GssapiLogin implements SaslLogin {
  readonly #context: SecurityContext
  readonly #mechanism: GssapiMechanism

  constructor(context: SecurityContext) {
    this.#context = context
    this.#mechanism = new GssapiMechanism(context, ['authentication'])
  }

  get sentTicket(): SentTicket | undefined {
    return this.#context.sentTicket
  }

  async evaluate(challenge?: Uint8Array): Promise<Uint8Array | undefined> {
    // The client's last token tells the server which protection level it has chosen. If
    // `protection` is set, that token has been sent and the login is complete, so there is nothing
    // more to send.
    if (this.#mechanism.protection !== undefined) return undefined
    if (challenge?.length === 0) throw saslNotConfigured()
    return this.#mechanism.evaluate(challenge)
  }

  release(): void {
    this.#context.release()
  }
}

/** Adds the client's realm to a service principal that has no realm. */
export function addClientRealm(service: string, credential: InitiatorCredential): string {
  if (service.includes('@') || credential === 'ticketCache') return service
  const [, realm] = credential.principal.split('@')
  return realm === undefined ? service : `${service}@${realm}`
}
