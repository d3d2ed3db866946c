/** Implements `StartHttp` with Node's HTTP server. */
import type { IncomingMessage, ServerResponse } from 'node:http'
import type { HttpAnswer, HttpReader, SentFile, StartHttp } from '../../http/http.ts'
import type { Logger } from '../../logging/logger.ts'
import type { TlsSource } from '../../security/tls.ts'
import { ConnectionLimit } from './connection-limit.ts'
import { HttpAdmission } from './http-admission.ts'
import { listenHttp } from './http-listener.ts'

/** Files are read and sent in chunks of this size. */
const PIECE_BYTES = 512 * 1024
/** While more answers than this are being sent, further files get small chunks, to bound the memory. */
const FEW_ANSWERS = 16
const SMALL_PIECE_BYTES = 64 * 1024
/** The default time limit for receiving a whole request. */
const REQUEST_TIMEOUT_MS = 10_000
const TIMEOUT_CHECK_MS = 1_000
/** A client that reads nothing for this long is disconnected. */
const IDLE_TIMEOUT_MS = 60_000
/** A Kerberos ticket of 64 KiB takes 86 KiB in Base64. Larger headers get the status 431. */
const HEADER_BYTES_MAX = 96 * 1024

export interface HttpLimits {
  readonly connectionsMax?: number
  /** A connection is closed after this long without traffic. */
  readonly idleTimeoutMs?: number
  /**
   * The time limit for receiving a whole HTTP request. The value 0 removes this limit. With 0, the
   * idle timeout also does not apply while the client waits for the handler's response.
   */
  readonly requestTimeoutMs?: number
}

/** Returns a function that starts web servers. They serve HTTPS if `tls` is given. */
export function nodeHttp(
  logger: Logger,
  tls?: TlsSource,
  {
    idleTimeoutMs = IDLE_TIMEOUT_MS,
    requestTimeoutMs: requestTimeout = REQUEST_TIMEOUT_MS,
    connectionsMax,
  }: HttpLimits = {},
): StartHttp {
  return async (address, answer, methods = ['GET', 'HEAD']) => {
    // Import `node:http` only when a web server is started. Most commands start none, and the
    // import would take longer than their actual work.
    const { createServer } = await import('node:http')
    const connectionLimit = new ConnectionLimit(logger, connectionsMax)
    let sendingCount = 0
    const respond = (request: IncomingMessage, response: ServerResponse): void => {
      const { method = '', headers } = request
      const header = (name: string): string | undefined => headers[name.toLowerCase()]?.toString()
      const remote = request.socket.remoteAddress
      // By default, Node destroys the connection if the handler stops reading the request body
      // before its end. Turn that off, because the handler's response must still be sent.
      const body = request.iterator({ destroyOnReturn: false })
      const asked = { method, header, remote, body, isSecured: tls !== undefined }
      const { socket } = request
      let isAnswering = false
      // Once a `timeout` listener is set, Node no longer closes an idle connection by itself. Close
      // it here, unless the client is only waiting for a handler that has no time limit.
      response.on('timeout', () => {
        const waitsForHandler = requestTimeout === 0 && request.complete && !isAnswering
        if (!waitsForHandler) socket.destroy()
      })
      const found = methods.includes(method)
        ? answer(request.url ?? '/', asked)
        : Promise.resolve(notAllowed(methods))
      found
        .then(result => {
          isAnswering = true
          socket.setTimeout(idleTimeoutMs)
          // Many clients read the response only after they have sent their whole request, so read
          // and discard the rest of the request body.
          void body.return?.().then(() => request.resume())
          const pieceBytes = ++sendingCount > FEW_ANSWERS ? SMALL_PIECE_BYTES : PIECE_BYTES
          return send(response, result, { isHead: method === 'HEAD', pieceBytes }).finally(
            () => (sendingCount -= 1),
          )
        })
        .catch((error: unknown) => {
          if (error instanceof Error && error.name === 'AssertionFailure') throw error
          logger.warn({ url: request.url, error: String(error) }, 'an HTTP answer was cut off')
          response.destroy()
        })
    }
    const admission = new HttpAdmission()
    const server = createServer({ ...SERVER_OPTIONS, requestTimeout }, (request, response) => {
      if (!connectionLimit.serve(request.socket, response)) return
      admission.handle(request.socket, response, () => respond(request, response))
    })
    server.on('connection', socket => {
      connectionLimit.take(socket)
      admission.take(socket)
    })
    server.setTimeout(idleTimeoutMs)
    return listenHttp(server, address, { tls, logger })
  }
}

const SERVER_OPTIONS = {
  maxHeaderSize: HEADER_BYTES_MAX,
  headersTimeout: REQUEST_TIMEOUT_MS,
  connectionsCheckingInterval: TIMEOUT_CHECK_MS,
}

function notAllowed(methods: readonly string[]): HttpAnswer {
  const headers = { Allow: methods.join(', '), 'Content-Length': '0' }
  return { status: 405, headers, body: new Uint8Array(0) }
}

async function send(
  response: ServerResponse,
  { status, headers, body }: HttpAnswer,
  { isHead, pieceBytes }: { readonly isHead: boolean; readonly pieceBytes: number },
): Promise<void> {
  response.writeHead(status, headers)
  if (body instanceof Uint8Array) {
    response.end(isHead ? undefined : body)
    return
  }
  if (typeof body === 'function') {
    // End a HEAD response at once, so that the client can reuse the connection.
    if (isHead || response.destroyed) return void response.end()
    const reader: HttpReader = { write: text => response.write(text), onDrain: () => {} }
    response.on('drain', () => reader.onDrain())
    response.on('close', body(reader))
    return
  }
  try {
    if (!isHead) await sendFile(response, body, pieceBytes)
    response.end()
  } finally {
    await body.file.close()
  }
}

/**
 * Sends a file through two buffers: one is read while the other is sent. A new buffer for each piece
 * would cost more time than the copying, and its memory would stay until a garbage collection.
 */
async function sendFile(
  response: ServerResponse,
  { file, sizeBytes }: { readonly file: SentFile; readonly sizeBytes: number },
  pieceBytes: number,
): Promise<void> {
  const buffers: Uint8Array[] = []
  let sending = Promise.resolve()
  for (let at = 0, turn = 0; at < sizeBytes && !response.destroyed; turn = 1 - turn) {
    const length = Math.min(pieceBytes, sizeBytes - at)
    const bytes = await file.read(at, length, (buffers[turn] ??= new Uint8Array(length)))
    if (bytes.length === 0) throw new Error(`${file.path} ended before its ${sizeBytes} bytes`)
    at += bytes.length
    await sending
    sending = write(response, bytes)
  }
}

/** Resolves when the bytes are no longer needed: they were sent, or the connection has ended. */
function write(response: ServerResponse, bytes: Uint8Array): Promise<void> {
  return new Promise(resolve => {
    if (response.destroyed) return resolve()
    const done = (): void => {
      response.off('close', done)
      resolve()
    }
    response.on('close', done)
    response.write(bytes, done)
  })
}
