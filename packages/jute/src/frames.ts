import { JuteError } from './reader.ts'
import { StreamDecoder } from './stream-decoder.ts'

/**
 * The default of `jute.maxbuffer`, the largest frame that ZooKeeper's servers and clients accept.
 */
export const FRAME_BYTES_MAX = 0xfffff

const LENGTH_BYTES = 4

/**
 * Splits a stream into the payloads of frames, each of which starts with a four-byte big-endian
 * length. Throws `JuteError` if a length is negative or exceeds the limit.
 */
export class FrameDecoder extends StreamDecoder<Buffer> {
  readonly frameBytesMax: number
  #isPutBack = false

  constructor(frameBytesMax: number = FRAME_BYTES_MAX) {
    super()
    this.frameBytesMax = frameBytesMax
  }

  /**
   * Makes the next `push` deliver the current frame again. Only the callback of `push` may call
   * this, and it must then return false.
   */
  putBack(): void {
    this.#isPutBack = true
  }

  /** Counts the complete frames in the buffered bytes. Counting stops at a negative length. */
  countPending(): number {
    const all = Buffer.concat(this.pending)
    let count = 0
    for (let at = 0; all.length - at >= LENGTH_BYTES; count++) {
      const length = all.readInt32BE(at)
      at += LENGTH_BYTES + length
      if (length < 0 || at > all.length) break
    }
    return count
  }

  protected cut(all: Buffer, onFrame: (payload: Buffer) => boolean | void): number {
    this.#isPutBack = false
    let at = 0
    while (all.length - at >= LENGTH_BYTES) {
      const length = all.readInt32BE(at)
      if (length < 0 || length > this.frameBytesMax) {
        throw new JuteError(`frame of ${length} bytes; at most ${this.frameBytesMax} are allowed`)
      }
      const begin = at + LENGTH_BYTES
      if (all.length - begin < length) {
        this.neededBytes = LENGTH_BYTES + length
        return at
      }
      at = begin + length
      if (onFrame(all.subarray(begin, at)) === false) {
        return this.#isPutBack ? begin - LENGTH_BYTES : at
      }
    }
    return at
  }
}

/** Creates a frame by putting the four-byte length in front of a payload. */
export function frame(payload: Uint8Array): Buffer {
  const out = Buffer.allocUnsafe(LENGTH_BYTES + payload.byteLength)
  out.writeInt32BE(payload.byteLength, 0)
  out.set(payload, LENGTH_BYTES)
  return out
}
