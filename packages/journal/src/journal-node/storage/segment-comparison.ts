/** Compares the edits in two files of one segment, before one of the files replaces the other. */
import { withFile } from '@baton/runtime'
import type { Disk, DiskFile } from '@baton/runtime'
import { HEADER_BYTES } from '../../core/edit-log/edit-log-ops.ts'
import { scanFile } from '../../edit-log/segment-scanner.ts'

const CHUNK_BYTES = 1024 * 1024

/**
 * Returns the last txid of the range for which both files have a valid edit, or undefined if they
 * have different edits for a txid. Copies from one log agree (`edit-log-selection.ts`). Only the
 * edits that lie within `bytesMax` bytes of the beginning count.
 */
export function lastCommonTxid(
  disk: Disk,
  [onePath, otherPath]: readonly [string, string],
  { firstTxid, lastTxid }: { readonly firstTxid: number; readonly lastTxid: number },
  bytesMax = Infinity,
): Promise<number | undefined> {
  const beginningOf = (file: DiskFile): Pick<DiskFile, 'read'> => ({
    read: (at, length) => file.read(at, Math.min(length, bytesMax - at)),
  })
  return withFile(disk, onePath, 'read', one =>
    withFile(disk, otherPath, 'read', async other => {
      const valid = await scanFile(beginningOf(one), firstTxid, lastTxid)
      const common = await scanFile(beginningOf(other), firstTxid, valid.lastTxid)
      for (let at = HEADER_BYTES; at < common.endBytes; at += CHUNK_BYTES) {
        const length = Math.min(CHUNK_BYTES, common.endBytes - at)
        if (Buffer.compare(await one.read(at, length), await other.read(at, length)) !== 0)
          return undefined
      }
      return common.lastTxid
    }),
  )
}
