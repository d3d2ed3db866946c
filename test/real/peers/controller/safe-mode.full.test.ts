import { cpSync, mkdirSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { Teardown, until } from '../../../support/child.ts'
import { succeeded } from '../../lab/cluster.ts'
import { CLIENT_HOST, DATA_NODE_HOST } from '../../lab/hosts.ts'
import { Lab } from '../../lab/lab.ts'
import { PORTS } from '../../lab/schedule.ts'

/*
 * Tests with real NameNodes and DataNodes that no change of roles loses blocks. The tests
 * share one cluster, and each continues where the previous one ended.
 */

const HANDOVER_KEY = 'baton.zkfc.handover.after.ms'
const HANDOVER_AFTER_MS = 4_000
const SESSION_TIMEOUT_MS = 20_000
const IDS = ['nn1', 'nn2'] as const
const SLOWLY = { interval: 500, timeout: 120_000 }
const teardown = new Teardown()
let lab: Lab

beforeAll(async () => {
  lab = await Lab.start(teardown, 'servers=shared', () => ({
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
  }))
})

afterAll(() => teardown.run())

const attribute = async (id: string, bean: string, name: string) => (await lab.bean(id, bean))[name]
const addressOf = (id: string, port: number = PORTS.rpc) =>
  `${lab.cluster.address(lab.cluster.partsOf(id)[0].host)}:${port}`

const safeModeOf = (id: string) => attribute(id, 'NameNodeInfo', 'Safemode')
const pendingOf = (id: string) => attribute(id, 'FSNamesystem', 'PendingDataNodeMessageCount')

async function untilAttribute(id: string, bean: string, name: string, value: number) {
  const isReached = async (): Promise<boolean> => (await attribute(id, bean, name)) === value
  await until(`${name} of ${id} is ${value}`, isReached, { everyMs: 500 })
}

const untilLive = (id: string, count: number) =>
  untilAttribute(id, 'FSNamesystemState', 'NumLiveDataNodes', count)

/** Writes files of one block each, with three replicas. nn1 must be active. */
async function store(name: string, count: number): Promise<void> {
  const folder = join(lab.cluster.directory, name)
  mkdirSync(folder)
  for (let at = 0; at < count; at++) writeFileSync(join(folder, String(at)), name)
  const options = ['-fs', `hdfs://${addressOf('nn1')}`, '-D', 'dfs.replication=3']
  succeeded(await lab.cluster.hadoop(1, 'dfs', [...options, '-put', folder, '/']))
}

const requestBlockReports = (id: string) => lab.child('datanodes').type(addressOf(id))

function countBlockFiles(): number {
  const data = lab.cluster.disk(DATA_NODE_HOST)
  const files = readdirSync(data, { recursive: true, encoding: 'utf8' })
  return files.filter(path => /^dn[123]\/.*\/finalized\/.*\/blk_\d+$/.test(path)).length
}

/** Checks that the role stays with `id`, by default for three times as long as a handover waits. */
const expectToStayActive = (id: string, forMs = 3 * HANDOVER_AFTER_MS) =>
  lab.expectToStayActive(id, forMs)

async function findings(): Promise<readonly Record<string, string>[]> {
  const { stdout } = await lab.baton('status --json')
  return JSON.parse(stdout).nameservices[0].findings
}

function untilFinding(rule: string, why = /./) {
  const find = async () =>
    (await findings()).find(one => one['rule'] === rule && why.test(one['why'] ?? ''))
  return until(`status reports ${rule}`, find, { everyMs: 1000 })
}

async function expectRefusedSwitchover(why: RegExp, options: string[] = []): Promise<void> {
  const { exitCode, text } = await lab.cluster.baton(1, ['switchover', ...options])
  expect(text).toMatch(/NO +protection of safe mode/)
  expect(text).toMatch(why)
  expect(exitCode).toBe(1)
}

/** Repeats the switchover, because a controller that has just ceded is not ready for a while. */
async function switchOver(to: string, ...options: string[]): Promise<void> {
  const run = () => lab.cluster.baton(1, ['switchover', to, ...options])
  await expect.poll(run, SLOWLY).toMatchObject({ exitCode: 0 })
  expect(await lab.cluster.probe.active(30_000)).toEqual([to])
}

test('the reports that the standby of a busy cluster has queued do not prevent a switchover', async () => {
  await store('busy', 3)
  await expect.poll(() => pendingOf('nn2'), SLOWLY).toBeGreaterThan(0)
  const { exitCode, text } = await lab.baton('switchover')
  expect(text).not.toContain('protection of safe mode')
  expect(exitCode, text).toBe(0)
})

test('the role is handed over only when the standby hears all DataNodes that the active NameNode had', async () => {
  const { cluster } = lab
  // A further DataNode stands for a rack. It runs on a host that this test needs for nothing else.
  const rack = `host${CLIENT_HOST}`
  await lab.step(`drop ${rack} host1`)
  const args = [cluster.address(CLIENT_HOST), join(cluster.disk(CLIENT_HOST), 'dn4')]
  const rackNodes = cluster.startJava('DataNodes', 'rack', CLIENT_HOST, args)
  await untilLive('nn2', 4)
  // The rack goes last. If it fell silent 3 s before the others, it would count as dead already.
  await lab.step('cut datanodes host2')
  await lab.step(`drop ${rack} host2`)
  const { remedy } = await untilFinding('active-cannot-serve')
  expect(remedy).toMatch(/^let the DataNodes connect.*nn1 lacks DataNodes that nn2 had/)
  await untilLive('nn2', 0)
  // The NameNode remembers the DataNodes, and not the controller.
  await lab.child('zkfc2').kill()
  lab.start('zkfc2')
  await expectToStayActive('nn2', 5 * HANDOVER_AFTER_MS)
  await lab.undo(`drop ${rack} host1`)
  await lab.untilActive('nn1')
  await lab.undo()
  await rackNodes.kill()
  for (const id of IDS) await untilLive(id, 3)
})

test('a safe mode that was made permanent is ended only by switchover --force', async () => {
  await lab.child('nn2').kill()
  await lab.startNameNode('nn2', ['-D', 'dfs.namenode.safemode.threshold-pct=2'])
  await lab.failOver('nn2')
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
  const JOURNAL_NODES = ['jn1', 'jn2', 'jn3']
  const OLD_REPLICAS = 9
  const ALL_REPLICAS = OLD_REPLICAS + 15
  const UNKNOWN_BLOCKS = /nn2 holds 15 reports of blocks that its namespace does not know/

  beforeAll(async () => {
    const folders = [
      ...[1, 2].map(host => join(lab.cluster.disk(host), 'name')),
      ...[1, 2, 3].map(host => join(lab.cluster.disk(host), 'journal')),
    ]
    await lab.child('nn2').kill()
    await lab.cluster.probe.rollEdits('nn1')
    // A JournalNode may still be renaming the files of that roll.
    for (const name of JOURNAL_NODES) lab.child(name).signal('SIGSTOP')
    for (const folder of folders) cpSync(folder, `${folder}.backup`, { recursive: true })
    for (const name of JOURNAL_NODES) lab.child(name).signal('SIGCONT')
    await store('new', 5)
    await until('all replicas are stored', () => countBlockFiles() === ALL_REPLICAS)
    for (const name of ['nn1', 'datanodes', ...JOURNAL_NODES]) await lab.child(name).kill()
    for (const folder of folders) {
      rmSync(folder, { recursive: true })
      cpSync(`${folder}.backup`, folder, { recursive: true })
    }
    lab.start('jn')
    for (const name of JOURNAL_NODES) await lab.step(`until-listening ${name}`)
    await lab.step('cut datanodes host1')
    await lab.startNameNode('nn1')
    // The controllers miss the newer edits, and activate no NameNode until those are given up.
    const resume = async () => {
      await lab.baton('resume --force')
      return (await lab.cluster.probe.active()).includes('nn1')
    }
    await until('nn1 is active', resume, { everyMs: 500 })
    lab.start('datanodes')
    await lab.startNameNode('nn2')
    await untilLive('nn2', 3)
    requestBlockReports('nn2')
    await lab.untilHasDataNodes('nn2')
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
    const drill = await lab.baton('drill kill -ns mycluster', 'y\n')
    expect(drill.stderr).toMatch(
      /^baton drill: Nothing was done: a failover would end the protection/,
    )
    expect(drill.exitCode).toBe(1)
  })

  test('switchover also refuses if it cannot read /jmx', async () => {
    const key = 'dfs.namenode.http-address.mycluster'
    const closedPorts = IDS.flatMap(id => ['-D', `${key}.${id}=${addressOf(id, PORTS.http + 1)}`])
    await expectRefusedSwitchover(/nn2 may hold reports/, closedPorts)
  })

  test('the role stays while its controller is stopped, and after that controller has started again', async () => {
    const stopped = lab.child('zkfc1')
    // The other controller does not answer during the stop, as on an overloaded host.
    lab.child('zkfc2').signal('SIGSTOP')
    stopped.signal('SIGUSR2')
    expect(await stopped.exited).toBe(0)
    lab.child('zkfc2').signal('SIGCONT')
    expect(stopped.log).toContain('nn1 stays active and is paused')
    await expectToStayActive('nn1', 1.5 * SESSION_TIMEOUT_MS)
    await untilFinding('paused', UNKNOWN_BLOCKS)
    lab.start('zkfc1')
    const rules = async () => (await findings()).map(({ rule }) => rule)
    await expect.poll(rules, SLOWLY).not.toContain('paused')
    await expectToStayActive('nn1')
  })

  test('the role stays if the handover is turned off only in the files of a running controller', async () => {
    lab.cluster.configure({ [HANDOVER_KEY]: '0' })
    await expectToStayActive('nn1')
  })

  test('the role stays if the DataNodes reach the active NameNode, but report to it late', async () => {
    await lab.undo()
    await untilLive('nn1', 3)
    const { remedy } = await untilFinding('active-cannot-serve', /startup safe mode/)
    expect(remedy).toMatch(/^wait/)
    await expectToStayActive('nn1')
    for (const id of IDS) requestBlockReports(id)
    await expect.poll(() => safeModeOf('nn1'), SLOWLY).toContain('generation stamps in future')
    await expectRefusedSwitchover(/nn2 would delete the blocks/)
    expect(countBlockFiles()).toBe(ALL_REPLICAS)
  })

  test('failovers are paused, so that the loss of the active controller moves no role', async () => {
    await untilFinding('paused', /newer than the namespace of nn1/)
    expect((await lab.baton('status')).text).not.toContain('nn2 can take over')
    expect(await lab.baton('resume')).toMatchObject({ exitCode: 1 })
    await lab.child('zkfc1').kill()
    await expectToStayActive('nn1', 1.5 * SESSION_TIMEOUT_MS)
    lab.start('zkfc1')
  })

  test('a manual safe mode on both NameNodes does not hide the newer blocks', async () => {
    for (const id of IDS) await lab.cluster.probe.setSafeMode(id, 'enter')
    await expectRefusedSwitchover(/nn2 would delete the blocks/)
    await lab.cluster.probe.setSafeMode('nn2', 'leave')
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
