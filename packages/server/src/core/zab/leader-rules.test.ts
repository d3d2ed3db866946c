/** What a leader does with inputs that come early, late, twice or from the wrong server. */
import { AckEpoch, decode, encode, LeaderInfo, PacketType } from '@baton/jute'
import { expect, test } from 'vitest'
import { DrivenLeader, LAST } from '../../../test/zab/driven-leader.ts'
import { ack, ackEpoch, ensemble, hello, packet } from '../../../test/zab/packets.ts'
import { majority } from '../membership/quorum-verifier.ts'
import { EPOCH_MAX, zxidOf } from '../tree/zxid.ts'
import { DIFFERING_TREE_ZXID, HUNG_DISK_ZXID, SAME_TREE_ZXID } from './inputs-and-effects.ts'

const leaderIn = (phase, options) => new DrivenLeader(options).until(phase)
const starting = text => expect.stringMatching(`^${text}`)

test.each([
  ['savingAccepted', { kind: 'epochSaved', which: 'accepted', epoch: 4 }],
  ['savingAccepted', { kind: 'epochSaved', which: 'current', epoch: 5 }],
  ['savingCurrent', { kind: 'epochSaved', which: 'accepted', epoch: 5 }],
  ['waitingForEpochAcks', { kind: 'membershipsSaved' }],
  ['discovery', { kind: 'connected', learner: 3 }],
  ['broadcast', { kind: 'packet', learner: 3, packet: ack(zxidOf(5, 1)) }],
  ['broadcast', { kind: 'progress', learner: 3 }],
  ['broadcast', { kind: 'packet', learner: 2, packet: ack(zxidOf(5, 0)) }],
  ['broadcast', { kind: 'logSynced', zxid: LAST }],
  ['synchronization', { kind: 'packet', learner: 2, packet: packet(PacketType.ping) }],
])('in the phase %s, the leader takes no step because of %j', (phase, input) => {
  expect(leaderIn(phase).give(input)).toEqual([])
})

test.each([
  ['ACKEPOCH without an epoch', 'waitingForEpochAcks', packet(PacketType.ackEpoch, LAST)],
  ['ACKEPOCH without a zxid', 'waitingForEpochAcks', ackEpoch(4, -1)],
  ['the ACK of NEWLEADER too early', 'savingCurrent', ack(zxidOf(5, 0))],
  ["the ACK of another leader's NEWLEADER", 'synchronization', ack(zxidOf(4, 0))],
  ['the ACK of a txn before it has the history', 'synchronization', ack(LAST)],
  ['a request before it has the history', 'synchronization', packet(PacketType.request)],
])('a learner that sends %s is disconnected', (_, phase, sent) => {
  expect(leaderIn(phase).from(2, sent)).toEqual([starting('close 2')])
})

test.each([
  ['no epoch', 'discovery', { ...hello(3, 4), zxid: -1 }, []],
  ['the last possible epoch', 'discovery', hello(3, EPOCH_MAX), []],
  ['a newer epoch', 'savingAccepted', hello(3, 6), []],
  ['a newer epoch', 'synchronization', hello(3, 6), ['send 3 leaderInfo 5:0']],
  ['a newer epoch', 'broadcast', hello(3, 6), ['send 3 leaderInfo 5:0']],
])('a learner that has accepted %s is refused in the phase %s', (_, phase, first, sent) => {
  expect(leaderIn(phase).connect(3, first)).toEqual([...sent, starting('close 3')])
})

test.each([
  ['savingCurrent', 4, 'end'],
  ['synchronization', 4, 'synchronize'],
  ['broadcast', 4, 'synchronize'],
  ['waitingForEpochAcks', 3, 'saveMemberships'],
])('in the phase %s, a longer log with the current epoch %i leads to: %s', (phase, epoch, next) => {
  const leader = leaderIn(phase)
  leader.connect(3)
  expect(leader.from(3, ackEpoch(epoch, LAST + 1))[0]).toEqual(starting(next))
})

test('the new epoch is above one that only the leader has accepted, and that never began', () => {
  expect(leaderIn('savingAccepted', { acceptedEpoch: 6 }).core.epoch).toBe(7)
})

test('a follower that joins counts for a waiting proposal only once it has acknowledged it', () => {
  const leader = leaderIn('broadcast')
  leader.propose(1)
  expect(leader.join(3).ack(1, 1)).toEqual([])
  expect(leader.ack(3, 1)).toContain('deliver 5:1')
})

test('a leader that has stepped down does nothing more', () => {
  const leader = leaderIn('waitingForEpochAcks')
  leader.from(2, ackEpoch(4, LAST + 1))
  expect(leader.from(2, packet(PacketType.request))).toEqual([])
  expect(leader.core.wakeAt).toBe(Infinity)
})

test('a server id stays taken until its connection has been silent for a tick', () => {
  const leader = Object.assign(new DrivenLeader(), { now: 5000 }).until('broadcast')
  leader.now += 99
  expect(leader.connect(8, hello(2, 5))).toEqual([starting('close 8')])
  leader.now += 1
  expect(leader.connect(9, hello(2, 5))).toEqual([starting('close 2'), 'send 9 leaderInfo 5:0'])
})

test('LEADERINFO tells a learner the epoch of the history, and when the ensemble was founded', () => {
  const { effects, core } = leaderIn('waitingForEpochAcks', { foundedAtMs: 77 })
  const ours = { isOurs: true, historyEpoch: 4 }
  expect(decode(LeaderInfo, effects[0].packet.data)).toMatchObject({ ours, foundedAtMs: 77 })
  expect(core.epoch).toBe(5)
})

test.each([
  [{}, undefined],
  [
    { hostTimeoutMs: 900, hostTimeoutDelayMs: 50 },
    { timeoutMs: 900, delayMs: 50 },
  ],
])('a learner has a host timeout only if it has offered one: %j', (fields, offer) => {
  const leader = leaderIn('waitingForEpochAcks')
  const data = encode(AckEpoch, { currentEpoch: 4, baseZxid: 0, ...fields })
  leader.from(2, packet(PacketType.ackEpoch, LAST, data))
  expect(leader.core.state.learners.get(2).hostTimeoutOffer).toEqual(offer)
})

test.each([
  [zxidOf(4, 2), 0],
  [zxidOf(5, 2), zxidOf(5, 2)],
])(
  "a learner stores a configuration's version only if it is of this epoch: %i",
  (version, sent) => {
    const verifier = majority(ensemble(3).servers.values(), version)
    expect(leaderIn('synchronization', { verifier }).effects[0].lists[0].version).toBe(sent)
  },
)

test('an observer that joins gets no uncommitted txn', () => {
  const leader = leaderIn('broadcast')
  leader.propose(1)
  leader.connect(4, hello(4, 4, true))
  expect(leader.from(4, ackEpoch(4, LAST))).toEqual([starting('sync'), 'send 4 newLeader 5:0'])
})

/** Wakes the leader for a second, while these learners answer pings. Returns all that it does. */
function runSecond(leader, pingZxids) {
  const done = []
  for (let count = 0; leader.now < 1000 && count < 1000; count++) {
    for (const [sid, zxid] of Object.entries(pingZxids)) {
      leader.from(Number(sid), packet(PacketType.ping, zxid))
      leader.from(Number(sid), packet(PacketType.request))
    }
    done.push(...leader.give({ kind: 'tick' }))
    leader.now = leader.core.wakeAt
  }
  return done
}

test('a healthy leader only pings, twice per tick, and expects no ACK from an observer', () => {
  const leader = leaderIn('broadcast').join(4, true)
  leader.propose(1)
  for (const sid of [1, 2]) leader.ack(sid, 1)
  expect(runSecond(leader, { 2: 0, 4: 0 })).toEqual(Array(19).fill('send 2,4 ping 5:1'))
})

test.each([
  ['steps down if its followers can do without it', 0, 'end its disk'],
  ["stays if a follower's disk hangs too", HUNG_DISK_ZXID, 'send 2,3 ping'],
])('a leader whose disk hangs %s', (_, pingZxid, last) => {
  const leader = leaderIn('broadcast').join(3)
  leader.propose(1)
  for (const sid of [2, 3]) leader.ack(sid, 1)
  expect(runSecond(leader, { 2: 0, 3: pingZxid }).at(-1)).toEqual(starting(last))
})

test.each([
  ["has the leader's tree", SAME_TREE_ZXID, 0, true],
  ['has not compared its tree', 0, 0, false],
  ['has a hung disk', HUNG_DISK_ZXID, 0, false],
  ['has been silent for over a tick', SAME_TREE_ZXID, 101, false],
])(
  'if the other follower %s, the leader decides whether one with another tree may leave',
  (_, pingZxid, silentMs, mayLeave) => {
    const leader = leaderIn('broadcast').join(3)
    leader.from(3, packet(PacketType.ping, pingZxid))
    leader.now += silentMs
    const effects = leader.from(2, packet(PacketType.ping, DIFFERING_TREE_ZXID))
    expect(effects.some(effect => effect.startsWith('send 2 ping'))).toBe(mayLeave)
  },
)
