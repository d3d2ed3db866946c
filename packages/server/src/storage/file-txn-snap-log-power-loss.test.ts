import { Simulation } from '@baton/simulation'
import { expect, test } from 'vitest'
import { FileTxnSnapLog } from './file-txn-snap-log.ts'
import { dump, TxnMaker } from '../../test/tree/txn-maker.ts'
import { fill, log } from '../../test/storage/store.ts'

const SEEDS = import.meta.env.MODE === 'full' ? 25 : 4
const ROUNDS = 6
const OPTIONS = { dataDir: '/data', dataLogDir: '/log', snapCount: 30, preAllocBytes: 16_384 }

/** The txns that the store reported as durable, and those that were only appended. */
interface Expectation {
  maker: TxnMaker
  ackedZxid: number
}

/** Opens and checks the store, then writes, syncs and takes snapshots until the power fails. */
async function live(
  runtime: Parameters<typeof FileTxnSnapLog.open>[0],
  expectation: Expectation,
  counts: { recovered: number; snapshots: number },
): Promise<void> {
  const { store, tree, sessions, lastZxid } = await FileTxnSnapLog.open(runtime, OPTIONS)
  const { maker, ackedZxid } = expectation
  if (lastZxid < ackedZxid) throw new Error(`zxid ${ackedZxid} was acknowledged, ${lastZxid} found`)
  const replayed = new TxnMaker()
  for (const { header, txn } of maker.made) {
    if (header.zxid <= lastZxid) replayed.tree.processTxn(header, txn)
  }
  if (dump(tree) !== dump(replayed.tree)) throw new Error(`not the tree of zxid ${lastZxid}`)
  counts.recovered++
  const next = new TxnMaker(tree)
  next.made.push(...maker.made.filter(({ header }) => header.zxid <= lastZxid))
  next.time = maker.time
  expectation.maker = next
  expectation.ackedZxid = lastZxid
  for (;;) {
    const from = next.made.length
    fill(next, 1 + runtime.random.int(6))
    await log(store, next.made.slice(from))
    expectation.ackedZxid = store.syncedZxid
    if (!store.snapshotDue) continue
    await store.takeSnapshot(tree, sessions)
    await store.purge(2)
    counts.snapshots++
  }
}

test(`no acknowledged txn is lost in a power failure, ${SEEDS} seeds`, async () => {
  const counts = { recovered: 0, snapshots: 0, acked: 0 }
  for (let seed = 1; seed <= SEEDS; seed++) {
    const sim = new Simulation({ seed })
    const host = sim.host('server')
    host.disk.setLatency({ minMs: 0.05, maxMs: 0.3, syncMinMs: 0.1, syncMaxMs: 2 })
    const expectation: Expectation = { maker: new TxnMaker(), ackedZxid: 0 }
    for (let round = 0; round < ROUNDS; round++) {
      host.spawn('server', runtime => live(runtime, expectation, counts))
      await sim.runFor(2 + sim.random.int(60))
      host.crash()
      host.restart()
    }
    counts.acked += expectation.ackedZxid
  }
  expect(counts.recovered).toBeGreaterThan(SEEDS * 2)
  expect(counts.snapshots).toBeGreaterThan(SEEDS / 2)
  expect(counts.acked).toBeGreaterThan(SEEDS * 20)
})

test('txns that a failed sync left only in the page cache are on disk after the next start', async () => {
  const sim = new Simulation({ seed: 1 })
  const host = sim.host('server')
  const maker = new TxnMaker()
  fill(maker, 20)
  const found: number[] = []
  const run = async (body: (store: FileTxnSnapLog) => Promise<void>): Promise<void> => {
    host.spawn('server', async runtime => {
      const { store, lastZxid } = await FileTxnSnapLog.open(runtime, OPTIONS)
      found.push(lastZxid)
      await body(store)
    })
    await sim.runFor(1_000)
  }
  await run(async store => {
    await log(store, maker.made.slice(0, 10))
    host.disk.fail({ code: 'EIO', kinds: ['sync'], times: 1 })
    await expect(log(store, maker.made.slice(10))).rejects.toThrow('EIO')
  })
  await run(() => Promise.resolve())
  host.crash()
  host.restart()
  await run(() => Promise.resolve())
  expect(found).toEqual([0, 20, 20])
})
