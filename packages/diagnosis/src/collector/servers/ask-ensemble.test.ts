import { formatAddress, parseAddress } from '@baton/runtime'
import { readQuorumText } from '@baton/server'
import { expect, test } from 'vitest'
import { describeQuorum, judgeEnsemble } from '../../core/ensemble.ts'
import { findClientAddresses } from './ask-ensemble.ts'

test.each([
  [3, 3, 'any one of them'],
  [5, 5, 'any two of them'],
  [5, 4, 'any one of them'],
  [5, 3, 'If another one fails, nothing can be written'],
])('baton ensemble says how many failures %i servers survive if %i are up', (size, up, text) => {
  const ids = Array.from({ length: size }, (_, at) => at + 1)
  const list = readQuorumText(ids.map(id => `server.${id}=zk${id}:2888:3888`).join('\n'))
  expect(describeQuorum(list, new Set(ids.slice(0, up)))).toContain(text)
})

const lines = (hosts, end = '') =>
  hosts.map((host, at) => `server.${at + 1}=${host}:288${at}:388${at}${end}`).join('\n')
const inContainer = (sid, end) => lines(['zk1', 'zk2', 'zk3'].with(sid - 1, '0.0.0.0'), end)
const ALL = ['zk1:2181', 'zk2:2181', 'zk3:2181']

test.each([
  ['0.0.0.0 in its own line', inContainer, ALL, ALL, ALL],
  [
    '0.0.0.0 in its own line, with the client port',
    sid => inContainer(sid, ';2181'),
    ALL,
    ALL,
    ['zk1:2181'],
  ],
  [
    '0.0.0.0 in its own line, and only the other lines name it',
    inContainer,
    ['zk2:2181'],
    [undefined, 'zk2:2181', 'zk3:2181'],
    ALL,
  ],
  [
    "Java's spelling of :: in its own line",
    sid => inContainer(sid, ';2181').replace('0.0.0.0', '[0:0:0:0:0:0:0:0]'),
    ALL,
    ALL,
    ['zk1:2181'],
  ],
  [
    'a name for the same host as another line, and is down',
    () => lines(['127.0.0.1', 'localhost']),
    ['localhost:1', 'localhost:2'],
    ['localhost:1'],
    ['localhost:1'],
  ],
])(
  'baton ensemble asks the right address if a server has %s',
  async (_, configOf, named, running, expected) => {
    const ask = async address => {
      const sid = running.indexOf(formatAddress(address)) + 1
      return sid === 0 ? undefined : { sid, config: configOf(sid) }
    }
    const servers = [...readQuorumText(configOf(1)).servers.values()]
    const found = await findClientAddresses(
      servers,
      named.map(one => parseAddress(one)),
      ask,
    )
    expect([...found.values()].map(formatAddress)).toEqual(expected)
  },
)

test.each([1, 2, 3])(
  'a load balancer that leads to server %i is not taken for the address of that server',
  async behind => {
    const ask = async ({ host }) => {
      const sid = host === 'service' ? behind : Number(host.at(-1))
      return { sid, config: inContainer(sid) }
    }
    const servers = [...readQuorumText(inContainer(1)).servers.values()]
    const found = await findClientAddresses(servers, [parseAddress('service:2181')], ask)
    expect([...found.values()].map(formatAddress)).toEqual(ALL)
  },
)

test.each([
  [{ isUnknown: true }, true, 'It is unknown whether it survives another failure'],
  [{}, false, 'nothing can be written'],
])('if two of three servers are %j, hasQuorum is %s', (state, hasQuorum, text) => {
  const list = readQuorumText(lines(['zk', 'zk', 'zk']))
  const leader = { sid: 1, votes: true, answer: { kind: 'answered', value: { mode: 'leader' } } }
  const others = [2, 3].map(sid => ({ sid, votes: true, answer: { kind: 'silent' }, ...state }))
  expect(judgeEnsemble({ list, members: [leader, ...others] })).toEqual({
    hasQuorum,
    toleratesAnother: false,
    summary: expect.stringContaining(text),
  })
})
