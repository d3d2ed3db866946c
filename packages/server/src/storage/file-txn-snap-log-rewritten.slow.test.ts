import { Simulation } from '@baton/simulation'
import { expect, test } from 'vitest'
import { FileTxnSnapLog } from './file-txn-snap-log.ts'
import { PersistenceError } from './files/persistence-error.ts'
import { DataTree } from '../core/tree/data-tree.ts'
import { dump, TxnMaker } from '../../test/tree/txn-maker.ts'
import type { MadeTxn } from '../../test/tree/txn-maker.ts'
import { crashEverywhere } from '../../test/storage/crash-world.ts'
import { fill, install, log } from '../../test/storage/store.ts'

type Runtime = Parameters<typeof FileTxnSnapLog.open>[0]

const EPOCH = 0x1_0000_0000
const SEEDS = import.meta.env.MODE === 'full' ? 20 : 3
const ROUNDS = 7
const OPTIONS = { dataDir: '/data', dataLogDir: '/log', snapCount: 40, preAllocBytes: 16_384 }

/** A possible state of a server: a tree at some zxid, and the txns logged after it. */
interface History {
  readonly given: readonly MadeTxn[]
  readonly givenZxid: number
  readonly txns: readonly MadeTxn[]
  /** The txns up to this zxid must survive. */
  readonly ackedZxid: number
}

function treeOf({ given, givenZxid, txns }: History, lastZxid: number): DataTree {
  const tree = new DataTree()
  for (const { header, txn } of given) tree.processTxn(header, txn)
  tree.lastProcessedZxid = givenZxid
  for (const { header, txn } of txns) if (header.zxid <= lastZxid) tree.processTxn(header, txn)
  return tree
}

const lastOf = ({ givenZxid, txns }: History): number => txns.at(-1)?.header.zxid ?? givenZxid

class Life {
  readonly counts = { recovered: 0, truncated: 0, refused: 0, installed: 0, snapshots: 0 }
  /** The first entry is the old history. A second one is the history that is replacing it. */
  mayBe: History[] = [{ given: [], givenZxid: 0, txns: [], ackedZxid: 0 }]
  #epoch = 1

  /** Opens and checks the store, then changes it at random until the power fails. */
  async live(runtime: Runtime): Promise<void> {
    const { store, tree, lastZxid } = await FileTxnSnapLog.open(runtime, OPTIONS)
    let history = this.#recognize(lastZxid, dump(tree))
    let current = tree
    this.counts.recovered++
    for (;;) {
      const kind = runtime.random.int(10)
      if (kind === 0) {
        history = await this.#truncate(runtime, store, history)
        current = treeOf(history, lastOf(history))
      } else if (kind === 1) {
        history = await this.#install(runtime, store)
        current = treeOf(history, lastOf(history))
      } else if (kind === 2) {
        await store.takeSnapshot(current, new Map())
        await store.purge(2)
        this.counts.snapshots++
      } else {
        history = await this.#append(runtime, store, history, current)
      }
    }
  }

  #recognize(lastZxid: number, found: string): History {
    for (const history of this.mayBe) {
      const ends = [history.givenZxid, ...history.txns.map(({ header }) => header.zxid)]
      if (lastZxid < history.ackedZxid || !ends.includes(lastZxid)) continue
      if (dump(treeOf(history, lastZxid)) !== found) continue
      const txns = history.txns.filter(({ header }) => header.zxid <= lastZxid)
      const known = { ...history, txns, ackedZxid: lastZxid }
      this.mayBe = [known]
      return known
    }
    const known = this.mayBe.map(history => `${history.ackedZxid} to ${lastOf(history)}`)
    throw new Error(`a history that ends with ${lastZxid} is none of ${known.join(', ')}`)
  }

  async #append(
    { random }: Runtime,
    store: FileTxnSnapLog,
    history: History,
    tree: DataTree,
  ): Promise<History> {
    const maker = new TxnMaker(tree)
    maker.zxid = Math.max(lastOf(history), this.#epoch * EPOCH)
    fill(maker, 1 + random.int(8))
    const txns = [...history.txns, ...maker.made]
    this.mayBe = [{ ...history, txns }]
    await log(store, maker.made)
    const acked = { ...history, txns, ackedZxid: store.syncedZxid }
    this.mayBe = [acked]
    return acked
  }

  async #truncate({ random }: Runtime, store: FileTxnSnapLog, history: History): Promise<History> {
    const kept = history.txns.length - random.int(20)
    const txns = history.txns.slice(0, Math.max(0, kept))
    const cut = { ...history, txns }
    const zxid = lastOf(cut)
    this.mayBe = [history, { ...cut, ackedZxid: zxid }]
    try {
      await store.truncate(zxid)
    } catch (error) {
      // A purge has deleted the snapshot that this truncation would need.
      if (!(error instanceof PersistenceError) || !error.message.includes('that old')) throw error
      this.mayBe = [history]
      this.counts.refused++
      return history
    }
    this.#epoch++
    this.counts.truncated++
    this.mayBe = [{ ...cut, ackedZxid: zxid }]
    return { ...cut, ackedZxid: zxid }
  }

  async #install({ random }: Runtime, store: FileTxnSnapLog): Promise<History> {
    const maker = new TxnMaker()
    fill(maker, 5 + random.int(20))
    maker.create(`/installed-${random.int(1_000_000)}`)
    // The snapshot is sometimes older than the log. None of the logged txns may reappear.
    this.#epoch += random.int(2)
    const givenZxid = this.#epoch * EPOCH + random.int(30)
    const installed = { given: maker.made, givenZxid, txns: [], ackedZxid: givenZxid }
    this.mayBe = [...this.mayBe, installed]
    await install(store, { tree: treeOf(installed, givenZxid) }, givenZxid)
    this.mayBe = [installed]
    this.counts.installed++
    return installed
  }
}

test(`a history that is truncated or replaced at random survives a power failure, ${SEEDS} seeds`, async () => {
  const total = { recovered: 0, truncated: 0, refused: 0, installed: 0, snapshots: 0 }
  for (let seed = 1; seed <= SEEDS; seed++) {
    const sim = new Simulation({ seed })
    const host = sim.host('server')
    if (seed % 2 === 0) host.mount('/log', sim.sharedDisk('log'))
    for (const { disk } of host.mounts) {
      disk.setLatency({ minMs: 0.05, maxMs: 0.3, syncMinMs: 0.1, syncMaxMs: 2 })
    }
    const life = new Life()
    for (let round = 0; round < ROUNDS; round++) {
      const running = host.spawn('server', runtime => life.live(runtime))
      await sim.runFor(2 + sim.random.int(150))
      if (sim.random.chance(0.3)) running.kill()
      else host.crash()
      host.restart()
    }
    for (const key of Object.keys(total) as (keyof typeof total)[]) total[key] += life.counts[key]
  }
  expect(total.recovered).toBeGreaterThan(SEEDS * 3)
  expect(total.truncated).toBeGreaterThan(SEEDS)
  expect(total.installed).toBeGreaterThan(SEEDS)
  expect(total.snapshots).toBeGreaterThan(SEEDS)
})

test.each(['the process is killed', 'the power goes'] as const)(
  'a crash at any step of a start with the file "initialize" leaves an empty store that can be opened: %s',
  async how => {
    const options = { ...OPTIONS, mayStayBlank: true }
    const steps = await crashEverywhere(
      {
        files: new Map([['/log/initialize', Buffer.alloc(0)]]),
        async act(runtime, begin) {
          begin()
          const { store } = await FileTxnSnapLog.open(runtime, options)
          if (store.blank) throw new Error('it was vouched for')
        },
        async recover(runtime) {
          await FileTxnSnapLog.open(runtime, options)
        },
        async check(runtime, finished) {
          const { store, lastZxid } = await FileTxnSnapLog.open(runtime, options)
          if (finished && store.blank) throw new Error('it was initialized')
          if (lastZxid !== 0) throw new Error('it is not empty')
          const left = (await runtime.disk.stat('/log/initialize')) !== undefined
          if (left) throw new Error('the file initialize would speak for a later start')
        },
      },
      { how, seedsPerStep: 2 },
    )
    expect(steps).toBeGreaterThan(15)
  },
)
