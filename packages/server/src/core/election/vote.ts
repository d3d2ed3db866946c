/**
 * The messages of leader election, and the order of votes (ZooKeeper 3.9 `Vote`,
 * `FastLeaderElection.Notification`, `totalOrderPredicate`).
 *
 * A vote names a server and the end of its history: its current epoch and its last LOGGED zxid.
 * Within a quorum, the server with the largest pair has every acknowledged write. The server id
 * only breaks ties, so that all servers choose the same leader.
 */

/** The state that a server reports in its notifications. */
export type PeerState = 'looking' | 'following' | 'leading' | 'observing'

/** A vote for the server `leader`, with its last logged zxid and its `currentEpoch`. */
export interface Vote {
  readonly leader: number
  readonly zxid: number
  readonly peerEpoch: number
}

/** A vote with its sender's state. `electionEpoch` is the election round, not a Zab epoch. */
export interface Ballot extends Vote {
  readonly state: PeerState
  readonly electionEpoch: number
  /** The message format: 0 before ZooKeeper 3.4.6, 1 before 3.5, and 2 since then. */
  readonly version: number
}

/** A message on the election port. `config` is the sender's quorum configuration, as text. */
export interface Notification extends Ballot {
  readonly config: string | undefined
}

/** Java's Long.MIN_VALUE, which an observer sends for "no vote". A double holds it exactly. */
export const LONG_MIN = -(2 ** 63)

/** The initial vote of an observer. Any vote of a voter is better. */
export const NO_VOTE: Vote = { leader: LONG_MIN, zxid: LONG_MIN, peerEpoch: LONG_MIN }

/**
 * The zxid in the vote of a voter that abstains because it may have lost its data. Such a vote
 * names the voter itself as the leader. ZooKeeper 3.6 and later send the same value, and ignore
 * votes that contain it.
 */
export const ABSTAINING_ZXID = -1

export const NOTIFICATION_VERSION = 2

export function sameVote(a: Vote, b: Vote): boolean {
  return a.leader === b.leader && a.zxid === b.zxid && a.peerEpoch === b.peerEpoch
}

/** Copies only the fields of the vote from a ballot. */
export function copyVote({ leader, zxid, peerEpoch }: Vote): Vote {
  return { leader, zxid, peerEpoch }
}

/** True if `a` beats `b`. Votes are compared by epoch, then by zxid, then by server id. */
export function isLaterVote(a: Vote, b: Vote): boolean {
  if (a.peerEpoch !== b.peerEpoch) return a.peerEpoch > b.peerEpoch
  if (a.zxid !== b.zxid) return a.zxid > b.zxid
  return a.leader > b.leader
}

/** True if the candidate has logged a txn or completed an epoch. */
export function hasHistory(vote: Vote): boolean {
  return vote.zxid > 0 || vote.peerEpoch > 0
}

/**
 * Returns true if the ballot comes from a Java server that is still connecting to a new leader
 * which was not elected, but named by the previous leader in a `reconfig`.
 */
export function isAppointed({ electionEpoch, peerEpoch }: Ballot): boolean {
  return electionEpoch === -1 && peerEpoch === -1
}

/**
 * True if `other` supports the same leader as `ballot`, whose sender has finished its election.
 *
 * The vote of a LOOKING server must match in every field. Servers that follow or lead cannot be
 * compared that way. Each keeps the zxid and round of its own election, and switches to the new
 * epoch at its own time, so these differ even in a healthy ensemble (ZOOKEEPER-1732, 1805, 1818).
 * An epoch has only one leader, so it is enough that leader and epoch match, or leader and round
 * while the epoch changes. Servers before 3.4.6 (version 0) never update the epoch that they
 * report, so between them and newer servers only the leader must match.
 */
export function supports(other: Ballot, ballot: Ballot): boolean {
  if (other.leader !== ballot.leader) return false
  const sameRound = other.electionEpoch === ballot.electionEpoch
  if (other.state === 'looking') return sameRound && sameVote(other, ballot)
  if (sameRound || other.peerEpoch === ballot.peerEpoch) return true
  return other.version > 0 !== ballot.version > 0
}

/** Returns the ids of the servers whose ballots pass `test`. */
export function selectSids(
  ballots: ReadonlyMap<number, Ballot>,
  test: (ballot: Ballot) => boolean,
): ReadonlySet<number> {
  const sids = new Set<number>()
  for (const [sid, ballot] of ballots) if (test(ballot)) sids.add(sid)
  return sids
}
