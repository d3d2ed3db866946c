import { expect, test } from 'vitest'
import type { StorageInfo } from '@baton/hadoop'
import { NAMESPACE } from '../../test/journal-world.ts'
import { QuorumCluster } from '../../test/quorum-cluster.ts'
import type { Writer } from '../../test/quorum-cluster.ts'

const LAYOUT = -67
const before = NAMESPACE.storageInfo
const after: StorageInfo = { ...before, cTime: 5_000 }

async function written(seed: number): Promise<{ cluster: QuorumCluster; writer: Writer }> {
  const cluster = new QuorumCluster({ seed })
  const writer = await cluster.activeWriter()
  await writer.segment(1, 3)
  await writer.run(journal => journal.finalizeLogSegment(1, 3))
  await cluster.sim.runFor(1_000)
  return { cluster, writer }
}

async function upgraded(cluster: QuorumCluster): Promise<void> {
  await cluster.upgrade(all => all.doPreUpgrade())
  await cluster.upgrade(all => all.doUpgrade(after))
  expect(await cluster.upgrade(all => all.getJournalCTime())).toBe(5_000)
}

test('an upgrade keeps the edits, and finalizing it removes the previous directory', async () => {
  const { cluster } = await written(1)
  await upgraded(cluster)
  const young = await cluster.writer({ namespace: { ...NAMESPACE, storageInfo: after } })
  await young.run(journal => journal.recoverUnfinalizedSegments())
  expect((await young.read(1)).lastTxid).toBe(3)
  await cluster.upgrade(all => all.doFinalize())
  const paths = cluster.sim.host('jn1').disk.paths()
  expect(paths.filter(path => path.includes('/previous'))).toEqual([])
})

test('an upgrade can be rolled back on all JournalNodes', async () => {
  const { cluster } = await written(2)
  await upgraded(cluster)
  const ask = { storage: after, prevStorage: before, targetLayoutVersion: LAYOUT }
  expect(await cluster.upgrade(all => all.canRollBack(ask))).toBe(true)
  await cluster.upgrade(all => all.doRollback())
  expect(await cluster.upgrade(all => all.getJournalCTime())).toBe(0)
})

test('an upgrade can be rolled back even if its new VERSION is unreadable', async () => {
  const { cluster } = await written(2)
  await upgraded(cluster)
  cluster.kill('jn1')
  cluster.sim.host('jn1').disk.put('/edits/j/current/VERSION', Buffer.from('layoutVersion=?'))
  await cluster.restart('jn1')
  await expect(cluster.upgrade(all => all.getJournalCTime())).rejects.toThrow('VERSION')
  await cluster.upgrade(all => all.doRollback())
  expect(await cluster.upgrade(all => all.getJournalCTime())).toBe(0)
})

/**
 * The time that the simulated NameNode needs between two upgrade steps. It is longer than the
 * interval at which a JournalNode checks that its directory exists.
 */
const SAVING_THE_NAMESPACE_MS = 1_500

test('a JournalNode does not mistake an upgrade for a lost directory, whatever the pause between the upgrade steps', async () => {
  const { cluster, writer } = await written(7)
  const journalNodes = [...cluster.nodes.values()]
  for (let pauseMs = 0; pauseMs <= SAVING_THE_NAMESPACE_MS; pauseMs += 100) {
    for (const end of ['doRollback', 'doFinalize'] as const) {
      await cluster.upgrade(all => all.doPreUpgrade())
      await cluster.sim.runFor(pauseMs)
      await cluster.upgrade(all => all.doUpgrade(after))
      await cluster.sim.runFor(pauseMs)
      await cluster.upgrade(all => all[end]())
      await cluster.sim.runFor(pauseMs)
      const troubles = journalNodes.map(({ node }) => node.journals.get('j')?.outOfUse)
      expect(troubles, `${end}, with pauses of ${pauseMs} ms`).toEqual([
        undefined,
        undefined,
        undefined,
      ])
    }
  }
  expect((await writer.read(1)).lastTxid).toBe(3)
})

test('after discardSegments has removed the newest segments on all JournalNodes, a writer continues at the first discarded txid', async () => {
  const { cluster, writer } = await written(3)
  await writer.segment(4, 5)
  await writer.run(journal => journal.finalizeLogSegment(4, 5))
  await cluster.sim.runFor(1_000)
  await cluster.upgrade(all => all.discardSegments(4))
  expect((await writer.read(1)).lastTxid).toBe(3)
  const young = await cluster.writer()
  await young.run(journal => journal.recoverUnfinalizedSegments())
  await young.segment(4)
})

test('a call that needs all JournalNodes fails and names the one that is down', async () => {
  const { cluster, writer } = await written(4)
  cluster.kill('jn2')
  const refused = writer.run(journal => journal.format(true))
  await expect(refused).rejects.toThrow(/format: 1 failed[^]*jn2:8485/)
})

test('formatting a journal that already has data fails unless the format is forced', async () => {
  const { writer } = await written(5)
  await expect(writer.run(journal => journal.format(false))).rejects.toMatchObject({
    kind: 'noQuorum',
  })
  expect((await writer.read(1)).lastTxid).toBe(3)
  await writer.run(journal => journal.format(true))
  expect((await writer.read(1)).lastTxid).toBe(0)
})

test('finalizing an upgrade does not disturb an active writer', async () => {
  const { cluster, writer } = await written(6)
  await upgraded(cluster)
  await writer.segment(4)
  await cluster.upgrade(all => all.doFinalize())
  await writer.write(5)
  await writer.run(journal => journal.finalizeLogSegment(4, 5))
})
