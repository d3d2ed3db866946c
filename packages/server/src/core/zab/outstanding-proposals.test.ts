import { ConfigActivation, decode } from '@baton/jute'
import fc from 'fast-check'
import { expect, test } from 'vitest'
import { DrivenLeader, LAST } from '../../../test/zab/driven-leader.ts'
import { ensemble, TXN } from '../../../test/zab/packets.ts'
import { jointly, majority } from '../membership/quorum-verifier.ts'
import { loggedByQuorum } from './outstanding-proposals.ts'

/**
 * A naive reference: it tries every zxid, and counts the voters of each configuration that have it.
 */
function committedByCounting(zxids: readonly number[], sizes: readonly number[]): number {
  const isCommitted = (zxid: number): boolean =>
    sizes.every(size => zxids.slice(0, size).filter(own => own >= zxid).length > size / 2)
  return Math.max(0, ...zxids.filter(isCommitted))
}

test('a txn is committed exactly when a majority of each configuration has logged it', () => {
  const logs = fc.array(fc.nat(5), { maxLength: 8 })
  const lists = fc.array(fc.integer({ min: 1, max: 7 }), { minLength: 1, maxLength: 2 })
  fc.assert(
    fc.property(logs, lists, (zxids, sizes) => {
      const [own, ...others] = sizes.map(size => ensemble(size))
      const logged = zxids.map((zxid, at) => ({ sid: at + 1, zxid }))
      expect(loggedByQuorum(logged, jointly(own, others))).toBe(committedByCounting(zxids, sizes))
    }),
  )
})

const serving = () => new DrivenLeader().until('broadcast')
const delivered = done => done.filter(text => text.startsWith('deliver')).map(text => text.slice(8))
const votersOf = (sids, changes = {}) =>
  majority(
    sids.map(sid => ({ ...ensemble(5).servers.get(sid), ...changes[sid] })),
    0,
  )

test('one ACK commits all txns up to it, and an older ACK takes nothing back', () => {
  const leader = serving()
  for (const counter of [1, 2, 3]) leader.propose(counter)
  for (const counter of [2, 1]) leader.ack(2, counter)
  expect(delivered(leader.ack(1, 3))).toEqual(['5:1', '5:2'])
  expect(delivered(leader.ack(2, 3))).toEqual(['5:3'])
  expect(leader.ack(1, 3)).toEqual([])
})

test('the ACK of a voter that has connected as an observer commits nothing', () => {
  const leader = serving().join(3, true)
  leader.propose(1)
  expect([1, 3].flatMap(sid => leader.ack(sid, 1))).toEqual([])
})

test('the leader refuses to propose before it serves, with a gap, or two reconfigs at once', () => {
  const early = new DrivenLeader().until('synchronization')
  expect(() => early.give({ kind: 'propose', zxid: LAST + 1, data: TXN })).toThrow(
    'broadcast phase',
  )
  const leader = serving()
  leader.propose(1, ensemble(5))
  expect(() => leader.propose(3)).toThrow('without a gap')
  expect(() => leader.propose(2, ensemble(4))).toThrow('another is in progress')
})

// Txn 2 replaces the voters 1, 2, 3 by 1, 4, 5. A row has the last txn that each server has logged.
test.each([
  [{ 1: 3, 2: 2 }, ['5:1']],
  [{ 1: 3, 2: 3 }, ['5:1']],
  [{ 1: 3, 4: 3 }, []],
  [{ 1: 3, 4: 3, 2: 1 }, ['5:1']],
  [{ 1: 3, 2: 3, 4: 2 }, ['5:1', '5:2']],
  [{ 1: 3, 2: 2, 4: 3 }, ['5:1', '5:2', '5:3']],
])('a reconfig needs both quorums, and later txns the new one: %j commits %j', (logged, txns) => {
  const leader = serving().join(4)
  leader.propose(1)
  leader.propose(2, votersOf([1, 4, 5]))
  leader.propose(3)
  const done = Object.entries(logged).flatMap(([sid, counter]) => leader.ack(Number(sid), counter))
  expect(delivered(done)).toEqual(txns)
})

const MOVED = { 1: { quorumAddress: { host: 'elsewhere', port: 2888 } } }

test.each([
  ['keeps the leader', 1, votersOf([1, 2, 3]), { 2: 2, 3: 2 }],
  ['removes the leader', 3, votersOf([2, 3]), { 2: 2, 3: 2 }],
  ['removes the leader while a follower lags', 2, votersOf([2, 3]), { 2: 2, 3: 1 }],
  ['removes the leader and the best follower', 2, votersOf([2]), { 2: 1, 3: 2 }],
  ['makes the leader an observer', 2, votersOf([1, 2], { 1: { observer: true } }), { 2: 1, 3: 1 }],
  ["changes the leader's address", 3, votersOf([1, 2, 3], MOVED), { 2: 1, 3: 2 }],
  ['changes the address of the only voter', 1, votersOf([1], MOVED), { 1: 2, 2: 2 }],
])('after a reconfig that %s, server %i leads', (_, next, list, logged) => {
  const leader = serving().join(3).join(4, true)
  leader.propose(1, list)
  leader.propose(2)
  const done = Object.entries(logged).flatMap(([sid, counter]) => leader.ack(Number(sid), counter))
  expect(done.slice(0, 2)).toEqual([
    'send 2,3 commitAndActivate 5:1',
    'send 4 informAndActivate 5:1',
  ])
  const sent = leader.effects.slice(0, 2).map(({ packet }) => decode(ConfigActivation, packet.data))
  expect(sent.map(one => `${one.leader} ${one.txn}`)).toEqual([`${next} `, `${next} a txn`])
  // A leader that hands over commits nothing after the reconfig.
  const [last, phase] = next === 1 ? ['send 2,3 commit 5:2', 'broadcast'] : [/^end /, 'ended']
  expect(done[3]).toMatch(last)
  expect(leader.core.state.phase).toBe(phase)
})
