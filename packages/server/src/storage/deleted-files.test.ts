/** Another program deletes txn logs and snapshots while the server uses them. */
import { expect, test } from 'vitest'
import { MemoryDisk } from '../../test/storage/memory-disk.ts'
import { DIRECTORY, fill, log, open } from '../../test/storage/store.ts'
import { TxnMaker } from '../../test/tree/txn-maker.ts'
import { readHistory } from './recovery/history-reader.ts'
import { keepAside } from './files/keep-aside.ts'
import { TruncationError } from './files/persistence-error.ts'

/** Writes log.1, log.5 and log.9 with four txns each, and the snapshots 0, 4 and 8. */
async function storeWithThreeLogs() {
  const disk = new MemoryDisk()
  const { store, tree, sessions } = await open(disk)
  const maker = new TxnMaker(tree)
  for (const from of [0, 4, 8]) {
    if (from > 0) await store.takeSnapshot(tree, sessions)
    fill(maker, 4)
    await log(store, maker.made.slice(from))
  }
  const remove = (...names) => names.forEach(name => disk.files.delete(`${DIRECTORY}/${name}`))
  /** Deletes files at the last moment: just before the operation `kind` on the first of them. */
  const removeBefore = (kind, ...names) => {
    disk.onOperation = (found, path) => {
      if (found === kind && path === `${DIRECTORY}/${names[0]}`) remove(...names)
    }
  }
  return { disk, store, tree, sessions, remove, removeBefore }
}

test('after a log file is deleted, the store no longer finds its zxids, but still finds later ones', async () => {
  const { store, remove } = await storeWithThreeLogs()
  remove('log.1')
  expect(await store.locate(2)).toBeUndefined()
  expect(await store.locate(6)).toMatchObject({ known: true })
})

test('after a read finds that a log file is missing, the store no longer finds the zxids that precede that file', async () => {
  const { store, remove } = await storeWithThreeLogs()
  remove('log.5')
  const range = { fromExclusive: 2, toInclusive: 12 }
  await expect(store.readTxns(range, () => {})).rejects.toThrow('ENOENT')
  expect(await store.locate(2)).toBeUndefined()
})

test.each([
  ['open', 'snapshot.4', ['log.1', 'log.5', 'log.9', 'snapshot.0', 'snapshot.8']],
  ['remove', 'snapshot.0', ['log.5', 'log.9', 'snapshot.4', 'snapshot.8']],
])(
  'a purge completes if, just before its call to %s, another program deletes %s',
  async (kind, name, left) => {
    const { disk, store, removeBefore } = await storeWithThreeLogs()
    removeBefore(kind, name)
    await store.purge(2)
    expect(await disk.list(DIRECTORY)).toEqual(left)
  },
)

test('if a log file is deleted while a backup reads it, the backup starts again from a newer snapshot', async () => {
  const { disk, removeBefore } = await storeWithThreeLogs()
  const newest = `${DIRECTORY}/snapshot.8`
  const bytes = disk.get(newest)
  disk.files.delete(newest)
  // The server writes the newest snapshot, and the cleanup runs, after the backup has begun.
  disk.onOperation = () => {
    disk.files.set(newest, bytes)
    removeBefore('open', 'log.5', 'log.1', 'snapshot.4', 'snapshot.0')
  }
  const state = await readHistory(disk, { snapshots: DIRECTORY, logs: DIRECTORY })
  expect(state).toMatchObject({ lastZxid: 12, snapshotPath: newest, problems: [] })
})

test('a backup does not report a deleted snapshot as damage', async () => {
  const { disk, removeBefore } = await storeWithThreeLogs()
  removeBefore('open', 'snapshot.8')
  const state = await readHistory(disk, { snapshots: DIRECTORY, logs: DIRECTORY })
  expect(state).toMatchObject({ lastZxid: 12, problems: [] })
})

test('a truncation is refused if the remaining files could not rebuild the tree', async () => {
  const { store, remove } = await storeWithThreeLogs()
  remove('snapshot.4', 'log.1')
  await expect(store.truncate(6)).rejects.toThrow(TruncationError)
  expect(store.syncedZxid).toBe(12)
})

test('if another program deletes a data file while the store makes a safety copy of its files, the remaining files are still copied', async () => {
  const { disk, removeBefore } = await storeWithThreeLogs()
  removeBefore('open', 'log.1')
  const [kept] = await keepAside(disk, { dataDir: '/data', dataLogDir: '/data', lastZxid: 12 })
  expect(await disk.list(`${kept}/version-2`)).toEqual(await disk.list(DIRECTORY))
})

test.each([
  [['snapshot.0', 'snapshot.4', 'log.1', 'log.5'], false],
  [['snapshot.8'], false],
  [['snapshot.8', 'log.5'], true],
  [['snapshot.0', 'snapshot.4', 'snapshot.8'], true],
  [['log.9'], true],
])(
  'after another program deletes %j, whether a new snapshot is due is %s',
  async (names, isDue) => {
    const { store, remove } = await storeWithThreeLogs()
    remove(...names)
    await store.checkFiles()
    expect(store.snapshotDue).toBe(isDue)
  },
)
