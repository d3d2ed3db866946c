import { formatAddress, parseAddress } from '@baton/runtime'
import { expect, test } from 'vitest'
import { changedEnsemble } from './changed-ensemble.ts'
import { membersIn } from './election-watch.ts'

const network = { resolve: async (host: string) => [host.replace(/^zk/, '10.0.0.')] }
const line = (id: number, clients = '') => `server.${id}=zk${id}:2888:3888:participant${clients}`
const THREE = 'zk1:2181,zk2:2181,zk3:2181'

test.each([
  [
    'a server was replaced',
    THREE,
    [2, 3, 4].map(id => line(id, ';2181')),
    false,
    '-zk1:2181 +zk4:2181',
  ],
  [
    'the old server lines have no client port',
    THREE,
    [line(2), line(3), line(4, ';2181')],
    false,
    '-zk1:2181 +zk4:2181',
  ],
  [
    'a server has another port',
    THREE,
    [line(1), line(2), line(3, ';2182')],
    false,
    '-zk3:2181 +zk3:2182',
  ],
  [
    'the configuration uses IP addresses',
    '10.0.0.1:2181,10.0.0.2:2181',
    [line(1), line(2)],
    false,
    '',
  ],
  [
    'clients use the port for TLS',
    'zk1:2281',
    [1, 2].map(id => line(id, ';2181')),
    true,
    '+zk2:2281',
  ],
])(
  'the status compares the configured ZooKeeper quorum with the actual members of the ensemble when %s',
  async (_, quorum, lines, isSecured, expected) => {
    const configured = quorum.split(',').map(one => parseAddress(one, 2181))
    const members = membersIn([...lines, 'version=100000003'].join('\n'), isSecured)
    const { removed, added } = await changedEnsemble(network, configured, members)
    const found = [
      ...removed.map(one => `-${formatAddress(one)}`),
      ...added.map(one => `+${formatAddress(one)}`),
    ]
    expect(found.join(' ')).toBe(expected)
  },
)

test.each([
  ['has grown by restarts', THREE, [1, 2, 3, 4, 5].map(id => line(id)), ['zk4:2181', 'zk5:2181']],
  [
    'has a further observer',
    THREE,
    [line(1), line(2), line(3), 'server.4=zk4:2888:3888:observer'],
    [],
  ],
  ['is behind a load balancer', 'balancer:2181', [line(1), line(2), line(3)], []],
])(
  'the status names the voters that the quorum lacks if an ensemble without reconfig %s',
  async (_, quorum, lines, lacking) => {
    const configured = quorum.split(',').map(one => parseAddress(one, 2181))
    const members = membersIn([...lines, 'version=0'].join('\n'), false)
    const { removed, added } = await changedEnsemble(network, configured, members)
    expect([removed, added.map(formatAddress)]).toEqual([[], lacking])
  },
)

test('the size of the ensemble counts voters with and without a client port, and no observer', () => {
  const lines = [line(1), line(2, ';2181'), 'server.3=zk3:2888:3888:observer;2181', 'version=0']
  expect(membersIn(lines.join('\n'), false).voterCount).toBe(2)
  expect(membersIn('', false).voterCount).toBeUndefined()
})
