/** What applying a txn came to, for the reply to whoever asked (`DataTree.ProcessTxnResult`). */
import { Writer } from '@baton/jute'
import { STAT_WIRE_BYTES, type Znode } from './znode.ts'

export interface TxnResult {
  readonly type: number
  /** A code of `ErrorCode`. */
  readonly error: number
  readonly path: string | undefined
  /** Whose stat belongs in the reply; true to this operation until the next txn is applied. */
  readonly node: Znode | undefined
  /**
   * Of a part of a multi: the wire's 68 bytes as they stood right after it, since a later part may
   * change the node again.
   */
  readonly stat: Buffer | undefined
  /** Of a multi. */
  readonly parts: readonly TxnResult[] | undefined
}

/** `node`: whose stat belongs in the reply. */
export function outcome(
  type: number,
  error: number,
  path: string | undefined,
  node?: Znode,
): TxnResult {
  return { type, error, path, node, stat: undefined, parts: undefined }
}

/** The same with the stat as it stands now. */
export function withStat(result: TxnResult): TxnResult {
  if (result.node === undefined) return result
  const writer = new Writer(STAT_WIRE_BYTES)
  result.node.writeStat(writer)
  return { ...result, stat: writer.finish() }
}
