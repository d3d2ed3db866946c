/** The SASL mechanism GSSAPI (RFC 4752), both sides. */
import type { SecurityContext } from './gssapi.ts'
import { saslFailure } from './sasl-error.ts'

/** How what follows the login is protected, in the words of `hadoop.rpc.protection`. */
export type Protection = 'authentication' | 'integrity' | 'privacy'

/** Bits of the first byte, in which a server offers and a client chooses. */
const LAYER: Readonly<Record<Protection, number>> = {
  authentication: 1,
  integrity: 2,
  privacy: 4,
}
const OFFER_BYTES = 4
/** The longest message we take, as Java says it: 65,536 bytes; 0 where nothing will be wrapped. */
const LONGEST = [0x01, 0x00, 0x00]
const SIGNED = { sealed: false }

export class GssapiMechanism {
  readonly #context: SecurityContext
  readonly #accepted: readonly Protection[]
  #protection: Protection | undefined

  /** `accepted`: the most wanted first. */
  constructor(context: SecurityContext, accepted: readonly Protection[]) {
    this.#context = context
    this.#accepted = accepted
  }

  /** What was agreed on; undefined until all that the client has to say is said. */
  get protection(): Protection | undefined {
    return this.#protection
  }

  /** The answer to a challenge; without one, what a client begins with. Rejects with `GssError`, `SaslError`. */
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
    const longest = chosen === 'authentication' ? [0, 0, 0] : LONGEST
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
   * `refusesOtherNames`: whoever wants to act for another one is refused. Else he is let in as
   * himself, whatever he says.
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

  /** What the client chose; undefined until it is known. */
  get protection(): Protection | undefined {
    return this.#protection
  }

  /** The next challenge, empty where none is due. Rejects with `GssError`, `SaslError`. */
  async evaluate(token: Uint8Array): Promise<Uint8Array> {
    if (!this.#context.isEstablished) {
      const answer = await this.#context.step(token)
      if (answer.length > 0 || !this.#context.isEstablished) return answer
    }
    if (this.#hasOffered) return this.#onChoice(this.#context.unwrap(token).bytes)
    this.#hasOffered = true
    const mask = this.#offered.reduce((sum, protection) => sum | LAYER[protection], 0)
    return this.#context.wrap(new Uint8Array([mask, ...LONGEST]), SIGNED)
  }

  /** One layer, the longest message the client takes, and maybe for whom it wants to act. */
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
