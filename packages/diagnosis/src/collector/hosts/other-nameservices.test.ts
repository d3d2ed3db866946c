import { Configuration } from '@baton/hadoop'
import { expect, test } from 'vitest'
import { asPiped } from '../../../../runtime/test/as-piped.ts'
import { commandForLog, commandTo } from '../../core/status/advice/commands.ts'
import { hostSetupReader, unitsReader } from './host-setup.ts'
import { nameserviceOfUnit } from './other-nameservices.ts'
import { AnswerCache } from '../answer-cache.ts'

const unit = (name: string, state: string, options = '') =>
  `Id=${name}.service\nLoadState=loaded\nActiveState=${state}\nNRestarts=0\nExecStart={ path=/usr/bin/hdfs ; argv[]=/usr/bin/hdfs ${options} ; }`

/** Returns the view of `logs` from the host `here`. `sales` has the hosts of its NameNodes. */
async function viewOfLogs(here: string, sales: string[], units: string[]) {
  const conf = Configuration.fromEntries([
    ['dfs.nameservices', 'sales,logs'],
    ['dfs.ha.namenodes.sales', 'nn0,nn1'],
    ...sales.map((host, at) => [`dfs.namenode.rpc-address.sales.nn${at}`, `${host}:8020`]),
  ])
  const ipOf = (host: string) => `192.0.2.${host.at(-1)}`
  const runtime = {
    clock: { now: () => 0 },
    exec: { run: async () => ({ stdout: units.join('\n\n') }) },
    network: { resolve: async host => [ipOf(host)] },
  }
  const names = ['host2', 'host3']
  const nameNodes = names.map(host => ({ host, address: `${host}:8030` }))
  const facts = { nameservice: 'logs', nameNodes, coordinationServers: [] }
  const options = {
    runtime,
    conf,
    hostCache: new AnswerCache(runtime.clock),
    readUnits: unitsReader(runtime, {}),
    localAddresses: [ipOf(here)],
  }
  return {
    ...facts,
    hosts: names.map(name => ({ names: [name], isLocal: name === here })),
    sharedHosts: names.filter(name => sales.includes(name)),
    setup: await hostSetupReader(options, facts)(),
  }
}

const SHARED = ['host1', 'host2']
const PLAIN = unit('hdfs-namenode', 'active')
const OF_SALES = unit('hdfs-namenode', 'active', 'namenode -D dfs.nameservice.id=sales')
const OF_LOGS = unit('second-namenode', 'inactive', 'namenode -Ddfs.nameservice.id=logs')
const IN_WORDS = 'restart the NameNode of logs, and not that of another nameservice'

test.each([
  ['its option', 'host2', SHARED, [OF_SALES, OF_LOGS], 'systemctl restart second-namenode'],
  [
    'its name',
    'host2',
    SHARED,
    [PLAIN, unit('namenode@logs', 'inactive')],
    'systemctl restart namenode@logs',
  ],
  ['nothing', 'host2', SHARED, [PLAIN, unit('second-namenode', 'inactive')], IN_WORDS],
  ['nothing, under another name of the host', 'host2', ['host1', 'alias2'], [PLAIN], IN_WORDS],
  ['nothing, if only a unit shows the other NameNode', 'host2', [], [OF_SALES], IN_WORDS],
  ['nothing, from another host', 'host3', SHARED, [PLAIN], IN_WORDS],
  [
    "this host's, if no host is shared",
    'host1',
    ['host1'],
    [OF_SALES],
    'systemctl restart hdfs-namenode',
  ],
])('the unit of a NameNode is known by %s', async (_, here, sales, units, advice) => {
  const view = await viewOfLogs(here, sales, units)
  expect(asPiped(commandTo(view, 'restart', 'namenode', 'host2'))).toBe(advice)
})

test("the unit of one of two controllers is not advised for another host, nor the other's log", async () => {
  const units = [unit('baton-zkfc', 'active'), unit('baton-zkfc-logs', 'inactive')]
  const view = await viewOfLogs('host2', SHARED, units)
  expect(asPiped(commandForLog(view, 'zkfc', ['host2', 'host3']))).toBe(
    'journalctl -u baton-zkfc-logs -n 50 on host2; journalctl -u baton-zkfc -n 50 on host3',
  )
  const fromAfar = await viewOfLogs('host3', SHARED, [unit('baton-zkfc', 'active')])
  expect(commandForLog(fromAfar, 'zkfc', ['host2'])).toBe(
    'read the end of the log of the controller of logs on host2',
  )
})

test.each([
  ['hdfs --config /etc/logs/ namenode', 'logs'],
  ['hdfs --config /etc/sales namenode', undefined],
  ['hdfs --config /etc/logs namenode $OPTIONS', undefined],
])(
  "the caller's dfs.nameservice.id gives the unit of `%s` the nameservice %s",
  (line, expected) => {
    const conf = Configuration.fromEntries([['dfs.nameservices', 'sales,logs']]).with(
      [['dfs.nameservice.id', 'logs']],
      'hdfs-site.xml',
    )
    Object.defineProperty(conf, 'files', { value: ['/etc/logs/hdfs-site.xml'] })
    expect(nameserviceOfUnit({ name: 'namenode', line, environment: '' }, conf)).toBe(expected)
  },
)
