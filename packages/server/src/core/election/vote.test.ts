import { expect, test } from 'vitest'
import { zxidOf } from '../tree/zxid.ts'
import { chooseVoteWhenBlank } from './blank-vote.ts'
import {
  ABSTAINING_ZXID,
  hasHistory,
  isAppointed,
  isLaterVote,
  NO_VOTE,
  sameVote,
  supports,
} from './vote.ts'

const vote = (peerEpoch, zxid, leader) => ({ peerEpoch, zxid, leader })
const RISING = [NO_VOTE, vote(0, 0, 0), vote(0, 0, 3), vote(0, 9, 1), vote(0, 9, 3), vote(1, 0, 3)]

test('votes are ordered by epoch, then by zxid, then by server id', () => {
  for (const [at, one] of RISING.entries()) {
    expect(RISING.filter(other => isLaterVote(one, other))).toEqual(RISING.slice(0, at))
    expect(RISING.filter(other => sameVote(one, other))).toEqual([one])
  }
})

test('a txn or a completed epoch is a history', () => {
  expect(RISING.filter(hasHistory)).toEqual(RISING.slice(3))
})

test('a server that has taken part in an election was not appointed', () => {
  expect(isAppointed({ electionEpoch: 3, peerEpoch: -1 })).toBe(false)
})

test.each([
  ['follows another leader', false, { leader: 2 }],
  ['has joined in another round', true, { electionEpoch: 9, zxid: 1 }],
  ['has not yet switched to the new epoch', true, { peerEpoch: 1 }],
  ['follows the same server in an earlier term', false, { electionEpoch: 3, peerEpoch: 1 }],
  ['is too old to update its epoch', true, { electionEpoch: 3, peerEpoch: 1, version: 0 }],
  ['has cast the same vote', true, { state: 'looking' }],
  ['has cast it in another round', false, { state: 'looking', electionEpoch: 3 }],
  ['has voted for another history', false, { state: 'looking', zxid: 1 }],
])('a server that %s supports the leader: %s', (_, isSupport, difference) => {
  const ballot = { ...vote(2, 7, 3), state: 'following', electionEpoch: 4, version: 2 }
  expect(supports({ ...ballot, ...difference }, ballot)).toBe(isSupport)
})

// Server 1 is empty, and server 2 has five txns that it wrote as a standalone server.
test.each([
  ['is empty', 2, {}],
  ['has a longer standalone history', 3, { zxid: 6 }],
  ['has an epoch, but no txn of it', 3, { peerEpoch: 1, zxid: 5 }],
  ['abstains in any round', 2, { zxid: ABSTAINING_ZXID, electionEpoch: 1 }],
  ['has just chosen server 2', 2, { state: 'following', leader: 2, zxid: 5 }],
  ['follows an established leader', 'nobody', { state: 'following', peerEpoch: 1 }],
  ['knows a history that server 1 has lost', 'nobody', { leader: 1, zxid: 3 }],
  ['has not answered in this round', 'nobody', { electionEpoch: 1 }],
  ['has a txn of an ensemble', 'nobody', { zxid: zxidOf(1, 1) }],
])('if the third server %s, an empty server votes for %s', (_, chosen, third) => {
  const looking = { state: 'looking', electionEpoch: 2 }
  const heard = new Map([
    [2, { ...looking, ...vote(0, 5, 2) }],
    [3, { ...looking, ...vote(0, 0, 3), ...third }],
  ])
  const own = vote(0, 0, 1)
  expect(chooseVoteWhenBlank({ own, round: 2, heard }, 3)?.leader ?? 'nobody').toBe(chosen)
})
