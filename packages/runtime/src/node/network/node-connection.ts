/**
 * Implements `Connection` on a Node socket.
 *
 * The sends of one callback are combined into one write unless they are urgent, so a hundred replies
 * cost one system call. Reading starts when `onData` is set, so no data is lost after the accept.
 *
 * After a local close the socket lingers: it sends the queued bytes and FIN, and discards input.
 * Closing a socket with unread input would make the kernel send RST, and the peer could lose our
 * last bytes.
 */
import { Socket } from 'node:net'
import { TLSSocket } from 'node:tls'
import type { Address } from '../../network/address.ts'
import type { CloseCause, Connection } from '../../network/network.ts'
import { plainAddress, describeTlsError } from '../tls/node-tls.ts'
import {
  SEND_MARK_BYTES,
  SEND_QUEUE_BYTES_MAX,
  SEND_QUEUE_REASON,
} from '../../network/send-limits.ts'

/**
 * Queued buffers with at most this total size are copied into one buffer before they are written to
 * the socket. Larger amounts are written without copying, with one vectored write (writev).
 */
const COALESCE_BYTES_MAX = 128 * 1024
/** Buffers above this average size are not copied either, because many connections may share them. */
const COALESCED_CHUNK_BYTES_MAX = 4 * 1024
/**
 * After `close`, the socket stays open for at most this long, to send its queued bytes and to
 * receive the peer's FIN.
 */
const LINGER_MS = 5_000

/** Node's own idle timeout reads these counters, but no public property shows a partial write. */
interface TcpHandle {
  readonly bytesWritten: number
  readonly writeQueueSize: number
}

export class NodeConnection implements Connection {
  readonly remote: Address
  readonly local: Address
  readonly peerCertificate: Uint8Array | undefined
  readonly #socket: Socket
  #pending: Uint8Array[] = []
  #pendingBytes = 0
  #flushDue = false
  #drainDue = false
  #paused = false
  /** True once the connection is closed. No more data is then sent or passed to `onData`. */
  #closed = false
  #undelivered: CloseCause | undefined
  #data: ((bytes: Uint8Array) => void) | undefined
  #close: ((cause: CloseCause) => void) | undefined
  onDrain: () => void = () => {}
  readonly #written = (): void => this.#onWritten()

  constructor(socket: Socket, remote: Address) {
    this.#socket = socket
    this.remote = remote
    this.local = { host: plainAddress(socket.localAddress), port: socket.localPort ?? 0 }
    // If the peer presented no certificate, `getPeerCertificate` returns an empty object, so
    // `peerCertificate` becomes undefined.
    this.peerCertificate =
      socket instanceof TLSSocket ? socket.getPeerCertificate()?.raw : undefined
    socket.pause()
    socket.on('end', () => this.#onEnd())
    socket.on('error', error => {
      const fault = describeTlsError(error)
      this.#settle({ kind: 'reset', reason: fault ?? error.message, fault })
    })
    socket.on('close', () => this.#settle({ kind: 'reset', reason: 'the link broke' }))
  }

  get onData(): (bytes: Uint8Array) => void {
    return this.#data ?? (() => {})
  }

  set onData(run: (bytes: Uint8Array) => void) {
    const first = this.#data === undefined
    this.#data = run
    if (!first || this.#closed) return
    onEachRead(this.#socket, bytes => {
      if (!this.#closed) this.#data?.(bytes)
    })
    if (this.#paused) this.#socket.pause()
    else this.#socket.resume()
  }

  get onClose(): (cause: CloseCause) => void {
    return this.#close ?? (() => {})
  }

  set onClose(run: (cause: CloseCause) => void) {
    this.#close = run
    const cause = this.#undelivered
    if (cause !== undefined) this.#deliver(cause)
  }

  get isEncrypted(): boolean {
    return this.#socket instanceof TLSSocket
  }

  get queuedBytes(): number {
    return this.#pendingBytes + this.#socket.writableLength
  }

  get writtenBytes(): number {
    const { _handle: handle } = tcpSocketOf(this.#socket) as { _handle?: TcpHandle | null }
    return handle ? handle.bytesWritten - handle.writeQueueSize : 0
  }

  send(bytes: Uint8Array, isUrgent = false): boolean {
    if (this.#closed) return false
    if (isUrgent && !this.#drainDue && this.queuedBytes === 0 && bytes.length <= SEND_MARK_BYTES) {
      // This is the path of most replies, which need no queue.
      if (!this.#socket.destroyed) this.#socket.write(bytes)
      return true
    }
    this.#pending.push(bytes)
    this.#pendingBytes += bytes.length
    const queuedBytes = this.queuedBytes
    const hasRoom = queuedBytes <= SEND_MARK_BYTES
    if (!hasRoom) this.#drainDue = true
    if (queuedBytes > SEND_QUEUE_BYTES_MAX) {
      this.#abort({ kind: 'reset', reason: SEND_QUEUE_REASON })
    } else if (isUrgent) {
      this.flush()
    } else if (!this.#flushDue) {
      this.#flushDue = true
      process.nextTick(flushConnection, this)
    }
    return hasRoom
  }

  pause(): void {
    this.#paused = true
    if (!this.#closed) this.#socket.pause()
  }

  resume(): void {
    this.#paused = false
    if (!this.#closed && this.#data !== undefined) this.#socket.resume()
  }

  close(reason?: string): void {
    if (this.#closed) return
    this.#settle(local(reason))
    this.#linger()
  }

  destroy(reason?: string): void {
    this.#abort(local(reason))
  }

  /** Writes to the socket all bytes that `send` has queued. */
  flush(): void {
    this.#flushDue = false
    const chunks = this.#pending
    const first = chunks[0]
    if (first === undefined || this.#socket.destroyed) return
    const bytes = this.#pendingBytes
    this.#pending = []
    this.#pendingBytes = 0
    // Node needs an extra tick for a callback, so pass one only if somebody waits for `onDrain`.
    const written = this.#drainDue ? this.#written : undefined
    if (chunks.length === 1) {
      this.#socket.write(first, written)
    } else if (bytes <= Math.min(COALESCE_BYTES_MAX, chunks.length * COALESCED_CHUNK_BYTES_MAX)) {
      this.#socket.write(Buffer.concat(chunks, bytes), written)
    } else {
      this.#socket.cork()
      const last = chunks.length - 1
      chunks.forEach((chunk, index) => {
        this.#socket.write(chunk, index === last ? written : undefined)
      })
      this.#socket.uncork()
    }
  }

  #onWritten(): void {
    if (!this.#drainDue || this.#closed || this.queuedBytes > SEND_MARK_BYTES / 2) return
    this.#drainDue = false
    this.onDrain()
  }

  #onEnd(): void {
    this.#settle({ kind: 'end' })
    this.#linger()
  }

  #abort(cause: CloseCause): void {
    this.#pending = []
    this.#pendingBytes = 0
    this.#settle(cause)
    // Do not reset a socket that is already sending its FIN. The reset would fail and Node would
    // leak the descriptor, which would keep the process from exiting.
    if (this.#socket.writableEnded) this.#socket.destroy()
    else tcpSocketOf(this.#socket).resetAndDestroy()
  }

  #linger(): void {
    const socket = this.#socket
    if (socket.destroyed || socket.writableEnded) return
    this.flush()
    socket.resume()
    socket.end(() => socket.unref())
    const timer = setTimeout(() => socket.destroy(), LINGER_MS)
    socket.once('close', () => clearTimeout(timer))
    timer.unref()
  }

  #settle(cause: CloseCause): void {
    if (this.#closed) return
    this.#closed = true
    this.#undelivered = cause
    if (this.#close !== undefined) this.#deliver(cause)
  }

  /**
   * Calls `onClose` on the next tick, so that it never runs inside the handler that closed the
   * connection.
   */
  #deliver(cause: CloseCause): void {
    this.#undelivered = undefined
    process.nextTick(() => this.#close?.(cause))
  }
}

/**
 * Calls `run` with the bytes of each read. Node hands them to the stream's `push`, which schedules a
 * tick to read ahead. A socket that is flowing and has nothing buffered does not need that, so its
 * bytes go straight to `run`. Everything else, including the end of the stream, takes Node's path.
 */
function onEachRead(socket: Socket, run: (bytes: Buffer) => void): void {
  socket.on('data', run)
  socket.push = (bytes: Buffer | null): boolean => {
    if (bytes === null || socket.readableFlowing !== true || socket.readableLength > 0) {
      return Socket.prototype.push.call(socket, bytes)
    }
    run(bytes)
    return true
  }
}

function flushConnection(connection: NodeConnection): void {
  connection.flush()
}

function local(reason: string | undefined): CloseCause {
  return reason === undefined ? { kind: 'local' } : { kind: 'local', reason }
}

/** Returns the TCP socket underneath a TLS socket, because only TCP can be reset. */
function tcpSocketOf(socket: Socket): Socket {
  const { _parent: below } = socket as { readonly _parent?: unknown }
  return below instanceof Socket ? below : socket
}
