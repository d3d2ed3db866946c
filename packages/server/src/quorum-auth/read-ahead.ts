/**
 * Reads the first bytes of a connection for the login, and then passes the connection on. The next
 * owner first gets the bytes that were read but not consumed.
 */
import type { CloseCause, Connection } from '@baton/runtime'

const NOTHING = new Uint8Array(0)
/**
 * When this many bytes are buffered, reading from the connection pauses. The limit is larger than
 * the largest SASL login packet, so a whole packet always fits.
 */
const BYTES_MAX = 128 * 1024

export class ReadAhead {
  readonly #connection: Connection
  #bytes: Uint8Array = NOTHING
  #cause: CloseCause | undefined
  #wake = (): void => {}

  /** Takes over the handlers of the connection. */
  constructor(connection: Connection) {
    this.#connection = connection
    connection.onData = bytes => {
      this.#bytes = this.#bytes.length === 0 ? bytes : Buffer.concat([this.#bytes, bytes])
      if (this.#bytes.length >= BYTES_MAX) connection.pause()
      this.#wake()
    }
    connection.onDrain = () => {}
    connection.onClose = cause => {
      this.#cause = cause
      this.#wake()
    }
  }

  /** The bytes that have arrived and were not taken yet. */
  get bytes(): Uint8Array {
    return this.#bytes
  }

  /** Waits until `count` bytes are buffered. Returns false if the connection closes first. */
  async has(count: number): Promise<boolean> {
    while (this.#bytes.length < count && this.#cause === undefined) {
      await new Promise<void>(resolve => {
        this.#wake = resolve
        this.#connection.resume()
      })
    }
    return this.#bytes.length >= count
  }

  /** Removes and returns the first `count` buffered bytes. */
  take(count: number): Uint8Array {
    const taken = this.#bytes.subarray(0, count)
    this.#bytes = this.#bytes.subarray(count)
    return taken
  }

  send(bytes: Uint8Array): void {
    this.#connection.send(bytes)
  }

  /**
   * Returns a connection that delivers `first`, then the buffered bytes, then all further input.
   */
  handOn(first: Uint8Array = NOTHING): Connection {
    const kept = [first, this.#bytes].filter(bytes => bytes.length > 0)
    const handedOn = new HandedOn(this.#connection, kept, this.#cause)
    this.#connection.resume()
    return handedOn
  }
}

class HandedOn implements Connection {
  readonly remote: Connection['remote']
  readonly local: Connection['local']
  readonly peerCertificate: Uint8Array | undefined
  readonly #inner: Connection
  readonly #kept: Uint8Array[]
  #cause: CloseCause | undefined
  #data: ((bytes: Uint8Array) => void) | undefined
  #close: ((cause: CloseCause) => void) | undefined
  #isPaused = false
  #isEnded = false
  onDrain = (): void => {}

  constructor(inner: Connection, kept: Uint8Array[], cause: CloseCause | undefined) {
    this.#inner = inner
    this.#kept = kept
    this.#cause = cause
    this.remote = inner.remote
    this.local = inner.local
    this.peerCertificate = inner.peerCertificate
    inner.onDrain = () => this.onDrain()
    inner.onData = bytes => {
      this.#kept.push(bytes)
      this.#deliver()
    }
    inner.onClose = end => {
      this.#cause = end
      this.#deliver()
    }
  }

  get queuedBytes(): number {
    return this.#inner.queuedBytes
  }

  get writtenBytes(): number {
    return this.#inner.writtenBytes
  }

  get onData(): (bytes: Uint8Array) => void {
    return this.#data ?? (() => {})
  }

  set onData(run: (bytes: Uint8Array) => void) {
    this.#data = run
    queueMicrotask(() => this.#deliver())
  }

  get onClose(): (cause: CloseCause) => void {
    return this.#close ?? (() => {})
  }

  set onClose(run: (cause: CloseCause) => void) {
    this.#close = run
    queueMicrotask(() => this.#deliver())
  }

  /**
   * Passes the buffered input to the connection's new owner, in order. If the connection has
   * closed, the owner is told so only after all input has been delivered.
   */
  #deliver(): void {
    while (this.#data !== undefined && !this.#isPaused && !this.#isEnded) {
      const bytes = this.#kept.shift()
      if (bytes === undefined) break
      this.#data(bytes)
    }
    if (this.#cause === undefined || this.#close === undefined || this.#isEnded) return
    if (this.#kept.length > 0 && this.#cause.kind !== 'local') return
    this.#isEnded = true
    this.#close(this.#cause)
  }

  send(bytes: Uint8Array): boolean {
    return this.#inner.send(bytes)
  }

  pause(): void {
    this.#isPaused = true
    this.#inner.pause()
  }

  resume(): void {
    this.#isPaused = false
    this.#inner.resume()
    queueMicrotask(() => this.#deliver())
  }

  close(reason?: string): void {
    this.#inner.close(reason)
  }

  destroy(reason?: string): void {
    this.#inner.destroy(reason)
  }
}
