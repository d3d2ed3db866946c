/** The tools read the txn logs of running servers. */
import { expect, test } from 'vitest'
import { MemoryDisk } from '../../../test/storage/memory-disk.ts'
import { DIRECTORY, log, open } from '../../../test/storage/store.ts'
import { TxnMaker } from '../../../test/tree/txn-maker.ts'
import { logRecords } from './log-records.ts'
import { readGrowingLog } from './txn-log-reader.ts'

const LOG = `${DIRECTORY}/log.1`

/** Returns a disk whose server logs two more txns after each of the first `busyReadsCount` reads. */
async function busyServer(busyReadsCount) {
  const disk = new MemoryDisk()
  const { store } = await open(disk, { preAllocBytes: 4 * 1024 * 1024 })
  const maker = new TxnMaker()
  const append = async () => {
    for (const name of ['a', 'b']) maker.create(`/${name}${maker.zxid}`, Buffer.from('data'))
    await log(store, maker.made.slice(-2))
  }
  await append()
  const starts = []
  const openCopying = async (path, mode) => {
    const file = await disk.open(path, mode)
    const read = file.read.bind(file)
    file.read = async (at, length) => {
      // A real disk returns copies, which later writes do not change.
      const bytes = Buffer.from(await read(at, length))
      if (starts.push(at) <= busyReadsCount) await append()
      return bytes
    }
    return file
  }
  return { disk: { open: openCopying }, maker, starts }
}

test('txns that a server appends while its log is being listed do not count as damage', async () => {
  const { disk, maker } = await busyServer(1)
  const kinds = []
  for await (const { kind } of logRecords(disk, LOG)) kinds.push(kind)
  expect(kinds).toEqual(maker.made.map(() => 'txn'))
})

test('the log of a busy server is read once, and yields every txn that it had at the start', async () => {
  const { disk, maker, starts } = await busyServer(100)
  const { zxid } = maker
  const end = await readGrowingLog(disk, LOG, 0, () => {})
  expect(end).toMatchObject({ lastZxid: zxid, torn: false })
  expect(starts.filter(at => at === 0)).toHaveLength(1)
})
