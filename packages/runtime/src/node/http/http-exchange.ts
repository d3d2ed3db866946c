/**
 * One request and its response. `node:http` writes and parses the messages, and a `Connection`
 * carries their bytes.
 *
 * The parser gets each piece at once, and its output is taken at once. Node's streams would pass
 * both on in later ticks, and in a simulation the time may have advanced by then.
 */
import type { IncomingMessage } from 'node:http'
import { createRequire } from 'node:module'
import { Duplex } from 'node:stream'
import type { Clock } from '../../time/clock.ts'
import { CutOffError, HttpError } from '../../http/http-error.ts'
import type { CloseCause, Connection } from '../../network/network.ts'

export interface OutgoingRequest {
  readonly method: string
  readonly path: string
  readonly headers: Readonly<Record<string, string>>
  readonly body: string | undefined
}

interface Limits {
  readonly silenceMs?: number
  readonly signal?: AbortSignal
}

const HEAD_BYTES_MAX = 64 * 1024
const HEAD_TOO_LARGE = `the response header is larger than ${HEAD_BYTES_MAX} bytes`
const BODY_TOO_LONG = 'the response is longer than its Content-Length'
const INTERIM_COUNT_MAX = 100
/** The connection is paused while more bytes of the body than this wait for the caller. */
const AHEAD_BYTES_MAX = 1024 * 1024

/** An import would load `node:http` at every start, which takes 20 ms in Node 24. */
const requireBuiltin = createRequire(process.execPath)

export class HttpExchange {
  readonly #clock: Pick<Clock, 'after'>
  readonly #connection: Connection
  readonly #limits: Limits
  readonly #socket: Duplex
  #response: IncomingMessage | undefined
  #interimCount = 0
  /** The bytes since the last head or piece of the body. The parser skips endless padding. */
  #fruitlessBytes = 0
  /** The bytes that a body of known length still lacks. */
  #missingBytes: number | undefined
  #parts: Uint8Array[] = []
  #aheadBytes = 0
  /** Undefined while more of the response may arrive. */
  #end: 'complete' | HttpError | undefined
  /** True once the connection has closed, or has carried bytes that belong to no response. */
  #isSpoiled = false
  #wake: () => void = () => {}

  constructor(clock: Pick<Clock, 'after'>, connection: Connection, limits: Limits) {
    this.#clock = clock
    this.#connection = connection
    this.#limits = limits
    this.#socket = new Duplex({
      read() {},
      write(bytes: Buffer, _encoding, done) {
        if (bytes.length > 0) connection.send(bytes)
        done()
      },
    })
    connection.onData = bytes => this.#onData(bytes)
    connection.onClose = cause => this.#onClose(cause)
    limits.signal?.addEventListener('abort', this.#onAbort, { once: true })
    if (limits.signal?.aborted === true) this.#onAbort()
  }

  send({ body, ...head }: OutgoingRequest): void {
    const { request } = requireBuiltin('node:http') as typeof import('node:http')
    const onResponse = (response: IncomingMessage): void => void (this.#response = response)
    // A proxy before a webhook can add headers that the strict parser refuses, and a POST is then
    // repeated. Strictness protects only a connection that is reused, and that of a POST is not.
    const parser = { maxHeaderSize: HEAD_BYTES_MAX, insecureHTTPParser: head.method === 'POST' }
    request({ ...head, ...parser, createConnection: () => this.#socket })
      .on('information', () => this.#onInterim())
      .on('response', onResponse)
      .on('upgrade', onResponse)
      .on('error', error => this.#onError(error))
      .end(body)
  }

  /** Waits for the status and the headers. Rejects with an `HttpError`. */
  async response(): Promise<IncomingMessage> {
    while (this.#response === undefined) await this.#arrival()
    return this.#response
  }

  /** Rejects with an `HttpError` after the last bytes of a body that is incomplete. */
  async *body(): AsyncGenerator<Uint8Array> {
    while (this.#aheadBytes > 0 || this.#end !== 'complete') {
      if (this.#aheadBytes > 0) yield this.#take()
      else await this.#arrival()
    }
  }

  /** Stops receiving. The part of the body that has arrived can still be read. */
  stop(why: string): void {
    this.#finish(new HttpError(why))
  }

  /** Passes the connection to `keep` if it can carry another request, and otherwise closes it. */
  close(keep?: (connection: Connection) => void): void {
    this.#limits.signal?.removeEventListener('abort', this.#onAbort)
    if (keep !== undefined && this.#isReusable()) keep(this.#connection)
    else this.#connection.destroy('answered')
    this.#socket.destroy()
  }

  #isReusable(): boolean {
    const response = this.#response
    if (this.#end !== 'complete' || this.#isSpoiled || response?.httpVersion !== '1.1') return false
    return !/\bclose\b/i.test(response.headers.connection ?? '')
  }

  #take(): Uint8Array {
    const [first, ...more] = this.#parts
    const bytes = first !== undefined && more.length === 0 ? first : Buffer.concat(this.#parts)
    this.#parts = []
    this.#aheadBytes = 0
    this.#connection.resume()
    return bytes
  }

  async #arrival(): Promise<void> {
    if (this.#end instanceof HttpError) throw this.#end
    const { silenceMs } = this.#limits
    const giveUp = (): void => this.stop(`no data was received for ${silenceMs} ms`)
    const cancel = silenceMs === undefined ? undefined : this.#clock.after(silenceMs, giveUp)
    await new Promise<void>(resolve => (this.#wake = resolve))
    cancel?.()
  }

  #onData(bytes: Uint8Array): void {
    this.#isSpoiled ||= this.#end !== undefined
    if (this.#end !== undefined) return
    if (this.#missingBytes === undefined) this.#parse(bytes)
    else this.#passOn(bytes, this.#missingBytes)
    if (this.#aheadBytes > AHEAD_BYTES_MAX) this.#connection.pause()
    this.#wake()
  }

  #parse(bytes: Uint8Array): void {
    const hadHead = this.#response !== undefined
    this.#fruitlessBytes += bytes.length
    this.#socket.emit('data', Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length))
    const response = this.#response
    // Without a size, Node 26 can return only the first of several chunks.
    const part = response?.read(response.readableLength) as Buffer | null | undefined
    if (part) this.#keep(part)
    if (part || (response && !hadHead)) this.#fruitlessBytes = 0
    const length = response && declaredLength(response)
    if (response?.complete === true) this.#finish('complete')
    else if (length !== undefined) this.#missingBytes = Number(length) - this.#aheadBytes
    else if (this.#fruitlessBytes > HEAD_BYTES_MAX) this.stop(HEAD_TOO_LARGE)
  }

  /** A body of known length needs no parser, whose copies would slow a download by half. */
  #passOn(bytes: Uint8Array, missingBytes: number): void {
    this.#keep(bytes.subarray(0, missingBytes))
    this.#missingBytes = missingBytes - bytes.length
    if (bytes.length > missingBytes) this.stop(BODY_TOO_LONG)
    else if (bytes.length === missingBytes) this.#finish('complete')
  }

  #keep(part: Uint8Array): void {
    this.#parts.push(part)
    this.#aheadBytes += part.length
  }

  #onInterim(): void {
    this.#fruitlessBytes = 0
    this.#interimCount += 1
    if (this.#interimCount <= INTERIM_COUNT_MAX) return
    this.stop(`the server has sent more than ${INTERIM_COUNT_MAX} interim responses`)
  }

  #onClose({ kind, fault }: CloseCause): void {
    this.#isSpoiled = true
    // The end of the stream completes a body that has no length.
    if (kind === 'end') this.#socket.emit('end')
    if (this.#response?.complete === true) this.#finish('complete')
    else this.#finish(fault === undefined ? new CutOffError() : new HttpError(fault, { fault }))
  }

  #onError({ code, message }: NodeJS.ErrnoException): void {
    this.#isSpoiled = true
    if (this.#response?.complete === true) {
      // Surplus bytes do no harm after a response without a body, or after the last chunk.
      const hasLength = declaredLength(this.#response) !== undefined
      if (hasLength && this.#response.readableLength > 0) this.stop(BODY_TOO_LONG)
    } else if (code === 'HPE_HEADER_OVERFLOW') this.stop(HEAD_TOO_LARGE)
    else if (code === 'ECONNRESET') this.#finish(new CutOffError())
    else this.stop(`the response is not HTTP (${message})`)
  }

  readonly #onAbort = (): void => this.stop(String(this.#limits.signal?.reason ?? 'given up'))

  #finish(end: 'complete' | HttpError): void {
    this.#end ??= end
    this.#wake()
  }
}

/** `Transfer-Encoding` overrides `Content-Length` (RFC 9112, section 6.3). */
function declaredLength({ headers }: IncomingMessage): string | undefined {
  return headers['transfer-encoding'] === undefined ? headers['content-length'] : undefined
}
