/**
 * Authenticates requests to a web port in a cluster with Kerberos (Hadoop's
 * `AuthenticationFilter`). A client authenticates once with SPNEGO, and then uses a signed cookie.
 */
import { createHmac } from 'node:crypto'
import { readFile, textAnswer } from '@baton/runtime'
import type { HttpAnswer, HttpCaller, HttpRequest, Runtime, StartHttp } from '@baton/runtime'
import { GssError, keytabPrincipals, LibGssapi, serviceNames } from '@baton/security'
import type { Gssapi } from '@baton/security'
import { isKerberosOn } from '../conf/index.ts'
import type { Configuration } from '../conf/index.ts'
import { authToLocal, shortNameOrNone } from './auth-to-local.ts'
import type { AuthToLocal } from '@baton/security'

const PREFIX = 'hadoop.http.authentication'
const KEYTAB = 'dfs.web.authentication.kerberos.keytab'
/**
 * The keys for the web server's keytab and principal. In each list, the first key that is set is
 * used.
 */
const KEYTABS = [KEYTAB, `${PREFIX}.kerberos.keytab`]
const PRINCIPALS = ['dfs.web.authentication.kerberos.principal', `${PREFIX}.kerberos.principal`]
/** If the web principal is set to this value, every principal in the keytab is accepted. */
const ANY = '*'
const SECRET_FILE = `${PREFIX}.signature.secret.file`
const SECRET_BYTES_MAX = 64 * 1024
const COOKIE = 'hadoop.auth'
const NEGOTIATE = /^Negotiate +([A-Za-z0-9+/=]+)$/i
/**
 * The health check paths, which need no authentication. Load balancers have no Kerberos tickets,
 * and these paths reveal only the health status.
 */
const UNAUTHENTICATED_PATHS = /^\/health\/(?:live|ready|active)(?:\?[^#]*)?$/
const METHODS = ['GET', 'HEAD', 'OPTIONS']
/**
 * The characters allowed in a cookie (RFC 6265), except `&`. Hadoop separates the cookie's fields
 * with `&`, so a user name that contains `&` could inject fields.
 */
const IN_COOKIE = /^[!#-%'-+\--:<-[\]-~]+$/

type WebRuntime = Pick<Runtime, 'clock' | 'disk' | 'random' | 'logger'>

export interface WebLogInOptions {
  readonly conf: Configuration
  readonly runtime: WebRuntime
  /** The host name that replaces `_HOST`. */
  readonly hostName: string
  /** Other host names under which clients may reach the web port. */
  readonly otherNames?: readonly string[]
  /**
   * The kind of daemon that serves the web port. If no keytab or principal is configured for web
   * ports, the server uses the keytab and principal of this kind of daemon.
   */
  readonly part: 'namenode' | 'journalnode'
  /**
   * The configuration key of a boolean setting. If that setting is true, the server accepts the
   * user name in the query parameter `user.name` without authentication, as Hadoop does on a port
   * without SPNEGO. If the setting has no value, see `lacksWebPrincipal`. If `trustKey` is absent,
   * the server never trusts that parameter.
   */
  readonly trustKey?: string
  /**
   * Is called if the server accepts `user.name` although that setting has no value. The server must
   * then judge such callers by `claimedFrom`.
   */
  readonly onUnprotected?: () => void
}

/** True if the configuration makes Hadoop's own web ports require SPNEGO. */
export function asksForWebTicket(conf: Configuration): boolean {
  const type = conf.getTrimmed(`${PREFIX}.type`) ?? ''
  return isKerberosOn(conf) && !/^(?:simple)?$/i.test(type)
}

/** Wraps an HTTP server so that it requires authentication. Rejects with `ConfigurationError`. */
export async function guardHttp(start: StartHttp, options: WebLogInOptions): Promise<StartHttp> {
  const guard = await openWebLogIn(options)
  return (address, answer) =>
    start(
      address,
      async (target, request) => {
        if (UNAUTHENTICATED_PATHS.test(target)) return answer(target, request)
        const found = await guard.identify(target, request)
        if ('status' in found) return found
        const known = { ...request, ...(found.caller && { caller: found.caller }) }
        const isOptions = request.method === 'OPTIONS'
        const own = isOptions ? textAnswer(200, '') : await answer(target, known)
        return { ...own, headers: { ...own.headers, ...found.headers } }
      },
      METHODS,
    )
}

/** Creates the authenticator for a web port. Rejects with `ConfigurationError`. */
export async function openWebLogIn(options: WebLogInOptions): Promise<WebLogIn> {
  const { conf, runtime } = options
  const gssapi = await LibGssapi.load()
  const identity = await withRealmOfKey(gssapi, readWebIdentity(options))
  const trustsUserName = await decideTrust(identity, options)
  if (!trustsUserName) await checkIdentity(gssapi, identity, options)
  const secret = await loadCookieSecret(conf, runtime)
  const names = authToLocal(conf, gssapi)
  const lifeMs = conf.getInt(`${PREFIX}.token.validity`, 36_000) * 1_000
  return new WebLogIn({ runtime, trustsUserName, identity, gssapi, names, secret, lifeMs })
}

interface WebIdentity {
  readonly keytab: string | undefined
  /**
   * The web server's principal. If undefined, a ticket for any principal in the keytab is accepted.
   */
  readonly principal: string | undefined
}

function firstValue(conf: Configuration, keys: readonly string[]): string | undefined {
  return keys.map(key => conf.getTrimmed(key) ?? '').find(value => value !== '')
}

/** Returns the principal of a web port as the site files have it, perhaps with `_HOST`. */
export function configuredWebPrincipal(
  conf: Configuration,
  part: WebLogInOptions['part'],
): string | undefined {
  return firstValue(conf, [...PRINCIPALS, `dfs.${part}.kerberos.internal.spnego.principal`])
}

function readWebIdentity({ conf, hostName, part }: WebLogInOptions): WebIdentity {
  const principal = configuredWebPrincipal(conf, part) ?? 'HTTP/_HOST'
  const named = principal.replace('/_HOST', `/${hostName.toLowerCase()}`)
  const keytab = firstValue(conf, [...KEYTABS, `dfs.${part}.keytab.file`])
  return { keytab, principal: principal === ANY ? undefined : named }
}

/** Completes a principal without a realm, if the keytab has its key only outside the default realm. */
async function withRealmOfKey(gssapi: Gssapi, identity: WebIdentity): Promise<WebIdentity> {
  const { keytab, principal } = identity
  if (keytab === undefined || principal === undefined || principal.includes('@')) return identity
  const keys = await keytabPrincipals(keytab)
  const found = [serviceNames(gssapi, principal)].flat().filter(name => keys.includes(name))
  return found.length === 1 ? { keytab, principal: found[0] } : identity
}

const TOKEN_KEYS =
  'That log contains the master keys of delegation tokens, with which a reader can act as other users'

async function decideTrust(identity: WebIdentity, options: WebLogInOptions): Promise<boolean> {
  const { conf, hostName, trustKey } = options
  if (trustKey === undefined) return false
  if (conf.getTrimmed(trustKey)) return conf.getBoolean(trustKey, false)
  if (asksForWebTicket(conf) || !(await lacksWebPrincipal(identity, options))) return false
  conf.warn(
    trustKey,
    `the web port has no key for HTTP/${hostName.toLowerCase()}, so it trusts ?user.name= from the hosts of NameNodes and JournalNodes, and ` +
      `every user of those hosts can read the edit log. ${TOKEN_KEYS}. Add that principal to ${KEYTAB}`,
  )
  options.onUnprotected?.()
  return true
}

/**
 * True if the keytab shows that the site has no `HTTP/` principals, or one for the whole cluster. A
 * client asks the KDC for `HTTP/` and the host in its URL, so the NameNodes of such a site could not
 * download edits if the port demanded a ticket.
 *
 * A fault must not open the port. So an unreadable keytab shows nothing, and names are compared
 * without their domain, which this host may not learn while the name servers are down.
 */
async function lacksWebPrincipal(
  { keytab, principal }: WebIdentity,
  { hostName, otherNames = [] }: WebLogInOptions,
): Promise<boolean> {
  const principals = keytab === undefined ? [] : await keytabPrincipals(keytab)
  const ofWeb = principals.filter(name => name.startsWith('HTTP/'))
  if (ofWeb.length === 0) return principals.length > 0
  const withoutDomain = (name: string): string => name.replace(/[.@].*/, '').toLowerCase()
  const own = new Set([hostName, ...otherNames].map(host => withoutDomain(`HTTP/${host}`)))
  const isConfigured = (name: string): boolean =>
    principal !== undefined && (name === principal || name.startsWith(`${principal}@`))
  return ofWeb.some(isConfigured) && !ofWeb.some(name => own.has(withoutDomain(name)))
}

/**
 * Checks at startup that the keytab has a key for the web server's principal. Without that key, the
 * server would reject every request, and NameNodes could not download edits from it.
 */
async function checkIdentity(
  gssapi: Gssapi,
  { keytab = '', principal }: WebIdentity,
  { conf, trustKey }: WebLogInOptions,
): Promise<void> {
  try {
    await gssapi.checkKeytab(keytab, principal)
  } catch (error) {
    if (!(error instanceof GssError)) throw error
    const what =
      `with Kerberos on, the web port requires SPNEGO, but ${error.message}. Set this key to ` +
      'the keytab that contains the HTTP/ principal'
    const otherwise =
      '. Alternatively, to trust ?user.name= as Hadoop does without SPNEGO, set ' +
      `${trustKey}=true. Everybody can then read the edit log. ${TOKEN_KEYS}`
    throw conf.problem(KEYTAB, trustKey === undefined ? what : what + otherwise)
  }
}

async function loadCookieSecret(
  conf: Configuration,
  { disk, random }: WebRuntime,
): Promise<Uint8Array> {
  const file = conf.getPath(SECRET_FILE)
  if (file === undefined) return random.bytes(32)
  const secret = await readFile(disk, file, SECRET_BYTES_MAX)
  if (secret !== undefined && secret.length > 0) return secret
  throw conf.problem(SECRET_FILE, 'the file does not exist or is empty')
}

interface Identified {
  /** The caller, or undefined for an anonymous request. */
  readonly caller: HttpCaller | undefined
  readonly headers: Readonly<Record<string, string>>
}

interface OwnOptions {
  readonly runtime: WebRuntime
  readonly trustsUserName: boolean
  readonly gssapi: Gssapi
  readonly identity: WebIdentity
  readonly names: AuthToLocal
  readonly secret: Uint8Array
  readonly lifeMs: number
}

export class WebLogIn {
  readonly #options: OwnOptions

  constructor(options: OwnOptions) {
    this.#options = options
  }

  async identify(target: string, request: HttpRequest): Promise<Identified | HttpAnswer> {
    const caller = this.#fromCookie(request)
    if (caller !== undefined) return { caller, headers: {} }
    const [, token] = NEGOTIATE.exec(request.header('authorization') ?? '') ?? []
    if (token !== undefined) return this.#onTicket(token, request)
    if (!this.#options.trustsUserName) return challenge()
    const [, name = ''] = /[?&]user\.name=([^&#]*)/.exec(target) ?? []
    return name === '' ? { caller: undefined, headers: {} } : this.#onName(decode(name), request)
  }

  async #onTicket(token: string, request: HttpRequest): Promise<Identified | HttpAnswer> {
    const { gssapi, identity, runtime } = this.#options
    const context = gssapi.accept(identity.keytab, identity.principal, 'spnego')
    try {
      const answer = await context.step(Buffer.from(token, 'base64'))
      const proof = answer.length === 0 ? '' : ` ${Buffer.from(answer).toString('base64')}`
      if (!context.isEstablished) return challenge(proof)
      const principal = context.initiator
      const caller = { principal, user: this.#options.names.shortName(principal) }
      const cookie = this.#cookie(caller, 'kerberos', request)
      return { caller, headers: { 'WWW-Authenticate': `Negotiate${proof}`, ...cookie } }
    } catch (error) {
      if (!(error instanceof GssError) && !(error instanceof RangeError)) throw error
      // An unauthenticated client should not learn why its login failed. Write the reason to the
      // log, and send the client only a generic error.
      runtime.logger.warn(
        { error: error.message },
        `a login with Kerberos at the web port was refused: ${error.message}`,
      )
      return textAnswer(403, 'the ticket was refused\n')
    } finally {
      context.release()
    }
  }

  #onName(name: string, request: HttpRequest): Identified {
    const [user = ''] = name.split(/[/@]/)
    const mapped = shortNameOrNone(this.#options.names, name)
    const caller = { principal: name, user: mapped ?? user, ...claimOf(request) }
    return { caller, headers: this.#cookie(caller, 'simple', request) }
  }

  /**
   * Creates the signed authentication cookie. It has Hadoop's format, so every daemon that has the
   * same signature secret accepts it. If the caller's name contains a character that is not allowed
   * in a cookie, no cookie is created, and the caller must authenticate on each request.
   */
  #cookie(
    { user, principal }: HttpCaller,
    type: 'kerberos' | 'simple',
    { isSecured }: HttpRequest,
  ): Readonly<Record<string, string>> {
    if (![user, principal].every(name => IN_COOKIE.test(name))) return {}
    const { runtime, lifeMs } = this.#options
    const endsMs = Math.round(runtime.clock.wallTime()) + lifeMs
    const text = `u=${user}&p=${principal}&t=${type}&e=${endsMs}`
    const secure = isSecured === true ? ' Secure;' : ''
    return { 'Set-Cookie': `${COOKIE}="${text}&s=${this.#sign(text)}"; Path=/;${secure} HttpOnly` }
  }

  #fromCookie(request: HttpRequest): HttpCaller | undefined {
    const header = request.header('cookie') ?? ''
    const [, text = '', signature = ''] =
      /(?:^|;\s*)hadoop\.auth="?([^";]*)&s=([^";&]+)"?/.exec(header) ?? []
    // A string comparison stops at the first difference, so its duration could reveal the expected
    // signature to an attacker. To prevent that, compare the HMACs of the two signatures instead of
    // the signatures themselves.
    if (text === '' || this.#sign(signature) !== this.#sign(this.#sign(text))) return undefined
    const fields = new Map(text.split('&').map(field => [field[0], field.slice(2)]))
    const { runtime, trustsUserName } = this.#options
    if (!(Number(fields.get('e')) > runtime.clock.wallTime())) return undefined
    const caller = { user: fields.get('u') ?? '', principal: fields.get('p') ?? '' }
    if (fields.get('t') === 'kerberos') return caller
    return trustsUserName ? { ...caller, ...claimOf(request) } : undefined
  }

  #sign(text: string): string {
    return createHmac('sha256', this.#options.secret).update(text).digest('base64')
  }
}

function claimOf({ remote = '' }: HttpRequest): Pick<HttpCaller, 'claimedFrom'> {
  return { claimedFrom: remote }
}

function challenge(proof = ''): HttpAnswer {
  const answer = textAnswer(401, 'Authentication required\n')
  const asked = {
    'WWW-Authenticate': `Negotiate${proof}`,
    'Set-Cookie': `${COOKIE}=; Path=/; HttpOnly`,
  }
  return { ...answer, headers: { ...answer.headers, ...asked } }
}

function decode(text: string): string {
  try {
    return decodeURIComponent(text)
  } catch {
    return text
  }
}
