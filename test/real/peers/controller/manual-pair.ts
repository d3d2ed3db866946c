import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { HadoopCluster } from '../../../support/hadoop-cluster.ts'
import { temporaryDirectory } from '../../../support/paths.ts'

const IDS = ['nn1', 'nn2']

/**
 * Starts a pair with manual failover in which nn1 is active, and then turns automatic failover on in
 * the files. The fencing method only leaves a file behind. `roles` lists the sets of active
 * NameNodes in the order in which they were seen.
 */
export async function startManualPair(teardown, options = {}) {
  const { path, remove } = temporaryDirectory('fenced')
  teardown.add(remove)
  const fenced = join(path, 'fenced')
  const cluster = await HadoopCluster.start({
    teardown,
    journalNodes: ['baton', 'baton', 'baton'],
    ...options,
    hdfs: {
      'dfs.ha.automatic-failover.enabled': 'false',
      'dfs.ha.fencing.methods': `shell(touch ${fenced})`,
      ...options.hdfs,
    },
  })
  await Promise.all(IDS.map(id => cluster.untilStandby(id)))
  await cluster.haadmin('baton', ['-transitionToActive', 'nn1'])
  await cluster.untilActive('nn1')
  const configureAutomatic = () =>
    cluster.configure({ hdfs: { 'dfs.ha.automatic-failover.enabled.mycluster': 'true' } })
  configureAutomatic()

  const roles = ['nn1']
  let isOver = false
  teardown.add(() => void (isOver = true))
  void (async () => {
    while (!isOver) {
      const active = (await cluster.probe.active()).join(' and ')
      if (active !== '' && active !== roles.at(-1)) roles.push(active)
      await sleep(100)
    }
  })()

  return {
    cluster,
    roles,
    configureAutomatic,
    wasFenced: () => existsSync(fenced),
    async restart(id, args = []) {
      await cluster.nameNodes.get(id).stop()
      await cluster.startNameNode(id, args)
    },
    async status() {
      const { stdout } = await cluster.baton('status', ['--json'])
      return JSON.parse(stdout).nameservices[0]
    },
  }
}
