/**
 * The input that a client connection has read and not yet processed. A chunk reaches the decoder
 * only when the frames before it are done. The decoder joins all its chunks into a new buffer, so
 * it would copy the waiting input again and again, and each request would keep such a copy alive.
 */
import { FrameDecoder } from '@baton/jute'
import { Fifo } from '@baton/runtime'

const EMPTY = Buffer.alloc(0)

export class CnxnInput {
  readonly #decoder: FrameDecoder
  readonly #onFrame: (payload: Buffer) => boolean
  readonly #ahead = new Fifo<Uint8Array>()
  #aheadBytes = 0
  #wantsMore = true

  /** `onFrame` returns false if the next frame has to wait. */
  constructor(frameBytesMax: number, onFrame: (payload: Buffer) => boolean) {
    this.#decoder = new FrameDecoder(frameBytesMax)
    this.#onFrame = payload => (this.#wantsMore = onFrame(payload))
  }

  get pendingBytes(): number {
    return this.#decoder.pendingBytes + this.#aheadBytes
  }

  /** The size of the chunks that were read after those that are being decoded. */
  get aheadBytes(): number {
    return this.#aheadBytes
  }

  keep(bytes: Uint8Array): void {
    if (this.pendingBytes === 0) return this.#decoder.keep(bytes)
    this.#ahead.push(bytes)
    this.#aheadBytes += bytes.length
  }

  /** Passes the complete frames to `onFrame`. Throws `JuteError` for an invalid length. */
  decode(): void {
    this.#wantsMore = true
    if (this.#decoder.pendingBytes > 0) this.#decoder.push(EMPTY, this.#onFrame)
    while (this.#wantsMore && this.#aheadBytes > 0) this.#decoder.push(this.#take(), this.#onFrame)
  }

  /** Makes the next `decode` begin with the current frame. `onFrame` must then return false. */
  putBack(): void {
    this.#decoder.putBack()
  }

  countFrames(): number {
    while (this.#aheadBytes > 0) this.#decoder.keep(this.#take())
    return this.#decoder.countPending()
  }

  #take(): Uint8Array {
    const bytes = this.#ahead.shift() ?? EMPTY
    this.#aheadBytes -= bytes.length
    return bytes
  }
}
