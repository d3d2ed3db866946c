/** A leader whose zoo.cfg has another configuration than the one its history was written under. */
import { PacketType } from '@baton/jute'
import type { QuorumPacket } from '@baton/jute'
import { expect, test } from 'vitest'
import { zxidOf } from '../tree/zxid.ts'
import { ack, ackEpoch, ensemble, hello, packet, TXN, words } from '../../../test/zab/packets.ts'
import type { LeaderInput } from './inputs-and-effects.ts'
import { Leader } from './leader.ts'

const E4 = zxidOf(4, 7)

/** Server 1, whose configuration has grown from servers 1 to 3 to servers 1 to 5. */
class GrowingLeader {
  readonly leader = Leader.begin(
    {
      sid: 1,
      verifier: ensemble(5),
      historyMemberships: [ensemble(3)],
      tickMs: 100,
      initLimitMs: 1_000,
      syncLimitMs: 500,
    },
    { acceptedEpoch: 4, currentEpoch: 4, lastLoggedZxid: E4 },
    0,
  )

  step(input: LeaderInput): string[] {
    return words(this.leader.step(input, 0))
  }

  /** Each learner's number is its server id. */
  from(sid: number, given: QuorumPacket): string[] {
    return this.step({ kind: 'packet', learner: sid, packet: given })
  }

  connect(...sids: number[]): string[] {
    return sids.flatMap(sid => {
      this.step({ kind: 'connected', learner: sid })
      return this.from(sid, hello(sid, 4))
    })
  }

  epochSaved(which: 'accepted' | 'current'): string[] {
    return this.step({ kind: 'epochSaved', which, epoch: 5 })
  }

  untilNewLeader(...sids: number[]): this {
    this.connect(...sids)
    this.epochSaved('accepted')
    for (const sid of sids) this.from(sid, ackEpoch(4, E4))
    this.step({ kind: 'membershipsSaved' })
    this.epochSaved('current')
    return this
  }
}

test('during a membership change, the leader needs FOLLOWERINFO and ACKEPOCH from a quorum of both configurations', () => {
  const world = new GrowingLeader()
  expect(world.connect(4, 5)).toEqual([])
  expect(world.connect(2)).toEqual(['saveEpoch accepted 5'])
  world.epochSaved('accepted')
  expect(world.from(4, ackEpoch(4, E4))).toEqual([])
  expect(world.from(5, ackEpoch(4, E4))).toEqual([])
  expect(world.from(2, ackEpoch(4, E4))).toEqual(['saveMemberships 5 123 and 12345'])
})

test('the leader saves the old and the new configuration before its current epoch, and sends both to its learners', () => {
  const world = new GrowingLeader()
  world.connect(2, 3)
  world.epochSaved('accepted')
  world.from(2, ackEpoch(4, E4))
  expect(world.from(3, ackEpoch(4, E4))).toEqual(['saveMemberships 5 123 and 12345'])
  expect(world.step({ kind: 'membershipsSaved' })).toEqual(['saveEpoch current 5'])
  expect(world.epochSaved('current')).toContain('synchronize 2 4:7 0:0 4:7 123 and 12345')
})

test('the leader serves once a quorum of the old and of the new configuration is synchronized, and then needs only the new one', () => {
  const world = new GrowingLeader().untilNewLeader(2, 4, 5)
  expect(world.from(4, ack(zxidOf(5, 0)))).toEqual([])
  expect(world.from(5, ack(zxidOf(5, 0)))).toEqual([])
  expect(world.from(2, ack(zxidOf(5, 0)))[0]).toBe('serve 5')
  world.step({ kind: 'closed', learner: 2 })
  world.step({ kind: 'propose', zxid: zxidOf(5, 1), data: TXN })
  world.step({ kind: 'logSynced', zxid: zxidOf(5, 1) })
  expect(world.from(4, ack(zxidOf(5, 1)))).toEqual([])
  expect(world.from(5, ack(zxidOf(5, 1))).at(-1)).toBe('deliver 5:1')
  world.connect(3)
  expect(world.from(3, ackEpoch(4, E4))[0]).toBe('synchronize 3 4:7 0:0 5:1')
})

test('the leader steps down for a learner with a newer history only if that learner was a voter in the old configuration', () => {
  const world = new GrowingLeader()
  world.connect(2, 3, 4)
  world.epochSaved('accepted')
  expect(world.from(4, ackEpoch(4, zxidOf(4, 8)))).toEqual([])
  expect(world.from(3, ackEpoch(4, zxidOf(4, 8)))[0]).toMatch(/^end server 3 has a newer history/)
})

test('a server that is in no quorum configuration may follow the leader, but does not count towards a quorum', () => {
  const world = new GrowingLeader().untilNewLeader(2, 3)
  for (const sid of [2, 3]) world.from(sid, ack(zxidOf(5, 0)))
  expect(world.connect(9)).toEqual(['send 9 leaderInfo 5:0'])
  world.from(9, ackEpoch(4, E4))
  expect(world.from(9, ack(zxidOf(5, 0)))).toEqual(['send 9 upToDate -'])
  world.step({ kind: 'propose', zxid: zxidOf(5, 1), data: TXN })
  world.step({ kind: 'logSynced', zxid: zxidOf(5, 1) })
  world.from(2, ack(zxidOf(5, 1)))
  expect(world.from(9, ack(zxidOf(5, 1)))).toEqual([])
  expect(world.from(9, packet(PacketType.ping))).toEqual(['fromLearner 9'])
  expect(world.from(3, ack(zxidOf(5, 1))).at(-1)).toBe('deliver 5:1')
})

test.each([
  { who: 'a promoted Java observer', sid: 2, isObserver: true, needsSnapshot: true },
  { who: 'a promoted Baton observer', sid: 2, isObserver: true, baseZxid: 0, needsSnapshot: false },
  { who: 'a Java observer without a vote', sid: 4, isObserver: true, needsSnapshot: false },
  { who: 'a Java follower', sid: 2, isObserver: false, needsSnapshot: false },
])(
  'whether the leader forces a snapshot for $who is $needsSnapshot',
  ({ sid, isObserver, baseZxid, needsSnapshot }) => {
    const limits = { tickMs: 100, initLimitMs: 1_000, syncLimitMs: 500 }
    const leader = Leader.begin(
      {
        sid: 1,
        verifier: ensemble(3, 1),
        historyMemberships: [],
        reconfigEnabled: true,
        ...limits,
      },
      { acceptedEpoch: 4, currentEpoch: 4, lastLoggedZxid: E4 },
      0,
    )
    const inputs: LeaderInput[] = [
      { kind: 'connected', learner: sid },
      { kind: 'packet', learner: sid, packet: hello(sid, 4, isObserver) },
      { kind: 'connected', learner: 3 },
      { kind: 'packet', learner: 3, packet: hello(3, 4) },
      { kind: 'epochSaved', which: 'accepted', epoch: 5 },
      { kind: 'packet', learner: sid, packet: ackEpoch(4, E4 - 2, baseZxid) },
      { kind: 'packet', learner: 3, packet: ackEpoch(4, E4) },
      { kind: 'membershipsSaved' },
    ]
    for (const input of inputs) leader.step(input, 0)
    const effects = leader.step({ kind: 'epochSaved', which: 'current', epoch: 5 }, 0)
    const effect = effects.find(({ kind, learner }) => kind === 'synchronize' && learner === sid)
    expect(effect.needsSnapshot === true).toBe(needsSnapshot)
  },
)
