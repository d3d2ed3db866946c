import { expect, test } from 'vitest'
import { asPiped } from '../../../../runtime/test/as-piped.ts'
import { hostOf } from '../status/answers.ts'
import { NO_ANSWER, REFUSED } from '../status/facts.ts'
import { findObstacles, listAssumptions } from './obstacles.ts'
import { listServerLists } from './server-lists.ts'
import { viewServers } from './server-members.ts'

const tell = value => ({ kind: 'answered', value })
const lines = (hosts, more = '') =>
  hosts
    .split(' ')
    .map((host, at) => `server.${at + 1}=${host}:2888:3888\n`)
    .join('') + more
const THREE = lines('h1 h2 h3')
const FIVE = lines('h1 h2 h3 h4 h5')
const PRIVATE = lines('p1 p2 p3')
const WEIGHTED = lines('p1 p2 p3', 'group.1=1:2:3\nweight.3=0')
const GROUPED = lines('h1 h2 h3 h4 h5', 'group.1=1\ngroup.2=2\ngroup.3=3:4:5')
/** Java and Baton may print the same groups and weights in different orders. */
const REORDERED = lines('p1 p2 p3', 'group.1=3:2:1\nweight.3=1\nweight.1=1')
const EQUAL = lines('p1 p2 p3', 'group.1=1:2:3\nweight.1=1\nweight.3=1')
const MOVED = lines('h1 h2 old')
const TRANSLATED = [1, 2, 3].map(id => PRIVATE.replace(`p${id}`, `inner${id}`))
const HIDDEN = { kind: 'withheld', why: 'the login has failed' }

/** Each server has a list, gives another answer to that question, or is down. The first one leads. */
function cluster(configs, lost) {
  const servers = configs.map((config, at) => ({
    address: `h${at + 1}:2181`,
    answer: config === null ? REFUSED : tell({ mode: at === 0 ? 'leader' : 'follower' }),
    own: typeof config === 'string' ? tell({ sid: at + 1, config }) : (config ?? undefined),
  }))
  const isSameHost = (one, other) => hostOf(one) === hostOf(other)
  const nameservice = {
    nameNodes: [{ id: 'nn', state: 'active' }],
    server: viewServers(servers, ({ address }) => hostOf(address) === lost),
    lists: listServerLists(servers, '', { isSameHost }),
  }
  return { nameservices: [nameservice], otherJournals: [] }
}

const judge = (configs, lost) =>
  ['stop', 'fence', 'restart', 'rescue', 'hostLoss'].map(purpose =>
    asPiped(findObstacles(cluster(configs, lost), { purpose, parts: ['server'] }))
      .map(({ text, remedy }) => `${text} ${remedy}`)
      .join(),
  )

test.each([
  ['zoo.cfg names another network', [PRIVATE, PRIVATE, PRIVATE], 'h1'],
  [
    'each server names itself 0.0.0.0',
    ['h1', 'h2', 'h3'].map(own => THREE.replace(own, '0.0.0.0')),
    'h1',
  ],
  ['each server names itself otherwise than its peers do', TRANSLATED, 'h1'],
  ['the server has no weight', [WEIGHTED, WEIGHTED, WEIGHTED], 'h3'],
  ['the servers print one rule differently', [EQUAL, EQUAL, REORDERED], 'h1'],
  ['two servers are most of the groups', [GROUPED, GROUPED, GROUPED, null, null], 'h3'],
  ['both lists keep a quorum', [FIVE, THREE, FIVE, FIVE, FIVE], 'h3'],
  ['only the leader has the old list', [THREE, FIVE, FIVE, FIVE, FIVE], 'h1'],
  ['the servers hide their lists', [HIDDEN, HIDDEN, HIDDEN], 'h1'],
  ['the servers are of ZooKeeper 3.4', ['', '', ''], 'h1'],
  ['an unread list cannot lose a member', [THREE, THREE, NO_ANSWER], 'h9'],
])('every command can spare the host if %s', (_, configs, lost) => {
  expect(new Set(judge(configs, lost))).toEqual(new Set(['']))
})

test.each([
  [/no majority of 3 with their weights/, [WEIGHTED, WEIGHTED, WEIGHTED], 'h2'],
  [
    /of 5 in the list of the server h1.*Start h4:2181 and h5/,
    [FIVE, THREE, FIVE, null, null],
    'h2',
  ],
  [/of 5 in the list of the server h3/, [THREE, THREE, FIVE], 'h2'],
  [/server.3 on old is not seen/, [MOVED, THREE, THREE], 'h2'],
  [/server.3 on old is not seen/, [MOVED, MOVED, THREE], 'h2'],
  [/server.3 on old is not seen/, TRANSLATED.with(0, lines('inner1 p2 old')), 'h2'],
  [/h3:2181 does not report/, [PRIVATE, PRIVATE, null], 'h2'],
  [/may elect no leader/, [THREE, FIVE, THREE, FIVE, FIVE], 'h1'],
  [/not judged.*from the server h3/, [THREE, THREE, NO_ANSWER], 'h2'],
  [/not judged.*Complete the change/, [THREE, FIVE, HIDDEN, FIVE, FIVE], 'h2'],
])('every command keeps the host, with the obstacle %s', (obstacle, configs, lost) => {
  for (const said of judge(configs, lost)) expect(said).toMatch(obstacle)
})

test('a yes names the server that has hidden its list', () => {
  const loss = { purpose: 'stop', parts: ['server'] }
  expect(listAssumptions(cluster([THREE, THREE, HIDDEN], 'h2'), loss)).toEqual([
    expect.stringContaining('could not be read from the server h3:2181'),
  ])
})
