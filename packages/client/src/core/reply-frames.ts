import { FrameDecoder, JuteError } from '@baton/jute'

const LENGTH_BYTES = 4
/**
 * The size of a `ReplyHeader`. The header of an oversized reply is still read, because it
 * identifies the request that must fail.
 */
const HEADER_BYTES = 16
/**
 * A frame length of at least this value means that the peer is not a ZooKeeper server. No real
 * reply is this long, but four bytes of text, such as `HTTP`, give such a number when they are read
 * as a length.
 */
const NONSENSE_BYTES = 0x2000_0000

export interface FrameHandlers {
  /**
   * Handles one complete frame. If it returns false, the rest of the received data is discarded.
   */
  onFrame(payload: Buffer): boolean
  /** Handles a frame above the size limit. Only its header is kept; the rest is skipped. */
  onTooLong(header: Buffer, bytes: number): boolean
}

/**
 * Splits the server's data into frames. An oversized frame is skipped without being buffered and
 * without closing the connection. Throws a `JuteError` for an impossible length.
 */
export class ReplyFrames {
  readonly #bytesMax: number
  readonly #decoder: FrameDecoder
  /** The number of bytes of the current frame that have not arrived yet. */
  #aheadBytes = 0
  /** The number of bytes of an oversized frame that remain to be skipped. */
  #surplusBytes = 0
  /** The start of a frame whose length or header is still incomplete. */
  #begun: Buffer = Buffer.alloc(0)

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax
    this.#decoder = new FrameDecoder(bytesMax)
  }

  push(bytes: Uint8Array, { onFrame, onTooLong }: FrameHandlers): void {
    let rest = this.#begun.length === 0 ? asBuffer(bytes) : Buffer.concat([this.#begun, bytes])
    this.#begun = Buffer.alloc(0)
    let goesOn = true
    while (goesOn && rest.length > 0) {
      const surplus = Math.min(this.#surplusBytes, rest.length)
      this.#surplusBytes -= surplus
      rest = rest.subarray(surplus)
      const end = this.#findOdd(rest)
      this.#decoder.push(rest.subarray(0, end), payload => (goesOn = onFrame(payload)))
      rest = rest.subarray(end)
      if (!goesOn || rest.length === 0) return
      const length = rest.length < LENGTH_BYTES ? 0 : rest.readInt32BE(0)
      if (length < 0 || length >= NONSENSE_BYTES) {
        throw new JuteError(`frame of ${length} bytes; at most ${this.#bytesMax} are allowed`)
      }
      if (rest.length < LENGTH_BYTES + HEADER_BYTES) return void (this.#begun = rest)
      const header = rest.subarray(LENGTH_BYTES, LENGTH_BYTES + HEADER_BYTES)
      this.#surplusBytes = LENGTH_BYTES + length
      goesOn = onTooLong(header, length)
    }
  }

  /**
   * Returns the offset of the first frame whose length field is negative, above the size limit or
   * not completely received. Returns the length of the buffer if there is no such frame.
   */
  #findOdd(bytes: Buffer): number {
    let at = this.#aheadBytes
    while (at + LENGTH_BYTES <= bytes.length) {
      const length = bytes.readInt32BE(at)
      if (length < 0 || length > this.#bytesMax) break
      at += LENGTH_BYTES + length
    }
    this.#aheadBytes = Math.max(0, at - bytes.length)
    return Math.min(at, bytes.length)
  }
}

function asBuffer(bytes: Uint8Array): Buffer {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength)
}
