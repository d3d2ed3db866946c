import { expect, test } from 'vitest'
import { MemoryDisk } from '../../../test/storage/memory-disk.ts'
import { DIRECTORY, log, open } from '../../../test/storage/store.ts'
import { TxnMaker } from '../../../test/tree/txn-maker.ts'
import { logRecords } from './log-records.ts'

test('txns that a server appends while its log is being read do not count as damage', async () => {
  const disk = new MemoryDisk()
  const { store } = await open(disk, { preAllocBytes: 4 * 1024 * 1024 })
  const maker = new TxnMaker()
  maker.create('/first', Buffer.from('1'))
  await log(store, maker.made)
  const path = `${DIRECTORY}/log.1`
  const file = await disk.open(path, 'read')
  const read = file.read.bind(file)
  // A real disk returns copies, which later writes do not change.
  file.read = async (at, length) => Buffer.from(await read(at, length))
  const kinds = []
  for await (const { kind } of logRecords({ open: async () => file }, path)) {
    if (kinds.push(kind) > 1) continue
    for (const znode of ['/second', '/third']) maker.create(znode, Buffer.from('2'))
    await log(store, maker.made.slice(-2))
  }
  expect(kinds).toEqual(maker.made.map(() => 'txn'))
})
