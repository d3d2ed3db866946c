/**
 * The hash of the whole tree at the last txn: servers that have applied the same txns and differ in
 * it, differ in their data. ZooKeeper keeps it with every txn and tells it of each 128th; here it is
 * made when asked for, piece by piece.
 */
import type { DataTree } from '../core/tree/data-tree.ts'
import type { Gathering } from './watch-listing.ts'

const PIECE_COUNT = 1000

export interface DigestAt {
  readonly zxid: number
  /** Signed, as Java has it. */
  readonly digest: bigint
}

/** undefined: none is kept. */
export function* digestOf(tree: DataTree): Gathering<DigestAt | undefined> {
  if (!tree.digestEnabled) return undefined
  tree.followDigest(true)
  let count = 0
  for (const node of tree.nodes()) {
    tree.settleDigest(node)
    if (++count % PIECE_COUNT === 0) yield ''
  }
  return { zxid: tree.lastProcessedZxid, digest: BigInt.asIntN(64, tree.digest.toBigInt()) }
}
