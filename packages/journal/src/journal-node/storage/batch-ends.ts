/**
 * Remembers how the newest batches of the open segment end, to notice that another program has
 * overwritten the file. A batch ends with the checksum of its last edit.
 *
 * An older copy of the file lacks the last batch that was written before the copy arrived. So it is
 * enough to read each batch's end once, and the newest verified one again with the next check.
 */
import type { DiskFile } from '@baton/runtime'

const CHECKSUM_BYTES = 4
/** The ends of batches that are this close to each other are read together. */
const READ_BYTES_MAX = 64 * 1024

interface BatchEnd {
  /** The offset of the checksum in the file. */
  readonly at: number
  readonly checksum: number
}

export class BatchEnds {
  #ends: BatchEnd[] = []

  /** Records a batch that was written, and that ends at the offset `endBytes`. */
  add(records: Uint8Array, endBytes: number): void {
    const checksum = checksumAt(records, records.length - CHECKSUM_BYTES)
    this.#ends.push({ at: endBytes - CHECKSUM_BYTES, checksum })
  }

  /** True if the file has the recorded batches. Batches may be added meanwhile. */
  async areIn(file: Pick<DiskFile, 'read'>): Promise<boolean> {
    const ends = this.#ends.slice()
    const newestAt = ends.at(-1)?.at ?? 0
    let bytes: Uint8Array = new Uint8Array(0)
    let bytesAt = 0
    for (const { at, checksum } of ends) {
      if (at + CHECKSUM_BYTES > bytesAt + bytes.length) {
        bytesAt = at
        bytes = await file.read(at, Math.min(READ_BYTES_MAX, newestAt + CHECKSUM_BYTES - at))
      }
      if (checksumAt(bytes, at - bytesAt) !== checksum) return false
    }
    this.#ends = this.#ends.filter(({ at }) => at >= newestAt)
    return true
  }
}

/** Returns NaN, which equals no checksum, if the bytes end too soon. */
function checksumAt(bytes: Uint8Array, at: number): number {
  let value = 0
  for (let next = at; next < at + CHECKSUM_BYTES; next += 1)
    value = value * 256 + (bytes[next] ?? Number.NaN)
  return value
}
