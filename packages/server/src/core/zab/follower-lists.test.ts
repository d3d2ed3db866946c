/** A learner saves its leader's quorum configurations before it accepts any of the history. */
import { PacketType } from '@baton/jute'
import { expect, test } from 'vitest'
import { zxidOf } from '../tree/zxid.ts'
import { ensemble, packet, TXN, words } from '../../../test/zab/packets.ts'
import { hasForeignHistory } from './follower-state.ts'
import type { FollowerOptions, FollowerState } from './follower-state.ts'
import { Follower } from './follower.ts'
import type { FollowerInput } from './inputs-and-effects.ts'
import { formatMemberships } from '../membership/served-memberships.ts'

const [THREE, FIVE] = [ensemble(3), ensemble(5)]
const E4 = zxidOf(4, 7)

/** A learner from epoch 4 with servers 1 to 3, which has accepted epoch 5 from its new leader. */
function agreed(leaderMembership = THREE, observer = false): (input: FollowerInput) => string[] {
  const follower = Follower.begin(
    {
      sid: 2,
      observer,
      isFounded: false,
      baseZxid: 0,
      historyMemberships: [THREE],
      leader: 1,
      leaderMembership,
      initLimitMs: 1_000,
      syncLimitMs: 500,
    },
    { acceptedEpoch: 4, currentEpoch: 4, lastLoggedZxid: E4 },
    0,
  )
  const step = (input: FollowerInput): string[] => words(follower.step(input, 0))
  step({ kind: 'connected' })
  const info = packet(PacketType.leaderInfo, zxidOf(5, 0), Buffer.from([0, 1, 0, 0]))
  step({ kind: 'packet', packet: info })
  step({ kind: 'epochSaved', which: 'accepted', epoch: 5 })
  return step
}

test.each([
  ['TRUNC', PacketType.trunc, ['truncate 4:7']],
  ['SNAP', PacketType.snap, ['receiveSnapshot 4:7']],
  ['DIFF', PacketType.diff, []],
])('a learner saves a new quorum configuration before it carries out %s', (_, type, next) => {
  const step = agreed()
  const data = Buffer.from(formatMemberships([THREE, FIVE]))
  expect(step({ kind: 'packet', packet: packet(type, E4, data) })).toEqual([
    'saveMemberships 5 123 and 12345',
  ])
  expect(step({ kind: 'membershipsSaved' })).toEqual(next)
})

test("under a Java leader, a learner stores the old quorum configuration together with the one from the leader's notifications", () => {
  const snap = packet(PacketType.snap, E4)
  expect(agreed(FIVE)({ kind: 'packet', packet: snap })).toEqual([
    'saveMemberships 5 123 and 12345',
  ])
})

test('a learner disconnects from a leader that sends an invalid quorum configuration', () => {
  const diff = packet(PacketType.diff, E4, Buffer.from('x'))
  expect(agreed()({ kind: 'packet', packet: diff })).toEqual([
    'end DIFF with a list of servers that cannot be read',
  ])
})

test.each([
  ['a follower', false, 'deliver 5:1'],
  ['an observer', true, 'deliver 5:1'],
])(
  "%s applies a Java leader's reconfig, and disconnects if that reconfig names another leader",
  (_, ...rest) => {
    const [observer, delivered] = rest
    for (const next of [1, 3]) {
      const step = agreed(THREE, observer)
      const from = (type: number, zxid: number, data: Buffer | null = null): string[] =>
        step({ kind: 'packet', packet: packet(type, zxid, data) })
      from(PacketType.diff, E4)
      step({ kind: 'membershipsSaved' })
      from(PacketType.newLeader, zxidOf(5, 0))
      step({ kind: 'epochSaved', which: 'current', epoch: 5 })
      from(PacketType.upToDate, -1)
      const leader = Buffer.from([0, 0, 0, 0, 0, 0, 0, next])
      if (!observer) from(PacketType.proposal, zxidOf(5, 1), TXN)
      const said = observer
        ? from(PacketType.informAndActivate, zxidOf(5, 1), Buffer.concat([leader, TXN]))
        : from(PacketType.commitAndActivate, zxidOf(5, 1), leader)
      expect(said).toContain(delivered)
      expect(said.some(text => /^end .* server 3 is to lead$/.test(text))).toBe(next === 3)
    }
  },
)

test('a learner concludes that a leader with the same epoch but another configuration belongs to another ensemble, unless a reconfig explains the difference', () => {
  const history = { lastLoggedZxid: E4, newEpoch: 4, leaderHistoryEpoch: 3 }
  const isBeside = (before: typeof THREE, now: typeof THREE): boolean =>
    hasForeignHistory(
      history as FollowerState,
      { historyMemberships: [before] } as FollowerOptions,
      [now],
    )
  const changed = { ...FIVE, version: zxidOf(4, 6) }
  expect(isBeside(THREE, FIVE)).toBe(true)
  expect(isBeside(THREE, changed)).toBe(false)
  expect(isBeside(changed, THREE)).toBe(false)
})
