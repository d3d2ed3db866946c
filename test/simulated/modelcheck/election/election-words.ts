/* Describes the states and messages of the election model for traces, and compares histories. */
import type { Notification } from '../../../../packages/server/src/core/election/vote.ts'
import type { Disk, ElectionServer } from './election-server.ts'

type Known = Pick<Disk, 'peerEpoch' | 'zxid'>

/**
 * Returns whether history `a` is newer than `b`. It does not use the election's own comparison,
 * because that is the code under test.
 */
export function isNewer(a: Known, b: Known): boolean {
  return a.peerEpoch === b.peerEpoch ? a.zxid > b.zxid : a.peerEpoch > b.peerEpoch
}

export function serverInWords({ core, role, vote, round, joined, disk }: ElectionServer): string {
  const known = `${disk.peerEpoch}:${disk.zxid}${disk.blank ? ' blank' : ''}`
  if (core === null) return `is down (${known})`
  if (role === 'looking')
    return `looks in round ${core.round} for ${core.proposal.leader} (${known})`
  return `${role} ${vote?.leader} of round ${round}${joined ? ', in sync' : ''} (${known})`
}

export function messageInWords(message: Notification | null): string {
  if (message === null) return 'nothing'
  const { state, leader, electionEpoch, zxid, peerEpoch } = message
  return `${state} for ${leader} (${peerEpoch}:${zxid}) in round ${electionEpoch}`
}
