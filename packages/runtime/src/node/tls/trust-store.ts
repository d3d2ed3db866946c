/**
 * Decides whether a peer's certificate is trusted, with the results of Java's `PKIXValidator`.
 *
 * OpenSSL validates the chain during the handshake, and nothing more happens if it finds no error.
 * But Java trusts more than OpenSSL does:
 *
 * - A certificate that is itself in the trust store is accepted, whatever its dates and purposes.
 * - A trusted authority is only a name and a key, so its dates do not matter.
 * - Java tries every trusted authority with the issuer's name, and OpenSSL only the first one.
 *
 * So after an error, OpenSSL validates the chain again for each trusted authority that has signed a
 * part of it. It then trusts only a copy of that authority's certificate, which has no end.
 */
import { X509Certificate } from 'node:crypto'
import type { DetailedPeerCertificate, SecureContext, TLSSocket } from 'node:tls'
import type { TlsOptions } from '../../security/tls.ts'
import { makeSecureContext } from './secure-context.ts'
import { chainErrorOf } from './tls-internals.ts'
import { validateChain, type Presenter } from './validate-chain.ts'

/** Java does not read OpenSSL's `TRUSTED CERTIFICATE`, which can also express distrust. */
const PEM_BLOCK = /-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g
/** A certificate's field `validity` in DER: a sequence of two times, with years of 2 or 4 digits. */
// oxlint-disable-next-line no-control-regex -- these are the tags and lengths of DER
const VALIDITY =
  /(\x30[\x1e\x20\x22](?:\x17\x0d|\x18\x0f))(\d{12,14})(Z\x17\x0d|Z\x18\x0f)(\d{12,14})Z/
/** The field `version` follows the heads of two sequences in DER. Version 1 leaves it out. */
// oxlint-disable-next-line no-control-regex -- these are the tags and lengths of DER
const VERSION_3 = /^.{6,8}\xa0\x03\x02\x01\x02/s
/** The extension `keyUsage` in DER. The group is its first byte of flags. */
const KEY_USAGE = /\x06\x03\x55\x1d\x0f(?:\x01\x01.)?\x04.\x03[\x02\x03].(.)/s
const DIGITAL_SIGNATURE = 0x80

class TrustStore {
  readonly #options: TlsOptions
  readonly #certificates: readonly X509Certificate[]
  /** The context that trusts only one certificate, by that certificate's PEM text. */
  readonly #contexts = new Map<string, SecureContext>()
  /** The accepted chains by their first certificate, because a resumed session has only that one. */
  readonly #chains = new Map<string, readonly X509Certificate[]>()

  constructor(options: TlsOptions) {
    this.#options = options
    this.#certificates = parseCertificates(options.trusted ?? options.alsoTrusted ?? [])
  }

  /** Returns why Java would refuse the chain that OpenSSL has refused with `error`, if it would. */
  async reconsider(
    chain: readonly X509Certificate[],
    presenter: Presenter,
    error: Error,
  ): Promise<Error | undefined> {
    const [own] = chain
    if (own === undefined) return error
    if (this.#certificates.some(({ raw }) => raw.equals(own.raw))) return undefined
    const whole = chain.length > 1 ? chain : (this.#chains.get(own.fingerprint256) ?? chain)
    let lastError = error
    for (const authority of this.signersOf(whole).filter(isAuthority)) {
      // OpenSSL never looks for the issuer of a self-signed certificate. If an authority has renewed
      // its own certificate with the same key, the new one takes its place, with its real dates.
      const isRenewal = authority.ca && authority.publicKey.equals(own.publicKey)
      const anchor = isRenewal && hasSigned(authority, [own]) ? own : withoutDates(authority)
      const found = await validateChain(whole, presenter, this.#contextTrusting(anchor))
      if (found === undefined) {
        this.#chains.set(own.fingerprint256, whole)
        return undefined
      }
      lastError = found
    }
    return lastError
  }

  signersOf(chain: readonly X509Certificate[]): readonly X509Certificate[] {
    return this.#certificates.filter(one => hasSigned(one, chain))
  }

  #contextTrusting(anchor: X509Certificate): SecureContext {
    const pem = anchor.toString()
    const context =
      this.#contexts.get(pem) ?? contextForValidation({ ...this.#options, trusted: [pem] })
    this.#contexts.set(pem, context)
    return context
  }
}

const stores = new WeakMap<TlsOptions, TrustStore>()

function storeOf(options: TlsOptions): TrustStore {
  const store = stores.get(options) ?? new TrustStore(options)
  stores.set(options, store)
  return store
}

/**
 * Returns why the peer's certificate is not trusted, or undefined if it is. The handshake must be
 * complete, because only that proves that the peer has the certificate's key.
 */
export async function findTrustError(
  socket: TLSSocket,
  presenter: Presenter,
  options: TlsOptions,
): Promise<Error | undefined> {
  const error = chainErrorOf(socket)
  if (error === undefined) return undefined
  return storeOf(options).reconsider(chainOf(socket), presenter, error)
}

export interface Judgment {
  /** The trusted certificates that have signed a part of the chain. */
  readonly authorities: readonly X509Certificate[]
  /** Why the chain is refused, or undefined if it is accepted. Host names are not checked. */
  readonly error: Error | undefined
}

/** Predicts how a peer with `options` judges the chain `pem`. To judge a client, it needs a key. */
export async function judgeChain(
  pem: string,
  presenter: Presenter,
  options: TlsOptions,
): Promise<Judgment> {
  const chain = parseCertificates([pem])
  const store = storeOf(options)
  const authorities = store.signersOf(chain)
  let context: SecureContext
  try {
    context = contextForValidation(options)
  } catch (error) {
    // OpenSSL does not even load a key whose certificate is too weak.
    return { authorities, error: error as Error }
  }
  const error = await validateChain(chain, presenter, context)
  return { authorities, error: error && (await store.reconsider(chain, presenter, error)) }
}

/** Returns why Java refuses a server's chain `pem`, given that OpenSSL accepts it. */
export function findJavaError(pem: string, trusted: readonly string[] = []): string | undefined {
  const chain = parseCertificates([pem])
  const anchors = parseCertificates(trusted)
  const [own] = chain
  if (own === undefined || anchors.some(({ raw }) => raw.equals(own.raw))) return undefined
  const usage = KEY_USAGE.exec(own.raw.toString('latin1'))?.[1]?.charCodeAt(0)
  if (usage !== undefined && (usage & DIGITAL_SIGNATURE) === 0)
    return 'its keyUsage lacks digitalSignature'
  const signers = anchors.filter(one => hasSigned(one, chain))
  if (signers.length > 0 && !signers.some(isAuthority))
    return 'the certificate of its trusted authority lacks basicConstraints with CA:TRUE'
  return undefined
}

function contextForValidation(options: TlsOptions): SecureContext {
  // The cipher list may set `@SECLEVEL`, which decides whether a certificate's key is strong enough.
  // The ciphers themselves do not matter for validation.
  const ciphers = ['DEFAULT', ...(options.ciphers?.match(/@SECLEVEL=\d/g) ?? [])].join(':')
  return makeSecureContext({ ...options, ciphers, minVersion: 'TLSv1.2', maxVersion: 'TLSv1.2' })
}

/** Returns the certificates in PEM texts, each of which may contain several. */
function parseCertificates(texts: readonly string[]): X509Certificate[] {
  return texts.flatMap(text => text.match(PEM_BLOCK) ?? []).map(pem => new X509Certificate(pem))
}

/** True if `authority` has signed a certificate in `chain`. That does not make the chain valid. */
function hasSigned(authority: X509Certificate, chain: readonly X509Certificate[]): boolean {
  return chain.some(one => one.checkIssued(authority) && one.verify(authority.publicKey))
}

/** Java needs basic constraints in a certificate of version 3. OpenSSL is content with a key usage. */
function isAuthority({ ca, raw }: X509Certificate): boolean {
  return ca || !VERSION_3.test(raw.toString('latin1'))
}

function chainOf(socket: TLSSocket): X509Certificate[] {
  const found = new Set<DetailedPeerCertificate>()
  // Node makes a self-signed certificate its own issuer.
  let one: DetailedPeerCertificate | undefined = socket.getPeerCertificate(true)
  for (; one?.raw !== undefined && !found.has(one); one = one.issuerCertificate) found.add(one)
  return [...found].map(({ raw }) => new X509Certificate(raw))
}

/**
 * Returns a copy of a trusted certificate with the widest dates that fit into the same bytes, which
 * is from 1970 to at least 2049. That breaks its signature, which OpenSSL does not check.
 */
function withoutDates({ raw }: X509Certificate): X509Certificate {
  const widen = (_all: string, head: string, from: string, middle: string, to: string): string => {
    const [first, last] = ['19700101000000'.slice(-from.length), '99491231235959'.slice(-to.length)]
    return `${head}${first}${middle}${last}Z`
  }
  return new X509Certificate(Buffer.from(raw.toString('latin1').replace(VALIDITY, widen), 'latin1'))
}
