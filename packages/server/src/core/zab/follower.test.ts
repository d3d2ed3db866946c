import { PacketType, type QuorumPacket } from '@baton/jute'
import { describe, expect, test } from 'vitest'
import { JAVA_LEADER } from './follower-state.ts'
import { Follower } from './follower.ts'
import type { FollowerInput } from './inputs-and-effects.ts'
import { zxidOf } from '../tree/zxid.ts'
import { ensemble, packet, TXN, words } from '../../../test/zab/packets.ts'

const TICK_MS = 100
const E4 = zxidOf(4, 7)

class FollowerWorld {
  readonly follower: Follower
  now = 0

  constructor(acceptedEpoch = 4, observer = false, follower?: Follower) {
    const options = {
      sid: 2,
      observer,
      initLimitMs: 10 * TICK_MS,
      syncLimitMs: 5 * TICK_MS,
      isFounded: false,
      baseZxid: zxidOf(3, 5),
      historyMemberships: [ensemble(3)],
      leader: 1,
    }
    const history = { acceptedEpoch, currentEpoch: 4, lastLoggedZxid: E4 }
    this.follower = follower ?? Follower.begin(options, history, 0)
  }

  in(input: FollowerInput): string[] {
    return words(this.follower.step(input, this.now))
  }

  from(type: number, zxid: number, data: Buffer | null = null): string[] {
    return this.in({ kind: 'packet', packet: packet(type, zxid, data) })
  }

  leaderInfo(epoch: number): string[] {
    const data = Buffer.from([0, 1, 0, 0])
    return this.from(PacketType.leaderInfo, zxidOf(epoch, 0), data)
  }

  proposal(zxid: number): string[] {
    return this.from(PacketType.proposal, zxid, TXN)
  }

  synced(zxid: number): string[] {
    return this.in({ kind: 'logSynced', zxid })
  }

  saved(which: 'accepted' | 'current'): string[] {
    return this.in({ kind: 'epochSaved', which, epoch: 5 })
  }

  untilAgreed(): this {
    this.in({ kind: 'connected' })
    this.leaderInfo(5)
    this.saved('accepted')
    return this
  }

  untilServing(): this {
    this.untilAgreed()
    this.from(PacketType.diff, E4)
    this.from(PacketType.newLeader, zxidOf(5, 0))
    this.saved('current')
    this.from(PacketType.upToDate, -1)
    return this
  }
}

test('ACKEPOCH is sent with the last zxid, and only after the accepted epoch is on disk', () => {
  const world = new FollowerWorld()
  expect(world.in({ kind: 'connected' })).toEqual(['send followerInfo 4:0'])
  expect(world.leaderInfo(5)).toEqual(['saveEpoch accepted 5'])
  expect(world.saved('accepted')).toEqual(['send ackEpoch 4:7'])
})

test('a learner refuses a leader whose epoch is below its accepted epoch; for an equal epoch, it sends an ACKEPOCH that does not count towards the quorum', () => {
  const below = new FollowerWorld(6)
  below.in({ kind: 'connected' })
  expect(below.leaderInfo(5)[0]).toMatch(/^end the leader's epoch 5 is below 6/)
  const same = new FollowerWorld(5)
  same.in({ kind: 'connected' })
  const effects = same.follower.step(
    { kind: 'packet', packet: packet(PacketType.leaderInfo, zxidOf(5, 0), Buffer.alloc(4)) },
    0,
  )
  expect(words(effects)).toEqual(['send ackEpoch 4:7'])
  // The extra bytes, which Java ignores, hold the zxid at which the log begins.
  const data = Buffer.from('ffffffff0000000300000005', 'hex')
  expect(effects).toMatchObject([{ packet: { data } }])
})

test('NEWLEADER is acknowledged only after all earlier txns and the epoch are durable', () => {
  const world = new FollowerWorld().untilAgreed()
  expect(world.from(PacketType.diff, zxidOf(4, 9))).toEqual([])
  expect(world.proposal(zxidOf(4, 8))).toEqual(['append 4:8'])
  expect(world.from(PacketType.commit, zxidOf(4, 8))).toEqual([])
  expect(world.proposal(zxidOf(4, 9))).toEqual(['append 4:9'])
  expect(world.from(PacketType.newLeader, zxidOf(5, 0))).toEqual([])
  expect(world.synced(zxidOf(4, 8))).toEqual([])
  expect(world.synced(zxidOf(4, 9))).toEqual(['saveEpoch current 5'])
  expect(world.saved('current')).toEqual(['send ack 5:0', 'send ack 4:9'])
})

test('a learner completes TRUNC or SNAP before it handles any later packet', () => {
  const truncated = new FollowerWorld().untilAgreed()
  expect(truncated.from(PacketType.trunc, zxidOf(4, 5))).toEqual(['truncate 4:5'])
  expect(truncated.in({ kind: 'logTruncated', zxid: zxidOf(4, 5) })).toEqual([])
  expect(truncated.proposal(zxidOf(4, 6))).toEqual(['append 4:6'])
  const replaced = new FollowerWorld().untilAgreed()
  expect(replaced.from(PacketType.snap, zxidOf(4, 99))).toEqual(['receiveSnapshot 4:99'])
  expect(replaced.in({ kind: 'snapshotInstalled', zxid: zxidOf(4, 99) })).toEqual([])
  expect(replaced.from(PacketType.newLeader, zxidOf(5, 0))).toEqual(['saveEpoch current 5'])
})

describe('with a Java leader', () => {
  test('the learner ignores repeated txns that the snapshot already contains', () => {
    const world = new FollowerWorld().untilAgreed()
    world.from(PacketType.snap, zxidOf(4, 99))
    world.in({ kind: 'snapshotInstalled', zxid: zxidOf(4, 99) })
    expect(world.proposal(zxidOf(4, 98))).toEqual([])
    expect(world.from(PacketType.commit, zxidOf(4, 98))).toEqual([])
    expect(world.proposal(zxidOf(4, 99))).toEqual([])
    expect(world.proposal(zxidOf(4, 100))).toEqual(['append 4:100'])
    expect(world.from(PacketType.newLeader, zxidOf(5, 0))).toEqual([])
    expect(world.from(PacketType.commit, zxidOf(4, 99))).toEqual([])
    expect(world.from(PacketType.commit, zxidOf(4, 100))).toEqual([])
    world.synced(zxidOf(4, 100))
    expect(world.saved('current')).toEqual(['send ack 5:0', 'send ack 4:100'])
    expect(world.from(PacketType.upToDate, -1)).toEqual(['send ack 5:0', 'serve 4:100'])
  })

  test('the learner keeps the first of two txns with the same zxid', () => {
    const world = new FollowerWorld().untilServing()
    world.proposal(zxidOf(5, 1))
    expect(world.synced(zxidOf(5, 1))).toEqual(['send ack 5:1'])
    expect(world.proposal(zxidOf(5, 1))).toEqual(['send ack 5:1'])
    expect(world.from(PacketType.commit, zxidOf(5, 1))).toEqual(['deliver 5:1'])
    expect(world.from(PacketType.commit, zxidOf(5, 1))).toEqual([])
    expect(world.proposal(zxidOf(5, 2))).toEqual(['append 5:2'])
  })
})

test('clients are not served before UPTODATE, and then see only committed txns', () => {
  const world = new FollowerWorld().untilAgreed()
  world.from(PacketType.diff, E4)
  world.proposal(zxidOf(5, 1))
  world.proposal(zxidOf(5, 2))
  expect(world.from(PacketType.commit, zxidOf(5, 1))).toEqual([])
  world.from(PacketType.newLeader, zxidOf(5, 0))
  world.synced(zxidOf(5, 2))
  world.saved('current')
  expect(world.from(PacketType.upToDate, -1)).toEqual(['send ack 5:0', 'serve 5:1'])
  expect(world.from(PacketType.commit, zxidOf(5, 2))).toEqual(['deliver 5:2'])
})

test('a follower acknowledges a proposal once it is logged, and applies it once it is committed', () => {
  const world = new FollowerWorld().untilServing()
  expect(world.proposal(zxidOf(5, 1))).toEqual(['append 5:1'])
  expect(world.proposal(zxidOf(5, 2))).toEqual(['append 5:2'])
  expect(world.synced(zxidOf(5, 1))).toEqual(['send ack 5:1'])
  expect(world.from(PacketType.commit, zxidOf(5, 1))).toEqual(['deliver 5:1'])
  expect(world.synced(zxidOf(5, 2))).toEqual(['send ack 5:2'])
})

test('a follower accepts a COMMIT that arrives before it has synced the proposal', () => {
  const world = new FollowerWorld().untilServing()
  world.proposal(zxidOf(5, 1))
  expect(world.from(PacketType.commit, zxidOf(5, 1))).toEqual(['deliver 5:1'])
  // A Java leader disconnects a follower that leaves any proposal unacknowledged.
  expect(world.synced(zxidOf(5, 1))).toEqual(['send ack 5:1'])
})

test.each<[string, QuorumPacket]>([
  ['a commit for a txn that it never proposed', packet(PacketType.commit, zxidOf(5, 1))],
  ['a proposal that skips a zxid', packet(PacketType.proposal, zxidOf(5, 2), TXN)],
  ['a proposal from an earlier epoch', packet(PacketType.proposal, zxidOf(4, 6), TXN)],
  ['a proposal without a txn', packet(PacketType.proposal, zxidOf(5, 1))],
  ['a second NEWLEADER', packet(PacketType.newLeader, zxidOf(5, 0))],
  ['a REQUEST packet', packet(PacketType.request, -1, TXN)],
  ['a COMMITANDACTIVATE packet', packet(PacketType.commitAndActivate, zxidOf(5, 1), TXN)],
])('a follower disconnects, with a reason, if the leader unexpectedly sends %s', (_, given) => {
  const world = new FollowerWorld().untilServing()
  expect(world.in({ kind: 'packet', packet: given })[0]).toMatch(/^end ./)
})

test('a follower requires the first proposal of a new epoch to have the zxid counter 1', () => {
  const world = new FollowerWorld().untilServing()
  expect(world.proposal(zxidOf(5, 1))).toEqual(['append 5:1'])
  expect(world.proposal(zxidOf(6, 2))[0]).toMatch(/^end proposal .* does not follow/)
})

test("a learner answers the leader's pings only while it serves clients", () => {
  const early = new FollowerWorld().untilAgreed()
  expect(early.from(PacketType.ping, 0)).toEqual([])
  const world = new FollowerWorld().untilServing()
  expect(world.from(PacketType.ping, E4)).toEqual(['pong 4:7'])
})

test('an observer applies the txns in INFORM and acknowledges no proposal', () => {
  const world = new FollowerWorld(4, true).untilServing()
  expect(world.from(PacketType.inform, zxidOf(5, 1), TXN)).toEqual(['append 5:1', 'deliver 5:1'])
  expect(world.synced(zxidOf(5, 1))).toEqual([])
})

test('a learner gives up on a silent leader after initLimit during synchronization, and after syncLimit later', () => {
  const serving = new FollowerWorld().untilServing()
  serving.now = 5 * TICK_MS - 1
  expect(serving.in({ kind: 'tick' })).toEqual([])
  serving.now++
  expect(serving.in({ kind: 'tick' })[0]).toMatch(/^end the leader said nothing for 500 ms/)
  const early = new FollowerWorld()
  early.now = 10 * TICK_MS
  expect(early.in({ kind: 'tick' })[0]).toMatch(/^end the leader said nothing for 1000 ms/)
})

test('a Baton leader tells the learner its previous epoch, but a Java leader does not', () => {
  const told = (...behind: readonly number[]): number => {
    const world = new FollowerWorld()
    world.in({ kind: 'connected' })
    const data = Buffer.from([0, 1, 0, 0, ...behind])
    world.from(PacketType.leaderInfo, zxidOf(5, 0), data)
    return world.follower.state.leaderHistoryEpoch
  }
  expect([told(), told(1), told(1, 0, 0, 0, 3)]).toEqual([JAVA_LEADER, JAVA_LEADER, 3])
})

describe('txns of epoch 0, which a standalone server acknowledged', () => {
  const STOOD_ALONE = { currentEpoch: 0, isFounded: true }
  const MEMBER = { currentEpoch: 1, isFounded: false }
  const BLANK = { currentEpoch: 0, isFounded: false }
  const { trunc, snap, diff } = PacketType
  test.each([
    [
      'a former standalone server refuses a TRUNC that drops its txns',
      STOOD_ALONE,
      trunc,
      4,
      false,
    ],
    [
      'a member that has completed an epoch refuses a TRUNC that drops txns of epoch 0',
      MEMBER,
      trunc,
      4,
      false,
    ],
    [
      'a server that started without data accepts a TRUNC that drops txns of epoch 0',
      BLANK,
      trunc,
      4,
      true,
    ],
    [
      'a former standalone server refuses a snapshot from a later epoch',
      STOOD_ALONE,
      snap,
      zxidOf(1, 9),
      false,
    ],
    [
      'a former standalone server refuses a snapshot that is older than its log',
      STOOD_ALONE,
      snap,
      4,
      false,
    ],
    [
      'a member that has completed an epoch accepts a snapshot from a later epoch',
      MEMBER,
      snap,
      zxidOf(1, 9),
      true,
    ],
    [
      'a former standalone server accepts a DIFF that continues its txns',
      STOOD_ALONE,
      diff,
      9,
      true,
    ],
  ])('%s', (_, { currentEpoch, isFounded }, type, zxid, taken) => {
    const limits = { initLimitMs: 1000, syncLimitMs: 500 }
    const options = { sid: 2, observer: false, ...limits, isFounded, baseZxid: 0 }
    const history = { acceptedEpoch: currentEpoch, currentEpoch, lastLoggedZxid: 5 }
    const world = new FollowerWorld(0, false, Follower.begin(options, history, 0)).untilAgreed()
    const said = world.from(type, zxid)
    if (taken) expect(said.join()).not.toMatch(/^end/)
    else
      expect(said).toEqual([expect.stringMatching(/^end the ensemble was formed without the data/)])
  })
})
