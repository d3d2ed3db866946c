/**
 * Decides how a server votes if its data directory was empty while other servers have data. It may
 * have lost txns that it acknowledged. Together with a lagging server, it could form a majority
 * that lacks a committed write (ZOOKEEPER-261). So it abstains.
 *
 * The exception is a standalone server that becomes a member together with empty servers, since
 * they would wait for each other forever. Its zxids are in epoch 0, which shows that no quorum ever
 * wrote to its history. Once every voter has answered in this round and none has a later epoch, no
 * committed write can be missing, and the longest history wins. This would be wrong with a txn of a
 * later epoch: if a majority lost their disks, the remaining server may lack writes that they
 * committed.
 *
 * The election only makes all servers choose the same leader. The leader checks the condition again
 * in discovery: all voters must be present, and none may have a newer history.
 */
import { epochOf } from '../tree/zxid.ts'
import type { ElectionState } from './election-state.ts'
import { ABSTAINING_ZXID, isLaterVote } from './vote.ts'
import type { Vote } from './vote.ts'

/** Returns the vote of a server that started without data, or undefined if it must abstain. */
export function chooseVoteWhenBlank(
  { own, round, heard }: ElectionState,
  voterCount: number,
): Vote | undefined {
  if (heard.size + 1 < voterCount) return undefined
  let best = own
  for (const ballot of heard.values()) {
    // Abstain if the sender already has a leader, because that ensemble may have newer writes.
    if (ballot.state !== 'looking' && ballot.peerEpoch > 0) return undefined
    if (ballot.zxid === ABSTAINING_ZXID) continue
    // If another server votes for this server with a newer history than this server has now, then
    // this server has lost data and must abstain.
    const isLost = ballot.leader === own.leader && isLaterVote(ballot, own)
    if (isLost || ballot.electionEpoch !== round || epochOf(ballot.zxid) > 0) return undefined
    if (isLaterVote(ballot, best)) best = ballot
  }
  return best
}
