import { expect, test } from 'vitest'
import { zxidOf } from '../tree/zxid.ts'
import { ensemble } from '../../../test/zab/packets.ts'
import { jointly, sameQuorums } from './quorum-verifier.ts'
import {
  membershipsThatCount,
  jointMemberships,
  parseMemberships,
  formatMemberships,
} from './served-memberships.ts'

const [THREE, FIVE] = [ensemble(3), ensemble(5)]

test('the old and the new membership both need a quorum until the log has a txn that was written under the new one', () => {
  const kept = { epoch: 4, memberships: [THREE, FIVE] }
  const after = (lastLoggedZxid: number) =>
    membershipsThatCount(kept, { lastLoggedZxid, currentEpoch: 4 })
  expect(after(zxidOf(3, 9))).toEqual([THREE, FIVE])
  expect(after(zxidOf(4, 1))).toEqual([FIVE])
})

test('stored memberships are ignored once the server has a later epoch than the one stored with them', () => {
  const kept = { epoch: 4, memberships: [THREE] }
  expect(membershipsThatCount(kept, { lastLoggedZxid: zxidOf(5, 1), currentEpoch: 5 })).toEqual([])
  expect(membershipsThatCount(kept, { lastLoggedZxid: zxidOf(4, 1), currentEpoch: 5 })).toEqual([])
})

test("the memberships in which a leader needs a quorum include the leader's own exactly once, as the last", () => {
  expect(jointMemberships(FIVE, [])).toEqual([FIVE])
  expect(jointMemberships(FIVE, [FIVE])).toEqual([FIVE])
  expect(jointMemberships(FIVE, [FIVE, THREE])).toEqual([THREE, FIVE])
})

test('a joint quorum needs a quorum of each membership', () => {
  const both = jointly(FIVE, [THREE])
  const isQuorum = (...sids: number[]): boolean => both.containsQuorum(new Set(sids))
  expect([isQuorum(1, 4, 5), isQuorum(1, 2), isQuorum(1, 2, 4)]).toEqual([false, false, true])
})

test('memberships are unchanged after formatting and parsing', () => {
  const read = parseMemberships(formatMemberships([THREE, FIVE])) ?? []
  expect(read.map(({ text }) => text)).toEqual([THREE.text, FIVE.text])
  expect(read.every((membership, at) => sameQuorums(membership, [THREE, FIVE][at] ?? THREE))).toBe(
    true,
  )
})
