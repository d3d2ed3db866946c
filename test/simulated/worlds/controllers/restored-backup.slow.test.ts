import { roleChanges } from '@baton/zkfc'
import { expect, onTestFinished, test } from 'vitest'
import { restore } from '../../../../packages/server/src/storage/backup/backup.ts'
import { dataDirectories } from '../../../../packages/server/src/storage/files/data-files.ts'
import { readHistory } from '../../../../packages/server/src/storage/recovery/history-reader.ts'
import { ZKFC_PORT } from './cluster-conf.ts'
import { FAILURES, TakeoverCluster } from './takeover-cluster.ts'

/* The coordination service returns to a backup from the time when nn1 was active. Now nn2 is. */

const NODES = ['nn1', 'nn2', 'nn3']
const CONFIG = { dataDir: '/data', dataLogDir: '/data', clientAddress: { host: '', port: 2181 } }

async function onServerDisk({ sim, server }, act) {
  const results = []
  server.host.spawn('tool', async ({ disk }) => results.push(await act(disk)))
  await sim.runUntil(() => results.length > 0)
  return results[0]
}

const nothing = () => {}
const restart = id => cluster => cluster.controllers.get(id).process.kill()

test.each([
  ['the standby that it names', 'nn1', nothing],
  ['that standby, with a restarted controller', 'nn1', restart('nn1')],
  ['a third NameNode', 'nn3', nothing],
  ['the active NameNode', 'nn2', nothing],
  ['the active NameNode, with a restarted controller', 'nn2', restart('nn2')],
  ['the active NameNode, and the named host is lost', 'nn2', c => FAILURES.hostLost(c, 'nn1')],
  [
    'the active NameNode, with both of these',
    'nn2',
    c => (restart('nn2')(c), FAILURES.hostLost(c, 'nn1')),
  ],
])(
  'a restored breadcrumb ends no NameNode and falsifies no history if the lock goes to %s',
  async (_, winner, meanwhile) => {
    const events = []
    const onEvent = event => events.push(event)
    const cluster = new TakeoverCluster({ seed: 'restore', nodes: NODES, first: 'nn1', onEvent })
    onTestFinished(() => cluster.dispose())
    const { sim, server } = cluster
    await cluster.start()
    await cluster.untilCalm()
    const backup = await onServerDisk(cluster, disk => readHistory(disk, dataDirectories(CONFIG)))
    await cluster.asOperator(control => control.gracefulFailover({ host: 'nn2', port: ZKFC_PORT }))
    expect(await cluster.untilCalm()).toBe('nn2')
    const nn2 = cluster.nameNodes.get('nn2').process

    server.supervised = false
    server.process.kill()
    cluster.forgetTree()
    await onServerDisk(cluster, disk => restore(disk, backup, { config: CONFIG, replaces: true }))
    meanwhile(cluster)
    for (const id of NODES) if (id !== winner) sim.network.cut(id, 'zk')
    const earlierCount = events.length
    server.start()
    const endsElection = event => event.kind === 'failoverEnded' || event.isAlreadyActive
    await sim.runUntil(() => events.slice(earlierCount).some(endsElection), { limitMs: 30_000 })
    await sim.runFor(3000)
    sim.network.healAll()
    await sim.runUntil(() => cluster.watchesLock('nn2') && cluster.watchesLock('nn3'))

    expect([cluster.activeNameNodes(), nn2.alive]).toEqual([[winner], true])
    const moves = roleChanges(events).filter(({ from, to }) => from !== to)
    expect(moves.slice(2).map(({ from, to }) => [from, to])).toEqual(
      winner === 'nn2' ? [] : [['nn2', winner]],
    )
  },
)
