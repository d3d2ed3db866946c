/** Types for HTTP servers. A handler is a plain function, so it can be tested without a socket. */
import type { Address } from '../network/address.ts'
import type { DiskFile } from '../disk/disk.ts'

export interface HttpAnswer {
  readonly status: number
  readonly headers: Readonly<Record<string, string>>
  /**
   * The response body: bytes, an open file, or a stream. If it is a file, the server sends
   * `sizeBytes` bytes of it in chunks and then closes the file.
   */
  readonly body: Uint8Array | { readonly file: SentFile; readonly sizeBytes: number } | LiveBody
}

/**
 * A response body that is streamed to the client. The server calls this function to start the
 * stream, and the function writes to `reader`. It returns a cleanup function, which the server
 * calls when the client disconnects.
 */
export type LiveBody = (reader: HttpReader) => () => void

export interface HttpReader {
  /**
   * Sends text to the HTTP client. Returns false if the send buffer is full. The caller should then
   * wait for `onDrain` before writing more.
   */
  write(text: string): boolean
  onDrain: () => void
}

/** A file to send. `read` may return fewer bytes than requested, but must return at least one. */
export type SentFile = Pick<DiskFile, 'path' | 'read' | 'close'>

export interface HttpRequest {
  readonly method: string
  header(name: string): string | undefined
  /** The host at the other end of the connection. */
  readonly remote?: string | undefined
  /** The request body, as a stream. */
  readonly body?: AsyncIterable<Uint8Array>
  /** True if the request arrived over HTTPS. */
  readonly isSecured?: boolean
  /** The authenticated user. Absent if the port or the path requires no authentication. */
  readonly caller?: HttpCaller
}

export interface HttpCaller {
  /** The short user name. */
  readonly user: string
  /** The full principal, such as `nn/host@REALM`. */
  readonly principal: string
  /** Present if the caller has only claimed that name, without a ticket: the caller's IP address. */
  readonly claimedFrom?: string
}

/**
 * Handles an HTTP request. `target` is the path and the query of the URL. For an invalid request,
 * the handler must return an error response instead of rejecting its promise.
 */
export type AnswerHttp = (target: string, request: HttpRequest) => Promise<HttpAnswer>

/**
 * Starts a web server and resolves with the address that it bound. `methods` lists the HTTP methods
 * that `answer` handles; the default is GET and HEAD.
 */
export type StartHttp = (
  address: Address,
  answer: AnswerHttp,
  methods?: readonly string[],
) => Promise<HttpServer>

export interface HttpServer {
  readonly address: Address
  close(): Promise<void>
}

/** Builds a text response that must not be cached. */
export function textAnswer(
  status: number,
  text: string,
  type = 'text/plain; charset=utf-8',
): HttpAnswer {
  const body = new TextEncoder().encode(text)
  const headers = {
    'Cache-Control': 'no-cache',
    'Content-Type': type,
    'Content-Length': String(body.length),
  }
  return { status, headers, body }
}
