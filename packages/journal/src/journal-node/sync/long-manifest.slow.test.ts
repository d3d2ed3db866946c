import { expect, test } from 'vitest'
import { encodeHeader } from '../../core/edit-log/edit-log-ops.ts'
import { finalizedName } from '../storage/jn-files.ts'
import { startOp } from '../../../test/journal-world.ts'
import { QuorumCluster } from '../../../test/quorum-cluster.ts'

test('a reader and the syncer find the segments in every part of a long manifest', async () => {
  const cluster = new QuorumCluster({ seed: 1, isSynced: true })
  const writer = await cluster.activeWriter()
  const missed = [1, 2_000, 2_001, 4_001]
  for (const name of ['jn1', 'jn2', 'jn3']) {
    const { disk } = cluster.sim.host(name)
    for (let txid = 1; txid <= 4_100; txid += 1) {
      if (name === 'jn3' && missed.includes(txid)) continue
      const bytes = Buffer.concat([encodeHeader(-67), startOp(txid)])
      disk.put(`/edits/j/current/${finalizedName(txid, txid)}`, bytes)
    }
    await cluster.restart(name)
  }
  expect((await writer.read(4_098)).lastTxid).toBe(4_100)
  const next = await cluster.writer()
  await next.run(journal => journal.recoverUnfinalizedSegments())
  await next.segment(4_101, 4_102)
  const state = () => cluster.nodes.get('jn3')?.node.journals.get('j')?.state
  await cluster.sim.runUntil(() => state()?.segments.length === 4_101)
  for (const txid of missed) expect(cluster.segments('jn3')).toContain(finalizedName(txid, txid))
})
