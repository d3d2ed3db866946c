/** The result of applying a txn, from which the reply is built (`DataTree.ProcessTxnResult`). */
import { Writer } from '@baton/jute'
import { STAT_WIRE_BYTES, type Znode } from './znode.ts'

export interface TxnResult {
  readonly type: number
  /** The `ErrorCode` of the operation. */
  readonly error: number
  readonly path: string | undefined
  /** The znode whose stat goes into the reply. It is valid only until the next txn is applied. */
  readonly node: Znode | undefined
  /**
   * For an operation in a multi, the znode's encoded stat (68 bytes) right after that operation. It
   * is a copy, because a later operation of the multi may change the znode again.
   */
  readonly stat: Buffer | undefined
  /** For a multi, the result of each operation. */
  readonly parts: readonly TxnResult[] | undefined
}

/** Creates a result. `node` is the znode whose stat goes into the reply. */
export function outcome(
  type: number,
  error: number,
  path: string | undefined,
  node?: Znode,
): TxnResult {
  return { type, error, path, node, stat: undefined, parts: undefined }
}

/** Returns a copy of the result that includes the znode's current stat. */
export function withStat(result: TxnResult): TxnResult {
  if (result.node === undefined) return result
  const writer = new Writer(STAT_WIRE_BYTES)
  result.node.writeStat(writer)
  return { ...result, stat: writer.finish() }
}
