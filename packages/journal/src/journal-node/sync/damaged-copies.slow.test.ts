import { expect, test } from 'vitest'
import { finalizedName } from '../storage/jn-files.ts'
import { QuorumCluster } from '../../../test/quorum-cluster.ts'

const pathOf = (txid: number): string => `/edits/j/current/${finalizedName(txid, txid + 1)}`

/** Writes the segments 1-2, 3-4, 5-6 and 7-8, which jn3 misses, and begins the next one. */
async function withoutThird() {
  const cluster = new QuorumCluster({ seed: 1, isSynced: true })
  const writer = await cluster.activeWriter()
  await cluster.sim.runFor(1_000)
  cluster.kill('jn3')
  for (const txid of [1, 3, 5, 7]) {
    await writer.segment(txid, txid + 1)
    await writer.run(journal => journal.finalizeLogSegment(txid, txid + 1))
  }
  await writer.segment(9, 10)
  const roll = async (): Promise<void> => {
    await writer.run(journal => journal.finalizeLogSegment(9, 10))
    await writer.segment(11, 12)
  }
  const damage = (name: string, txid: number): void =>
    cluster.sim.host(name).disk.put(pathOf(txid), new Uint8Array(42))
  const good = (txid: number) => cluster.content('jn1', finalizedName(txid, txid + 1)).slice()
  return { cluster, roll, damage, good }
}

test('a restore takes each segment from a peer with a good copy, names the peers if there is none, and keeps its downloads', async () => {
  const { cluster, roll, damage, good } = await withoutThird()
  const { sim } = cluster
  const copies = [1, 3, 5, 7].map(good)
  for (const txid of [1, 5]) damage('jn1', txid)
  for (const txid of [3, 5]) damage('jn2', txid)
  const { disk } = sim.host('jn3')
  disk.wipe()
  const created: string[] = []
  disk.onOperation = ({ kind, path }) => void (kind === 'open' && created.push(path))
  await cluster.restart('jn3')
  const state = () => cluster.nodes.get('jn3')?.node.journals.get('j')?.state
  await sim.runUntil(() => state()?.waitsFor?.includes('after it was found blank') === true)
  await roll()
  await sim.runUntil(() => state()?.waitsFor?.includes('segment 5-6') === true)
  for (const peer of ['jn1:8485', 'jn2:8485']) {
    expect(state()?.waitsFor).toContain(`${peer}: its copy can be read up to txid 4 only`)
  }
  created.length = 0
  sim.host('jn2').disk.put(pathOf(5), copies[2])
  await sim.runUntil(() => state()?.info !== undefined)
  expect([1, 3, 5, 7].map(txid => disk.peek(pathOf(txid)))).toEqual(copies)
  expect(created.filter(path => /-0+[24]$/.test(path))).toEqual([])
})

test('a segment that is damaged on all peers does not keep a JournalNode from fetching the later ones', async () => {
  const { cluster, roll, damage } = await withoutThird()
  for (const name of ['jn1', 'jn2']) damage(name, 3)
  await cluster.restart('jn3')
  await cluster.sim.runFor(30_000)
  await roll()
  await cluster.sim.runUntil(() => cluster.segments('jn3').includes(finalizedName(7, 8)))
  expect(cluster.segments('jn3')).toContain(finalizedName(5, 6))
  expect(cluster.segments('jn3')).not.toContain(finalizedName(3, 4))
})
