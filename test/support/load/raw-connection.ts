import { connect } from 'node:net'
import type { Socket } from 'node:net'
import { connect as connectTls } from 'node:tls'
import type { ConnectionOptions } from 'node:tls'
import type { Address } from '@baton/runtime'
import { connectFrame, REPLY_HEADER_BYTES } from './frames.ts'
import type { Credentials } from './frames.ts'

/**
 * The buffer into which all connections read. Sharing it is safe, because the data of each socket
 * read is processed before the next read begins.
 */
const READ_BUFFER = Buffer.allocUnsafeSlow(65_536)

/** The cause with which a connection ends if the server says that its session has expired. */
export const SESSION_GONE = 'the session is gone'

/**
 * A callback for each reply. `frame` is a view of a reused buffer, so it is valid only during the
 * call. Of a reply that is larger than that buffer, it has only the header.
 */
export type OnReply = (xid: number, err: number, frame: Buffer) => void

export interface Granted extends Credentials {
  readonly timeoutMs: number
}

/**
 * The TCP connection of one session, for load tests. It allocates no promise and no object per
 * request: it sends the given bytes, and delivers replies as views of one reused buffer.
 */
export class RawConnection {
  readonly granted: Promise<Granted>
  /** Is called for each reply. Set it before sending the first request. */
  onReply: OnReply = () => {}
  /** Is called once, with the reason why the connection ended. */
  onClose: (cause: string) => void = () => {}
  lastZxid = 0
  /** True once the connect request has been sent. */
  hasAsked = false
  readonly #socket: Socket
  #rest: Buffer | undefined
  /** A reply whose body is being skipped, because collecting it would cost more than sending it. */
  #large: { readonly header: Buffer; missingBytes: number } | undefined
  #onGranted: ((granted: Granted) => void) | undefined
  #onRefused: (error: Error) => void = () => {}
  #closed = false

  constructor(
    address: Address,
    options: {
      readonly sessionTimeoutMs: number
      readonly session?: Credentials
      readonly lastZxidSeen?: number
      /** TLS options. By default the connection is plain. */
      readonly tls?: ConnectionOptions | undefined
    },
  ) {
    this.granted = new Promise((resolve, reject) => {
      this.#onGranted = resolve
      this.#onRefused = reject
    })
    // Avoid an unhandled rejection. A caller that does not await `granted` still learns of the
    // failure through `onClose`.
    this.granted.catch(() => {})
    const onread = {
      buffer: READ_BUFFER,
      callback: (count: number, buffer: Uint8Array): boolean => {
        this.#read((buffer as Buffer).subarray(0, count))
        return true
      },
    }
    const place = { host: address.host, port: address.port, noDelay: true, onread }
    const { tls } = options
    this.#socket = tls === undefined ? connect(place) : connectTls({ ...place, ...tls })
    // Node ignores `onread` if TLS begins on a socket that exists already.
    if (tls?.socket !== undefined) this.#socket.on('data', bytes => this.#read(bytes))
    this.#socket.on(tls === undefined ? 'connect' : 'secureConnect', () => {
      this.#socket.setNoDelay(true)
      this.#socket.write(connectFrame(options))
      this.hasAsked = true
    })
    this.#socket.on('error', error => this.#end(error.message))
    this.#socket.on('end', () => this.#end('the server closed the connection'))
    this.#socket.on('close', () => this.#end('closed'))
  }

  get isClosed(): boolean {
    return this.#closed
  }

  /**
   * True if the socket has sent all data of earlier writes. The buffers of those writes may then be
   * reused.
   */
  get isFlushed(): boolean {
    return this.#socket.writableLength === 0
  }

  write(bytes: Uint8Array): void {
    if (!this.#closed) this.#socket.write(bytes)
  }

  /** Drops the connection without closing the session. */
  destroy(): void {
    this.#closed = true
    this.#onRefused(new Error('destroyed'))
    this.#socket.destroy()
  }

  #end(cause: string): void {
    if (this.#closed) return
    this.#closed = true
    this.#socket.destroy()
    this.#onRefused(new Error(cause))
    this.onClose(cause)
  }

  #read(chunk: Buffer): void {
    const large = this.#large
    if (large === undefined) return this.#readFrames(chunk)
    const { header, missingBytes } = large
    large.missingBytes -= chunk.length
    if (large.missingBytes > 0) return
    this.#large = undefined
    this.#reply(header, 0, header.length)
    if (!this.#closed) this.#readFrames(chunk.subarray(missingBytes))
  }

  #readFrames(chunk: Buffer): void {
    const bytes = this.#rest === undefined ? chunk : Buffer.concat([this.#rest, chunk])
    let at = 0
    while (bytes.length - at >= 4) {
      const end = at + 4 + bytes.readInt32BE(at)
      if (end > bytes.length) {
        if (end - at <= READ_BUFFER.length || bytes.length - at < REPLY_HEADER_BYTES) break
        const header = Buffer.from(bytes.subarray(at, at + REPLY_HEADER_BYTES))
        this.#large = { header, missingBytes: end - bytes.length }
        at = bytes.length
        break
      }
      if (this.#onGranted === undefined) this.#reply(bytes, at, end)
      else this.#connected(bytes.subarray(at, end))
      if (this.#closed) return
      at = end
    }
    this.#rest = at === bytes.length ? undefined : Buffer.from(bytes.subarray(at))
  }

  #reply(bytes: Buffer, at: number, end: number): void {
    if (end - at < REPLY_HEADER_BYTES) return this.#end(`a reply of ${end - at} bytes`)
    const xid = bytes.readInt32BE(at + 4)
    const zxid = bytes.readUInt32BE(at + 8) * 0x1_0000_0000 + bytes.readUInt32BE(at + 12)
    if (xid >= 0 && zxid > this.lastZxid) this.lastZxid = zxid
    this.onReply(xid, bytes.readInt32BE(at + 16), bytes.subarray(at, end))
  }

  /**
   * Parses the connect response: length, version, timeout, session id, and a 16-byte password with
   * its length.
   */
  #connected(frame: Buffer): void {
    const timeoutMs = frame.readInt32BE(8)
    if (timeoutMs <= 0) return this.#end(SESSION_GONE)
    const granted = {
      timeoutMs,
      sessionId: frame.readBigInt64BE(12),
      password: Buffer.from(frame.subarray(24, 40)),
    }
    this.#onGranted?.(granted)
    this.#onGranted = undefined
  }
}
