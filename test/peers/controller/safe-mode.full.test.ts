import { cpSync, mkdirSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { Teardown, until } from '../../harness/child.ts'
import type { NameNodeId } from '../../harness/hadoop-cluster.ts'
import { HdfsCluster } from '../../harness/hdfs-cluster.ts'
import { nameNodeBean } from '../../harness/name-node-beans.ts'

/*
 * Tests with real NameNodes and DataNodes that no voluntary change of roles loses blocks. The tests
 * share one cluster, and each continues where the previous one ended.
 */

const HANDOVER_KEY = 'baton.zkfc.handover.after.ms'
const HANDOVER_AFTER_MS = 4_000
const SESSION_TIMEOUT_MS = 20_000
const IDS = ['nn1', 'nn2'] as const
const SLOWLY = { interval: 500, timeout: 120_000 }
const teardown = new Teardown()
let cluster: HdfsCluster

beforeAll(async () => {
  cluster = await HdfsCluster.start(teardown, 'baton', {
    core: { 'ha.zookeeper.session-timeout.ms': String(SESSION_TIMEOUT_MS) },
    hdfs: {
      // A DataNode is stale after 6 s, and dead after 20 s.
      'dfs.heartbeat.interval': '1',
      'dfs.namenode.stale.datanode.interval': '6000',
      'dfs.namenode.heartbeat.recheck-interval': '5000',
      // The DataNodes send full block reports only when a test asks for them.
      'dfs.blockreport.intervalMsec': String(30 * 24 * 3_600_000),
      'dfs.blockreport.initialDelay': '20d',
      // The standby gets no new edits for that long, as in a busy cluster between two rolls.
      'dfs.ha.log-roll.period': '1h',
      'dfs.ha.tail-edits.period': '2s',
      // With 0, a NameNode leaves safe mode in the middle of a report, before it sees newer blocks.
      'dfs.namenode.safemode.extension': '5000',
      [HANDOVER_KEY]: String(HANDOVER_AFTER_MS),
    },
  })
})

afterAll(() => teardown.run())

async function attribute(id: NameNodeId, bean: string, name: string): Promise<unknown> {
  const { host, http } = cluster.hadoop.ports[id]
  return (await nameNodeBean(http, bean, host))[name]
}

const safeModeOf = (id: NameNodeId) => attribute(id, 'NameNodeInfo', 'Safemode')
const pendingOf = (id: NameNodeId) => attribute(id, 'FSNamesystem', 'PendingDataNodeMessageCount')

async function untilAttribute(id: NameNodeId, bean: string, name: string, value: number) {
  const isReached = async (): Promise<boolean> => (await attribute(id, bean, name)) === value
  await until(`${name} of ${id} is ${value}`, isReached, { everyMs: 500 })
}

const untilLive = (id: NameNodeId, count: number) =>
  untilAttribute(id, 'FSNamesystemState', 'NumLiveDataNodes', count)

/** Writes files of one block each, with three replicas. nn1 must be active. */
async function store(name: string, count: number): Promise<void> {
  const folder = join(cluster.hadoop.directory, name)
  mkdirSync(folder)
  for (let at = 0; at < count; at++) writeFileSync(join(folder, String(at)), name)
  const { host, rpc } = cluster.hadoop.ports.nn1
  const options = ['-fs', `hdfs://${host}:${rpc}`, '-D', 'dfs.replication=3']
  await cluster.hadoop.java('dfs', 'nn1', [...options, '-put', folder, '/'])
}

function requestBlockReports(id: NameNodeId): void {
  const { host, rpc } = cluster.hadoop.ports[id]
  cluster.dataNodes.type(`${host}:${rpc}`)
}

function countBlockFiles(): number {
  const data = join(cluster.hadoop.directory, 'data')
  const files = readdirSync(data, { recursive: true, encoding: 'utf8' })
  return files.filter(path => /^dn[123]\/.*\/finalized\/.*\/blk_\d+$/.test(path)).length
}

/** Checks that the role stays with `id`, by default for three times as long as a handover waits. */
async function expectToStayActive(id: NameNodeId, forMs = 3 * HANDOVER_AFTER_MS): Promise<void> {
  const endAt = Date.now() + forMs
  const isOver = async (): Promise<boolean> => {
    expect(await cluster.hadoop.probe.state(id, 30_000)).toBe('active')
    return Date.now() > endAt
  }
  await until(`${id} has stayed active`, isOver, { everyMs: 500 })
}

async function findings(): Promise<readonly Record<string, string>[]> {
  const { stdout } = await cluster.hadoop.baton('status', ['--json'])
  return JSON.parse(stdout).nameservices[0].findings
}

function untilFinding(rule: string, why = /./) {
  const find = async () =>
    (await findings()).find(one => one['rule'] === rule && why.test(one['why'] ?? ''))
  return until(`status reports ${rule}`, find, { everyMs: 1000 })
}

async function expectRefusedSwitchover(why: RegExp, options: string[] = []): Promise<void> {
  const { exitCode, text } = await cluster.hadoop.baton('switchover', options)
  expect(text).toMatch(/NO +protection of safe mode/)
  expect(text).toMatch(why)
  expect(exitCode).toBe(1)
}

/** Repeats the switchover, because a controller that has just ceded is not ready for a while. */
async function switchOver(to: NameNodeId, ...options: string[]): Promise<void> {
  const run = () => cluster.hadoop.baton('switchover', [to, ...options])
  await expect.poll(run, SLOWLY).toMatchObject({ exitCode: 0 })
  expect(await cluster.hadoop.active()).toBe(to)
}

test('the reports that the standby of a busy cluster has queued do not prevent a switchover', async () => {
  await store('busy', 3)
  await expect.poll(() => pendingOf('nn2'), SLOWLY).toBeGreaterThan(0)
  const { exitCode, text } = await cluster.hadoop.baton('switchover', [])
  expect(text).not.toContain('protection of safe mode')
  expect(exitCode, text).toBe(0)
})

test('the role is handed over only when the standby hears all DataNodes that the active NameNode had', async () => {
  const { hadoop, hosts, applicationHost: rack } = cluster
  const cutRackFrom = (id: NameNodeId) => hosts.fabric.cut(rack, hosts.hostOf(id))
  cutRackFrom('nn1')
  await hosts.fabric.untilCut()
  const rackNodes = cluster.startDataNodes(rack, ['dn4'])
  await untilLive('nn2', 4)
  cutRackFrom('nn2')
  await cluster.blockDataNodes('nn2')
  const { remedy } = await untilFinding('active-cannot-serve')
  expect(remedy).toMatch(/^let the DataNodes connect.*nn1 lacks DataNodes that nn2 had/)
  await untilLive('nn2', 0)
  // The NameNode remembers the DataNodes, and not the controller.
  await hadoop.controllers.get('nn2')?.kill()
  hadoop.startController('baton', 'nn2')
  await expectToStayActive('nn2', 5 * HANDOVER_AFTER_MS)
  hosts.fabric.heal()
  cutRackFrom('nn2')
  await cluster.blockDataNodes('nn2')
  await hadoop.untilActive('nn1')
  hosts.fabric.heal()
  await rackNodes.kill()
  for (const id of IDS) await untilLive(id, 3)
})

test('a safe mode that was made permanent is ended only by switchover --force', async () => {
  const { hadoop } = cluster
  await hadoop.nameNodes.get('nn2')?.kill()
  await hadoop.startNameNode('nn2', ['-D', 'dfs.namenode.safemode.threshold-pct=2'])
  await hadoop.failOver('baton', 'nn2')
  await untilLive('nn2', 3)
  for (const id of IDS) requestBlockReports(id)
  await expectToStayActive('nn2')
  const { remedy, never } = await untilFinding('active-in-safe-mode', /threshold 2/)
  expect(remedy).toContain('threshold-pct is above 1')
  expect(never).toMatch(/^fail over/)
  await expectRefusedSwitchover(/an administrator keeps nn2 in safe mode/)
  await switchOver('nn1', '--force')
})

describe('after a start from an old image, with block reports only at the standby', () => {
  const OLD_REPLICAS = 9
  const ALL_REPLICAS = OLD_REPLICAS + 15
  const UNKNOWN_BLOCKS = /nn2 holds 15 reports of blocks that its namespace does not know/

  beforeAll(async () => {
    const { hadoop } = cluster
    const journals = [...hadoop.journalNodes.values()]
    const folders = [
      ...IDS.map(id => join(hadoop.directory, 'data', id)),
      ...journals.map(({ edits }) => edits),
    ]
    await hadoop.nameNodes.get('nn2')?.kill()
    await hadoop.probe.rollEdits('nn1')
    for (const folder of folders) cpSync(folder, `${folder}.backup`, { recursive: true })
    await store('new', 5)
    await until('all replicas are stored', () => countBlockFiles() === ALL_REPLICAS)
    await hadoop.nameNodes.get('nn1')?.kill()
    await Promise.all([cluster.dataNodes, ...journals].map(one => one.kill()))
    for (const folder of folders) {
      rmSync(folder, { recursive: true })
      cpSync(`${folder}.backup`, folder, { recursive: true })
    }
    await Promise.all(journals.map((_, index) => hadoop.startJournalNode(index)))
    await cluster.blockDataNodes('nn1')
    await hadoop.startNameNode('nn1')
    await hadoop.untilActive('nn1')
    cluster.dataNodes = cluster.startDataNodes()
    await cluster.hosts.startNameNode('nn2')
    await untilLive('nn2', 3)
    requestBlockReports('nn2')
    await cluster.untilHasDataNodes('nn2')
    await untilAttribute('nn2', 'FSNamesystem', 'PendingDataNodeMessageCount', 15)
  })

  test('the role stays while a firewall keeps the DataNodes from the active NameNode', async () => {
    await untilFinding('active-cannot-serve', /no DataNode reaches nn1/)
    await expectToStayActive('nn1')
  })

  test('status advises no switchover, and switchover and drill refuse', async () => {
    const { remedy, never } = await untilFinding('active-cannot-serve')
    expect(remedy).toMatch(/^let the DataNodes connect/)
    expect(never).toMatch(UNKNOWN_BLOCKS)
    expect(JSON.stringify(await findings())).not.toContain('switchover')
    await expectRefusedSwitchover(UNKNOWN_BLOCKS)
    const drill = await cluster.hadoop.baton('drill', ['kill', '-ns', 'mycluster'], 'y\n')
    expect(drill.stderr).toMatch(/^Nothing was done: a failover would end the protection/)
    expect(drill.exitCode).toBe(1)
  })

  test('switchover also refuses if it cannot read /jmx', async () => {
    // A NameNode does not listen at the web port of the other one.
    const { nn1, nn2 } = cluster.hadoop.ports
    const key = 'dfs.namenode.http-address.mycluster'
    const wrong = [`${key}.nn1=${nn1.host}:${nn2.http}`, `${key}.nn2=${nn2.host}:${nn1.http}`]
    await expectRefusedSwitchover(
      /nn2 may hold reports/,
      wrong.flatMap(pair => ['-D', pair]),
    )
  })

  test('the role stays while its controller is stopped, and after that controller has started again', async () => {
    const { hadoop } = cluster
    const stopped = hadoop.controllers.get('nn1')
    // The other controller does not answer during the stop, as on an overloaded host.
    hadoop.controllers.get('nn2')?.signal('SIGSTOP')
    stopped?.signal('SIGUSR2')
    expect(await stopped?.exited).toBe(0)
    hadoop.controllers.get('nn2')?.signal('SIGCONT')
    expect(stopped?.log).toContain('nn1 stays active and is paused')
    await expectToStayActive('nn1', 1.5 * SESSION_TIMEOUT_MS)
    await untilFinding('paused', UNKNOWN_BLOCKS)
    hadoop.startController('baton', 'nn1')
    const rules = async () => (await findings()).map(({ rule }) => rule)
    await expect.poll(rules, SLOWLY).not.toContain('paused')
    await expectToStayActive('nn1')
  })

  test('the role stays if the handover is turned off only in the files of a running controller', async () => {
    cluster.hadoop.configure({ hdfs: { [HANDOVER_KEY]: '0' } })
    await expectToStayActive('nn1')
  })

  test('the role stays if the DataNodes reach the active NameNode, but report to it late', async () => {
    cluster.hosts.fabric.heal()
    await untilLive('nn1', 3)
    const { remedy } = await untilFinding('active-cannot-serve', /startup safe mode/)
    expect(remedy).toMatch(/^wait/)
    await expectToStayActive('nn1')
    for (const id of IDS) requestBlockReports(id)
    await expect.poll(() => safeModeOf('nn1'), SLOWLY).toContain('generation stamps in future')
    await expectRefusedSwitchover(/nn2 would delete the blocks/)
    expect(countBlockFiles()).toBe(ALL_REPLICAS)
  })

  test('a manual safe mode on both NameNodes does not hide the newer blocks', async () => {
    for (const id of IDS) await cluster.hadoop.probe.setSafeMode(id, 'enter')
    await expectRefusedSwitchover(/nn2 would delete the blocks/)
    await cluster.hadoop.probe.setSafeMode('nn2', 'leave')
  })

  test('switchover --force moves the role, and the newer blocks are then deleted', async () => {
    await switchOver('nn2', '--force')
    const reportAndCount = (): number => {
      requestBlockReports('nn2')
      return countBlockFiles()
    }
    await expect.poll(reportAndCount, { ...SLOWLY, interval: 3000 }).toBe(OLD_REPLICAS)
  })
})
