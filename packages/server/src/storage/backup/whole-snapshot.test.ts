import { expect, test } from 'vitest'
import { MemoryDisk } from '../../../test/storage/memory-disk.ts'
import { log, open } from '../../../test/storage/store.ts'
import { dump, TxnMaker } from '../../../test/tree/txn-maker.ts'
import { readSnapshotAlone } from '../recovery/history-reader.ts'
import { openWholeSnapshot } from './whole-snapshot.ts'

const config = { dataDir: '/data', dataLogDir: '/data', treeDigestEnabled: true }

test('a downloaded snapshot includes the changes that were made while the snapshot was written', async () => {
  const disk = new MemoryDisk()
  const { store, tree, sessions } = await open(disk)
  const maker = new TxnMaker(tree)
  for (let i = 0; i < 9; i++) maker.create(`/n${i}`, Buffer.alloc(100_000, i))
  await log(store, maker.made)
  let hasBegun = false
  disk.onOperation = (kind, path) => {
    if (kind !== 'write' || !path.includes('aside.') || hasBegun) return
    hasBegun = true
    const from = maker.made.length
    maker.create('/new')
    maker.setData('/n0', Buffer.from('1'))
    void log(store, maker.made.slice(from))
  }
  const taken = await store.takeSnapshot(tree, sessions)
  const alone = await readSnapshotAlone(disk, taken.path)
  expect(alone.tree.get('/new')).toBeUndefined()
  const removed: string[] = []
  // In MemoryDisk, an open file can no longer be read once it is deleted.
  disk.remove = async path => void removed.push(path)
  const { file, zxid } = await openWholeSnapshot(disk, config, taken)
  const whole = await readSnapshotAlone(disk, file.path)
  expect([zxid, whole.lastZxid, whole.problems]).toEqual([maker.zxid, maker.zxid, []])
  expect(dump(whole.tree)).toBe(dump(tree))
  expect(removed).toEqual([file.path])
})
