/** Predicts whether a read takes much time or memory, before it is answered. */
import { decodeIfValid, MultiRequest, OpCode, PathAndWatchRequest } from '@baton/jute'
import type { DataTree } from '../tree/data-tree.ts'
import type { Znode } from '../tree/znode.ts'
import { ReplyWriter } from './reply-writer.ts'
import { bodyOf } from './request.ts'

/** A request or a reply of more than this size is large. */
export const LARGE_BYTES = 64 * 1024
const LARGE_CHILD_COUNT = 1000
/** The size of the header and the stat of one result in the reply to a multiRead. */
const RESULT_BYTES = 81

/** Returns true if a read may take much time or memory. This test itself is cheap. */
export function isCostlyRead(tree: DataTree, payload: Buffer): boolean {
  if (payload.length > LARGE_BYTES) return true
  switch (payload.readInt32BE(4)) {
    case OpCode.getData:
      return hasLargeReply(tree, payload)
    case OpCode.getChildren:
    case OpCode.getChildren2:
      return (znodeOf(tree, payload)?.childCount ?? 0) > LARGE_CHILD_COUNT
    case OpCode.multiRead:
    case OpCode.getAllChildrenNumber:
    case OpCode.getEphemerals:
    case OpCode.setWatches:
    case OpCode.setWatches2:
      return true
    default:
      return false
  }
}

/** Returns true if the data and the lists that a read asks for are large. It encodes the lists. */
export function hasLargeReply(tree: DataTree, payload: Buffer): boolean {
  const type = payload.readInt32BE(4)
  if (type === OpCode.getData || type === OpCode.getChildren || type === OpCode.getChildren2)
    return contentBytes(type, znodeOf(tree, payload)) > LARGE_BYTES
  if (type !== OpCode.multiRead) return false
  let bytes = 0
  for (const part of decodeIfValid(MultiRequest, bodyOf(payload)) ?? []) {
    if (part.type !== OpCode.getData && part.type !== OpCode.getChildren) return false
    bytes += RESULT_BYTES + contentBytes(part.type, tree.get(part.body.path))
    if (bytes > LARGE_BYTES) return true
  }
  return false
}

function contentBytes(type: number, node: Znode | undefined): number {
  if (node === undefined) return 0
  if (type === OpCode.getData) return node.dataLength
  const writer = new ReplyWriter()
  node.writeChildren(writer)
  return writer.length
}

function znodeOf(tree: DataTree, payload: Buffer): Znode | undefined {
  const request = decodeIfValid(PathAndWatchRequest, bodyOf(payload))
  return request && tree.get(request.path)
}
