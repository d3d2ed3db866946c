/**
 * Writes the body of a snapshot, which is the same in a file and in a leader's stream (ZooKeeper
 * 3.9 `SerializeUtils.serializeSnapshot`, `DataTree.serialize`):
 *
 *   sessions: count, {id, timeout}; ACL table: count, {number, list};
 *   nodes {path, data, ACL number, stat}, parents first, ended by the path "/"
 *
 * The body is fuzzy. The server keeps applying txns between chunks, and the reader replays all txns
 * after the starting zxid on top. Znodes that were created after the start are left out, because
 * the replay creates them. So no znode appears twice.
 */
import { ACL, nullableVector } from '@baton/jute'
import type { Writer } from '@baton/jute'
import type { DataTree } from '../../core/tree/data-tree.ts'
import type { Znode } from '../../core/tree/znode.ts'

export const AclList = nullableVector(ACL)
/** The path that marks the end of the znodes. The root is written with an empty path. */
export const END_PATH = '/'
/**
 * The size of one chunk of a snapshot. After this many bytes, or after `PIECE_NODES_COUNT` znodes,
 * the writer lets other work run. With smaller chunks, a snapshot on a busy server would take much
 * longer, and the next start would have more of the log to replay.
 */
export const PIECE_BYTES = 256 * 1024
const PIECE_NODES_COUNT = 2048

/**
 * Writes the body in chunks. After each yield, the caller consumes `writer` and resets its offset.
 * The last chunk is in `writer` when the generator returns the number of znodes. `onNode` is called
 * for each znode that is written.
 */
export function* writeBody(
  writer: Writer,
  tree: DataTree,
  sessions: ReadonlyMap<bigint, number>,
  onNode?: (node: Znode) => void,
): Generator<void, number> {
  const zxid = tree.lastProcessedZxid
  // Copy the sessions and the ACLs. Their counts are written before their entries, so they must not
  // change while the snapshot is being written.
  const heldSessions = [...sessions]
  const acls = tree.aclCache.rows()
  writer.int(heldSessions.length)
  for (const [id, timeoutMs] of heldSessions) {
    writer.long64(id)
    writer.int(timeoutMs)
    if (writer.offset >= PIECE_BYTES) yield
  }
  writer.int(acls.length)
  for (const { id, list } of acls) {
    writer.long(id)
    AclList.write(writer, list)
    if (writer.offset >= PIECE_BYTES) yield
  }
  let nodeCount = 0
  for (const node of tree.nodes()) {
    if (node.czxid > zxid) continue
    node.writeRecord(writer)
    onNode?.(node)
    nodeCount++
    if (writer.offset >= PIECE_BYTES || nodeCount % PIECE_NODES_COUNT === 0) yield
  }
  writer.string(END_PATH)
  return nodeCount
}
