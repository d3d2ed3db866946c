/** The client and server sides of the SASL mechanism GSSAPI (RFC 4752). */
import type { SecurityContext } from './gssapi.ts'
import { saslFailure } from './sasl-error.ts'

/**
 * How the traffic is protected after the login: not at all (`authentication`), by signing
 * (`integrity`) or by encryption (`privacy`). These are the values of `hadoop.rpc.protection`.
 */
export type Protection = 'authentication' | 'integrity' | 'privacy'

/**
 * The bit that stands for each protection level (RFC 4752 calls them security layers). The bits are
 * sent in the first byte of the server's offer and of the client's choice.
 */
const LAYER: Readonly<Record<Protection, number>> = {
  authentication: 1,
  integrity: 2,
  privacy: 4,
}
const OFFER_BYTES = 4
/**
 * The maximum message size that Baton announces to the peer during the login: 65,536 bytes as in
 * Java, encoded as a three-byte number. A client that chooses neither signing nor encryption
 * announces 0 instead.
 */
const MESSAGE_SIZE_MAX = [0x01, 0x00, 0x00]
const SIGNED = { encrypted: false }

export class GssapiMechanism {
  readonly #context: SecurityContext
  readonly #accepted: readonly Protection[]
  #protection: Protection | undefined

  /**
   * `accepted` lists the protection levels that the client accepts, with the preferred one first.
   */
  constructor(context: SecurityContext, accepted: readonly Protection[]) {
    this.#context = context
    this.#accepted = accepted
  }

  /** The negotiated protection, or undefined until the client has produced its last token. */
  get protection(): Protection | undefined {
    return this.#protection
  }

  /**
   * Returns the response to a challenge, or the client's first token if there is no challenge.
   * Rejects with `GssError` or `SaslError`.
   */
  async evaluate(challenge?: Uint8Array): Promise<Uint8Array> {
    if (!this.#context.isEstablished) return this.#context.step(challenge)
    const offer = this.#context.unwrap(challenge ?? new Uint8Array(0)).bytes
    if (offer.length !== OFFER_BYTES) throw saslFailure('the server offers no protection layer')
    const mask = offer[0] ?? 0
    const chosen = this.#accepted.find(protection => (mask & LAYER[protection]) !== 0)
    if (chosen === undefined) {
      throw saslFailure('No common protection layer between client and server')
    }
    this.#protection = chosen
    const longest = chosen === 'authentication' ? [0, 0, 0] : MESSAGE_SIZE_MAX
    return this.#context.wrap(new Uint8Array([LAYER[chosen], ...longest]), SIGNED)
  }
}

export class GssapiAcceptor {
  readonly #context: SecurityContext
  readonly #offered: readonly Protection[]
  readonly #refusesOtherNames: boolean
  #hasOffered = false
  #protection: Protection | undefined

  /**
   * Creates the server's side of a login. In SASL, a client can send an authorization ID to ask to
   * act as another user. If `refusesOtherNames` is true, the server rejects a client whose
   * authorization ID differs from its principal. Otherwise it ignores the authorization ID.
   */
  constructor(
    context: SecurityContext,
    offered: readonly Protection[],
    { refusesOtherNames = true } = {},
  ) {
    this.#context = context
    this.#offered = offered
    this.#refusesOtherNames = refusesOtherNames
  }

  /** The protection that the client chose, or undefined until the client has chosen. */
  get protection(): Protection | undefined {
    return this.#protection
  }

  /**
   * Handles the client's token and returns the next challenge, or an empty array when the login is
   * complete. Rejects with `GssError` or `SaslError`.
   */
  async evaluate(token: Uint8Array): Promise<Uint8Array> {
    if (!this.#context.isEstablished) {
      const answer = await this.#context.step(token)
      if (answer.length > 0 || !this.#context.isEstablished) return answer
    }
    if (this.#hasOffered) return this.#onChoice(this.#context.unwrap(token).bytes)
    this.#hasOffered = true
    const mask = this.#offered.reduce((sum, protection) => sum | LAYER[protection], 0)
    return this.#context.wrap(new Uint8Array([mask, ...MESSAGE_SIZE_MAX]), SIGNED)
  }

  /**
   * Handles the client's last message of the login. It contains the protection level that the
   * client chose, the client's maximum message size, and an optional authorization ID.
   */
  #onChoice(choice: Uint8Array): Uint8Array {
    const chosen = this.#offered.find(protection => LAYER[protection] === choice[0])
    const actsFor = new TextDecoder().decode(choice.subarray(OFFER_BYTES))
    const isItself = actsFor === '' || actsFor === this.#context.initiator
    const isRefused = !isItself && this.#refusesOtherNames
    if (chosen === undefined || choice.length < OFFER_BYTES || isRefused) {
      throw saslFailure('Problem with callback handler')
    }
    this.#protection = chosen
    return new Uint8Array(0)
  }
}
