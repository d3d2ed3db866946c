/**
 * What a snapshot file and the stream that a leader sends have in common (ZooKeeper 3.9
 * `SerializeUtils.serializeSnapshot`, `DataTree.serialize`):
 *
 *   sessions: count, {id, time-out}; ACL table: count, {number, list};
 *   nodes {path, data, ACL number, stat}, each behind its parent, and the path "/" behind the last
 *
 * It is fuzzy: between pieces the server goes on applying txns, and the reader applies those after
 * the zxid of its start on top. Nodes created after the start are left out, since the txns make
 * them: so no node comes twice.
 */
import { ACL, nullableVector } from '@baton/jute'
import type { Writer } from '@baton/jute'
import type { DataTree } from '../core/tree/data-tree.ts'
import type { Znode } from '../core/tree/znode.ts'

export const AclList = nullableVector(ACL)
/** The path that ends the nodes; no node is written under it. */
export const END_PATH = '/'
/**
 * After so many bytes, or nodes, others go on. With smaller pieces a snapshot falls far behind a busy
 * server, and the next start has all the more of the log to apply.
 */
export const PIECE_BYTES = 256 * 1024
const PIECE_NODES_COUNT = 2048

/**
 * Writes in steps; after each the caller takes what is in `writer` and sets its offset back. What
 * the last step wrote is there when the generator ends; it returns the number of nodes. `onNode` is
 * told each that was written.
 */
export function* writeBody(
  writer: Writer,
  tree: DataTree,
  sessions: ReadonlyMap<bigint, number>,
  onNode?: (node: Znode) => void,
): Generator<void, number> {
  const zxid = tree.lastProcessedZxid
  // Both may change between the steps, and their counts come first.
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
