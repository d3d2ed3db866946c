/* A cleaner of old files deletes files of running daemons, and the active NameNode dies afterwards. */
import { afterEach, expect, test } from 'vitest'
import { Cluster } from './cluster.ts'
import { JOURNAL_HOSTS } from './journal-quorum.ts'

const NODES = ['nn1', 'nn2']
const ENDINGS = ['.session', '.session.lock', '.lease', '.events', '.alive']

let cluster
afterEach(() => cluster.dispose())

async function start() {
  cluster = new Cluster({
    seed: 1,
    nodes: NODES,
    first: 'nn1',
    lease: true,
    fenceMode: () => 'really',
  })
  await cluster.start()
  await cluster.sim.runFor(3_000)
}

function remove(hosts, isOld) {
  for (const host of hosts.map(name => cluster.sim.host(name)))
    for (const path of host.disk.paths().filter(isOld)) host.disk.remove(path, path, host)
}

async function failOverAndBack(slots) {
  const processes = slots.map(slot => slot.process)
  for (const [from, to] of [NODES, NODES.toReversed()]) {
    await cluster.sim.runFor(6_000)
    expect(cluster.activeNameNodes()).toEqual([from])
    cluster.nameNodes.get(from).process.kill()
    await cluster.sim.runUntil(() => cluster.activeNameNodes().includes(to))
  }
  expect(processes.filter(process => !process.alive)).toEqual([])
  await cluster.settle()
}

test('the table names every file of a controller', async () => {
  await start()
  const paths = cluster.sim.host('nn1').disk.paths()
  expect(paths.map(path => ENDINGS.find(ending => path.endsWith(ending)) ?? path).sort()).toEqual(
    ENDINGS.toSorted(),
  )
})

test.each(ENDINGS)('the controllers fail over without their files *%s', async ending => {
  await start()
  remove(NODES, path => path.endsWith(ending))
  await failOverAndBack([...cluster.controllers.values()])
})

test('all daemons go on without any file but the edits and the txn log, and without the state directory', async () => {
  await start()
  remove([...JOURNAL_HOSTS, 'zk'], path => !/\/(?:edits_|log\.)/.test(path))
  for (const id of NODES) cluster.sim.host(id).disk.wipe()
  await failOverAndBack([
    cluster.server,
    ...cluster.controllers.values(),
    ...cluster.journalNodes.values(),
  ])
})
