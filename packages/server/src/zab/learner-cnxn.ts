/**
 * One connection on the quorum port, on the leader or on the learner (the I/O half of ZooKeeper 3.9
 * `LearnerHandler` and `Learner`). It splits the input into packets, and combines the output of one
 * turn into one write. It can also pass a raw snapshot stream in either direction.
 *
 * `dataBytesMax` limits the data of one packet. `queuedBytesMax` limits the packets that wait while
 * a snapshot is sent; beyond it, the connection is closed and the learner starts again.
 */
import { JuteError, QuorumPacketDecoder, writeQuorumPacket, Writer } from '@baton/jute'
import type { Id, QuorumPacket } from '@baton/jute'
import { assert } from '@baton/runtime'
import type { Connection } from '@baton/runtime'

export interface LearnerCnxnOptions {
  readonly dataBytesMax: number
  readonly queuedBytesMax: number
  readonly onPacket: (packet: QuorumPacket) => void
  /** Called with a description of malformed input, just before the connection is closed. */
  readonly onGarbage: (fault: string) => void
  /** Is called exactly once when the connection has closed, even if this side called `close`. */
  readonly onClosed: (reason: string) => void
  /** Called after all packets of one read have been delivered. */
  readonly onTurnEnd: () => void
}

const OUTPUT_BYTES_MIN = 256
const OUTPUT_BYTES_HINT_MAX = 256 * 1024
const EMPTY = Buffer.alloc(0)

/**
 * A callback that consumes unframed bytes, such as a snapshot. It returns undefined while it needs
 * more. At the end of its data, it returns the remaining bytes as `rest`.
 */
export type RawReader = (bytes: Buffer) => { readonly rest: Buffer } | undefined

export class LearnerCnxn {
  readonly remote: Connection['remote']
  readonly #connection: Connection
  readonly #options: LearnerCnxnOptions
  readonly #decoder: QuorumPacketDecoder
  #output: Writer | undefined
  #outputSizeHint = OUTPUT_BYTES_MIN
  #closed = false
  #paused = false
  #decoding = false
  #raw: RawReader | undefined
  /** Bytes that arrived while the connection was paused. */
  #unread: Buffer = EMPTY
  #streaming = false
  #drained: () => void = () => {}

  constructor(connection: Connection, options: LearnerCnxnOptions) {
    this.#connection = connection
    this.#options = options
    this.remote = connection.remote
    this.#decoder = new QuorumPacketDecoder(options.dataBytesMax)
    connection.onData = bytes => this.#onData(bytes)
    connection.onDrain = () => this.#drained()
    connection.onClose = cause => this.#end(cause.reason ?? CLOSED[cause.kind])
  }

  get isClosed(): boolean {
    return this.#closed
  }

  // The methods below read packets and snapshot bytes from the connection.

  #onData(bytes: Uint8Array): void {
    if (this.#closed) return
    try {
      if (this.#raw === undefined) this.#decode(bytes)
      else this.#feed(bytes)
    } catch (error) {
      if (!(error instanceof JuteError)) throw error
      this.#options.onGarbage(error.message)
      this.close(error.message)
    }
    this.#options.onTurnEnd()
  }

  #decode(bytes: Uint8Array): void {
    if (this.#paused) {
      this.#unread = Buffer.concat([this.#unread, bytes])
      return
    }
    this.#decoding = true
    this.#decoder.push(bytes, packet => {
      this.#options.onPacket(packet)
      return !this.#paused && !this.#closed
    })
    this.#decoding = false
  }

  #feed(bytes: Uint8Array): void {
    const raw = this.#raw
    assert(raw !== undefined, 'the snapshot stream must have a reader')
    const end = raw(Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength))
    if (end === undefined) return
    this.#raw = undefined
    this.#decode(end.rest)
  }

  /** Delivers no packets until `resume`. The peer is slowed down by TCP flow control. */
  pause(): void {
    if (this.#paused || this.#closed) return
    this.#paused = true
    this.#connection.pause()
  }

  resume(): void {
    if (!this.#paused || this.#closed) return
    this.#paused = false
    this.#connection.resume()
    const unread = this.#unread
    this.#unread = EMPTY
    if (!this.#decoding && this.#decoder.pendingBytes + unread.length > 0) this.#onData(unread)
  }

  /**
   * Passes the bytes after the current packet to `reader` instead of decoding them as packets. Call
   * this method while the connection is paused, and then call `resumeRaw`.
   */
  readRaw(reader: RawReader): void {
    assert(this.#paused, 'the decoder must be paused after the packet that announces the snapshot')
    this.#raw = reader
  }

  /** Resumes after `readRaw`, starting with the bytes that have already arrived. */
  resumeRaw(): void {
    const rest = Buffer.concat([this.#decoder.takeRest(), this.#unread])
    this.#unread = EMPTY
    this.#paused = false
    this.#connection.resume()
    if (rest.length > 0) this.#onData(rest)
  }

  // The methods below write packets and snapshots to the connection, and close it.

  send(
    type: number,
    zxid: number,
    data: Uint8Array | null = null,
    authinfo: readonly Id[] | null = null,
  ): void {
    if (this.#closed) return
    this.#output ??= new Writer(this.#outputSizeHint)
    writeQuorumPacket(this.#output, type, zxid, data, authinfo)
    if (this.#streaming && this.#output.offset > this.#options.queuedBytesMax) {
      this.close('too many packets were queued while its snapshot was sent')
    }
  }

  /** Writes the buffered packets to the connection. */
  flush(): void {
    const output = this.#output
    if (output === undefined || this.#streaming || this.#closed) return
    this.#output = undefined
    this.#outputSizeHint = Math.min(
      OUTPUT_BYTES_HINT_MAX,
      Math.max(OUTPUT_BYTES_MIN, output.offset),
    )
    this.#connection.send(output.finish(), true)
  }

  /**
   * Streams the chunks that `write` passes to its callback. Packets from `send` wait until the
   * stream ends. Rejects if `write` rejects or the connection closes.
   */
  async stream(write: (send: (bytes: Buffer) => Promise<void>) => Promise<void>): Promise<void> {
    assert(!this.#streaming, 'snapshots must be streamed one at a time')
    this.flush()
    this.#streaming = true
    try {
      await write(bytes => this.#sendPiece(bytes))
    } finally {
      this.#streaming = false
    }
    this.flush()
  }

  async #sendPiece(bytes: Buffer): Promise<void> {
    if (!this.#closed && !this.#connection.send(bytes)) {
      await new Promise<void>(resolve => (this.#drained = resolve))
    }
    if (this.#closed) throw new Error('the learner is gone')
  }

  close(reason: string): void {
    if (this.#closed) return
    this.flush()
    this.#connection.close(reason)
    this.#end(reason)
  }

  #end(reason: string): void {
    if (this.#closed) return
    this.#closed = true
    this.#output = undefined
    this.#raw = undefined
    this.#drained()
    this.#options.onClosed(reason)
    this.#options.onTurnEnd()
  }
}

const CLOSED = {
  end: 'the peer closed the connection',
  reset: 'the connection broke',
  local: 'the connection was closed',
} as const
