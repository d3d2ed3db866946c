import { withFile } from '@baton/runtime'
import type { Disk } from '@baton/runtime'

const PIECE_BYTES = 1024 * 1024

export interface CopyOptions {
  readonly from: string
  readonly to: string
  /** The offsets of the parts to copy. The default is the whole file. */
  readonly ranges?: readonly { readonly start: number; readonly end: number }[]
}

/** Copies parts of a file into a new file, and syncs the new file. */
export async function copyRanges(
  disk: Disk,
  { from, to, ranges = [{ start: 0, end: Number.POSITIVE_INFINITY }] }: CopyOptions,
): Promise<void> {
  await withFile(disk, from, 'read', async source => {
    await withFile(disk, to, 'create', async target => {
      for (const { start, end } of ranges) {
        for (let at = start; at < end;) {
          const piece = await source.read(at, Math.min(PIECE_BYTES, end - at))
          if (piece.length === 0) break
          await target.append(piece)
          at += piece.length
        }
      }
      await target.sync()
    })
  })
}
