import { GssError } from '../src/gssapi.ts'
import type { Gssapi, SecurityContext, ServiceNames } from '../src/gssapi.ts'

/**
 * Fake Kerberos tokens. Each has the first bytes of a real token, padded with zeros to the real
 * token's length.
 */
export const TOKENS = {
  first: token('608202eb06092a864886f71201020201006e8202da308202d6a003020105a10302010e', 751),
  answer: token(
    '606a06092a864886f71201020202006f5b3059a003020105a10302010fa24d304ba003020112a244',
    108,
  ),
}

export function token(begin: string, length: number): Uint8Array {
  const bytes = new Uint8Array(length)
  bytes.set(Buffer.from(begin, 'hex').subarray(0, length))
  return bytes
}

/**
 * A fake Kerberos implementation with one user. Its `wrap` method does not really sign or encrypt.
 * It only prepends a byte that stands for "signed" or "encrypted".
 */
export class PlayedGssapi implements Gssapi {
  /** The services for which a ticket was requested. */
  readonly asked: string[] = []
  readonly contexts: PlayedContext[] = []
  /** Produces the result of a client's first step. By default, it returns a token immediately. */
  firstStep: () => Promise<Uint8Array> = async () => TOKENS.first

  initiate(service: ServiceNames): SecurityContext {
    for (const name of [service].flat()) this.asked.push(name)
    const context = new PlayedContext(this.firstStep)
    this.contexts.push(context)
    return context
  }
  accept(): SecurityContext {
    const context = new PlayedContext(async () => TOKENS.answer, true)
    this.contexts.push(context)
    return context
  }
  async checkKeytab(): Promise<void> {}
  async renew(): Promise<{ lifeMs: number; refused: Map<string, string> }> {
    return { lifeMs: 3_600_000, refused: new Map() }
  }
  async userPrincipal(): Promise<string | undefined> {
    return 'nn/localhost@EXAMPLE.TEST'
  }
  readSetting(_section: string, key: string): string | undefined {
    return key === 'default_realm' ? 'EXAMPLE.TEST' : undefined
  }
  principal(name: string): string {
    return name.includes('@') ? name : `${name}@EXAMPLE.TEST`
  }
}

const SIGNED = 0x73
const ENCRYPTED = 0x65

class PlayedContext implements SecurityContext {
  readonly #firstStep: () => Promise<Uint8Array>
  readonly initiator = 'nn/localhost@EXAMPLE.TEST'
  isEstablished = false
  isReleased = false
  waitsForKdc = false

  readonly #accepts: boolean

  constructor(firstStep: () => Promise<Uint8Array>, accepts = false) {
    this.#firstStep = firstStep
    this.#accepts = accepts
  }
  async step(token?: Uint8Array): Promise<Uint8Array> {
    if (this.#accepts) {
      if (token?.[0] !== TOKENS.first[0]) throw new GssError('this is no ticket', false)
      this.isEstablished = true
    }
    if (this.#accepts || token === undefined) return this.#firstStep()
    this.isEstablished = true
    return new Uint8Array(0)
  }
  wrap(bytes: Uint8Array, { encrypted }: { readonly encrypted: boolean }): Uint8Array {
    return new Uint8Array([encrypted ? ENCRYPTED : SIGNED, ...bytes])
  }
  unwrap(wrapped: Uint8Array): { bytes: Uint8Array; encrypted: boolean } {
    const [how] = wrapped
    if (how !== SIGNED && how !== ENCRYPTED) throw new GssError('the signature is wrong', false)
    return { bytes: wrapped.slice(1), encrypted: how === ENCRYPTED }
  }
  release(): void {
    this.isReleased = true
  }
}
