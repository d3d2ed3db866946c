/** Predicts whether a read takes much time or memory, before it is answered. */
import { decodeIfValid, OpCode, PathAndWatchRequest } from '@baton/jute'
import type { DataTree } from '../tree/data-tree.ts'
import type { Znode } from '../tree/znode.ts'
import { bodyOf } from './request.ts'

/** A request or a reply of more than this size is large. */
export const LARGE_BYTES = 64 * 1024
const LARGE_CHILD_COUNT = 1000

/** These reads can take long, although their replies are usually small. */
const SLOW_TYPES: ReadonlySet<number> = new Set([
  OpCode.getAllChildrenNumber,
  OpCode.getEphemerals,
  OpCode.setWatches,
  OpCode.setWatches2,
])

/** `payload` is the frame of a request of any type. */
export function isCostlyRead(tree: DataTree, payload: Buffer): boolean {
  return SLOW_TYPES.has(payload.readInt32BE(4)) || isLargeRead(tree, payload)
}

/** Returns true if the request may have a large reply. */
export function isLargeRead(tree: DataTree, payload: Buffer): boolean {
  switch (payload.readInt32BE(4)) {
    case OpCode.getData:
      return (znodeOf(tree, payload)?.dataLength ?? 0) > LARGE_BYTES
    case OpCode.getChildren:
    case OpCode.getChildren2:
      return (znodeOf(tree, payload)?.childCount ?? 0) > LARGE_CHILD_COUNT
    case OpCode.multiRead:
      return true
    default:
      return false
  }
}

function znodeOf(tree: DataTree, payload: Buffer): Znode | undefined {
  const request = decodeIfValid(PathAndWatchRequest, bodyOf(payload))
  return request && tree.get(request.path)
}
