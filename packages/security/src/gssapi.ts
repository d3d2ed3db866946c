/**
 * Declares the interface to the parts of GSSAPI with Kerberos (RFC 2743, RFC 4121) that Baton uses.
 * The interface is separate from the code that calls the native library, so that tests can
 * substitute a fake.
 */

/** A login from a keytab. Its tickets are cached in memory and shared by the whole process. */
export interface KeytabCredential {
  readonly keytab: string
  readonly principal: string
  /** True if a command uses a daemon's keytab. It never repeats a login with a rejected key. */
  readonly isBorrowed?: boolean
}

/**
 * The token formats that a server accepts. With `kerberos`, it accepts only plain Kerberos tokens.
 * With `spnego`, it also accepts tokens that are wrapped in SPNEGO, as browsers send them.
 */
export type TicketForm = 'kerberos' | 'spnego'

/**
 * The source of a client's Kerberos tickets: a keytab, or the user's existing ticket cache
 * (`ticketCache`), whose location comes from KRB5CCNAME or krb5.conf.
 */
export type InitiatorCredential = 'ticketCache' | KeytabCredential

/** The principal of a service, or two principals of which it has one, the more likely one first. */
export type ServiceNames = string | readonly string[]

export interface Gssapi {
  /** Starts a client context for `service`, a principal such as `nn/host@REALM`. */
  initiate(service: ServiceNames, credential: InitiatorCredential): SecurityContext
  /**
   * Starts a server context that accepts tickets for `principal`, or for any principal in the
   * keytab if it is undefined. The keytab defaults to the file named by KRB5_KTNAME or krb5.conf.
   * Only Kerberos 5 is accepted, even if the host has other mechanisms.
   */
  accept(keytab?: string, principal?: string, form?: TicketForm): SecurityContext
  /**
   * Checks that the keytab has the key with which a server can accept tickets for `principal`.
   * Rejects with a `GssError` if it does not.
   */
  checkKeytab(keytab?: string, principal?: string): Promise<void>
  /**
   * Fetches new tickets for `services` and for all services that were requested earlier. The new
   * tickets replace the old ones only when all have arrived, so the old ones stay in use if no KDC
   * responds. Without this call, tickets are fetched on demand when no valid ticket is left.
   */
  renew(credential: KeytabCredential, services?: readonly ServiceNames[]): Promise<RenewedTickets>
  /** Sets the function that is told of each attempt to replace a rejected ticket. */
  watchReplacements?(credential: KeytabCredential, listener: ReplacementListener): void
  /** Returns the full principal, adding the default realm if `name` has none. */
  principal(name: string): string
  /** Returns a value of krb5.conf. Without this method, a ZooKeeper login passes only single names. */
  readSetting?(section: string, key: string): string | undefined
  /** Returns the principal of the user's ticket cache, if there is one. No KDC is asked. */
  userPrincipal(): Promise<string | undefined>
}

export interface RenewedTickets {
  /** The remaining lifetime of the ticket that expires first, in milliseconds. */
  readonly lifeMs: number
  /** The services for which the KDC refused a ticket, with the reason for each. */
  readonly refused: ReadonlyMap<string, string>
}

/** `error` says why no new ticket for `service` has arrived. It is undefined after a success. */
export type ReplacementListener = (service: string, error: GssError | undefined) => void

/** How a server has rejected a ticket: with an error, or perhaps by closing the connection. */
export type Rejection = 'refused' | 'closed'

/** The ticket in a client's first token. */
export interface SentTicket {
  /**
   * Fetches a new ticket, unless the rate limit forbids that. Resolves to true if the next login
   * will use another ticket. This takes long while the KDC is silent, so the caller must limit its
   * wait. Call it after every rejection, even if the login will not be repeated.
   */
  replace(rejection: Rejection): Promise<boolean>
}

/** The client's or the server's side of one GSSAPI security context. */
export interface SecurityContext {
  /**
   * Returns the next token for the peer, or an empty array if there is nothing to send. A client's
   * first step takes no token. This may contact a KDC, but never blocks the event loop. Rejects
   * with `GssError`.
   */
  step(token?: Uint8Array): Promise<Uint8Array>
  /**
   * True once both sides are authenticated. Do not use `initiator`, `wrap` or `unwrap` before that.
   */
  readonly isEstablished: boolean
  /** True while a step cannot end without an answer from a KDC. */
  readonly waitsForKdc: boolean
  /** Set from a client's first token until the server has accepted it. It outlasts `release`. */
  readonly sentTicket?: SentTicket | undefined
  /** The client's full principal. */
  readonly initiator: string
  wrap(bytes: Uint8Array, options: { readonly encrypted: boolean }): Uint8Array
  /**
   * Verifies or decrypts a token from the peer and returns its content. Throws `GssError` if the
   * token was modified, replayed or received out of order.
   */
  unwrap(token: Uint8Array): { readonly bytes: Uint8Array; readonly encrypted: boolean }
  /** Frees the keys. The context must not be used afterwards. */
  release(): void
}

/**
 * An error from the GSSAPI library. Its message can contain principals and file names, but never a
 * secret key.
 */
export class GssError extends Error {
  override readonly name = 'GssError'
  /** True if there is neither a valid ticket nor a key with which to get a ticket. */
  readonly lacksCredential: boolean
  readonly isKdcSilent: boolean
  readonly remedy: string | undefined
  constructor(message: string, lacksCredential: boolean, isKdcSilent = false) {
    super(message)
    this.lacksCredential = lacksCredential
    this.isKdcSilent = isKdcSilent
  }
}

/** The KDC has another key for the principal. It may count the attempt toward a lockout. */
export class WrongKeyError extends GssError {}

const CHECK_LOOKUP = 'check krb5.conf and the name servers'

/** No address of a KDC was found. The library cannot tell whether the name servers are down. */
export class UnresolvedKdcError extends GssError {
  override readonly remedy = CHECK_LOOKUP
  constructor(detail: string, lacksCredential: boolean) {
    const what = 'Cannot contact any KDC, because no address was found'
    super(`${what} (${detail}); ${CHECK_LOOKUP}`, lacksCredential, true)
  }
}
