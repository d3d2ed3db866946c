import { afterEach, beforeEach, expect, test, vi } from 'vitest'
import { FakeCluster, siteUnitOf } from '../../../setup/test/fake-cluster.ts'
import { run } from '../../test/test-io.ts'
import * as hostLock from '../../../setup/src/node/host-lock.ts'
import * as clusters from './cluster.ts'

let cluster: FakeCluster
beforeEach(() => {
  cluster = new FakeCluster()
  vi.spyOn(clusters, 'openCluster').mockReturnValue(Object.assign(cluster, { close() {} }))
  vi.spyOn(hostLock, 'lockHost').mockResolvedValue(() => {})
})
afterEach(() => void vi.restoreAllMocks())

const DONE = { rc: 0, hasChanged: true }
const REFUSED = { rc: 1, hasChanged: false }

async function adopt(line: string, stdin = []) {
  const before = cluster.daemons().join()
  const io = { processUser: 'root', host: async () => cluster.host }
  const { rc } = await run(['adopt', ...line.split(' ')], { io, stdin })
  return { rc, hasChanged: cluster.daemons().join() !== before }
}

test.each([
  ['journalnode', ['y'], DONE],
  ['journalnode', ['n'], REFUSED],
  ['journalnode', [], REFUSED],
  ['journalnode --yes', [], DONE],
  ['journalnode --yes --dry-run', [], { rc: 0, hasChanged: false }],
])('baton adopt %s with the answers %j ends with %j', async (line, answers, outcome) => {
  expect(await adopt(line, answers)).toEqual(outcome)
})

test('only a terminal gets one warning for all daemons that have it', async () => {
  const warnings = async (columns, ...flags) => {
    const io = { processUser: 'root', host: async () => cluster.host, columns: () => columns }
    const { stdout } = await run(['adopt', 'all', '--dry-run', ...flags], { io })
    return stdout.match(/From now on, a stop of .*?stopped\./g)
  }
  Object.assign(cluster, { host: new FakeCluster('units').host })
  expect(await warnings(400)).toEqual([
    expect.stringContaining(
      'keeps hadoop-hdfs-journalnode.service, zookeeper.service or hadoop-hdfs-zkfc.service stopped',
    ),
  ])
  expect(await warnings(undefined)).toHaveLength(3)
  expect(await warnings(400, '--verbose')).toHaveLength(3)
  expect(await warnings(400, '--json')).toHaveLength(3)
})

/** Each function causes its risk, and returns the arguments that run into it. */
const RISKS = {
  'no-restart': () => 'zkfc',
  'no-lock'() {
    cluster.locked = { failure: 'no server answers' }
    return 'journalnode'
  },
  unverified() {
    cluster.changes.jn3 = { fault: 'refuses this account', isRefusing: true }
    return 'journalnode'
  },
  async 'no-fencing'() {
    await cluster.adopt({ parts: ['namenode', 'zkfc'] })
    cluster.tried = {
      hadoopFencing: [{ text: 'It has no key.', remedy: 'Add one.', isFatal: true }],
    }
    return 'zkfc --undo'
  },
}
const NAMES = Object.keys(RISKS)

test.each(NAMES)('baton adopt takes the risk %s only if --accept names it', async risk => {
  const line = `${await RISKS[risk]()} --yes --accept`
  expect(await adopt(`${line} ${NAMES.filter(name => name !== risk)}`)).toEqual(REFUSED)
  expect(await adopt(`${line} ${risk}`)).toEqual(DONE)
})

test.each([
  ['namenode', { nn1: { state: 'active' }, nn2: { state: 'standby' } }],
  ['journalnode', { jn3: { fault: 'is down' } }],
  ['server', { zk3: { fault: 'is down' } }],
])('no flag lets baton adopt stop a %s that the cluster needs', async (part, changes) => {
  Object.assign(cluster.changes, changes)
  expect(await adopt(`${part} --yes --accept ${NAMES}`)).toEqual(REFUSED)
})

test('no flag lets baton adopt --undo stop a JournalNode that the cluster needs', async () => {
  await cluster.adopt({ parts: ['journalnode'] })
  cluster.changes.jn3 = { fault: 'is down' }
  expect(await adopt(`journalnode --undo --yes --accept ${NAMES}`)).toEqual(REFUSED)
})

test.each([
  ['journalnode', 'journalnode', false],
  ['zkfc namenode', 'zkfc namenode', false],
  ['journalnode', 'journalnode server', true],
] as const)(
  'with %s retired, whether the undo of %s advises a further step is %s',
  async (retired, undone, isAdvised) => {
    cluster = new FakeCluster('units')
    vi.mocked(clusters.openCluster).mockReturnValue(Object.assign(cluster, { close() {} }))
    await cluster.adopt()
    for (const unit of retired.split(' ').flatMap(one => [`baton-${one}.service`, siteUnitOf(one)]))
      for (const verb of ['disable', 'stop']) cluster.host.systemctl(verb, unit)
    const count = cluster.daemons().length
    const io = { processUser: 'root', host: async () => cluster.host }
    const { rc, stdout } = await run(['adopt', ...undone.split(' '), '--undo', '--yes'], { io })
    expect([rc, stdout.includes('Next:'), cluster.daemons().length], stdout).toEqual([
      0,
      isAdvised,
      count,
    ])
  },
)
