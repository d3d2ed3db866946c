import { PacketType, type QuorumPacket } from '@baton/jute'
import { expect, test } from 'vitest'
import type { LeaderInput } from './inputs-and-effects.ts'
import { Leader } from './leader.ts'
import { hierarchical } from '../membership/quorum-verifier.ts'
import { zxidOf } from '../tree/zxid.ts'
import { ack, ackEpoch, ensemble, hello, packet, TXN, words } from '../../../test/zab/packets.ts'

const TICK_MS = 100
const E4 = zxidOf(4, 7)

class LeaderWorld {
  readonly leader: Leader
  now = 0

  constructor(
    voters = 3,
    history = { acceptedEpoch: 4, currentEpoch: 4, lastLoggedZxid: E4 },
    leader?: Leader,
    verifier = ensemble(voters, 2),
  ) {
    const options = {
      sid: 1,
      verifier,
      historyMemberships: [verifier],
      tickMs: TICK_MS,
      initLimitMs: 10 * TICK_MS,
      syncLimitMs: 5 * TICK_MS,
    }
    this.leader = leader ?? Leader.begin(options, history, 0)
  }

  /**
   * Gives the leader one input. If the leader asks to save quorum configurations, the save
   * completes at once. `leader-lists.test.ts` tests what is saved.
   */
  in(input: LeaderInput): string[] {
    const said = words(this.leader.step(input, this.now))
    const at = said.findIndex(text => text.startsWith('saveMemberships'))
    return at < 0 ? said : [...said.toSpliced(at, 1), ...this.in({ kind: 'membershipsSaved' })]
  }

  connect(learner: number, first: QuorumPacket): string[] {
    return [...this.in({ kind: 'connected', learner }), ...this.from(learner, first)]
  }

  from(learner: number, given: QuorumPacket): string[] {
    return this.in({ kind: 'packet', learner, packet: given })
  }

  saved(which: 'accepted' | 'current', epoch = 5): string[] {
    return this.in({ kind: 'epochSaved', which, epoch })
  }

  /** Server 2 has accepted epoch 5, and the leader has sent NEWLEADER. */
  untilNewLeader(): this {
    this.connect(2, hello(2, 4))
    this.saved('accepted')
    this.from(2, ackEpoch(4, E4))
    this.saved('current')
    return this
  }

  untilBroadcast(): this {
    this.untilNewLeader()
    this.from(2, ack(zxidOf(5, 0)))
    return this
  }

  propose(counter: number): string[] {
    return this.in({ kind: 'propose', zxid: zxidOf(5, counter), data: TXN })
  }
}

test('the leader sends LEADERINFO only after a quorum has sent FOLLOWERINFO and the accepted epoch is saved', () => {
  const world = new LeaderWorld(5)
  expect(world.connect(2, hello(2, 6))).toEqual([])
  expect(world.connect(3, hello(3, 4))).toEqual(['saveEpoch accepted 7'])
  expect(world.connect(4, hello(4, 4))).toEqual([])
  expect(world.saved('accepted', 7)).toEqual([
    'send 2 leaderInfo 7:0',
    'send 3 leaderInfo 7:0',
    'send 4 leaderInfo 7:0',
  ])
  expect(world.connect(5, hello(5, 4))).toEqual(['send 5 leaderInfo 7:0'])
})

test('the leader sends NEWLEADER only after a quorum has sent ACKEPOCH and the current epoch is saved', () => {
  const world = new LeaderWorld()
  world.connect(2, hello(2, 4))
  world.saved('accepted')
  expect(world.from(2, ackEpoch(4, zxidOf(4, 3), zxidOf(4, 2)))).toEqual(['saveEpoch current 5'])
  expect(world.saved('current')).toEqual(['synchronize 2 4:3 4:2 4:7', 'send 2 newLeader 5:0'])
})

test('UPTODATE is sent and clients are served only after a quorum has acknowledged NEWLEADER', () => {
  const world = new LeaderWorld(5)
  for (const learner of [2, 3]) world.connect(learner, hello(learner, 4))
  world.saved('accepted')
  for (const learner of [2, 3]) world.from(learner, ackEpoch(4, E4))
  world.saved('current')
  expect(world.from(2, ack(zxidOf(5, 0)))).toEqual([])
  expect(world.from(3, ack(zxidOf(5, 0)))).toEqual([
    'serve 5',
    'send 2 upToDate -',
    'send 3 upToDate -',
  ])
})

test('a proposal is committed by a quorum, and the leader counts itself only after its log is synced', () => {
  const world = new LeaderWorld(3).untilBroadcast()
  expect(world.propose(1)).toEqual(['send 2 proposal 5:1'])
  expect(world.propose(2)).toEqual(['send 2 proposal 5:2'])
  expect(world.from(2, ack(zxidOf(5, 2)))).toEqual([])
  expect(world.in({ kind: 'logSynced', zxid: zxidOf(5, 1) })).toEqual([
    'send 2 commit 5:1',
    'deliver 5:1',
  ])
  expect(world.in({ kind: 'logSynced', zxid: zxidOf(5, 2) })).toEqual([
    'send 2 commit 5:2',
    'deliver 5:2',
  ])
})

test('the ACKs of two followers commit a proposal before the leader has synced it', () => {
  const world = new LeaderWorld(3).untilBroadcast()
  world.connect(3, hello(3, 4))
  world.from(3, ackEpoch(4, E4))
  world.from(3, ack(zxidOf(5, 0)))
  world.propose(1)
  expect(world.from(2, ack(zxidOf(5, 1)))).toEqual([])
  expect(world.from(3, ack(zxidOf(5, 1)))).toEqual(['send 2,3 commit 5:1', 'deliver 5:1'])
})

test('a learner that joins a serving leader gets the committed txns first, and then the outstanding proposals', () => {
  const world = new LeaderWorld(3).untilBroadcast()
  world.propose(1)
  world.from(2, ack(zxidOf(5, 1)))
  world.in({ kind: 'logSynced', zxid: zxidOf(5, 1) })
  world.propose(2)
  expect(world.connect(3, hello(3, 4))).toEqual(['send 3 leaderInfo 5:0'])
  expect(world.from(3, ackEpoch(4, zxidOf(4, 9)))).toEqual([
    'synchronize 3 4:9 0:0 5:1',
    'send 3 proposal 5:2',
    'send 3 newLeader 5:0',
  ])
})

test('the leader steps down if a follower reports a newer history', () => {
  for (const [epoch, zxid] of [
    [4, zxidOf(4, 8)],
    [5, zxidOf(4, 1)],
  ] as const) {
    const world = new LeaderWorld()
    world.connect(2, hello(2, 4))
    world.saved('accepted')
    expect(world.from(2, ackEpoch(epoch, zxid))[0]).toMatch(/^end server 2 has a newer history/)
  }
})

test('the leader does not step down if a server with weight 0 reports a newer history', () => {
  const groups = { groups: new Map([[1, [1, 2, 3]]]), weights: new Map([[3, 0]]) }
  const verifier = hierarchical(ensemble(3).servers.values(), groups, 0)
  const world = new LeaderWorld(3, undefined, undefined, verifier)
  world.connect(2, hello(2, 4))
  world.connect(3, hello(3, 4))
  world.saved('accepted')
  expect(world.from(3, ackEpoch(4, zxidOf(4, 8)))).toEqual([])
  expect(world.from(2, ackEpoch(4, E4))).toEqual(['saveEpoch current 5'])
})

test('a learner that already accepted this epoch from another leader does not count towards the quorum', () => {
  const world = new LeaderWorld(5)
  for (const learner of [2, 3]) world.connect(learner, hello(learner, 4))
  world.saved('accepted')
  expect(world.from(2, ackEpoch(-1, E4))).toEqual([])
  world.connect(4, hello(4, 4))
  expect(world.from(4, ackEpoch(4, E4))[0]).toMatch(/^end a quorum is connected, but/)
})

test.each([
  ['a standalone server wrote', 5, ['saveEpoch accepted 1']],
  ['an ensemble wrote', zxidOf(1, 5), []],
])(
  "servers without data count towards a quorum only if all voters are present and no ensemble wrote the leader's history (%s it)",
  (_, zxid, expected) => {
    const history = { acceptedEpoch: 0, currentEpoch: 0, lastLoggedZxid: zxid }
    const verifier = ensemble(3)
    const historyMemberships = [verifier]
    const options = {
      sid: 1,
      verifier,
      historyMemberships,
      tickMs: 1,
      initLimitMs: 9,
      syncLimitMs: 9,
    }
    const world = new LeaderWorld(3, history, Leader.begin(options, history, 0))
    expect(world.connect(2, hello(2, 0))).toEqual([])
    expect(world.connect(3, hello(3, 0))).toEqual(expected)
    if (expected.length === 0) return
    world.saved('accepted', 1)
    expect(world.from(2, ackEpoch(0, 0))).toEqual([])
    expect(world.from(3, ackEpoch(0, 0))).toEqual(['saveEpoch current 1'])
  },
)

test('a server without data does not count towards the quorum that accepts the new epoch, but does count once it has acknowledged NEWLEADER', () => {
  const world = new LeaderWorld(5)
  world.connect(2, hello(2, 0))
  expect(world.connect(3, hello(3, 4))).toEqual([])
  expect(world.connect(4, hello(4, 4))).toEqual(['saveEpoch accepted 5'])
  world.saved('accepted')
  expect(world.from(2, ackEpoch(0, 0))).toEqual([])
  expect(world.from(3, ackEpoch(4, E4))).toEqual([])
  expect(world.from(4, ackEpoch(4, E4))).toEqual(['saveEpoch current 5'])
  world.saved('current')
  world.from(2, ack(zxidOf(5, 0)))
  expect(world.from(3, ack(zxidOf(5, 0)))[0]).toBe('serve 5')
})

test('a partly synchronized server without a current epoch does not count towards the quorum in discovery', () => {
  const world = new LeaderWorld(3)
  expect(world.connect(2, hello(2, 4))).toEqual(['saveEpoch accepted 5'])
  world.saved('accepted')
  expect(world.from(2, ackEpoch(0, zxidOf(4, 3)))).toEqual([])
})

test('a server whose history is empty because it helped to start the ensemble counts towards the quorum in discovery', () => {
  const world = new LeaderWorld(3)
  const founded = {
    ...hello(2, 0),
    data: Buffer.concat([hello(2, 0).data as Buffer, Buffer.of(1)]),
  }
  expect(world.connect(2, founded)).toEqual(['saveEpoch accepted 5'])
  world.saved('accepted')
  expect(world.from(2, ackEpoch(0, 0))).toEqual(['saveEpoch current 5'])
})

test('in a new ensemble, any majority of servers without data is a quorum', () => {
  const world = new LeaderWorld(3, { acceptedEpoch: 0, currentEpoch: 0, lastLoggedZxid: 0 })
  expect(world.connect(2, hello(2, 0))).toEqual(['saveEpoch accepted 1'])
})

test('observers receive committed txns and do not count towards a quorum', () => {
  const world = new LeaderWorld(3)
  world.connect(4, hello(4, 4, true))
  expect(world.leader.state.phase).toBe('discovery')
  world.untilBroadcast()
  expect(world.from(4, ackEpoch(4, E4))).toEqual([
    'synchronize 4 4:7 0:0 4:7',
    'send 4 newLeader 5:0',
  ])
  world.from(4, ack(zxidOf(5, 0)))
  world.propose(1)
  world.from(2, ack(zxidOf(5, 1)))
  expect(world.in({ kind: 'logSynced', zxid: zxidOf(5, 1) })).toEqual([
    'send 2 commit 5:1',
    'send 4 inform 5:1',
    'deliver 5:1',
  ])
})

test('a second connection with the same server id is refused while the first is alive', () => {
  const world = new LeaderWorld(3).untilBroadcast()
  expect(world.connect(7, hello(2, 5))).toEqual(['close 7 server 2 is already connected'])
  world.now = TICK_MS
  expect(world.connect(8, hello(2, 5))).toEqual([
    'close 2 server 2 came back on another connection',
    'send 8 leaderInfo 5:0',
  ])
})

test.each([
  ['claims the id of the leader', hello(1, 4), /it claims the id 1/],
  [
    'starts with a packet other than FOLLOWERINFO',
    packet(PacketType.ack, 1),
    /its first packet was ACK/,
  ],
  [
    'sends FOLLOWERINFO without a server id',
    packet(PacketType.followerInfo, 0),
    /has no server id/,
  ],
])('a learner that %s is disconnected without affecting the other learners', (_, first, reason) => {
  const world = new LeaderWorld(3).untilBroadcast()
  world.now = TICK_MS
  expect(world.connect(7, first)[0]).toMatch(reason)
  expect(world.leader.state.phase).toBe('broadcast')
})

test.each([
  ['an ACK for a zxid that was never proposed', ack(zxidOf(5, 3))],
  ['a second ACKEPOCH', ackEpoch(4, E4)],
  ['a PROPOSAL', packet(PacketType.proposal, zxidOf(5, 1), TXN)],
])('if a learner sends %s, the leader closes only that connection', (_, given) => {
  const world = new LeaderWorld(3).untilBroadcast()
  expect(world.from(2, given)[0]).toMatch(/^close 2/)
  expect(world.leader.state.phase).toBe('broadcast')
})

test('a leader that has lost its quorum of followers steps down at its next periodic check', () => {
  const world = new LeaderWorld(3).untilBroadcast()
  world.in({ kind: 'closed', learner: 2 })
  world.now = TICK_MS
  expect(world.in({ kind: 'tick' })).toEqual(['end it lost its quorum'])
})

test('the leader disconnects a follower that is silent for syncLimit, or that does not acknowledge a proposal within syncLimit', () => {
  const silent = new LeaderWorld(3).untilBroadcast()
  silent.now = 5 * TICK_MS + 1
  expect(silent.in({ kind: 'tick' })[0]).toMatch(/^close 2 server 2 said nothing for 500 ms/)
  const stuck = new LeaderWorld(3).untilBroadcast()
  stuck.propose(1)
  stuck.now = 5 * TICK_MS + 1
  stuck.from(2, packet(PacketType.ping, 0, Buffer.alloc(0)))
  // The leader has not synced the proposal either.
  expect(stuck.in({ kind: 'tick' }).join()).not.toMatch(/close/)
  stuck.in({ kind: 'logSynced', zxid: zxidOf(5, 1) })
  expect(stuck.in({ kind: 'tick' }).join()).not.toMatch(/close/)
  stuck.now += 5 * TICK_MS + 1
  stuck.from(2, packet(PacketType.ping, 0, Buffer.alloc(0)))
  expect(stuck.in({ kind: 'tick' })[0]).toMatch(/^close 2 server 2 did not log 0x500000001/)
})

test('a leader that finds no quorum within initLimit gives up', () => {
  const world = new LeaderWorld()
  world.now = 10 * TICK_MS
  expect(world.in({ kind: 'tick' })).toEqual([])
  world.now++
  expect(world.in({ kind: 'tick' })[0]).toMatch(/^end no quorum completed the phase 'discovery'/)
})

test('sending a snapshot to a voter may take longer than initLimit, as long as no single chunk does', () => {
  const world = new LeaderWorld().untilNewLeader()
  world.connect(4, hello(4, 4, true))
  world.now = 9 * TICK_MS
  world.in({ kind: 'progress', learner: 2 })
  world.now = 19 * TICK_MS
  world.in({ kind: 'progress', learner: 4 })
  expect(world.in({ kind: 'tick' })).toEqual([])
  world.now++
  expect(world.in({ kind: 'tick' })[0]).toMatch(
    /^end no quorum completed the phase 'synchronization'/,
  )
})

test('a shorter syncLimit makes the leader ping more often and check its quorum sooner', () => {
  const options = {
    sid: 1,
    verifier: ensemble(3),
    historyMemberships: [ensemble(3)],
    tickMs: TICK_MS,
    initLimitMs: 1_000,
    syncLimitMs: 30,
  }
  const history = { acceptedEpoch: 4, currentEpoch: 4, lastLoggedZxid: E4 }
  const world = new LeaderWorld(3, history, Leader.begin(options, history, 0)).untilBroadcast()
  world.now = 10
  expect(world.in({ kind: 'tick' })).toEqual(['send 2 ping 5:0'])
  world.now = 31
  expect(world.in({ kind: 'tick' })).toEqual([
    'close 2 server 2 said nothing for 30 ms',
    'end it lost its quorum',
  ])
})
