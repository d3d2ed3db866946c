import { expect, test } from 'vitest'
import { zxidOf } from '../tree/zxid.ts'
import { checkInvariants, countMemberships } from './counted-memberships.ts'
import { hierarchical, jointly, majority } from './quorum-verifier.ts'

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

/** The facts of server 2. The leader of epoch 4 stored `served`, and the log ends in `epoch`. */
function factsOf({ own, served = [], epoch = 4, changed, previous, logged = [] }) {
  return {
    myId: 2,
    own: parse(own ?? changed),
    served: { epoch: 4, memberships: served.map(parse) },
    changed: { latest: parse(changed), previous: parse(previous) },
    logged: logged.map(parse),
    historyEnd: { lastLoggedZxid: zxidOf(epoch, 9), currentEpoch: Math.max(4, epoch) },
  }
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
  ['the leader has committed a later one',         { changed: '123@4.5', served: ['245@4.7'] },                    '245 123'],
  ['that one is hidden in a snapshot',             { changed: '123@4.5', served: ['245@4.7'], logged: ['26@4.8'] }, '123 245 26'],
  ['zoo.cfg was edited after a reconfig',          { own: '267', changed: '245@4.7', served: ['123'] },            '245 267'],
  ['zoo.cfg replaced an earlier reconfig',         { own: '267', changed: '245@3.7', served: ['267'] },            '267'],
  ['a reconfig has removed this server',           { changed: '134@4.7', served: ['123'] },                        '123 134'],
  ['restarts have removed this server',            { own: '134', served: ['123', '134'] },                         '123 134'],
  ['a leader has counted the removal alone',       { changed: '134@3.7', served: ['134'] },                        '134'],
  ['this server joined and left under one leader', { changed: '13@4.8', previous: '123@4.7', served: ['1'] },      '123 13'],
]

test.each(TABLE)('if %s, the right memberships count', (_, facts, expected) => {
  const { older, pending, all } = countMemberships(factsOf(facts))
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
  expect(() => countMemberships(factsOf(facts))).toThrow('must be newer')
})

/** What a wrong count leaves out, the facts, the memberships in its verifier, and the error. */
// oxfmt-ignore
const WRONG = [
  ['the membership in zoo.cfg',      { own: '245', served: ['123'] },                        '123', 'would lead with'],
  ["the last leader's membership",   { own: '12345', served: ['123'] },                      '12345', "last leader's"],
  ['a membership before that one',   { own: '245', served: ['123', '245'], epoch: 3 },       '245', "last leader's"],
  ['a logged reconfig',              { own: '123', served: ['123'], logged: ['12@4.7'] },    '123', 'logged since'],
  ['a committed reconfig',           { own: '267', changed: '245@4.7', served: ['123'] },    '123 267', "last leader's"],
  ['a reconfig that only lastServers has', { changed: '123@4.5', served: ['245@4.7'] },      '123', "last leader's"],
]

test.each(WRONG)('a verifier that leaves out %s is refused', (_, facts, counted, error) => {
  const [first, ...others] = counted.split(' ').map(parse)
  const wrong = { pending: undefined, history: [], older: [], all: jointly(first, others) }
  expect(() => checkInvariants(factsOf(facts), wrong)).toThrow(error)
})

test('no combination of stored memberships fails an invariant', () => {
  const weighted = weight =>
    hierarchical(
      parse('123').servers.values(),
      {
        groups: new Map([[1, [1, 2, 3]]]),
        weights: new Map([1, 2, 3].map(sid => [sid, weight(sid)])),
      },
      0,
    )
  const plain = ['123', '2@3.7', '1345@4.5', '123@4.7', '134@9.1'].map(parse)
  const stored = [...plain, weighted(sid => sid - 1), weighted(() => 0)]
  const upToTwo = [[], ...stored.flatMap(one => [[one], [plain[0], one]])]
  const bases = [3, 4, 5].map(epoch => factsOf({ own: '123', epoch }))
  const later = parse('25@4.8')
  for (const own of stored) {
    const logs = [[], [plain[1]], [later], [plain[2], later]]
    for (const logged of logs.filter(log => log.every(({ version }) => version > own.version)))
      for (const memberships of upToTwo)
        for (const latest of [undefined, ...plain.slice(1)])
          for (const base of bases) {
            const [served, changed] = [
              { epoch: 4, memberships },
              { latest, previous: plain[2] },
            ]
            expect(() => countMemberships({ ...base, own, logged, served, changed })).not.toThrow()
          }
  }
})
