import fc from 'fast-check'
import { expect, test } from 'vitest'
import {
  hierarchical,
  majority,
  type QuorumGroups,
  type QuorumServer,
  type QuorumVerifier,
} from './quorum-verifier.ts'

function server(sid: number, rest: Partial<QuorumServer> = {}): QuorumServer {
  const quorumAddress = { host: '127.0.0.1', port: 20 + sid }
  const electionAddress = { host: '127.0.0.1', port: 30 + sid }
  return {
    sid,
    quorumAddress,
    electionAddress,
    clientAddress: undefined,
    observer: false,
    ...rest,
  }
}

function at(sid: number, host: string, client?: string): QuorumServer {
  const clientAddress = client === undefined ? undefined : { host: client, port: 2181 }
  const quorumAddress = { host, port: 2888 }
  return server(sid, { quorumAddress, electionAddress: { host, port: 3888 }, clientAddress })
}

const SIX = [1, 2, 3, 4, 5, 6].map(sid => server(sid))

const groupsOf = (
  groups: Record<number, number[]>,
  weights: Record<number, number> = {},
): QuorumGroups => ({
  groups: new Map(Object.entries(groups).map(([id, sids]) => [Number(id), sids])),
  weights: new Map(Object.entries(weights).map(([id, weight]) => [Number(id), weight])),
})

/**
 * Returns '1' or '0' for each subset of servers 1 to 7. Bit i of the index stands for sid i + 1.
 */
function answers(verifier: QuorumVerifier): string {
  let text = ''
  for (let set = 0; set < 128; set++) {
    const sids = [1, 2, 3, 4, 5, 6, 7].filter(sid => ((set >> (sid - 1)) & 1) === 1)
    text += verifier.containsQuorum(new Set(sids)) ? '1' : '0'
  }
  return text
}

/** What Java 3.9.5 answers for the same membership and all 128 sets. */
const JAVA_ANSWERS = [
  [
    'a majority of four',
    majority(SIX.slice(0, 4), 0),
    '0000000100010111'.repeat(8),
    // Java also counts the unknown servers 5 to 7, but its callers never pass them.
  ],
  [
    'two groups of three',
    hierarchical(SIX, groupsOf({ 1: [1, 2, 3], 2: [4, 5, 6] }), 0),
    `${'0'.repeat(24)}00010111000000000001011100010111000101110000000000000000000000000001`.concat(
      '011100000000000101110001011100010111',
    ),
  ],
  [
    'three groups of two',
    hierarchical(SIX, groupsOf({ 1: [1, 2], 2: [3, 4], 3: [5, 6] }), 0),
    '0000000000000001000000000000000100000000000000010001000100011111'.repeat(2),
  ],
  [
    'three groups, one of them of weight 0',
    hierarchical(SIX, groupsOf({ 1: [1, 2], 2: [3, 4], 3: [5, 6] }, { 1: 3, 3: 0, 4: 0 }), 0),
    '0000000000000000000000000000000000000000000000000101010101010101'.repeat(2),
  ],
  [
    'a group of five and a server of weight 0',
    hierarchical(SIX, groupsOf({ 1: [1, 2, 3, 4, 5], 2: [6] }, { 6: 0 }), 0),
    '00000001000101110001011101111111'.repeat(4),
  ],
] as const

test.each(JAVA_ANSWERS)('the quorums of %s are the same as in Java', (_, verifier, expected) => {
  expect(answers(verifier)).toBe(expected)
})

test('observers and unknown servers do not count towards a majority', () => {
  const verifier = majority([server(1), server(2), server(3, { observer: true }), server(4)], 0)
  expect(verifier.containsQuorum(new Set([1, 3]))).toBe(false)
  expect(verifier.containsQuorum(new Set([1, 9, 10]))).toBe(false)
  expect(verifier.containsQuorum(new Set([1, 4]))).toBe(true)
  expect([...verifier.voters]).toEqual([1, 2, 4])
  expect([1, 3, 9].map(sid => verifier.weightOf(sid))).toEqual([1, 0, 0])
})

test('a membership without voters has no quorum', () => {
  const verifier = majority([server(1, { observer: true })], 0)
  expect(verifier.containsQuorum(new Set([1]))).toBe(false)
})

test('the default weight of a voter is 1, and observers and unknown servers have weight 0', () => {
  const servers = [...SIX, server(7, { observer: true })]
  const groups = groupsOf({ 1: [1, 2, 3], 2: [4, 5, 6] }, { 1: 2, 4: 0, 7: 4 })
  const verifier = hierarchical(servers, groups, 0)
  expect([1, 2, 4, 7, 9].map(sid => verifier.weightOf(sid))).toEqual([2, 1, 0, 0, 0])
})

test('any two quorums have a voter in common, whatever the groups and weights', () => {
  const shape = fc.record({
    group: fc.array(fc.integer({ min: 1, max: 3 }), { minLength: 1, maxLength: 7 }),
    weight: fc.array(fc.integer({ min: 0, max: 3 }), { minLength: 7, maxLength: 7 }),
    one: fc.integer({ min: 0, max: 127 }),
    other: fc.integer({ min: 0, max: 127 }),
    byMajority: fc.boolean(),
  })
  fc.assert(
    fc.property(shape, ({ group, weight, one, other, byMajority }) => {
      const servers = group.map((_, index) => server(index))
      const groups: Record<number, number[]> = {}
      group.forEach((id, sid) => (groups[id] = [...(groups[id] ?? []), sid]))
      const weights = Object.fromEntries(group.map((_, sid) => [sid, weight[sid] ?? 1]))
      const verifier = byMajority
        ? majority(servers, 0)
        : hierarchical(servers, groupsOf(groups, weights), 0)
      const members = (set: number): Set<number> =>
        new Set(servers.map(each => each.sid).filter(sid => ((set >> sid) & 1) === 1))
      const [a, b] = [members(one), members(other)]
      if (!verifier.containsQuorum(a) || !verifier.containsQuorum(b)) return
      expect([...a].filter(sid => b.has(sid))).not.toEqual([])
    }),
  )
})

test('a majority membership is printed as Java prints it', () => {
  const clients = majority(
    [at(1, '127.0.0.1'), at(2, 'localhost'), { ...at(3, 'a.invalid', '0.0.0.0'), observer: true }],
    0x1a0000000f,
  )
  expect(clients.text).toBe(
    'server.1=127.0.0.1:2888:3888:participant\n' +
      'server.2=localhost:2888:3888:participant\n' +
      'server.3=a.invalid:2888:3888:observer;0.0.0.0:2181\n' +
      'version=1a0000000f',
  )
})

test('IPv6 literals and ids in the same hash bucket are printed as Java prints them', () => {
  const verifier = majority(
    [
      at(1, '::1', '::1'),
      at(2, '2001:db8::2', '127.0.0.1'),
      ...[17, 16, 33, 0].map(sid => at(sid, '127.0.0.1')),
      at(3, '::ffff:10.0.0.7'),
    ],
    0,
  )
  expect(verifier.text.split('\n')).toEqual([
    'server.0=127.0.0.1:2888:3888:participant',
    'server.16=127.0.0.1:2888:3888:participant',
    'server.1=[0:0:0:0:0:0:0:1]:2888:3888:participant;[0:0:0:0:0:0:0:1]:2181',
    'server.17=127.0.0.1:2888:3888:participant',
    'server.33=127.0.0.1:2888:3888:participant',
    'server.2=[2001:db8:0:0:0:0:0:2]:2888:3888:participant;127.0.0.1:2181',
    'server.3=10.0.0.7:2888:3888:participant',
    'version=0',
  ])
})

test('groups and weights are printed as Java prints them', () => {
  const servers = [server(7, { observer: true }), ...SIX]
  const groups = groupsOf({ 20: [3, 2, 1], 3: [6, 5, 4] }, { 1: 0, 2: 2, 7: 4 })
  expect(hierarchical(servers, groups, 0x10).text.split('\n')).toEqual([
    ...SIX.map(({ sid }) => `server.${sid}=127.0.0.1:${20 + sid}:${30 + sid}:participant`),
    'server.7=127.0.0.1:27:37:observer',
    'group.3=4:5:6',
    'group.20=1:2:3',
    'weight.1=0',
    'weight.2=2',
    'weight.3=1',
    'weight.4=1',
    'weight.5=1',
    'weight.6=1',
    'weight.7=4',
    'version=10',
  ])
})
