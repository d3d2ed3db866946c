/**
 * The active NameNode is frozen without a write in flight, but clients still reach its host. Their
 * calls and the repetitions gather in its sockets, and it would run them all at once. The
 * controllers call a service port and a lifeline port, so their calls cannot stand in for these.
 */
import { readFileSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { parseTcpTable } from '../../../packages/zkfc/src/process/tcp-table.ts'
import type { Application } from '../../harness/application.ts'
import { Teardown, until } from '../../harness/child.ts'
import { eventsIn } from '../../harness/controller-events.ts'
import { HdfsCluster } from '../../harness/hdfs-cluster.ts'

/** Stands for the default of 120 s. It too is longer than the NameNode's write timeout. */
const CALL_TIMEOUT_MS = 25_000
const SERVER_HOSTS = [3, 4, 5]

const teardown = new Teardown()
let cluster: HdfsCluster
let application: Application

beforeAll(async () => {
  const morePorts = { servicerpc: 8022, 'lifeline.rpc': 8050 }
  cluster = await HdfsCluster.start(teardown, 'baton', { hasServerHosts: true, morePorts })
  await cluster.hosts.untilReady('nn1')
})

afterAll(() => teardown.run())

const leaseEvents = () =>
  eventsIn(cluster.hadoop.controllers.get('nn1').log).filter(({ kind }) => kind === 'leaseChanged')

/** Cuts both NameNodes off from the servers. */
async function freeze(): Promise<void> {
  for (const host of SERVER_HOSTS) for (const from of [1, 2]) cluster.hosts.fabric.cut(from, host)
  await until('nn1 is frozen', () => leaseEvents().at(-1).what === 'frozen')
}

function hasClients(): boolean {
  const { nameNodes, ports } = cluster.hadoop
  const read = table => readFileSync(`/proc/${nameNodes.get('nn1').pid}/net/${table}`, 'latin1')
  const sockets = parseTcpTable(read('tcp') + read('tcp6'))
  return sockets.some(({ localPort, state }) => localPort === ports.nn1.rpc && state === '01')
}

async function freezeUntilCallsAreRepeated(): Promise<void> {
  const timeout = { 'ipc.client.rpc-timeout.ms': String(CALL_TIMEOUT_MS) }
  application ??= await cluster.startApplication('a', timeout)
  application.rest()
  // The application finishes the steps that it has begun.
  await sleep(3_000)
  await freeze()
  application.child.type('work')
  await sleep(CALL_TIMEOUT_MS + 5_000)
}

/** Keeps the other controller away, which could otherwise take over before nn1's has decided. */
async function repairNetworkOfNn1(): Promise<void> {
  const { fabric } = cluster.hosts
  fabric.heal()
  for (const host of SERVER_HOSTS) fabric.cut(2, host)
  await until('the freeze has ended', () => leaseEvents().at(-1).what !== 'frozen')
}

test('a NameNode without clients continues, although the JournalNodes are still away', async () => {
  const { hadoop, hosts } = cluster
  await until('the connections of this test are closed', () => !hasClients())
  await freeze()
  // Meanwhile the queries of both controllers time out.
  await sleep(CALL_TIMEOUT_MS)
  for (const { child } of hadoop.journalNodes.values()) process.kill(child.pid, 'SIGSTOP')
  await repairNetworkOfNn1()
  for (const { child } of hadoop.journalNodes.values()) process.kill(child.pid, 'SIGCONT')
  expect(leaseEvents().map(({ what }) => what)).toEqual(['kept', 'frozen', 'thawed'])
  hosts.fabric.heal()
  await hosts.untilReady('nn1')
})

test('the NameNode continues if the JournalNodes still take its writes', async () => {
  await freezeUntilCallsAreRepeated()
  const since = leaseEvents().length
  await repairNetworkOfNn1()
  expect(leaseEvents()[since].what).toBe('thawed')
  expect((await application.report(0)).lost).toEqual([])
  await cluster.hadoop.untilActive('nn1')
})

test('the NameNode is killed, and confirms nothing, if the JournalNodes were restarted', async () => {
  const { hadoop, hosts } = cluster
  await freezeUntilCallsAreRepeated()
  for (const [index, journalNode] of hadoop.journalNodes) {
    await journalNode.kill()
    await hadoop.startJournalNode(index)
  }
  await repairNetworkOfNn1()
  expect(leaseEvents().at(-1)).toMatchObject({
    what: 'ended',
    cause: expect.stringContaining('could not write'),
  })
  hosts.fabric.heal()
  await hadoop.untilActive('nn2')
  expect((await application.report(0)).lost).toEqual([])
})
