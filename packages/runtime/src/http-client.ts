/**
 * An HTTP/1.1 client (RFC 9112) with one request per connection. It uses `Network`, so it also
 * works in simulations. The connection is paused while the caller is slow to read the body.
 */
import { formatAddress, type Address } from './address.ts'
import { joinBytes } from './bytes.ts'
import type { Clock } from './clock.ts'
import { NetworkError, type CloseCause, type Connection, type Network } from './network.ts'
import { isReplacedInTime, TICKETS_PER_LOGIN_MAX } from './ticket-wait.ts'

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

/** Thrown if an HTTP request fails before the complete response has been received. */
export class HttpError extends Error {
  override readonly name = 'HttpError'
  /** The code of the `NetworkError` if connecting failed. */
  readonly code: string | undefined
  /** The reason for a TLS failure. */
  readonly fault: string | undefined
  constructor(
    message: string,
    { code, fault }: { code?: string; fault?: string | undefined } = {},
  ) {
    super(message)
    this.code = code
    this.fault = fault
  }
}

const CONNECT_TIMEOUT_MS = 10_000
const HEAD_BYTES_MAX = 64 * 1024
const INTERIM_COUNT_MAX = 100
const CHUNK_HEAD_BYTES_MAX = 1024
/**
 * The client stops reading from the connection when more than this many received bytes are buffered
 * and the caller has not consumed them yet.
 */
const AHEAD_BYTES_MAX = 1024 * 1024
const HEAD_DECODER = new TextDecoder('latin1')
const PORTS: Readonly<Record<string, number>> = { 'http:': 80, 'https:': 443 }

/**
 * Sends a request, passes the response to `read`, and closes the connection when `read` finishes.
 * If the server refuses the Kerberos ticket, the request is repeated with another ticket.
 * Rejects with an `HttpError` or with the error of `read`.
 */
export async function requestHttp<T>(
  access: HttpAccess,
  url: string,
  question: HttpQuestion,
  read: (reply: HttpReply) => Promise<T>,
): Promise<T> {
  const { clock } = access
  const { address, target, network, login } = parseTarget(access, url)
  const { withinMs, signal, onReached } = question
  const endMs = clock.now() + (withinMs ?? Infinity)
  const leftMs = (): number => Math.max(0, Math.round(endMs - clock.now()))
  let refusalCount = 0
  for (let isDemanded = false; ; isDemanded = true) {
    const limitMs = Math.min(leftMs(), question.silenceMs ?? Infinity)
    const wait = { isDemanded, limitMs, signal }
    const ticket = { ...login, ...(await getTicket(access, address.host, wait)) }
    const timeoutMs = Math.min(leftMs(), question.connectMs ?? CONNECT_TIMEOUT_MS)
    let connection: Connection
    try {
      connection = await network.connect(address, {
        timeoutMs,
        onReached,
        ...(signal && { signal }),
      })
    } catch (error) {
      if (error instanceof NetworkError) throw new HttpError(error.message, error)
      throw error
    }
    const incoming = new Incoming(clock, connection, question)
    const onLimit = (): void => incoming.stop(`no complete response within ${withinMs} ms`)
    const cancelLimit = withinMs === undefined ? undefined : clock.after(leftMs(), onLimit)
    connection.send(requestBytes(address, target, question, ticket))
    try {
      const head = await readHead(incoming, ticket)
      const hasAsked = isDemanded || (ticket.authorization ?? ticket.problem) !== undefined
      if (access.ticketFor !== undefined && !hasAsked && demandsTicket(head)) continue
      const replacement = refusesTicket(head) ? ticket.sentTicket?.replace('refused') : undefined
      if (replacement !== undefined && ++refusalCount < TICKETS_PER_LOGIN_MAX) {
        const limits = { leftMs: Math.min(leftMs(), limitMs), signal }
        if (await isReplacedInTime(clock, replacement, limits)) continue
      }
      return await read({ ...head, body: readBody(incoming, head, question) })
    } finally {
      cancelLimit?.()
      incoming.close()
    }
  }
}

async function readHead(incoming: Incoming, ticket: WebTicket): Promise<HttpHead> {
  try {
    for (let count = 0; count <= INTERIM_COUNT_MAX; count += 1) {
      const head = parseHead(await incoming.textUntil('\r\n\r\n', HEAD_BYTES_MAX), ticket.problem)
      // Interim responses precede the final one (RFC 9110, section 15.2). No HTTP follows a 101.
      if (head.status >= 200 || head.status === 101) return head
    }
    throw new HttpError(`the server has sent more than ${INTERIM_COUNT_MAX} interim responses`)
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
  return { address: { host, port }, target, network: wanted, login: basicLogin(parsed) }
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

function requestBytes(
  address: Address,
  target: string,
  { method = 'GET', json, accept = '*/*', userAgent }: HttpQuestion,
  { authorization, userName }: WebTicket,
): Uint8Array {
  const separator = target.includes('?') ? '&' : '?'
  const name = userName === undefined ? '' : `${separator}user.name=${encodeURIComponent(userName)}`
  const encoder = new TextEncoder()
  const body = encoder.encode(json === undefined ? '' : JSON.stringify(json))
  const lines = [
    `${method} ${target}${name} HTTP/1.1`,
    `Host: ${formatAddress(address)}`,
    ...(authorization === undefined ? [] : [`Authorization: ${authorization}`]),
    ...(userAgent === undefined ? [] : [`User-Agent: ${userAgent}`]),
    `Accept: ${accept}`,
    ...(json === undefined ? [] : ['Content-Type: application/json']),
    ...(method === 'GET' || method === 'HEAD' ? [] : [`Content-Length: ${body.length}`]),
    'Connection: close',
  ]
  const head = encoder.encode(`${lines.join('\r\n')}\r\n\r\n`)
  return joinBytes([head, body])
}

function parseHead(text: string, ticketProblem: string | undefined): HttpHead {
  const [first = '', ...lines] = text.split('\r\n')
  const [, statusText = '', status] = /^HTTP\/1\.[01] ((\d{3})(?: .*)?)$/.exec(first) ?? []
  if (status === undefined) throw new HttpError('the response is not HTTP')
  const headers = new Map(
    lines.map(line => {
      const colon = line.indexOf(':')
      return [line.slice(0, colon).toLowerCase(), line.slice(colon + 1).trim()]
    }),
  )
  const header = (name: string): string | undefined => headers.get(name.toLowerCase())
  return { status: Number(status), statusText: statusText.trim(), header, ticketProblem }
}

/**
 * Returns the response body as a stream. The status and the headers determine where the body ends,
 * as specified in RFC 9112, section 6.3.
 */
function readBody(
  incoming: Incoming,
  { status, header }: HttpHead,
  { method }: HttpQuestion,
): AsyncIterable<Uint8Array> {
  if (method === 'HEAD' || status === 204 || status === 304) return incoming.bytes(0)
  if (header('transfer-encoding') !== undefined) return readChunkedBody(incoming)
  const length = header('content-length')
  return length === undefined ? incoming.bytesToEnd() : readFixedLengthBody(incoming, length)
}

async function* readFixedLengthBody(incoming: Incoming, length: string): AsyncIterable<Uint8Array> {
  if (!/^\d{1,15}$/.test(length))
    throw new HttpError(`the response has an invalid Content-Length: "${length}"`)
  yield* incoming.bytes(Number(length))
  if (incoming.hasMore) throw new HttpError('the response is longer than its Content-Length')
}

async function* readChunkedBody(incoming: Incoming): AsyncIterable<Uint8Array> {
  for (;;) {
    const head = await incoming.textUntil('\r\n', CHUNK_HEAD_BYTES_MAX)
    const length = Number.parseInt(/^[\da-f]{1,12}/i.exec(head)?.[0] ?? '', 16)
    if (Number.isNaN(length)) throw new HttpError('the response has an invalid chunk size')
    if (length === 0) return
    yield* incoming.bytes(length)
    await incoming.textUntil('\r\n', CHUNK_HEAD_BYTES_MAX)
  }
}

/** Buffers the bytes that were received on a connection and have not been read yet. */
class Incoming {
  readonly #clock: Pick<Clock, 'after'>
  readonly #connection: Connection
  readonly #question: HttpQuestion
  #parts: Uint8Array[] = []
  #length = 0
  /**
   * Undefined while more bytes may arrive. It becomes 'ended' when the stream has ended normally,
   * or an `HttpError` when receiving has failed or was stopped.
   */
  #end: 'ended' | HttpError | undefined
  #wake: () => void = () => {}

  constructor(clock: Pick<Clock, 'after'>, connection: Connection, question: HttpQuestion) {
    const { signal } = question
    this.#clock = clock
    this.#connection = connection
    this.#question = question
    connection.onData = bytes => this.#onData(bytes)
    connection.onClose = cause => this.#onClose(cause)
    signal?.addEventListener('abort', this.#onAbort, { once: true })
    if (signal?.aborted === true) this.#onAbort()
  }

  get hasMore(): boolean {
    return this.#length > 0
  }

  close(): void {
    this.#question.signal?.removeEventListener('abort', this.#onAbort)
    this.#connection.destroy('answered')
  }

  /** Stops receiving. The buffered bytes can still be read; after them, reading fails. */
  stop(why: string): void {
    this.#finish(new HttpError(why))
  }

  /**
   * Reads up to and including the delimiter `mark`, and returns the text before the delimiter.
   * Throws `HttpError` if the delimiter is not found within `bytesMax` bytes.
   */
  async textUntil(mark: string, bytesMax: number): Promise<string> {
    let text = ''
    while (text.length < bytesMax) {
      const bytes = (await this.#take(bytesMax - text.length)) ?? cutOff()
      text += HEAD_DECODER.decode(bytes)
      const end = text.indexOf(mark)
      if (end >= 0) {
        this.#putBack(bytes.subarray(bytes.length - (text.length - end - mark.length)))
        return text.slice(0, end)
      }
    }
    throw new HttpError(`the response header is larger than ${bytesMax} bytes`)
  }

  async *bytes(length: number): AsyncGenerator<Uint8Array> {
    for (let left = length; left > 0;) {
      const bytes = (await this.#take(left)) ?? cutOff()
      left -= bytes.length
      yield bytes
    }
  }

  async *bytesToEnd(): AsyncGenerator<Uint8Array> {
    for (let bytes = await this.#take(); bytes !== undefined; bytes = await this.#take()) {
      yield bytes
    }
  }

  /** Waits for data and returns up to `bytesMax` bytes, or undefined at the end of the stream. */
  async #take(bytesMax = Infinity): Promise<Uint8Array | undefined> {
    if (this.#length === 0 && this.#end === undefined) await this.#arrival()
    const [first] = this.#parts
    if (first === undefined) {
      if (this.#end instanceof HttpError) throw this.#end
      return undefined
    }
    const all = this.#parts.length === 1 ? first : joinBytes(this.#parts, this.#length)
    this.#parts = []
    this.#length = 0
    this.#putBack(all.subarray(bytesMax))
    this.#connection.resume()
    return all.subarray(0, bytesMax)
  }

  #putBack(bytes: Uint8Array): void {
    if (bytes.length === 0) return
    this.#parts.unshift(bytes)
    this.#length += bytes.length
  }

  async #arrival(): Promise<void> {
    const { silenceMs } = this.#question
    const giveUp = (): void => this.stop(`no data was received for ${silenceMs} ms`)
    const cancel = silenceMs === undefined ? undefined : this.#clock.after(silenceMs, giveUp)
    await new Promise<void>(resolve => (this.#wake = resolve))
    cancel?.()
  }

  #onData(bytes: Uint8Array): void {
    if (this.#end !== undefined) return
    // Copy the bytes, because the connection may reuse its buffer.
    this.#parts.push(bytes.slice())
    this.#length += bytes.length
    if (this.#length > AHEAD_BYTES_MAX) this.#connection.pause()
    this.#wake()
  }

  #onClose({ kind, fault }: CloseCause): void {
    if (kind === 'end') return this.#finish('ended')
    this.#finish(fault === undefined ? new CutOffError() : new HttpError(fault, { fault }))
  }

  readonly #onAbort = (): void => this.stop(String(this.#question.signal?.reason ?? 'given up'))

  #finish(end: 'ended' | HttpError): void {
    this.#end ??= end
    this.#wake()
  }
}

class CutOffError extends HttpError {
  constructor() {
    super('the connection closed before the response was complete')
  }
}

function cutOff(): never {
  throw new CutOffError()
}
