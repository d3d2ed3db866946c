/** Iterates over the txns of several logs, and reports damage and gaps. */
import { unlessMissing } from '@baton/runtime'
import type { Disk } from '@baton/runtime'
import { decodeTxn } from '../core/tree/txn.ts'
import { formatZxid } from '../core/tree/zxid.ts'
import { logRecords } from '../storage/txn-log/log-records.ts'
import { mayFollow } from '../storage/files/data-files.ts'

export interface Txns {
  readonly zxid: number
  /** The serialized txn. The buffer is valid only until the next txn is read. */
  readonly bytes: Buffer
}

export interface BadPart {
  readonly text: string
  /**
   * True if the problem proves that the txn log is damaged. False if it may have a harmless cause.
   * An incomplete last record may still be being written, and a gap in the zxids may be covered by
   * a snapshot that the server received from the leader.
   */
  readonly isDamage: boolean
}

export async function* readTxns(
  disk: Disk,
  paths: readonly string[],
  onBad: (bad: BadPart) => void,
): AsyncGenerator<Txns> {
  let lastZxid: number | undefined
  for (const path of paths) {
    let before = lastZxid
    for await (const record of recordsUnlessDeleted(disk, path, onBad)) {
      const { offset } = record
      if (record.kind === 'txn') {
        const { bytes } = record
        const { zxid } = decodeTxn(bytes).header
        if (before !== undefined && !mayFollow(before, zxid)) onBad(gapBefore(path, before, zxid))
        before = undefined
        lastZxid = zxid
        yield { zxid, bytes }
        continue
      }
      const what = record.isLast
        ? 'the last record is incomplete, which is normal if the server was killed or is still writing'
        : `no record can be read up to offset ${record.end}: the file is damaged`
      onBad({ text: `${path}, offset ${offset}: ${what}`, isDamage: !record.isLast })
    }
  }
}

/**
 * Yields the records of a txn log. A cleanup job may have deleted the file since it was listed, so
 * a missing file is reported to `onBad` and does not count as damage.
 */
async function* recordsUnlessDeleted(
  disk: Disk,
  path: string,
  onBad: (bad: BadPart) => void,
): ReturnType<typeof logRecords> {
  try {
    yield* logRecords(disk, path)
  } catch (error) {
    unlessMissing(error)
    onBad({ text: `${path} was deleted before it could be read`, isDamage: false })
  }
}

/** Describes the missing txns before the log `path`, which begins with `zxid`. */
export function gapBefore(path: string, lastZxid: number, zxid: number): BadPart {
  const text =
    `${path}: no log has the txns between ${formatZxid(lastZxid)} and ${formatZxid(zxid)}. ` +
    'A log was removed, or the server got them in a snapshot from its leader'
  return { text, isDamage: false }
}
