/**
 * The Kerberos login of a Hadoop RPC client. The state machine `SaslClient` decides each step, and
 * this file computes the tokens and does the network I/O. Requests to the KDC run on another
 * thread, so that they do not block the event loop.
 */
import { assert, CoreRunner, formatAddress, messageOf, unreachable } from '@baton/runtime'
import { findAddresses, isLoopback, isReplacedInTime, preferredIp } from '@baton/runtime'
import { TICKETS_PER_LOGIN_MAX } from '@baton/runtime'
import type { Connection, GetWebTicket, HttpAccess, Runtime } from '@baton/runtime'
import { COMMON_KEYS, type Configuration } from '../conf/index.ts'
import { canonicalHostName, httpPolicy, isKerberosOn, openWebClientTls } from '../conf/index.ts'
import { FrameCutter } from '../ipc/frame-cutter.ts'
import { ipcError, RemoteException } from '../ipc/ipc-error.ts'
import type { LoggedIn, LogIn, LogInOptions } from '../ipc/log-in.ts'
import { AUTH_SASL, GSS_REFUSED } from '../ipc/rpc-constants.ts'
import { decodeSaslAnswer, encodeConnectionHeader, encodeSaslMessage } from '../ipc/rpc-messages.ts'
import type { SaslMessage } from '../ipc/rpc-messages.ts'
import { GssapiMechanism, GssError, type Protection } from '@baton/security'
import type { Gssapi, InitiatorCredential, Rejection, SecurityContext } from '@baton/security'
import { LibGssapi, serviceNames } from '@baton/security'
import { rpcProtections } from './rpc-protections.ts'
import { NoTicketError, SaslClient } from './sasl-client.ts'
import type { SaslEffect, SaslInput } from './sasl-client.ts'
import { CLIENT_SIDE, SaslConnection } from './sasl-connection.ts'
import { SaslError } from '@baton/security'
import { serverPrincipals } from './server-principal.ts'
import { webTickets } from './web-ticket.ts'

/**
 * The timeout for the whole login, including KDC requests. It equals the default connect timeout.
 */
const TIMEOUT_MS = 20_000
/** Limits the first lookup of the host in the client's principal. It may be no host, as in `joe/admin`. */
const OWN_LOOKUP_MS = 1_500
/** A server that closes the connection has probably died, which must not wait long for a KDC. */
const AFTER_CLOSE_MS = 2_000

interface KerberosOptions {
  readonly runtime: Pick<Runtime, 'clock' | 'network'>
  readonly conf: Configuration
  readonly gssapi: Gssapi
  readonly credential: InitiatorCredential
  /**
   * True if each answer of the server must come within the limit of the request, as it must without
   * Kerberos. A daemon waits for the whole `TIMEOUT_MS`, so that its next request finds a connection.
   */
  readonly isForCommand?: boolean
}

/**
 * Returns the login function for the RPC clients of a command, or undefined if Kerberos is off.
 * Rejects with a `GssError` if this host cannot use Kerberos, and with a `ConfigurationError` if
 * `hadoop.rpc.protection` is invalid.
 */
export async function openKerberosLogIn(
  options: Omit<KerberosOptions, 'gssapi'>,
): Promise<LogIn | undefined> {
  if (!isKerberosOn(options.conf)) return undefined
  const gssapi = await LibGssapi.load()
  if (options.credential === 'ticketCache') gssapi.hurry()
  return kerberosLogIn({ ...options, gssapi, isForCommand: true })
}

/**
 * Returns a function that creates SPNEGO tokens for HTTP requests, or undefined if Kerberos is off.
 */
export async function openWebTickets(
  options: Omit<KerberosOptions, 'gssapi'>,
): Promise<GetWebTicket | undefined> {
  if (!isKerberosOn(options.conf)) return undefined
  const { conf, runtime, credential } = options
  return webTickets({ conf, gssapi: await LibGssapi.load(), credential, network: runtime.network })
}

/**
 * Returns the settings with which an HTTP client can reach the web ports of the cluster's daemons.
 * The client uses HTTPS if plain HTTP is disabled, and SPNEGO if Kerberos is on. Rejects with a
 * `ConfigurationError` if a key store cannot be used.
 */
export async function openWebAccess({
  conf,
  runtime,
  credential,
}: Omit<KerberosOptions, 'gssapi' | 'runtime'> & {
  readonly runtime: Runtime
}): Promise<HttpAccess> {
  const { clock, network } = runtime
  const httpsNetwork = httpPolicy(conf).http
    ? undefined
    : network.secured(await openWebClientTls(conf, runtime))
  const ticketFor = await openWebTickets({ conf, runtime, credential })
  const { userName } = conf
  const simpleLogin = userName ? { userName, demandedBy: new Set<string>() } : undefined
  return { clock, network, httpsNetwork, ticketFor, simpleLogin }
}

export function kerberosLogIn(options: KerberosOptions): LogIn {
  const accepted = rpcProtections(options.conf)
  const logIn: LogIn = (link, each) => logInOrRepeat(link, { ...options, ...each, accepted })
  if (options.conf.read(COMMON_KEYS.bindsWildcard)) return logIn
  return Object.assign(logIn, { sourceAddress: () => sourceAddress(options) })
}

/**
 * Returns the address of the host in the client's principal, if it belongs to this host (Hadoop 3.5
 * `Client.setupConnection`). A JournalNode derives the principal that it admits from the caller's
 * address, and on a host with several addresses the kernel might choose another one.
 */
async function sourceAddress({
  runtime,
  gssapi,
  credential,
}: KerberosOptions): Promise<string | undefined> {
  const principal =
    credential === 'ticketCache' ? await gssapi.userPrincipal() : credential.principal
  const host = /^[^/@]+\/([^/@]+)@/.exec(principal ?? '')?.[1]
  if (host === undefined) return undefined
  const ip = preferredIp(await findAddresses(runtime, host, OWN_LOOKUP_MS))
  // No other host could be reached from a loopback address.
  return ip !== undefined && !isLoopback(ip) && runtime.network.isOwnAddress(ip) ? ip : undefined
}

type Options = KerberosOptions & LogInOptions & { readonly accepted: readonly Protection[] }

/** Logs in. If the server rejects the ticket, the login is repeated with another ticket. */
async function logInOrRepeat(link: Connection, options: Options): Promise<LoggedIn> {
  const { runtime, requestLimitMs, reconnect, signal } = options
  const { clock } = runtime
  const endMs = clock.now() + Math.min(requestLimitMs || TIMEOUT_MS, TIMEOUT_MS)
  const leftMs = (): number => Math.max(1, Math.round(endMs - clock.now()))
  let attempt = new KerberosLogIn(link, options)
  for (let count = 1; ; count++) {
    try {
      return await attempt.run()
    } catch (error) {
      if (attempt.replacement === undefined || reconnect === undefined) throw error
      if (count === TICKETS_PER_LOGIN_MAX) throw error
      const limitMs = error instanceof RemoteException ? Infinity : AFTER_CLOSE_MS
      const wait = { leftMs: Math.min(leftMs(), limitMs), signal }
      const isReplaced = await isReplacedInTime(clock, attempt.replacement, wait)
      if (signal.aborted) throw ipcError('aborted', link.remote, 'the login was aborted')
      if (!isReplaced) throw error
      const next = await reconnect(leftMs())
      attempt = new KerberosLogIn(next, { ...options, requestLimitMs: leftMs() })
    }
  }
}

interface Settle {
  readonly resolve: (found: LoggedIn) => void
  readonly reject: (error: Error) => void
}

class KerberosLogIn {
  /** The result of `SentTicket.replace`, if the server has rejected the ticket. */
  replacement: Promise<boolean> | undefined
  readonly #link: Connection
  readonly #options: Options
  readonly #frames: FrameCutter
  readonly #run: CoreRunner<SaslInput, SaslEffect>
  #context: SecurityContext | undefined
  #mechanism: GssapiMechanism | undefined
  #hasGreeted = false
  #settle: Settle | undefined
  readonly #onAbort = (): void => this.#fail(this.#error('aborted', 'the login was aborted'))

  constructor(link: Connection, options: Options) {
    this.#link = link
    this.#options = options
    this.#frames = new FrameCutter(options)
    const { clock } = options.runtime
    const adviceWithoutTicket = options.credential === 'ticketCache' ? '; get one with kinit' : ''
    const answerMs = (options.isForCommand && options.requestLimitMs) || Infinity
    this.#run = new CoreRunner({
      core: new SaslClient({ timeoutMs: TIMEOUT_MS, answerMs, adviceWithoutTicket }),
      clock,
      carryOut: effect => this.#carryOut(effect),
      wake: () => this.#run.step({ kind: 'wake' }),
    })
  }

  run(): Promise<LoggedIn> {
    return new Promise((resolve, reject) => {
      this.#settle = { resolve, reject }
      this.#link.onClose = () =>
        this.#fail(this.#error('closed', 'the connection ended during the login'), 'closed')
      this.#link.onData = bytes => this.#onData(bytes)
      this.#options.signal.addEventListener('abort', this.#onAbort, { once: true })
      this.#run.step({ kind: 'begin' })
    })
  }

  #onData(bytes: Uint8Array): void {
    this.#frames.push(bytes)
    try {
      for (let frame = this.#frames.next(); frame !== undefined; frame = this.#frames.next()) {
        const message = decodeSaslAnswer(frame)
        if (message === undefined) throw new RangeError('Non-SASL response during negotiation')
        this.#run.step({ kind: 'received', message })
      }
    } catch (cause) {
      if (cause instanceof RemoteException) this.#fail(this.#explainServerError(cause), 'refused')
      else this.#fail(this.#error('protocol', `SASL authentication failed: ${messageOf(cause)}`))
    }
  }

  #carryOut(effect: SaslEffect): void {
    switch (effect.kind) {
      case 'send':
        return this.#send(effect.message)
      case 'initiate':
        return this.#evaluate(this.#initiate(effect.service))
      case 'evaluate':
        return this.#evaluate(this.#mechanism?.evaluate(effect.challenge))
      case 'succeed':
        return this.#succeed()
      case 'fail':
        return this.#fail(this.#toLoginError(effect))
      default:
        return unreachable(effect)
    }
  }

  #send(message: SaslMessage): void {
    const bytes = encodeSaslMessage(message, this.#options.callerContext)
    if (this.#hasGreeted) return void this.#link.send(bytes)
    this.#hasGreeted = true
    this.#link.send(new Uint8Array([...encodeConnectionHeader(AUTH_SASL), ...bytes]))
  }

  async #initiate(advertised: string): Promise<Uint8Array> {
    const { runtime, conf, protocol, gssapi, credential, accepted } = this.#options
    const hostName = await canonicalHostName(this.#link.remote.host, runtime.network)
    const withRealm = [serviceNames(gssapi, advertised)].flat().map(name => gssapi.principal(name))
    const principals = serverPrincipals(conf, protocol, { advertised, withRealm, hostName })
    if (this.#settle === undefined) return new Uint8Array(0) // the login has already ended
    this.#context = gssapi.initiate(principals, credential)
    this.#mechanism = new GssapiMechanism(this.#context, accepted)
    return this.#limited(this.#mechanism.evaluate()).catch((error: unknown) => {
      if (!(error instanceof GssError) || error.lacksCredential) throw error
      const what = `${error.message} (while requesting a ticket for ${principals.join(' or ')})`
      throw new GssError(what, false, error.isKdcSilent)
    })
  }

  /** Gives up the first token at the request's limit, unless it is late only because this host is busy. */
  #limited(token: Promise<Uint8Array>): Promise<Uint8Array> {
    const { runtime, requestLimitMs = TIMEOUT_MS } = this.#options
    if (requestLimitMs <= 0 || requestLimitMs >= TIMEOUT_MS) return token
    return new Promise((resolve, reject) => {
      const text = `no answer from the KDC (see krb5.conf) within ${requestLimitMs} ms`
      const cancel = runtime.clock.after(requestLimitMs, () => {
        if (this.#context?.waitsForKdc === true) reject(new GssError(text, false, true))
      })
      void token.then(resolve, reject).finally(cancel)
    })
  }

  #evaluate(answer: Promise<Uint8Array> | undefined): void {
    answer?.then(
      token => {
        const isComplete = this.#mechanism?.protection !== undefined
        this.#run.step({ kind: 'evaluated', token, isComplete })
      },
      (error: Error) => this.#run.step({ kind: 'failed', error }),
    )
  }

  #succeed(): void {
    const context = this.#context
    const protection = this.#mechanism?.protection
    assert(
      context !== undefined && protection !== undefined,
      'the SASL mechanism must have completed before a login succeeds',
    )
    if (this.#frames.heldBytes > 0) {
      return this.#fail(this.#error('protocol', 'the server sent unexpected data after the login'))
    }
    const user = context.initiator
    const settle = this.#end()
    if (protection === 'authentication') {
      context.release()
      settle?.resolve({ link: this.#link, user })
      return
    }
    const { frameBytesMax } = this.#options
    const protectedBy = { encrypted: protection === 'privacy', frameBytesMax, side: CLIENT_SIDE }
    settle?.resolve({ link: new SaslConnection(this.#link, context, protectedBy), user })
  }

  #fail(error: Error, rejection?: Rejection): void {
    const settle = this.#end()
    if (settle === undefined) return
    if (rejection !== undefined) this.replacement = this.#context?.sentTicket?.replace(rejection)
    this.#context?.release()
    this.#link.destroy(error.message)
    settle.reject(error)
  }

  #end(): Settle | undefined {
    const settle = this.#settle
    this.#settle = undefined
    this.#run.close()
    this.#options.signal.removeEventListener('abort', this.#onAbort)
    return settle
  }

  #toLoginError({ error, silent }: Extract<SaslEffect, { kind: 'fail' }>): Error {
    if (!(error instanceof SaslError)) return error
    if (silent === 'server') {
      // A command gets the same error as without Kerberos, after which it does not connect again.
      return this.#error(this.#options.isForCommand ? 'timeout' : 'connectTimeout', error.message)
    }
    const what = `${error.className}: ${error.message}`
    return ipcError('login', this.#link.remote, what, {
      lacksTicket: error instanceof NoTicketError,
      isKdcSilent: silent === 'kdc',
    })
  }

  /**
   * A Hadoop server that rejects a Kerberos ticket does not tell the client why. For such an error,
   * this method returns a copy that advises the operator what to check. It returns any other error
   * unchanged.
   */
  #explainServerError(refusal: RemoteException): RemoteException {
    const { className, shortMessage, errorDetail, fatal } = refusal
    if (shortMessage !== GSS_REFUSED) return refusal
    const what =
      `${shortMessage}: ${formatAddress(this.#link.remote)} rejected the ticket; see its log for the reason. ` +
      'Check the clocks of both hosts, and that the keytab of the server is current.'
    return new RemoteException(className, what, { errorDetail, fatal })
  }

  #error(code: Parameters<typeof ipcError>[0], what: string): Error {
    return ipcError(code, this.#link.remote, what)
  }
}
