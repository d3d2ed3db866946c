/**
 * The active NameNode is frozen without a write in flight, but clients still reach its host. Their
 * calls and the repetitions gather in its sockets, and it would run them all at once.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import { afterAll, beforeAll, expect, test } from 'vitest'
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
  cluster = await HdfsCluster.start(teardown, 'baton', { hasServerHosts: true })
  const timeout = { 'ipc.client.rpc-timeout.ms': String(CALL_TIMEOUT_MS) }
  application = await cluster.startApplication('a', timeout)
  await cluster.hosts.untilReady('nn1')
})

afterAll(() => teardown.run())

const leaseEvents = () =>
  eventsIn(cluster.hadoop.controllers.get('nn1').log).filter(({ kind }) => kind === 'leaseChanged')

/** Cuts both NameNodes off from the servers, and lets the application repeat its calls. */
async function freezeUntilCallsAreRepeated(): Promise<void> {
  const { fabric } = cluster.hosts
  application.rest()
  // The application finishes the steps that it has begun.
  await sleep(3_000)
  for (const host of SERVER_HOSTS) for (const from of [1, 2]) fabric.cut(from, host)
  await until('nn1 is frozen', () => leaseEvents().at(-1).what === 'frozen')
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
