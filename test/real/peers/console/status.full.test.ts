import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { mustRun, Teardown, until } from '../../../support/child.ts'
import { HadoopCluster } from '../../../support/hadoop-cluster.ts'
import { QUICK_JAVA } from '../../../support/java.ts'

/*
 * Runs `baton status`, `check`, `switchover` and `drill` on a cluster with only Hadoop's daemons
 * and Apache ZooKeeper.
 */

const teardown = new Teardown()
let cluster: HadoopCluster

beforeAll(async () => {
  // Hadoop's own scripts pass this flag. Without it, WebHDFS fails on Java 17.
  const javaFlags = [...QUICK_JAVA, '--add-opens=java.base/java.lang=ALL-UNNAMED']
  cluster = await HadoopCluster.start({ teardown, coordination: 'apache', javaFlags })
  await cluster.startControllers({ nn1: 'java', nn2: 'java' })
})
afterAll(() => teardown.run())

/** Waits for a complete status. On a busy machine, a daemon may miss the command's time limit. */
function readStatus() {
  return until('the daemons answer every question of the status', async () => {
    const { exitCode, stdout } = await cluster.baton('status', ['--json'])
    const [status] = JSON.parse(stdout).nameservices
    const rules: string[] = status.findings.map(({ rule }: { rule: string }) => rule)
    const lateRules = [
      'not-told',
      'journalnode-not-checked',
      'journalnode-down',
      'coordination-slow',
    ]
    return !rules.some(rule => lateRules.includes(rule)) && { exitCode, rules, ...status }
  })
}

test("baton status reports the states, txids and epochs of Hadoop's daemons", async () => {
  const before = await readStatus()
  expect(before).toMatchObject({
    exitCode: 0,
    // Hadoop's controllers have no lease, and the fencing method is shell(/bin/true).
    // The cluster has no DataNodes.
    rules: ['no-datanodes', 'fences-nothing'],
    nameNodes: [
      { id: 'nn1', state: 'active', isHealthy: true, isInSafeMode: false },
      { id: 'nn2', state: 'standby', isHealthy: true, isInSafeMode: false },
    ],
    coordinationServers: [{ mode: 'standalone' }],
  })
  expect(before.nameNodes[0].controller.lock.session).toMatch(/^0x[0-9a-f]{15,16}$/)
  for (const path of ['/a', '/b', '/c']) await cluster.probe.makeDirectory('nn1', path)
  const after = await readStatus()
  const txid = before.nameNodes[0].lastTxid + 3
  expect(after.nameNodes[0].lastTxid).toBe(txid)
  const held = { lastTxid: txid, epoch: 1, isBehind: false }
  // The NameNode acknowledges an edit before the slowest JournalNode has it.
  await expect.poll(async () => (await readStatus()).journalNodes).toMatchObject([held, held, held])
})

test("baton status, journal ls and ensemble show that Hadoop's and ZooKeeper's daemons are Java", async () => {
  const java = version => ({ software: { implementation: 'java', version } })
  const hadoop = java(expect.stringMatching(/^[23]\.\d+\.\d+$/))
  const zooKeeper = java(expect.stringMatching(/^3\.\d+\.\d+$/))
  const nameNode = { ...hadoop, controller: java(null) }
  const journalNodes = [hadoop, hadoop, hadoop]
  expect(await readStatus()).toMatchObject({
    nameNodes: [nameNode, nameNode],
    journalNodes,
    coordinationServers: [zooKeeper],
  })
  const read = async (command, args) => JSON.parse((await cluster.baton(command, args)).stdout)
  expect(await read('journal', ['ls', '--json'])).toMatchObject({ journalNodes })
  expect(await read('ensemble', ['--json'])).toMatchObject({ servers: [zooKeeper] })
})

test('baton check finds no error in a working Hadoop cluster', async () => {
  const { stdout } = await cluster.baton('check', ['--json'])
  const { findings } = JSON.parse(stdout)
  expect(findings.filter(({ severity }: { severity: string }) => severity === 'error')).toEqual([])
})

test("a key that Hadoop's sshfence cannot read is an error in status, check and fence test", async () => {
  const key = join(cluster.directory, 'fence-key')
  await mustRun(['ssh-keygen', '-q', '-t', 'ed25519', '-N', '', '-f', key])
  const keys = ['methods=sshfence', `ssh.private-key-files=${key}`]
  const [option, ...args] = keys.flatMap(one => ['-D', `dfs.ha.fencing.${one}`])
  for (const command of [['status'], ['check'], ['fence', 'test', 'nn2']]) {
    const { exitCode, text } = await cluster.baton(option, [...args, ...command])
    expect(text).toMatch(/(?:ERROR|FAILED).*Hadoop's sshfence cannot use .*fence-key/)
    expect(text).not.toMatch(/no restart is needed|baton-zkfc/)
    expect(exitCode).toBeGreaterThan(0)
  }
})

test("baton switchover works with Hadoop's controllers", async () => {
  const { exitCode, text } = await cluster.baton('switchover', ['--reason', 'disks'])
  expect(text).toContain('nn2 is active, nn1 is standby')
  expect(exitCode).toBe(0)
})

test('baton drill runs a switchover while it writes test files through WebHDFS, and deletes those files afterwards', async () => {
  const args = ['switchover', '-ns', 'mycluster', '--json']
  const { exitCode, stdout, text } = await cluster.baton('drill', args, 'Y')
  expect(exitCode, text).toBe(0)
  const [row] = JSON.parse(stdout).rows
  expect(row).toMatchObject({ from: 'nn2', to: 'nn1', kept: true })
  expect(JSON.parse(stdout)).toMatchObject({ lostCount: 0, twoActiveCount: 0 })
  const url = `http://127.0.0.1:${cluster.ports.nn1.http}/webhdfs/v1/tmp?op=LISTSTATUS`
  const listed = await (await fetch(url)).json()
  expect(listed.FileStatuses.FileStatus).toEqual([])
})

test('baton status reports a NameNode in safe mode, and a controller that is down', async () => {
  await cluster.java('dfsadmin', 'nn1', ['-safemode', 'enter'])
  expect((await readStatus()).rules).toEqual([
    ...['active-in-safe-mode', 'not-ready', 'fences-nothing'],
  ])
  await cluster.java('dfsadmin', 'nn1', ['-safemode', 'leave'])
  await until('a failover would work again', async () => (await readStatus()).exitCode === 0)
  await cluster.controllers.get('nn2')?.kill()
  expect(await readStatus()).toMatchObject({
    exitCode: 1,
    rules: ['controller-down', 'no-datanodes', 'fences-nothing'],
  })
})

test('baton status names a JournalNode of Hadoop that was restarted, and one of another cluster', async () => {
  const faults = async () => (await readStatus()).journalNodes.map(one => one.faults)
  const txidBefore = (await readStatus()).journalNodes[0].lastTxid
  await cluster.journalNodes.get(0)?.stop()
  const path = join(cluster.journalDirectory(0), 'mycluster/current/VERSION')
  writeFileSync(path, readFileSync(path, 'utf8').replace(/^clusterID=.*/m, 'clusterID=CID-other'))
  await cluster.startJournalNode(0)
  const { journalNodes } = await readStatus()
  // If the standby has just rolled the edit log, the JournalNode may be back in the segment.
  const isRolled = journalNodes[0].lastTxid !== txidBefore
  expect(journalNodes[0].faults).toContain(isRolled ? 'otherCluster' : 'restarted')
  await cluster.java('dfsadmin', 'nn1', ['-rollEdits'])
  await expect.poll(faults).toEqual([['otherCluster'], [], []])
  expect((await readStatus()).rules).toContain('journalnode-other-cluster')
})
