/**
 * The SASL mechanism DIGEST-MD5 (RFC 2831) as ZooKeeper uses it, which is for authentication only.
 * Both sides prove that they know the password without sending it.
 */
import { createHash } from 'node:crypto'
import type { SaslAcceptance } from './sasl-acceptance.ts'
import { saslNotConfigured, saslFailure } from './sasl-error.ts'
import type { SaslLogin } from './sasl-login.ts'

export interface DigestIdentity {
  readonly username: string
  readonly password: string
}

export interface DigestOptions {
  /**
   * The service name in the digest URI, which has the form `<service>/<server>`, as in
   * `zookeeper/zk-sasl-md5`. The `server` field is also used as the realm.
   */
  readonly service: string
  readonly server: string
  readonly randomBytes: (count: number) => Uint8Array
}

const NONCE_BYTES = 30
/** The nonce count. It is always 1, because each nonce is used only once. */
const NONCE_COUNT = '00000001'

type Directives = ReadonlyMap<string, string>

export class DigestMd5Login implements SaslLogin {
  readonly #identity: DigestIdentity
  readonly #options: DigestOptions
  #expected: string | undefined

  constructor(identity: DigestIdentity, options: DigestOptions) {
    this.#identity = identity
    this.#options = options
  }

  async evaluate(challenge?: Uint8Array): Promise<Uint8Array | undefined> {
    // In DIGEST-MD5 the server speaks first, so the client has nothing to send yet. It sends an
    // empty token, to which the server replies with its challenge.
    if (challenge === undefined) return new Uint8Array(0)
    if (challenge.length === 0) throw saslNotConfigured()
    const given = readDirectives(challenge)
    if (this.#expected === undefined) return this.#answer(given)
    if (given.get('rspauth') !== this.#expected) {
      throw saslFailure("DIGEST-MD5: Server's rspauth value does not match what client expects")
    }
    return undefined
  }

  #answer(given: Directives): Uint8Array {
    const nonce = given.get('nonce')
    if (nonce === undefined || given.get('algorithm') !== 'md5-sess') {
      throw saslFailure('DIGEST-MD5: the server sent no challenge')
    }
    if (!(given.get('qop') ?? 'auth').split(/[\s,]+/).includes('auth')) {
      throw saslFailure('DIGEST-MD5: No common protection layer between client and server')
    }
    const { service, server, randomBytes } = this.#options
    const { username, password } = this.#identity
    const fields = {
      username,
      realm: given.get('realm') ?? server,
      nonce,
      cnonce: createNonce(randomBytes),
      uri: `${service}/${server}`,
      authzid: username,
    }
    this.#expected = computeResponseDigest(fields, password, '')
    const response = computeResponseDigest(fields, password, 'AUTHENTICATE')
    const text = [
      'charset=utf-8',
      `username=${quoted(username)}`,
      `realm=${quoted(fields.realm)}`,
      `nonce=${quoted(nonce)}`,
      `nc=${NONCE_COUNT}`,
      `cnonce=${quoted(fields.cnonce)}`,
      `digest-uri=${quoted(fields.uri)}`,
      'maxbuf=65536',
      `response=${response}`,
      'qop=auth',
      `authzid=${quoted(username)}`,
    ]
    return Buffer.from(text.join(','), 'utf8')
  }

  release(): void {}
}

export class DigestMd5Acceptance implements SaslAcceptance {
  readonly #passwords: ReadonlyMap<string, string>
  readonly #options: DigestOptions
  #nonce: string | undefined
  #user: string | undefined

  constructor(passwords: ReadonlyMap<string, string>, options: DigestOptions) {
    this.#passwords = passwords
    this.#options = options
  }

  get user(): string | undefined {
    return this.#user
  }

  async evaluate(token: Uint8Array): Promise<Uint8Array | undefined> {
    if (this.#user !== undefined) throw saslFailure('DIGEST-MD5 authentication already completed')
    if (this.#nonce !== undefined) return this.#verifyResponse(readDirectives(token), this.#nonce)
    if (token.length > 0) throw saslFailure('DIGEST-MD5 must not have an initial response')
    const { server, randomBytes } = this.#options
    this.#nonce = createNonce(randomBytes)
    const asked = `realm=${quoted(server)},nonce=${quoted(this.#nonce)}`
    return Buffer.from(`${asked},charset=utf-8,algorithm=md5-sess`)
  }

  #verifyResponse(given: Directives, nonce: string): Uint8Array {
    const { service, server } = this.#options
    const of = (name: string): string => given.get(name) ?? ''
    const username = of('username')
    const fields = {
      username,
      realm: of('realm'),
      nonce,
      cnonce: of('cnonce'),
      uri: of('digest-uri'),
      authzid: given.get('authzid'),
    }
    const isForUs =
      of('nonce') === nonce &&
      of('nc') === NONCE_COUNT &&
      fields.realm === server &&
      (fields.authzid ?? username) === username &&
      fields.uri.toLowerCase() === `${service}/${server}` &&
      (given.get('qop') ?? 'auth') === 'auth'
    const password = this.#passwords.get(username)
    // Compute the digest for an unknown user too, so that timing does not reveal which users exist.
    const isProven =
      of('response') === computeResponseDigest(fields, password ?? '', 'AUTHENTICATE')
    if (!isForUs || password === undefined || !isProven) {
      throw saslFailure('DIGEST-MD5: digest response format violation. Mismatched response.')
    }
    this.#user = username
    return Buffer.from(`rspauth=${computeResponseDigest(fields, password, '')}`)
  }

  release(): void {}
}

interface DigestFields {
  readonly username: string
  readonly realm: string
  readonly nonce: string
  readonly cnonce: string
  readonly uri: string
  /**
   * The SASL authorization ID, with which a client can ask to act as another user. Baton uses it
   * only to compute the digest, and always logs the client in as `username`.
   */
  readonly authzid: string | undefined
}

/**
 * Computes the digest with which one side proves that it knows the password. `method` is
 * 'AUTHENTICATE' for the client's digest, and an empty string for the server's digest.
 */
export function computeResponseDigest(
  fields: DigestFields,
  password: string,
  method: string,
): string {
  const { username, realm, nonce, cnonce, uri, authzid } = fields
  const secret = md5(
    encodeForDigest(username),
    ':',
    encodeForDigest(realm),
    ':',
    encodeForDigest(password),
  ).digest()
  const more = authzid === undefined ? '' : `:${authzid}`
  const first = md5(secret, `:${nonce}:${cnonce}`, more).digest('hex')
  const second = md5(`${method}:${uri}`).digest('hex')
  return md5([first, nonce, NONCE_COUNT, cnonce, 'auth', second].join(':')).digest('hex')
}

function md5(...parts: readonly (string | Uint8Array)[]): ReturnType<typeof createHash> {
  const hash = createHash('md5')
  for (const part of parts) hash.update(part)
  return hash
}

/** Encodes the text in ISO 8859-1 if possible, otherwise in UTF-8, as RFC 2831 requires. */
function encodeForDigest(text: string): Buffer {
  const latin = Buffer.from(text, 'latin1')
  return latin.toString('latin1') === text ? latin : Buffer.from(text, 'utf8')
}

function createNonce(randomBytes: DigestOptions['randomBytes']): string {
  return Buffer.from(randomBytes(NONCE_BYTES)).toString('base64')
}

function quoted(text: string): string {
  return `"${text.replace(/["\\]/g, '\\$&')}"`
}

const DIRECTIVE = /\s*([a-z-]+)\s*=\s*(?:"((?:[^"\\]|\\[^])*)"|([^\s,"]+))\s*(?:,|$)/y

/** Parses directives of the form `a=b,c="d"`. If a name is repeated, its first value is used. */
function readDirectives(bytes: Uint8Array): Directives {
  const latin = Buffer.from(bytes).toString('latin1')
  const isUtf8 = /charset="?utf-8/i.test(latin)
  const text = isUtf8 ? Buffer.from(bytes).toString('utf8') : latin
  const found = new Map<string, string>()
  const reader = new RegExp(DIRECTIVE)
  while (reader.lastIndex < text.length) {
    const [, name, inQuotes, plain] = reader.exec(text) ?? []
    if (name === undefined) throw saslFailure('DIGEST-MD5: the received token is malformed')
    if (!found.has(name)) found.set(name, inQuotes?.replace(/\\([^])/g, '$1') ?? plain ?? '')
  }
  return found
}
