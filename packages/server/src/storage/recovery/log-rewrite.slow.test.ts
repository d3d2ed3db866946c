import { describe, expect, test } from 'vitest'
import { FileTxnSnapLog } from '../file-txn-snap-log.ts'
import type { PersistenceRuntime } from '../files/storage-options.ts'
import { PersistenceError } from '../files/persistence-error.ts'
import { DataTree } from '../../core/tree/data-tree.ts'
import { dump, TxnMaker } from '../../../test/tree/txn-maker.ts'
import { crashEverywhere } from '../../../test/storage/crash-world.ts'
import type { CrashCase, CrashRules } from '../../../test/storage/crash-world.ts'
import { MemoryDisk } from '../../../test/storage/memory-disk.ts'
import { DIRECTORY, fill, install, log, open } from '../../../test/storage/store.ts'

const EPOCH = 0x1_0000_0000
const LAST = EPOCH + 10
const NEXT_EPOCH = 8 * EPOCH

/**
 * A history of 30 txns in four log files. The first two files hold the zxids 1 to 10 and 11 to 20.
 * The other two hold five txns each of the next epoch. There are snapshots at zxids 0, 10 and 20.
 */
class History {
  readonly maker = new TxnMaker()

  async write(store: FileTxnSnapLog): Promise<void> {
    const { maker } = this
    const tree = new DataTree()
    for (const [i, zxid] of [10, 20, EPOCH + 5, LAST].entries()) {
      const from = maker.made.length
      if (zxid === EPOCH + 5) maker.zxid = EPOCH
      fill(maker, zxid - maker.zxid)
      await log(store, maker.made.slice(from))
      for (const { header, txn } of maker.made.slice(from)) tree.processTxn(header, txn)
      if (i < 2) await store.takeSnapshot(tree, new Map())
      else if (i === 2) store.roll()
    }
  }

  dumpAt(zxid: number): string {
    const tree = new DataTree()
    for (const { header, txn } of this.maker.made) {
      if (header.zxid <= zxid) tree.processTxn(header, txn)
    }
    return dump(tree)
  }
}

const filesInUse = (disk: MemoryDisk) =>
  [...disk.files.keys()].filter(path => path.startsWith(DIRECTORY)).sort()

const OPTIONS = { dataDir: '/data', dataLogDir: '/data', preAllocBytes: 4096 }
const APART = { ...OPTIONS, dataLogDir: '/log' }

/** Checks that the next txn can be logged, and is still there after a restart. */
async function mustGoOn(
  runtime: PersistenceRuntime,
  options: typeof OPTIONS,
  zxid: number,
): Promise<void> {
  const { store, tree } = await FileTxnSnapLog.open(runtime, options)
  const next = new TxnMaker(tree)
  next.zxid = NEXT_EPOCH
  fill(next, 3)
  await log(store, next.made)
  const again = await FileTxnSnapLog.open(runtime, options)
  if (again.lastZxid !== NEXT_EPOCH + 3) throw new Error(`nothing follows ${zxid.toString(16)}`)
  if (dump(again.tree) !== dump(tree)) throw new Error(`not what followed ${zxid.toString(16)}`)
}

const WAYS: readonly CrashRules[] = [
  { how: 'the process is killed', seedsPerStep: 1 },
  { how: 'the power goes', seedsPerStep: 2 },
  { how: 'the power goes', seedsPerStep: 1, twoDisks: true },
]

/** Combines each zxid with each kind of crash. `npm test` uses only one kind per zxid. */
function inSomeWays(
  zxids: readonly number[],
): readonly (CrashRules & { zxid: number; name: string })[] {
  const all = zxids.flatMap(zxid => WAYS.map(way => ({ ...way, zxid, name: zxid.toString(16) })))
  return import.meta.env.MODE === 'full' ? all : all.filter((_, at) => at % 9 === 0)
}

async function written(
  options: Partial<typeof OPTIONS> = {},
): Promise<{ disk: MemoryDisk; store: FileTxnSnapLog; history: History }> {
  const disk = new MemoryDisk()
  const { store } = await open(disk, options)
  const history = new History()
  await history.write(store)
  return { disk, store, history }
}

describe('truncating the log', () => {
  async function truncation(zxid: number, options: typeof OPTIONS): Promise<CrashCase> {
    const { disk, history } = await written(options)
    const ends = history.maker.made.map(({ header }) => header.zxid)
    return {
      files: disk.files,
      async act(runtime, begin) {
        const { store } = await FileTxnSnapLog.open(runtime, options)
        begin()
        await store.truncate(zxid)
        const { tree, lastZxid } = await store.reload()
        if (lastZxid !== zxid || dump(tree) !== history.dumpAt(zxid)) throw new Error('not cut')
      },
      async recover(runtime) {
        await FileTxnSnapLog.open(runtime, options)
      },
      async check(runtime, finished) {
        const { tree, lastZxid } = await FileTxnSnapLog.open(runtime, options)
        const mayBe = lastZxid === zxid || (!finished && lastZxid === LAST)
        if (!mayBe) throw new Error(`it ends with ${lastZxid.toString(16)}`)
        if (dump(tree) !== history.dumpAt(lastZxid)) throw new Error('another tree')
        await mustGoOn(runtime, options, lastZxid)
      },
      /** A Java server ignores the intent file, so it must find a prefix of the old history. */
      async onLeft(left) {
        left.files.delete('/data/version-2/rewrite.intent')
        const { tree, lastZxid } = await open(left, options)
        if (lastZxid < zxid || !ends.includes(lastZxid)) throw new Error(`Java: ${lastZxid}`)
        if (dump(tree) !== history.dumpAt(lastZxid)) throw new Error('Java: another tree')
      },
    }
  }

  test.each(inSomeWays([15, EPOCH + 3]))(
    'an interrupted truncation to 0x$name leaves the old or the truncated log: $how, two disks: $twoDisks',
    async way => {
      const options = way.twoDisks === true ? APART : OPTIONS
      const steps = await crashEverywhere(await truncation(way.zxid, options), way)
      expect(steps).toBeGreaterThan(15)
    },
  )

  test('the log continues in a new file after a truncation, and the index is updated', async () => {
    const { disk, store, history } = await written()
    await store.truncate(15)
    expect([store.appendedZxid, store.syncedZxid]).toEqual([15, 15])
    const { tree } = await store.reload()
    const next = new TxnMaker(tree)
    next.zxid = NEXT_EPOCH
    fill(next, 4)
    await log(store, next.made)
    const read: number[] = []
    await store.readTxns({ fromExclusive: 12, toInclusive: NEXT_EPOCH + 4 }, zxid => {
      read.push(zxid)
    })
    const expected = [13, 14, 15, ...[1, 2, 3, 4].map(counter => NEXT_EPOCH + counter)]
    expect(read).toEqual(expected)
    const again = await open(disk)
    expect(dump(again.tree)).toBe(dump(tree))
    expect(history.maker.made.length).toBe(30)
    expect(filesInUse(disk)).toEqual(
      ['log.1', 'log.800000001', 'log.b', 'snapshot.0', 'snapshot.a'].map(
        name => `${DIRECTORY}/${name}`,
      ),
    )
  })

  test('truncating to counter 0 of an epoch drops the txns of that epoch and of later ones', async () => {
    const { disk, store, history } = await written()
    await store.truncate(EPOCH)
    expect((await store.reload()).lastZxid).toBe(20)
    expect(store.appendedZxid).toBe(EPOCH)
    expect(dump((await open(disk)).tree)).toBe(history.dumpAt(20))
  })

  test('appended txns that are not yet on disk are written to the log before it is truncated', async () => {
    const { store, history } = await written()
    const { maker } = history
    fill(maker, 2)
    for (const { header, txn } of maker.made.slice(-2)) store.append(header, txn)
    await store.truncate(LAST + 1)
    expect((await store.reload()).lastZxid).toBe(LAST + 1)
  })

  test.each([
    ['a zxid that was never logged', 20.5 * 2 - 10],
    ['a zxid of an epoch that never existed', 7 * EPOCH + 1],
  ])('truncating to %s is refused and changes nothing', async (_, zxid) => {
    const { disk, store } = await written()
    const before = disk.copy().files
    await expect(store.truncate(zxid)).rejects.toThrow(PersistenceError)
    expect(disk.files).toEqual(before)
    expect(store.appendedZxid).toBe(LAST)
    await store.truncate(EPOCH + 1)
  })

  test('truncating below the oldest snapshot is refused and changes nothing', async () => {
    const { disk, store } = await written()
    await store.purge(1)
    const before = disk.copy().files
    await expect(store.truncate(15)).rejects.toThrow(/no snapshot is that old/)
    expect(disk.files).toEqual(before)
  })

  test('while the log is being truncated, appends are refused and a running snapshot is aborted', async () => {
    const { disk, store, history } = await written()
    const tree = new DataTree()
    for (let i = 0; i < 30; i++) {
      new TxnMaker(tree).create(`/big${i}`, Buffer.alloc(50_000))
    }
    tree.lastProcessedZxid = LAST
    const snapshot = store.takeSnapshot(tree, new Map())
    const cut = store.truncate(EPOCH + 2)
    const [first] = history.maker.made
    expect(() => first && store.append({ ...first.header, zxid: LAST + 1 }, first.txn)).toThrow(
      /must not be appended/,
    )
    await expect(snapshot).rejects.toThrow('aborted')
    await cut
    expect([...disk.files.keys()].some(path => path.includes('aside'))).toBe(false)
    expect((await open(disk)).lastZxid).toBe(EPOCH + 2)
  })
})

describe('installing a snapshot from the leader', () => {
  function foreignTree(): DataTree {
    const foreign = new TxnMaker()
    foreign.time += 1000
    for (let i = 0; i < 3; i++) foreign.create(`/foreign${i}`, Buffer.alloc(100_000, i))
    return foreign.tree
  }
  const sessions = new Map([[77n, 4000]])

  async function installation(zxid: number, options: typeof OPTIONS): Promise<CrashCase> {
    const { disk, history } = await written(options)
    const foreign = dump(foreignTree())
    return {
      files: disk.files,
      async act(runtime, begin) {
        const { store } = await FileTxnSnapLog.open(runtime, options)
        const tree = foreignTree()
        begin()
        await install(store, { tree, sessions }, zxid)
      },
      async recover(runtime) {
        await FileTxnSnapLog.open(runtime, options)
      },
      async check(runtime, finished) {
        const found = await FileTxnSnapLog.open(runtime, options)
        const isNew = dump(found.tree) === foreign
        if (isNew) {
          if (found.lastZxid !== zxid) throw new Error(`${found.lastZxid} in place of ${zxid}`)
          if (found.sessions.get(77n) !== 4000) throw new Error('other sessions')
        } else {
          if (finished) throw new Error('not in place')
          if (found.lastZxid !== LAST) throw new Error(`the old one ends with ${found.lastZxid}`)
          if (dump(found.tree) !== history.dumpAt(LAST)) throw new Error('neither old nor new')
        }
        await mustGoOn(runtime, options, found.lastZxid)
      },
    }
  }

  test.each(inSomeWays([12, 3 * EPOCH]))(
    'a snapshot at 0x$name is installed completely or not at all: $how, two disks: $twoDisks',
    async way => {
      const options = way.twoDisks === true ? APART : OPTIONS
      const steps = await crashEverywhere(await installation(way.zxid, options), way)
      expect(steps).toBeGreaterThan(15)
    },
  )

  test('installing a snapshot from the leader removes all old logs and snapshots', async () => {
    const { disk, store } = await written()
    await install(store, { tree: foreignTree(), sessions }, EPOCH + 2)
    expect(filesInUse(disk)).toEqual([`${DIRECTORY}/snapshot.100000002`])
    expect([store.appendedZxid, store.syncedZxid]).toEqual([EPOCH + 2, EPOCH + 2])
    expect(store.newestSnapshotBytes).toBeGreaterThan(300_000)
    expect(store.logBytesSince(EPOCH + 1)).toBeUndefined()
    expect(store.logBytesSince(EPOCH + 2)).toBe(0)
  })

  test('a snapshot from the leader that does not fit on the disk leaves the old files unchanged', async () => {
    const { disk, store, history } = await written()
    const before = disk.copy().files
    disk.onOperation = (kind, path) => {
      if (kind === 'write' && path.includes('aside')) throw new Error('ENOSPC')
    }
    const installing = install(store, { tree: foreignTree(), sessions }, 99)
    await expect(installing).rejects.toThrow('ENOSPC')
    disk.onOperation = () => {}
    expect(disk.files).toEqual(before)
    fill(history.maker, 1)
    await log(store, history.maker.made.slice(-1))
    expect(store.syncedZxid).toBe(LAST + 1)
  })
})

describe('a disk error while the history is truncated or replaced', () => {
  test('a disk error during a truncation or snapshot installation makes the store fail, and the next start either finishes the operation or finds the old history', async () => {
    const ends = new Set<number>()
    for (let failAt = 1; ; failAt++) {
      const { disk, store, history } = await written()
      let [step, failed] = [0, false]
      disk.onOperation = (kind, path) => {
        if (++step === failAt) throw new Error(`EIO at ${kind} ${path}`)
      }
      await store.truncate(15).catch(() => (failed = true))
      disk.onOperation = () => {}
      const { lastZxid, tree } = await open(disk)
      expect(dump(tree)).toBe(history.dumpAt(lastZxid))
      ends.add(lastZxid)
      if (!failed) break
    }
    expect([...ends].sort()).toEqual([15, LAST].sort())
  })

  test('an unreadable rewrite.intent file stops the start, and the error names that file', async () => {
    const disk = new MemoryDisk()
    await open(disk)
    disk.files.set(`${DIRECTORY}/rewrite.intent`, Buffer.from('truncate'))
    await expect(open(disk)).rejects.toThrow(/rewrite\.intent.*should describe/)
  })
})

describe('concurrent snapshots and purges', () => {
  test.each([0, 1, 2, 3, 5, 8, 13, 21, 34, 55])(
    'a snapshot or purge ends before the log is truncated, even if it began only %i microtasks earlier',
    async steps => {
      const { disk, store, history } = await written()
      const tree = new DataTree()
      for (const { header, txn } of history.maker.made) tree.processTxn(header, txn)
      const snapshot = store.takeSnapshot(tree, new Map()).catch(() => undefined)
      const purge = store.purge(1).catch(() => undefined)
      for (let i = 0; i < steps; i++) await Promise.resolve()
      const cut = await store.truncate(EPOCH + 3).then(
        () => true,
        () => false,
      )
      await Promise.all([snapshot, purge])
      const { lastZxid, tree: found } = await open(disk)
      expect(lastZxid).toBe(cut ? EPOCH + 3 : LAST)
      expect(dump(found)).toBe(history.dumpAt(lastZxid))
      expect(await store.purge(1)).toBeInstanceOf(Array)
      expect((await open(disk)).lastZxid).toBe(lastZxid)
    },
  )

  test('a snapshot gets its final name only after the txns in it are synced to the log', async () => {
    const { disk, store, history } = await written()
    const tree = new DataTree()
    for (const { header, txn } of history.maker.made) tree.processTxn(header, txn)
    fill(history.maker, 1)
    const [next] = history.maker.made.slice(-1)
    if (next === undefined) throw new Error('a txn was made')
    store.append(next.header, next.txn)
    // A follower applies committed txns even before it has synced them itself.
    tree.processTxn(next.header, next.txn)
    expect(store.syncedZxid).toBe(LAST)
    await store.takeSnapshot(tree, new Map())
    expect(store.syncedZxid).toBe(LAST + 1)
    expect(dump((await open(disk)).tree)).toBe(dump(tree))
  })
})
