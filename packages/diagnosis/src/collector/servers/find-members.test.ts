import { Simulation } from '@baton/simulation'
import { expect, test } from 'vitest'
import { modeOf } from '../../core/facts/answers.ts'
import { NO_ANSWER, REFUSED } from '../../core/facts/facts.ts'
import { groupLists } from '../../core/spare/lists.ts'
import { findMembers } from './find-members.ts'

const tell = value => ({ kind: 'answered', value })
const lines = (hosts: string) =>
  hosts
    .split(' ')
    .map(
      (host, at) =>
        `server.${at + 1}=${host.replace('?', '')}:2888:3888${host.endsWith('?') ? ':observer' : ''}`,
    )
    .join('\n')
const serving = (sid, config, mode = 'follower') => ({
  answer: tell({ mode }),
  own: tell({ sid, config }),
})

/** `named` are the hosts of the client's list. A host that `running` lacks refuses connections. */
async function find(named: string, config: string, running) {
  const sim = new Simulation({ seed: 1 })
  const ask = host => ({ address: `${host}:2181`, answer: REFUSED, ...running[host] })
  const results = []
  sim.host('h1').spawn('status', async runtime => {
    const asked = named.split(' ').map(ask)
    results.push(await findMembers(runtime, asked, config, async ({ host }) => ask(host)))
  })
  await sim.runUntil(() => results.length > 0)
  return results[0]
}

const hostsOf = servers =>
  servers
    .map(({ address }) => address.split(':')[0])
    .sort()
    .join(' ')

test.each([
  ['a server was replaced', 'h1 h2 h3', 'h1 h2 h6', { h1: 1, h2: 2, h6: 3 }, 'h1 h2 h6', 'h3'],
  ['its successor is down', 'h1 h2 h3', 'h1 h2 h6', { h1: 1, h2: 2 }, 'h1 h2 h6', 'h3'],
  ['the ensemble has grown', 'h1 h2', 'h1 h2 h3 h4', { h1: 1, h2: 2, h3: 3 }, 'h1 h2 h3 h4', ''],
  ['the ensemble has shrunk', 'h1 h2 h3 h4', 'h1 h2', { h1: 1, h2: 2 }, 'h1 h2', 'h3 h4'],
  ['zoo.cfg names another network', 'h1 h2 h3', 'p1 p2 p3', { h1: 1, h2: 2 }, 'h1 h2 h3', ''],
  ['an observer is down', 'h1 h2 h3', 'h1 h2 h3?', { h1: 1, h2: 2 }, 'h1 h2 h3', ''],
  ['clients use a load balancer', 'lb', 'h1 h2 h3', { lb: 2, h1: 1, h2: 2 }, 'h1 h2 h3', ''],
])(
  "the members are those of the leader's list if %s",
  async (_, named, hosts, ids, members, outsiders) => {
    const config = lines(hosts)
    const running = Object.entries(ids).map(([host, sid]) => [
      host,
      serving(sid, config, sid === 1 ? 'leader' : 'follower'),
    ])
    const found = await find(named, config, Object.fromEntries(running))
    expect([hostsOf(found.members), hostsOf(found.outsiders)]).toEqual([members, outsiders])
  },
)

const THREE = lines('h1 h2 h3')
const NOT_SERVING = { answer: tell(null) }

test.each([
  ['both others follow', 'h1 h2 h3', serving(3, THREE), 'leader'],
  ['the clients do not know it', 'h2 h3', serving(3, THREE), 'leader'],
  ['the third is down', 'h1 h2 h3', {}, 'leader'],
  ['the third is read-only', 'h1 h2 h3', { answer: tell({ mode: 'read-only' }) }, 'leader'],
  ['the third leads', 'h1 h2 h3', serving(3, THREE, 'leader'), undefined],
  [
    'the third says that it leads',
    'h1 h2 h3',
    { ...NOT_SERVING, leadsWithoutClients: true },
    undefined,
  ],
  ['the third answers alike', 'h1 h2 h3', NOT_SERVING, undefined],
  ['the third is cut off from this host', 'h1 h2 h3', { answer: NO_ANSWER }, undefined],
])('a server without clients leads only if no other could, when %s', async (_, named, h3, mode) => {
  const { members } = await find(named, THREE, { h1: NOT_SERVING, h2: serving(2, THREE), h3 })
  expect(modeOf(members.find(({ address }) => address === 'h1:2181'))).toBe(mode)
})

test.each([
  ['the same server', 'h3', 1],
  ['the server from before a move', 'outer', 2],
])(
  'lists are compared correctly if the address that the peers use leads to %s',
  async (_, ownLine, listCount) => {
    const ofPeers = lines('h1 h2 outer')
    const { lists } = await find('h1 h2 h3', '', {
      ...{ h1: serving(1, ofPeers), h2: serving(2, ofPeers), h3: serving(3, THREE) },
      outer: serving(3, lines(`h1 h2 ${ownLine}`)),
    })
    expect(groupLists(lists).size).toBe(listCount)
  },
)

test("an observer that only the leader's list names is a member, if its line has a client port", async () => {
  const config = `${lines('h1 h2 h3?')};2181`
  const running = {
    h1: serving(1, config, 'leader'),
    h2: serving(2, config),
    h3: serving(3, config, 'observer'),
  }
  expect(hostsOf((await find('h1 h2', config, running)).members)).toBe('h1 h2 h3')
})

test('an observer that a follower no longer lists is not looked for', async () => {
  const config = `${lines('h1 h2 h3?')};2181`
  const running = { h1: serving(1, config, 'leader'), h2: serving(2, lines('h1 h2')) }
  expect(hostsOf((await find('h1 h2', config, running)).members)).toBe('h1 h2')
})

test('a leader without clients does not count while a server that only it may list is down', async () => {
  const running = { h1: NOT_SERVING, h2: serving(2, THREE), h3: serving(3, THREE) }
  const { members } = await find('h1 h2 h3 h4', THREE, running)
  expect(members.map(modeOf)).toEqual([undefined, 'follower', 'follower'])
})
