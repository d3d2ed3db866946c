import { asBuffer } from './reader.ts'

/**
 * The base class of the decoders that split a byte stream into frames or packets. The buffer holds
 * at most one incomplete frame or packet, plus the bytes from the latest call of `push`.
 */
export abstract class StreamDecoder<Unit> {
  /**
   * The received chunks that have not been decoded yet. To avoid repeated copying, they are
   * concatenated only when at least `neededBytes` bytes have arrived.
   */
  protected pending: Buffer[] = []
  /**
   * The minimum size of the next frame or packet. Decoding is not attempted until this many bytes
   * are buffered.
   */
  protected neededBytes = 0
  #pendingBytes = 0

  /**
   * The number of buffered bytes. They belong to an incomplete frame or packet, or were left over
   * when the callback of `push` stopped the decoding.
   */
  get pendingBytes(): number {
    return this.#pendingBytes
  }

  /**
   * Adds received bytes, and calls `onUnit` for each complete frame or packet. The bytes passed to
   * `onUnit` are not copied, but stay valid. If `onUnit` returns false, decoding stops and the
   * remaining bytes are kept for the next push. Throws `JuteError` on malformed input, after which
   * the stream is unusable.
   */
  push(bytes: Uint8Array, onUnit: (unit: Unit) => boolean | void): void {
    this.keep(bytes)
    if (this.#pendingBytes < this.neededBytes) return
    const first = this.pending[0] as Buffer
    const all = this.pending.length === 1 ? first : Buffer.concat(this.pending)
    this.neededBytes = 0
    const at = this.cut(all, onUnit)
    this.pending = at === all.length ? [] : [all.subarray(at)]
    this.#pendingBytes = all.length - at
  }

  /** Buffers bytes without decoding them. The next `push` decodes them first. */
  keep(bytes: Uint8Array): void {
    if (bytes.byteLength > 0) this.pending.push(asBuffer(bytes))
    this.#pendingBytes += bytes.byteLength
  }

  /** Removes and returns all buffered bytes that have not been decoded. */
  takeRest(): Buffer {
    const rest = Buffer.concat(this.pending)
    this.pending = []
    this.#pendingBytes = 0
    this.neededBytes = 0
    return rest
  }

  /**
   * Decodes the complete frames or packets in `all`, and returns the offset of the first unused
   * byte. It may set `neededBytes` to the size of the incomplete frame or packet that follows.
   */
  protected abstract cut(all: Buffer, onUnit: (unit: Unit) => boolean | void): number
}
