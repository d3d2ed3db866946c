import { expect, test } from 'vitest'
import { ensemble } from '../../../test/zab/packets.ts'
import { isQuorum, mayCount, mayHaveCommitted, needsSnapshot } from './leader-quorum.ts'

const [ONE, THREE, FIVE] = [1, 3, 5].map(size => ensemble(size))
const OPTIONS = { sid: 1, verifier: THREE, historyMemberships: [] }
const STATE = { phase: 'synchronization', list: null, change: null, committedZxid: 7 }
const RECONFIG = { reconfigEnabled: true }
const SERVING = { phase: 'broadcast' }
const GROWING = { ...SERVING, change: { list: FIVE } }

// Each row has the followers, the observers, and whether they and server 1 are a quorum.
test.each([
  ['a voter that connects as an observer does not count', [], [2], false, {}],
  ['it counts if it may have missed its promotion', [], [2], true, RECONFIG],
  ['it stops counting when the leader serves', [], [2], false, RECONFIG, SERVING],
  ['an observer counts where it was a voter', [2], [4], true, { historyMemberships: [FIVE] }],
  ['a proposed configuration needs a quorum too', [2], [], false, RECONFIG, GROWING],
  ['an observer does not count in a proposed one', [2], [4], false, RECONFIG, GROWING],
  ['a follower counts in a proposed one', [2, 4], [], true, RECONFIG, GROWING],
])('%s', (_, followers, observers, isEnough, options, state = {}) => {
  const learners = new Map(
    [...followers, ...observers].map(sid => [sid, { sid, observer: observers.includes(sid) }]),
  )
  const found = isQuorum({ ...OPTIONS, ...options }, { ...STATE, ...state, learners }, () => true)
  expect(found).toBe(isEnough)
})

test('an empty server may have lost a promise, even if the ensemble has never written a txn', () => {
  expect(mayCount({ historyEpoch: 1, committedZxid: 0 }, { isFounded: false }, 0)).toBe(false)
})

test.each([
  ['the present voters, if no configuration is stored', [], [1, 2, 3]],
  ['the voters of any stored configuration', [ONE, FIVE], [1, 2, 3, 4, 5]],
])('committed txns may be on %s', (_, historyMemberships, sids) => {
  const options = { ...OPTIONS, historyMemberships }
  expect([1, 2, 3, 4, 5, 6].filter(sid => mayHaveCommitted(options, sid))).toEqual(sids)
})

test('a promoted Java observer gets a snapshot, unless it must truncate its log', () => {
  const needs = (options, lastZxid) =>
    needsSnapshot(options, STATE, { observer: true, isJava: true, sid: 2, lastZxid })
  expect([6, 7, 8].filter(zxid => needs({ ...OPTIONS, ...RECONFIG }, zxid))).toEqual([6, 7])
  expect(needs(OPTIONS, 6)).toBe(false)
})
