/**
 * Computes the digest of the whole tree for the command `hash`. Two servers with the same zxid and
 * different digests have different data. ZooKeeper updates the digest with every txn and reports it
 * for every 128th. Baton computes it on request, in small steps.
 */
import type { DataTree } from '../../core/tree/data-tree.ts'
import type { Gathering } from './watch-listing.ts'

const PIECE_COUNT = 1000

export interface DigestAt {
  readonly zxid: number
  /** The digest as a signed 64-bit value, as Java prints it. */
  readonly digest: bigint
}

/** Returns the current digest, or undefined if digests are disabled. */
export function* computeTreeDigest(tree: DataTree): Gathering<DigestAt | undefined> {
  if (!tree.digestEnabled) return undefined
  tree.followDigest(true)
  let count = 0
  for (const node of tree.nodes()) {
    tree.settleDigest(node)
    if (++count % PIECE_COUNT === 0) yield ''
  }
  return { zxid: tree.lastProcessedZxid, digest: BigInt.asIntN(64, tree.digest.toBigInt()) }
}
