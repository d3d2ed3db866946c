/**
 * What keeps the data of one ensemble from another that was founded later.
 *
 * Where a majority of the servers has lost its disks, and those hear of nobody with data, they found an
 * ensemble that is empty. To the last server that has the old data they look like a majority that never
 * committed what it has in surplus: epochs and zxids begin anew, and soon are larger than the old ones.
 *
 * So whoever leads with an empty history says when that was, and everybody keeps it with the data
 * (`FoundingFile`), written before the first txn. One who has data and is told of another founding
 * stays out. Data without that file is of a Java server or of an earlier release. It is of the leader's
 * ensemble unless something in it is older: no server of that has anything from before it was founded.
 *
 * A Java leader does not say when its ensemble was founded, and no leader does whose own data is
 * without the file. Under these the learner goes on. Where it is to cut off what had been applied here, its own
 * log up to there may be another one than the leader's, too, so it asks for the whole tree. And where a
 * snapshot has not one znode in common with the own tree, the files that it replaces are kept aside.
 *
 * What is left: a DIFF of a leader that says nothing, where the new ensemble has come as far as the old
 * one by its zxids. Nothing is replaced then, and the two histories go on as one. Scenario: `last-copy`.
 */
import type { DataTree } from '../tree/data-tree.ts'
import type { Znode } from '../tree/znode.ts'
import { epochOf } from '../tree/zxid.ts'
import type { FollowerOptions, FollowerState } from './follower-state.ts'

/** Txns of epoch 0 are a standalone server's: see `losesOwnWrites`. */
export function hasForeignFounding(
  { lastLoggedZxid, leaderFoundedAtMs }: FollowerState,
  { founding }: FollowerOptions,
): boolean {
  if (leaderFoundedAtMs === undefined || epochOf(lastLoggedZxid) === 0) return false
  if (founding?.atMs === undefined) return founding?.hasOlderThan(leaderFoundedAtMs) === true
  return founding.atMs !== leaderFoundedAtMs
}

/** What is to be kept of the leader's word; without data of its own a server has no other founding. */
export function foundingToKeep(
  { lastLoggedZxid, leaderFoundedAtMs }: FollowerState,
  { founding }: FollowerOptions,
): number | undefined {
  return leaderFoundedAtMs ?? (lastLoggedZxid === 0 ? undefined : founding?.atMs)
}

/** Every server writes those for itself. */
const OWN_PATHS = /^\/?$|^\/zookeeper(\/|$)/

function* znodesOf(tree: DataTree): Generator<Znode> {
  for (const node of tree.nodes()) if (!OWN_PATHS.test(node.path)) yield node
}

export function isEmpty(tree: DataTree): boolean {
  return znodesOf(tree).next().done === true
}

export function hasOlderThan(tree: DataTree, atMs: number): boolean {
  for (const { ctime } of znodesOf(tree)) if (ctime < atMs) return true
  return false
}

/** Whether the same txn made a znode of both: then they are of one history. */
export function haveOneZnode(tree: DataTree, other: DataTree): boolean {
  for (const { path, czxid, ctime } of znodesOf(tree)) {
    const same = other.get(path)
    if (same?.czxid === czxid && same.ctime === ctime) return true
  }
  return false
}
