/**
 * Keeps the data of an ensemble from being replaced by a newer, empty ensemble on the same servers.
 *
 * If a majority of the servers lose their disks and reach no server with data, they found a new,
 * empty ensemble. Its epochs and zxids start again, and soon exceed the old ones. The last server
 * with the old data would then conclude that its extra txns were never committed.
 *
 * So a leader with an empty history announces the founding time, and every server stores that time
 * before the first txn (`FoundingFile`). A server that has data does not join a leader with another
 * founding time. Data without the file comes from a Java server or an earlier release. Such data is
 * taken to belong to the leader's ensemble, unless it has a znode that is older than the ensemble.
 *
 * A Java leader announces no founding time, and neither does a leader whose data lacks the file. A
 * learner joins such a leader, with two precautions. If it is told to truncate txns that it has
 * applied, its earlier txns may differ from the leader's too, so it asks for a snapshot. If a
 * snapshot has no znode in common with its tree, it keeps a copy of the files that the snapshot
 * replaces.
 *
 * One case is not detected: a leader without a founding time sends a DIFF, because the zxids of the
 * new ensemble have caught up with the old ones. The two histories are then mixed. Scenario:
 * `last-copy`.
 */
import type { DataTree } from '../tree/data-tree.ts'
import type { Znode } from '../tree/znode.ts'
import { epochOf } from '../tree/zxid.ts'
import type { FollowerOptions, FollowerState } from './follower-state.ts'

/**
 * Returns true if this server's data belongs to an ensemble that was formed at another time than
 * the leader's ensemble. Data that a standalone server wrote (epoch 0) is not checked here, but by
 * `losesOwnWrites`.
 */
export function hasForeignFounding(
  { lastLoggedZxid, leaderFoundedAtMs }: FollowerState,
  { founding }: FollowerOptions,
): boolean {
  if (leaderFoundedAtMs === undefined || epochOf(lastLoggedZxid) === 0) return false
  if (founding?.atMs === undefined) return founding?.hasOlderThan(leaderFoundedAtMs) === true
  return founding.atMs !== leaderFoundedAtMs
}

/**
 * Returns the time of the ensemble's formation that this server should store. That is the time that
 * the leader sent. If the leader sent none, a server with data keeps its stored time.
 */
export function foundingToKeep(
  { lastLoggedZxid, leaderFoundedAtMs }: FollowerState,
  { founding }: FollowerOptions,
): number | undefined {
  return leaderFoundedAtMs ?? (lastLoggedZxid === 0 ? undefined : founding?.atMs)
}

/** The root and `/zookeeper`, which every server creates by itself. */
const OWN_PATHS = /^\/?$|^\/zookeeper(\/|$)/

function* walkZnodes(tree: DataTree): Generator<Znode> {
  for (const node of tree.nodes()) if (!OWN_PATHS.test(node.path)) yield node
}

export function isEmpty(tree: DataTree): boolean {
  return walkZnodes(tree).next().done === true
}

export function hasOlderThan(tree: DataTree, atMs: number): boolean {
  for (const { ctime } of walkZnodes(tree)) if (ctime < atMs) return true
  return false
}

/** True if the same txn created a znode in both trees, which proves that they share a history. */
export function haveCommonZnode(tree: DataTree, other: DataTree): boolean {
  for (const { path, czxid, ctime } of walkZnodes(tree)) {
    const same = other.get(path)
    if (same?.czxid === czxid && same.ctime === ctime) return true
  }
  return false
}
