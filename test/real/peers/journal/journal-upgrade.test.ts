import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { Teardown, until } from '../../../support/child.ts'
import { HadoopCluster } from '../../../support/hadoop-cluster.ts'

/*
 * A real NameNode upgrades HDFS on Baton's JournalNodes, rolls back, upgrades again and finalizes.
 * `journal-operations.full.test.ts` does the same on mixed quorums, under load.
 */
const teardown = new Teardown()
let cluster: HadoopCluster

beforeAll(async () => {
  cluster = await HadoopCluster.start({ teardown, journalNodes: ['baton', 'baton', 'baton'] })
  for (const id of ['nn1', 'nn2'] as const) await cluster.nameNodes.get(id)?.stop()
})

afterAll(() => teardown.run())

/**
 * Returns for each JournalNode whether it has the directory `previous`, with the state before the
 * upgrade.
 */
function keepsPrevious(): readonly boolean[] {
  return [0, 1, 2].map(index =>
    existsSync(join(cluster.journalDirectory(index), cluster.nameservice, 'previous')),
  )
}

async function upgradeAndWrite(path: string): Promise<void> {
  await cluster.startNameNode('nn1', ['-upgrade'])
  expect(keepsPrevious()).toEqual([true, true, true])
  await activateAndWrite(path)
}

async function activateAndWrite(path: string): Promise<void> {
  const args = ['-transitionToActive', '--forceactive', '--forcemanual', 'nn1']
  await cluster.java('haadmin', 'nn1', args, true, 'Y\n')
  await cluster.untilActive('nn1')
  expect(await cluster.probe.makeDirectory('nn1', path)).toBe(true)
}

test("with Baton's JournalNodes, an HDFS upgrade can be rolled back, started again and finalized", async () => {
  await upgradeAndWrite('/given-up')
  await cluster.nameNodes.get('nn1')?.stop()
  await cluster.java('nn', 'nn1', ['-rollback'], true, 'Y\n')
  expect(keepsPrevious()).toEqual([false, false, false])

  await upgradeAndWrite('/kept')
  expect(await cluster.probe.exists('nn1', '/given-up')).toBe(false)
  const uri = `hdfs://127.0.0.1:${cluster.ports.nn1.rpc}`
  await cluster.java('dfsadmin', 'nn1', ['-fs', uri, '-finalizeUpgrade'])
  await until('nothing is left of it', () => !keepsPrevious().includes(true))
  expect(await cluster.probe.makeDirectory('nn1', '/kept/on')).toBe(true)
})
