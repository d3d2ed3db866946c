import { expect, test } from 'vitest'
import { zxidOf } from '../tree/zxid.ts'
import { countMemberships } from './counted-memberships.ts'
import { majority } from './quorum-verifier.ts'

/** Parses a membership such as `123`, or `1234@4.7` if the txn 7 of epoch 4 has made it. */
function parse(text) {
  if (text === undefined) return undefined
  const [sids, made = '0.0'] = text.split('@')
  const servers = [...sids].map(sid => ({
    sid: Number(sid),
    quorumAddress: { host: `s${sid}`, port: 2888 },
    electionAddress: { host: `s${sid}`, port: 3888 },
  }))
  return majority(servers, zxidOf(...made.split('.').map(Number)))
}

/** Counts for server 2. The leader of epoch 4 has stored `served`, and the log ends in `epoch`. */
function count({ own, served = [], epoch = 4, changed, previous, logged = [] }) {
  return countMemberships({
    myId: 2,
    own: parse(own ?? changed),
    served: { epoch: 4, memberships: served.map(parse) },
    changed: { latest: parse(changed), previous: parse(previous) },
    logged: logged.map(parse),
    historyEnd: { lastLoggedZxid: zxidOf(epoch, 9), currentEpoch: Math.max(4, epoch) },
  })
}

/** The situation, the facts, and the memberships that count. The server leads with the last. */
// oxfmt-ignore
const TABLE = [
  ['nothing is stored',                            { own: '123' },                                                 '123'],
  ['nothing has changed',                          { own: '123', served: ['123'] },                                '123'],
  ['zoo.cfg was edited',                           { own: '245', served: ['123'] },                                '123 245'],
  ['the last leader may never have served',        { own: '245', served: ['123', '245'], epoch: 3 },               '123 245'],
  ['a txn proves that the last leader served',     { own: '245', served: ['123', '245'] },                         '245'],
  ['zoo.cfg was edited again before that proof',   { own: '267', served: ['123', '245'], epoch: 3 },               '123 245 267'],
  ['a later leader stored nothing',                { own: '245', served: ['123'], epoch: 5 },                      '245'],
  ['a reconfig is logged',                         { own: '123', served: ['123'], logged: ['245@4.7'] },           '123 245'],
  ['two are logged',                               { own: '123', served: ['123'], logged: ['24@4.7', '25@4.8'] },  '123 24 25'],
  ['one is logged under a leader that stored nothing', { own: '123', served: ['12'], logged: ['245@5.7'], epoch: 5 }, '123 245'],
  ['the last leader ignored a logged reconfig',    { own: '123', served: ['123'], logged: ['245@3.7'] },           '123'],
  ['the last leader adopted a logged reconfig',    { own: '123', served: ['123', '245'], logged: ['245@3.7'] },    '245'],
  ['one is logged, and lastServers was removed',   { own: '123', logged: ['245@4.7'] },                            '123'],
  ['a reconfig is committed',                      { changed: '245@4.7', served: ['123'] },                        '245'],
  ['zoo.cfg was edited after a reconfig',          { own: '267', changed: '245@4.7', served: ['123'] },            '245 267'],
  ['zoo.cfg replaced an earlier reconfig',         { own: '267', changed: '245@3.7', served: ['267'] },            '267'],
  ['a reconfig has removed this server',           { changed: '134@4.7', served: ['123'] },                        '123 134'],
  ['restarts have removed this server',            { own: '134', served: ['123', '134'] },                         '123 134'],
  ['a leader has counted the removal alone',       { changed: '134@3.7', served: ['134'] },                        '134'],
  ['this server joined and left under one leader', { changed: '13@4.8', previous: '123@4.7', served: ['1'] },      '123 13'],
]

test.each(TABLE)('if %s, the right memberships count', (_, facts, expected) => {
  const { older, pending, all } = count(facts)
  const counted = [...older, pending ?? parse(facts.own ?? facts.changed)]
  expect(counted.map(({ voters }) => [...voters].join('')).join(' ')).toBe(expected)

  for (let bits = 0; bits < 2 ** 7; bits++) {
    const sids = [1, 2, 3, 4, 5, 6, 7].filter(sid => bits & (1 << (sid - 1)))
    const isMajority = voters => 2 * sids.filter(sid => voters.includes(sid)).length > voters.length
    expect(all.containsQuorum(new Set(sids))).toBe(expected.split(' ').every(isMajority))
  }
})

test('a logged membership that is not newer than the committed one is refused', () => {
  const facts = { changed: '245@4.7', served: ['123'], logged: ['12@4.6'] }
  expect(() => count(facts)).toThrow('must be newer')
})
