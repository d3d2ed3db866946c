import { asBuffer } from './reader.ts'

/** Cuts a byte stream into units. Holds at most one unit's bytes more than what was last pushed. */
export abstract class StreamDecoder<Unit> {
  /** What has come of the next unit, in the pieces it came in: they are joined once. */
  protected pending: Buffer[] = []
  /** How many bytes the next unit takes as far as is known; nothing can be cut before. */
  protected neededBytes = 0
  #pendingBytes = 0

  /** Bytes that wait for the rest of their unit, or for a reader that stopped. */
  get pendingBytes(): number {
    return this.#pendingBytes
  }

  /**
   * Calls `onUnit` with each whole unit, whose bytes are a view that stays valid. `onUnit` returns
   * false to stop; what is left is kept for the next push. Throws `JuteError` on what cannot be a
   * unit; the stream is then beyond repair.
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

  /** Keeps bytes without cutting them: the next push begins with them. */
  keep(bytes: Uint8Array): void {
    if (bytes.byteLength > 0) this.pending.push(asBuffer(bytes))
    this.#pendingBytes += bytes.byteLength
  }

  /** What has come and was not handed over; the decoder forgets it. */
  takeRest(): Buffer {
    const rest = Buffer.concat(this.pending)
    this.pending = []
    this.#pendingBytes = 0
    this.neededBytes = 0
    return rest
  }

  /** Returns where the first unit begins that was not handed over; may set `neededBytes`. */
  protected abstract cut(all: Buffer, onUnit: (unit: Unit) => boolean | void): number
}
