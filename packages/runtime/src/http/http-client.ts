/**
 * An HTTP client, by default with one request per connection. It uses `Network`, so it also
 * works in simulations. The connection is paused while the caller is slow to read the body.
 */
import { formatAddress, type Address } from '../network/address.ts'
import type { Clock } from '../time/clock.ts'
import { CutOffError, HttpError } from './http-error.ts'
import { IdleConnections } from './idle-connections.ts'
import { NetworkError, type Connection, type Network } from '../network/network.ts'
import { HttpExchange, type OutgoingRequest } from '../node/http/http-exchange.ts'
import { isReplacedInTime, TICKETS_PER_LOGIN_MAX } from '../security/ticket-wait.ts'

export { HttpError, IdleConnections }

/** The parts of the runtime and the credentials that HTTP requests need. */
export interface HttpAccess {
  readonly clock: Pick<Clock, 'after' | 'now'>
  readonly network: Pick<Network, 'connect'>
  /**
   * The TLS-enabled network that is used for https URLs. If it is undefined, requests for https
   * URLs fail.
   */
  readonly httpsNetwork?: Pick<Network, 'connect'> | undefined
  /**
   * Returns the credentials, such as a Kerberos ticket, for requests to a host. If this function is
   * undefined, a request has credentials only if its URL contains `user:password@`.
   */
  readonly ticketFor?: GetWebTicket | undefined
  /** If this is set, a server that demands Hadoop's simple login gets it. */
  readonly simpleLogin?: SimpleLogin | undefined
  /** If this is set, GET requests reuse connections. */
  readonly idleConnections?: IdleConnections | undefined
}

/**
 * The name for a web port that admits no anonymous user (Hadoop `PseudoAuthenticationHandler`). Other
 * ports get no name, because a site may have granted its rights to the anonymous user.
 */
export interface SimpleLogin {
  readonly userName: string
  /** The origins that have demanded the name. They get it with every further request. */
  readonly demandedBy: Set<string>
}

/** The credentials of a request. */
export interface WebTicket {
  /** The value of the `Authorization` header. Absent if no Kerberos ticket could be obtained. */
  readonly authorization?: string
  /** The ticket in `authorization`, as `SentTicket` of the package `security` describes it. */
  readonly sentTicket?: { replace(rejection: 'refused' | 'closed'): Promise<boolean> } | undefined
  /** If no Kerberos ticket could be obtained, this is the reason. */
  readonly problem?: string
  /**
   * The user name to send in the query parameter `user.name`. With Hadoop's simple authentication,
   * this parameter identifies the user, and no Kerberos ticket is needed.
   */
  readonly userName?: string | undefined
}

/**
 * If `isDemanded` is false, the server has not asked for a ticket yet, so the function may return
 * neither a ticket nor a problem. `signal` aborts when the request no longer waits for the ticket.
 */
export type GetWebTicket = (
  host: string,
  options?: { readonly isDemanded?: boolean; readonly signal?: AbortSignal },
) => Promise<WebTicket>

export interface HttpQuestion {
  readonly method?: 'GET' | 'HEAD' | 'POST' | 'PUT' | 'DELETE'
  /** The request body, which is sent as JSON. */
  readonly json?: object
  /** The media type of the answer. By default, any type is accepted. */
  readonly accept?: string
  /**
   * By default, a request has no `User-Agent`. Hadoop's `AltKerberosAuthenticationHandler` takes an
   * unknown one for a browser, and then accepts no Kerberos ticket.
   */
  readonly userAgent?: string
  /**
   * The timeouts of the request, of which at least one must be set. `withinMs` limits the duration
   * of the whole request. `silenceMs` limits how long the client waits without receiving any data.
   */
  readonly withinMs?: number
  readonly silenceMs?: number
  /** Limits the connection attempt with its TLS handshake. Default: 10,000 ms. */
  readonly connectMs?: number | undefined
  /** See `ConnectOptions`. */
  readonly onReached?: (() => void) | undefined
  readonly signal?: AbortSignal
}

export interface HttpHead {
  readonly status: number
  /** The status with its phrase: `404 Not Found`. */
  readonly statusText: string
  readonly header: (name: string) => string | undefined
  /** The reason why the request was sent without a Kerberos ticket. */
  readonly ticketProblem: string | undefined
}

export interface HttpReply extends HttpHead {
  /**
   * The response body as a stream, which can be read only once. Reading rejects with an `HttpError`
   * if the body is incomplete.
   */
  readonly body: AsyncIterable<Uint8Array>
}

const CONNECT_TIMEOUT_MS = 10_000
const PORTS: Readonly<Record<string, number>> = { 'http:': 80, 'https:': 443 }

/**
 * Sends a request, passes the response to `read`, and ends the exchange when `read` finishes.
 * If the server refuses the Kerberos ticket, the request is repeated with another ticket.
 * Rejects with an `HttpError` or with the error of `read`.
 */
export async function requestHttp<T>(
  access: HttpAccess,
  url: string,
  question: HttpQuestion,
  read: (reply: HttpReply) => Promise<T>,
): Promise<T> {
  const { clock, simpleLogin } = access
  const { origin, address, target, network, login } = parseTarget(access, url)
  const { withinMs, signal } = question
  const endMs = clock.now() + (withinMs ?? Infinity)
  const leftMs = (): number => Math.max(0, Math.round(endMs - clock.now()))
  let refusalCount = 0
  // Only a GET may be repeated if the server has closed an idle connection just before it arrived.
  let idle = (question.method ?? 'GET') === 'GET' ? access.idleConnections : undefined
  for (let isDemanded = false; ;) {
    const limitMs = Math.min(leftMs(), question.silenceMs ?? Infinity)
    const wait = { isDemanded, limitMs, signal }
    const named = simpleLogin?.demandedBy.has(origin) && { userName: simpleLogin.userName }
    const ticket = { ...login, ...named, ...(await getTicket(access, address.host, wait)) }
    const timeoutMs = Math.min(leftMs(), question.connectMs ?? CONNECT_TIMEOUT_MS)
    const reused = idle?.take(origin)
    const connection = reused ?? (await connect(network, address, timeoutMs, question))
    const exchange = new HttpExchange(clock, connection, question)
    const onLimit = (): void => exchange.stop(`no complete response within ${withinMs} ms`)
    const cancelLimit = withinMs === undefined ? undefined : clock.after(leftMs(), onLimit)
    try {
      exchange.send(buildRequest(address, target, question, ticket, idle !== undefined))
      if (reused !== undefined && (await isCutOff(exchange))) {
        idle = undefined
        continue
      }
      const head = await readHead(exchange, ticket)
      if (simpleLogin !== undefined && !named && demandsName(head)) {
        simpleLogin.demandedBy.add(origin)
        continue
      }
      const hasAsked = isDemanded || (ticket.authorization ?? ticket.problem) !== undefined
      isDemanded = true
      if (access.ticketFor !== undefined && !hasAsked && demandsTicket(head)) continue
      const replacement = refusesTicket(head) ? ticket.sentTicket?.replace('refused') : undefined
      if (replacement !== undefined && ++refusalCount < TICKETS_PER_LOGIN_MAX) {
        const limits = { leftMs: Math.min(leftMs(), limitMs), signal }
        if (await isReplacedInTime(clock, replacement, limits)) continue
      }
      return await read({ ...head, body: exchange.body() })
    } finally {
      cancelLimit?.()
      exchange.close(idle?.keep.bind(idle, origin))
    }
  }
}

async function connect(
  network: Endpoint['network'],
  address: Address,
  timeoutMs: number,
  { onReached, signal }: HttpQuestion,
): Promise<Connection> {
  try {
    return await network.connect(address, { timeoutMs, onReached, ...(signal && { signal }) })
  } catch (error) {
    if (error instanceof NetworkError) throw new HttpError(error.message, error)
    throw error
  }
}

/** True if the connection closes before a response arrives. Rejects with any other `HttpError`. */
async function isCutOff(exchange: HttpExchange): Promise<boolean> {
  try {
    await exchange.response()
    return false
  } catch (error) {
    if (error instanceof CutOffError) return true
    throw error
  }
}

async function readHead(exchange: HttpExchange, ticket: WebTicket): Promise<HttpHead> {
  try {
    const { statusCode: status = 0, statusMessage, headersDistinct } = await exchange.response()
    return {
      status,
      statusText: `${status} ${statusMessage}`.trim(),
      header: name => headersDistinct[name.toLowerCase()]?.at(-1),
      ticketProblem: ticket.problem,
    }
  } catch (error) {
    // The server may have carried the request out, so the new ticket serves only the next request.
    if (error instanceof CutOffError) void ticket.sentTicket?.replace('closed')
    throw error
  }
}

/**
 * Hadoop's `AuthenticationFilter` answers a bad ticket with 403. A caller who has logged in and
 * lacks a right gets that status too, but with the server's last token.
 */
function refusesTicket(head: HttpHead): boolean {
  const hasToken = /^Negotiate +\S/i.test(head.header('www-authenticate') ?? '')
  return demandsTicket(head) || (head.status === 403 && !hasToken)
}

function demandsTicket({ status, header }: HttpHead): boolean {
  return status === 401 && /^Negotiate\b/i.test(header('www-authenticate') ?? '')
}

function demandsName({ status, header }: HttpHead): boolean {
  return status === 401 && header('www-authenticate') === 'PseudoAuth'
}

interface TicketWait {
  readonly isDemanded: boolean
  readonly limitMs: number
  readonly signal: AbortSignal | undefined
}

/** Gets the credentials of a request. The wait for a KDC ends with the request's limit or signal. */
async function getTicket(
  { clock, ticketFor }: HttpAccess,
  host: string,
  { isDemanded, limitMs, signal }: TicketWait,
): Promise<WebTicket | undefined> {
  if (ticketFor === undefined) return undefined
  const ended = new AbortController()
  try {
    return await new Promise((resolve, reject) => {
      const text = `no Kerberos ticket for HTTP/${host} within ${limitMs} ms: no answer from the KDC (see krb5.conf)`
      const onAbort = (): void => reject(new HttpError(String(signal?.reason ?? 'given up')))
      if (signal?.aborted === true) return onAbort()
      signal?.addEventListener('abort', onAbort, { signal: ended.signal })
      if (limitMs !== Infinity) {
        ended.signal.onabort = clock.after(limitMs, () => reject(new HttpError(text)))
      }
      ticketFor(host, { isDemanded, signal: ended.signal }).then(resolve, reject)
    })
  } finally {
    ended.abort()
  }
}

/** Sends a request and returns the response with its body as text. Rejects with an `HttpError`. */
export function askHttp(
  access: HttpAccess,
  url: string,
  question: HttpQuestion & { readonly withinMs: number; readonly bytesMax: number },
): Promise<HttpHead & { readonly text: string }> {
  return requestHttp(access, url, question, async ({ body, ...head }) => {
    return { ...head, text: await readHttpText(body, question.bytesMax) }
  })
}

/** Reads a response body as text. Rejects with an `HttpError`. */
export async function readHttpText(
  body: AsyncIterable<Uint8Array>,
  bytesMax: number,
): Promise<string> {
  const decoder = new TextDecoder()
  let text = ''
  let length = 0
  for await (const bytes of body) {
    length += bytes.length
    if (length > bytesMax) throw new HttpError(`the response body is larger than ${bytesMax} bytes`)
    text += decoder.decode(bytes, { stream: true })
  }
  return text + decoder.decode()
}

interface Endpoint {
  readonly origin: string
  readonly address: Address
  readonly target: string
  readonly network: Pick<Network, 'connect'>
  readonly login: WebTicket
}

function parseTarget({ network, httpsNetwork }: HttpAccess, url: string): Endpoint {
  const parsed = URL.canParse(url) ? new URL(url) : undefined
  const defaultPort = PORTS[parsed?.protocol ?? '']
  if (parsed === undefined || defaultPort === undefined) throw new HttpError('not an http URL')
  const wanted = parsed.protocol === 'https:' ? httpsNetwork : network
  if (wanted === undefined) {
    const fault = 'there are no key stores for HTTPS (ssl-client.xml)'
    throw new HttpError(fault, { fault })
  }
  const host = parsed.hostname.replace(/^\[|\]$/g, '')
  const port = parsed.port === '' ? defaultPort : Number(parsed.port)
  const target = `${parsed.pathname}${parsed.search}`
  const { origin } = parsed
  return { origin, address: { host, port }, target, network: wanted, login: basicLogin(parsed) }
}

/** Turns `user:password@` of a URL into Basic authentication (RFC 7617), as curl does. */
function basicLogin({ username, password }: URL): WebTicket {
  if (username === '' && password === '') return {}
  // Decode the `%XX` escapes of the login into one character per byte, which is the form that the
  // base64 encoder `btoa` needs. A `%` that is not followed by two hex digits stays unchanged.
  const bytes = `${username}:${password}`.replaceAll(/%([\da-f]{2})/gi, (_, hex: string) =>
    String.fromCharCode(Number.parseInt(hex, 16)),
  )
  return { authorization: `Basic ${btoa(bytes)}` }
}

function buildRequest(
  address: Address,
  target: string,
  { method = 'GET', json, accept = '*/*', userAgent }: HttpQuestion,
  { authorization, userName }: WebTicket,
  keepsAlive: boolean,
): OutgoingRequest {
  const separator = target.includes('?') ? '&' : '?'
  const name = userName === undefined ? '' : `${separator}user.name=${encodeURIComponent(userName)}`
  const headers = {
    Host: formatAddress(address),
    ...(authorization !== undefined && { Authorization: authorization }),
    ...(userAgent !== undefined && { 'User-Agent': userAgent }),
    Accept: accept,
    ...(keepsAlive && { Connection: 'keep-alive' }),
    ...(json !== undefined && { 'Content-Type': 'application/json' }),
  }
  return { method, path: target + name, headers, body: json && JSON.stringify(json) }
}
