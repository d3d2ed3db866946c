/*
 * A JournalNode returns to a simulated cluster: when it calls itself ready, and when the controller
 * has the edit log rolled for it. The NameNode is idle, so it does not notice the restart itself.
 */
import { IpcClient, NamenodeProtocol, QJournalProtocol } from '@baton/hadoop'
import { JournalEpochs } from '@baton/journal'
import { NamespaceProtocol, ReferenceNameNode } from '@baton/reference-namenode'
import { askHttp } from '@baton/runtime/http-client'
import { parseZooCfg, startServer } from '@baton/server'
import { Simulation } from '@baton/simulation'
import { ControlClient } from '@baton/zkfc'
import { Zkfc } from '@baton/zkfc/daemon'
import { expect, test } from 'vitest'
import { noLocalProcesses } from '../../../../packages/zkfc/test/support/no-local-processes.ts'
import { simHttp } from '../journal/sim-http.ts'
import { clusterConf, NAMESERVICE, RPC_PORT, ZKFC_PORT, ZOO_CFG } from './cluster-conf.ts'
import { JOURNAL_HOSTS, SHARED_EDITS, startJournalNode } from './journal-quorum.ts'
import { formatMain } from './programs.ts'

const IDS = ['nn1', 'nn2']
const WHOSE = { nameserviceId: NAMESERVICE, namenodeId: 'nn1' }
const FOR_JOURNAL_NODES = [
  SHARED_EDITS,
  ['dfs.nameservices', NAMESERVICE],
  [`dfs.ha.namenodes.${NAMESERVICE}`, IDS.join()],
  ...IDS.map(id => [`dfs.namenode.rpc-address.${NAMESERVICE}.${id}`, `${id}:${RPC_PORT}`]),
]
const CONTROLLER = [
  ['baton.zkfc.lease.ms', '0'],
  ['baton.zkfc.roll-edits', 'true'],
]
const LIMITS = { rpcTimeoutMs: 10_000, connectTimeoutMs: 2_000 }

class Cluster {
  sim = new Simulation({ seed: 1, failOnCrash: true })
  processes = new Map()
  decisions = []
  nameNode

  /** Runs `work` in a new process, and returns its result. The process stays alive. */
  async run(host, name, work) {
    let done
    const process = this.sim.host(host).spawn(name, async (runtime, self) => {
      done = { value: await work(runtime, self) }
    })
    this.processes.set(name, process)
    await this.sim.runUntil(() => done !== undefined)
    return done.value
  }

  async start(name) {
    this.processes.get(name)?.kill()
    await this.run(name, name, runtime => startJournalNode(name, runtime, FOR_JOURNAL_NODES))
  }

  async startJournalNodes() {
    for (const id of IDS) this.sim.host(id)
    for (const name of JOURNAL_HOSTS) await this.start(name)
    return this
  }

  async startAll(entries = []) {
    await this.startJournalNodes()
    const web = [`dfs.namenode.http-address.${NAMESERVICE}.nn1`, 'nn1:9870']
    const conf = clusterConf(IDS, 'nn1', [web, ...CONTROLLER, ...entries])
    const config = parseZooCfg(ZOO_CFG, 'zoo.cfg')
    await this.run('zk', 'server', runtime => startServer({ runtime, config }))
    await this.run('admin', 'format', runtime => formatMain(conf, runtime))
    this.nameNode = await this.run('nn1', 'namenode', runtime =>
      ReferenceNameNode.start({ runtime, conf, ...WHOSE, startHttp: simHttp(runtime.network) }),
    )
    void this.nameNode.whenEnded.then(ended => (this.ended = ended))
    await this.run('nn1', 'zkfc', runtime =>
      new Zkfc({
        ...{ runtime, conf, identity: WHOSE, stateDirectory: '/state', user: 'hdfs' },
        localProcesses: noLocalProcesses,
        listeners: [({ kind, text }) => kind === 'decision' && this.decisions.push(text)],
        openJournal: own => JournalEpochs.open(own, NAMESERVICE, runtime.network),
      }).start(),
    )
    await this.sim.runUntil(() => this.nameNode.state === 'active')
    await this.sim.runFor(1_000)
    return this
  }

  get rollCount() {
    return this.decisions.filter(text => text.startsWith('asks its NameNode to roll')).length
  }

  get(name, path = '/health/ready') {
    return this.run('admin', 'curl', async runtime => {
      const limits = { withinMs: 4_000, bytesMax: 100_000 }
      const { status, text } = await askHttp(runtime, `http://${name}:8480${path}`, limits)
      return `${status} ${text}`
    })
  }

  call(work) {
    return this.run('admin', 'call', runtime =>
      work(new IpcClient(runtime, { user: 'hdfs' }), runtime.clock),
    )
  }

  write(path) {
    const address = { host: 'nn1', port: RPC_PORT }
    return this.call(ipc => ipc.call(address, NamespaceProtocol.mkdir, { path }, LIMITS))
  }
}

/** Simulating minutes takes seconds. */
const slow = test.runIf(import.meta.env.MODE === 'full')

const READY = '200 ready\n'
const WAITS = /^503 journal mycluster: the active NameNode does not write to this JournalNode yet/

test('each restarted JournalNode is ready within ten seconds, and the NameNode survives', async () => {
  const cluster = await new Cluster().startAll()
  for (const name of JOURNAL_HOSTS) {
    await cluster.start(name)
    const startedMs = cluster.sim.now
    expect(await cluster.get(name)).toMatch(WAITS)
    while ((await cluster.get(name)) !== READY) await cluster.sim.runFor(100)
    expect(cluster.sim.now - startedMs).toBeLessThan(10_000)
    // The reference NameNode would roll by itself for a JournalNode that stops during a write.
    await cluster.sim.runFor(100)
  }
  await cluster.write('/a')
  await cluster.sim.runFor(20_000)
  expect(cluster.rollCount).toBe(3)
})

const pause = cluster =>
  cluster.call((ipc, clock) =>
    new ControlClient(ipc, LIMITS).pause(
      { host: 'nn1', port: ZKFC_PORT },
      { reason: 'work', untilMs: clock.wallTime() + 3_600_000 },
    ),
  )

test.each([
  ['the key turns it off', () => {}, [['baton.zkfc.roll-edits', 'false']]],
  ['a second JournalNode is down', cluster => cluster.processes.get('j2').kill()],
  ['a second JournalNode hangs', cluster => cluster.processes.get('j2').stall(3_600_000)],
  ['a second JournalNode was restarted', cluster => cluster.start('j2')],
  ['the NameNode is in safe mode', cluster => cluster.nameNode.setSafeMode(true)],
  ['failovers are paused', pause],
])('there is no roll, and the JournalNode stays unready, if %s', async (_, fault, entries = []) => {
  const cluster = await new Cluster().startAll(entries)
  await fault(cluster)
  await cluster.start('j1')
  await cluster.sim.runFor(15_000)
  expect(await cluster.get('j1')).toMatch(WAITS)
  expect([cluster.rollCount, cluster.ended]).toEqual([0, undefined])
})

slow(
  'the rolls for a JournalNode that keeps restarting become rare, and delay no other',
  async () => {
    const cluster = await new Cluster().startAll()
    for (let count = 0; count < 60; count++) {
      await cluster.start('j1')
      await cluster.sim.runFor(5_000)
    }
    // At the start, and after waits of 12, 24, 48 and 96 s.
    expect(cluster.rollCount).toBe(5)
    await cluster.sim.runUntil(() => cluster.rollCount === 6)
    await cluster.sim.runFor(1_000)
    await cluster.start('j2')
    await cluster.sim.runFor(10_000)
    expect(await cluster.get('j2')).toBe(READY)
  },
)

test('a refused roll is reported, and is repeated only after a wait', async () => {
  const cluster = await new Cluster().startAll()
  await cluster.start('j1')
  await cluster.sim.runUntil(() => cluster.rollCount === 1)
  cluster.nameNode.setSafeMode(true)
  await cluster.sim.runFor(1_000)
  expect(cluster.decisions.at(-1)).toMatch(/^the request to roll the edit log failed: .*safe mode/i)
  cluster.nameNode.setSafeMode(false)
  await cluster.sim.runFor(10_000)
  expect(await cluster.get('j1')).toMatch(WAITS)
  await cluster.sim.runFor(5_000)
  expect(await cluster.get('j1')).toBe(READY)
})

test('a JournalNode that has promised a newer epoch to an abandoned takeover is unready', async () => {
  const cluster = await new Cluster().startAll()
  await cluster.call(async ipc => {
    const nameNode = { host: 'nn1', port: RPC_PORT }
    const { info } = await ipc.call(nameNode, NamenodeProtocol.versionRequest, {}, LIMITS)
    const request = { jid: { identifier: NAMESERVICE }, nsInfo: info, epoch: 9 }
    await ipc.call({ host: 'j1', port: 8485 }, QJournalProtocol.newEpoch, request, LIMITS)
  })
  expect(await cluster.get('j1')).toMatch(/^503 .*baton switchover/)
})

test('JournalNodes are ready at their first start', async () => {
  const cluster = await new Cluster().startJournalNodes()
  for (const name of JOURNAL_HOSTS) expect(await cluster.get(name)).toBe(READY)
})

test('a JournalNode is ready after 15 s if the writer has died with an open segment', async () => {
  const cluster = await new Cluster().startAll()
  cluster.processes.get('namenode').kill()
  await cluster.start('j1')
  expect(await cluster.get('j1')).toMatch(/^503 /)
  await cluster.sim.runFor(15_000)
  expect(await cluster.get('j1')).toBe(READY)
})

slow(
  'if a NameNode is silent, one JournalNode waits four minutes, and a cold start does not wait',
  async () => {
    const cluster = await new Cluster().startAll()
    cluster.processes.get('namenode').stall(3_600_000)
    await cluster.start('j1')
    expect(await cluster.get('j1')).toMatch(/^503 .* a NameNode that cannot be asked may be active/)
    await cluster.sim.runFor(240_000)
    expect(await cluster.get('j1')).toBe(READY)
    for (const name of JOURNAL_HOSTS) await cluster.start(name)
    for (const name of JOURNAL_HOSTS) expect(await cluster.get(name)).toBe(READY)
  },
)

test.each(['VERSION', 'last-promised-epoch'])(
  'a JournalNode with an empty file %s is unready and out of use, until the file is repaired',
  async name => {
    const cluster = await new Cluster().startAll()
    const path = `/data/${NAMESERVICE}/current/${name}`
    const content = cluster.sim.host('j1').disk.peek(path).slice()
    const replace = bytes =>
      cluster.run('j1', 'editor', async ({ disk }) => {
        const file = await disk.open(path, 'write')
        await file.truncate(0)
        await file.write(0, bytes)
        await file.close()
      })
    await replace(new Uint8Array())
    await cluster.start('j1')
    expect(await cluster.get('j1')).toMatch(new RegExp(`^503 journal .* is out of use: .*${name}`))
    expect(await cluster.get('j1', '/metrics')).toMatch(/^journal_node_out_of_use\{.*\} 1$/m)
    await replace(content)
    await cluster.sim.runFor(10_000)
    expect(await cluster.get('j1')).toBe(READY)
    expect(await cluster.get('j1', '/metrics')).toMatch(/^journal_node_out_of_use\{.*\} 0$/m)
  },
)
