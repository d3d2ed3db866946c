/**
 * Decides which edits from the JournalNodes' caches a reader may apply (Java
 * `QuorumJournalManager.selectRpcInputStreams`).
 *
 * Hadoop only compares the number of edits. That is not enough, because a JournalNode that missed a
 * change of writers may still have abandoned edits of the old writer under the same txids. Here,
 * edits count as durable only if a majority has exactly the same bytes.
 */
import type { GetJournaledEditsResponse } from '@baton/hadoop'
import { sameBytes } from '@baton/runtime'
import { HEADER_BYTES } from '../edit-log/edit-log-ops.ts'
import { EditLogError, EditLogReader } from '../edit-log/edit-log-reader.ts'
import type { EditsChunk } from '../edit-log/edit-log-reader.ts'

/** Returns the edits to apply, or undefined if there are none. Throws an `EditLogError`. */
export function chooseEdits(
  answers: readonly GetJournaledEditsResponse[],
  sinceTxid: number,
  majority: number,
  onlyDurable: boolean,
): EditsChunk | undefined {
  const given = answers
    .filter(({ txnCount }) => txnCount > 0)
    .sort((a, b) => b.txnCount - a.txnCount)
    .map(({ editLog = new Uint8Array(0), txnCount }) => {
      return { editLog, endTxid: sinceTxid + txnCount - 1 }
    })
  if (!onlyDurable) {
    const [longest] = given
    return longest && read(longest.editLog, sinceTxid, longest.endTxid)
  }
  if (given.length < majority) return undefined
  for (const { editLog, endTxid } of given.slice(majority - 1)) {
    const chunk = read(editLog, sinceTxid, endTxid)
    const holders = given.filter(other => begins(other.editLog, chunk))
    if (holders.length >= majority) return chunk
  }
  throw new EditLogError(`the JournalNodes hold different edits from txid ${sinceTxid} on`)
}

/** Returns true if the edit log starts with exactly these records. */
function begins(editLog: Uint8Array, { records }: EditsChunk): boolean {
  return sameBytes(records, editLog.subarray(HEADER_BYTES, HEADER_BYTES + records.length))
}

function read(editLog: Uint8Array, sinceTxid: number, endTxid: number): EditsChunk {
  const chunk = new EditLogReader(sinceTxid, endTxid).push(editLog)
  if (chunk?.lastTxid === endTxid) return chunk
  const found = chunk === undefined ? 'none' : `those up to ${chunk.lastTxid}`
  throw new EditLogError(`a JournalNode announced edits ${sinceTxid}-${endTxid} but sent ${found}`)
}
