import { OpCode } from '@baton/jute'
import { DiskError } from '@baton/runtime'
import { describe, expect, test } from 'vitest'
import { adler32, ADLER32_START } from '../files/adler32.ts'
import { FullDisk } from '../files/full-disk.ts'
import { writeSnapshot } from '../snapshots/file-snap.ts'
import { PersistenceError } from '../files/persistence-error.ts'
import { DataTree } from '../../core/tree/data-tree.ts'
import { bytes, dump, TxnMaker } from '../../../test/tree/txn-maker.ts'
import { MemoryDisk } from '../../../test/storage/memory-disk.ts'
import { DIRECTORY, fill, log, open, RecordingLogger } from '../../../test/storage/store.ts'

const LOG = `${DIRECTORY}/log.1`

async function made(count: number): Promise<{ disk: MemoryDisk; maker: TxnMaker }> {
  const disk = new MemoryDisk()
  const { store, tree } = await open(disk)
  const maker = new TxnMaker(tree)
  fill(maker, count)
  await log(store, maker.made)
  return { disk, maker }
}

/** Returns the end offset of each record, according to its length field. */
function recordEnds(file: Buffer): number[] {
  const ends: number[] = []
  for (let at = 16; at + 12 <= file.length;) {
    const length = file.readInt32BE(at + 8)
    if (length === 0) break
    at += 12 + length + 1
    ends.push(at)
  }
  return ends
}

describe('group commit', () => {
  test('txns that are appended while the log is being synced are all written by the next sync', async () => {
    const disk = new MemoryDisk()
    const { store } = await open(disk)
    const maker = new TxnMaker()
    fill(maker, 30)
    const [first, second] = [maker.made.slice(0, 10), maker.made.slice(10)]
    for (const { header, txn } of first) store.append(header, txn)
    const syncing = store.sync()
    for (const { header, txn } of second) store.append(header, txn)
    await syncing
    expect([store.syncedZxid, store.appendedZxid]).toEqual([10, 30])
    expect(store.unsyncedBytes).toBeGreaterThan(0)
    const before = disk.syncCount
    await store.sync()
    expect([store.syncedZxid, disk.syncCount - before, store.unsyncedBytes]).toEqual([30, 1, 0])
    await store.sync()
    expect(disk.syncCount - before).toBe(1)
  })

  test('a batch of several megabytes of txns is written in parts and read back completely', async () => {
    const disk = new MemoryDisk()
    const { store } = await open(disk)
    const maker = new TxnMaker()
    for (let i = 0; i < 5; i++) maker.create(`/big${i}`, Buffer.alloc(700_000, i))
    const before = disk.syncCount
    await log(store, maker.made)
    expect(disk.syncCount - before).toBe(3)
    expect(dump((await open(disk)).tree)).toBe(dump(maker.tree))
  })

  test('the log accepts no more txns after a failed sync', async () => {
    const disk = new MemoryDisk()
    const { store } = await open(disk)
    const maker = new TxnMaker()
    fill(maker, 2)
    const [first, second] = maker.made
    if (first === undefined || second === undefined) throw new Error('two txns were made')
    store.append(first.header, first.txn)
    disk.onOperation = kind => {
      if (kind === 'sync') throw new DiskError('EIO', LOG)
    }
    await expect(store.sync()).rejects.toThrow(PersistenceError)
    disk.onOperation = () => {}
    expect(() => store.append(second.header, second.txn)).toThrow(/EIO/)
    await expect(store.sync()).rejects.toThrow(/nothing more is acknowledged/)
    expect(store.syncedZxid).toBe(0)
  })
})

describe('files', () => {
  test('preallocation extends the file in steps, ahead of the writes', async () => {
    const disk = new MemoryDisk()
    const { store } = await open(disk, { preAllocBytes: 8192 })
    const maker = new TxnMaker()
    fill(maker, 10)
    await log(store, maker.made)
    expect(disk.get(LOG).length).toBe(16 + 8192)
    maker.create('/large', Buffer.alloc(6000))
    await log(store, maker.made.slice(10))
    expect(disk.get(LOG).length).toBe(16 + 2 * 8192)
    expect(dump((await open(disk)).tree)).toBe(dump(maker.tree))
    expect(disk.get(LOG).at(-1)).toBe(0x42)
  })

  test('single txns go into space that was written before, and the zeros for that do not enlarge the file', async () => {
    const disk = new MemoryDisk()
    const { store } = await open(disk, { preAllocBytes: 50_000 })
    const maker = new TxnMaker()
    for (let i = 0; i < 40; i++) maker.create(`/small${i}`, Buffer.alloc(1000, 1))
    const growingEnds = [0]
    disk.onOperation = (kind, path, end) => {
      if (kind === 'write' && path === LOG && end > growingEnds.at(-1)) growingEnds.push(end)
    }
    for (const made of maker.made) await log(store, [made])
    expect(growingEnds).toEqual([0, 16, 16 + 32 * 1024, 16 + 50_000])
    expect(dump((await open(disk)).tree)).toBe(dump(maker.tree))
  })

  test('a preallocation that finds the disk full is repeated when there is space again', async () => {
    const disk = new MemoryDisk()
    const clock = { now: () => 0, after: (_, run) => (setImmediate(run), () => {}) }
    const fullDisk = new FullDisk({ clock, logger: new RecordingLogger() })
    const { store } = await open(disk, { preAllocBytes: 100_000, fullDisk })
    const maker = new TxnMaker()
    fill(maker, 1)
    disk.onOperation = kind => {
      if (kind !== 'truncate') return
      disk.onOperation = () => {}
      throw new DiskError('ENOSPC', LOG)
    }
    await log(store, maker.made)
    expect(disk.get(LOG).length).toBe(16 + 100_000)
  })

  test('closing the log releases the preallocated space', async () => {
    const disk = new MemoryDisk()
    const { store } = await open(disk, { preAllocBytes: 8192 })
    const maker = new TxnMaker()
    fill(maker, 10)
    await log(store, maker.made)
    await store.close()
    expect(disk.get(LOG).at(-1)).toBe(0x42)
    expect(dump((await open(disk)).tree)).toBe(dump(maker.tree))
  })

  test('a new file is started when the current one exceeds its size limit', async () => {
    const disk = new MemoryDisk()
    const { store } = await open(disk, { txnLogSizeLimitBytes: 1000 })
    const maker = new TxnMaker()
    fill(maker, 60)
    await log(store, maker.made)
    expect([...disk.files.keys()].filter(path => path.includes('/log.')).length).toBeGreaterThan(3)
    expect(dump((await open(disk)).tree)).toBe(dump(maker.tree))
  })
})

/** `npm test` cuts at every 37th byte, `npm run test:full` at every one. */
const STEP = import.meta.env.MODE === 'full' ? 1 : 37

describe('a crash at any byte', () => {
  test.each(['is cut off', 'is filled with zeros'])(
    'after a crash at any byte of the log, all earlier complete records are kept and appending continues (the rest of the file %s)',
    async shape => {
      const { disk, maker } = await made(205)
      const snapshots = await snapshotsOf(maker, 10)
      const file = Buffer.from(disk.get(LOG))
      const ends = recordEnds(file)
      expect(ends.length).toBe(maker.made.length)
      let [whole, inside, triedInside] = [0, 0, -1]
      let count = 0
      for (let cut = 16; cut <= file.length; cut += STEP) {
        count++
        while (cut >= (ends[whole] ?? Infinity)) whole++
        const start = ends[whole - 1] ?? 16
        if (cut !== start) inside++
        const torn = Buffer.alloc(shape === 'is cut off' ? cut : file.length)
        file.copy(torn, 0, 0, cut)
        disk.files.clear()
        disk.files.set(LOG, torn)
        // At record boundaries, replay the whole log. Elsewhere use a nearby snapshot, to save
        // time.
        const near = cut === start ? 0 : whole - (whole % 10)
        disk.files.set(
          `${DIRECTORY}/snapshot.${near.toString(16)}`,
          snapshots[near / 10] ?? bytes(''),
        )
        const { store, tree, lastZxid } = await open(disk)
        if (lastZxid !== whole) expect.fail(`zxid ${lastZxid} and not ${whole} after ${cut} bytes`)
        const digest = maker.made[whole - 1]?.digest
        if (digest !== undefined && tree.digest.toBigInt() !== digest) {
          expect.fail(`the tree after ${cut} bytes is not the one of zxid ${whole}`)
        }
        // Append and reopen at each record boundary, and once inside each record.
        const isInside = cut > start + (whole % 50) && triedInside !== whole
        if (isInside) triedInside = whole
        if (cut === start || isInside) await mustGoOn(disk, store, lastZxid)
      }
      expect(file.length).toBeGreaterThan(4_000)
      expect(inside).toBeGreaterThan(count / 2)
    },
    240_000,
  )

  /** Returns a snapshot for every `step` txns of `maker`. */
  async function snapshotsOf(maker: TxnMaker, step: number): Promise<Buffer[]> {
    const disk = new MemoryDisk()
    const tree = new DataTree()
    const snapshots = [disk.get((await writeSnapshot(disk, DIRECTORY, tree, new Map())).path)]
    for (const { header, txn } of maker.made) {
      tree.processTxn(header, txn)
      if (header.zxid % step !== 0) continue
      snapshots.push(disk.get((await writeSnapshot(disk, DIRECTORY, tree, new Map())).path))
    }
    return snapshots
  }

  async function mustGoOn(
    disk: MemoryDisk,
    store: Awaited<ReturnType<typeof open>>['store'],
    lastZxid: number,
  ): Promise<void> {
    const zxid = lastZxid + 1
    const type = OpCode.createSession
    const header = { clientId: 99n, cxid: 1, zxid, time: 5, type }
    store.append(header, { type, body: { timeOut: 77 } })
    await store.sync()
    const again = await open(disk)
    if (again.lastZxid !== zxid || again.sessions.get(99n) !== 77) {
      expect.fail(`a txn written after zxid ${lastZxid} was not found again`)
    }
  }

  test('any garbage after the last record is cut off with a warning', async () => {
    const { disk, maker } = await made(5)
    const file = disk.get(LOG)
    const last = file.subarray(recordEnds(file).at(-2))
    for (const junk of [bytes('junk'), Buffer.alloc(5000, 0xee), last.subarray(0, -1)]) {
      disk.files.set(LOG, Buffer.concat([file, junk, Buffer.alloc(3000)]))
      const logger = new RecordingLogger()
      const { tree } = await open(disk, {}, logger)
      expect(dump(tree)).toBe(dump(maker.tree))
      expect(logger.lines).toEqual(['removed an incomplete record from the end of the txn log'])
      expect(disk.get(LOG).length).toBe(file.length)
    }
  })

  test('a last batch of txns whose first pages never reached the disk is cut off as an interrupted write', async () => {
    const { disk, maker } = await made(60)
    const file = disk.get(LOG)
    const [from, to] = [1024, 2048]
    const intact = recordEnds(file).filter(end => end <= from).length
    file.fill(0, from, to)
    const { lastZxid } = await open(disk)
    expect(lastZxid).toBe(intact)
    expect(lastZxid).toBeLessThan(maker.zxid)
  })
})

describe('damage to acknowledged txns', () => {
  test('a log with a flipped bit before valid records is refused, and the error names the file and offset', async () => {
    const { disk } = await made(40)
    const clean = Buffer.from(disk.get(LOG))
    const ends = recordEnds(clean)
    for (const [i, end] of ends.slice(0, -2).entries()) {
      const start = i === 0 ? 16 : (ends[i - 1] ?? 0)
      const damaged = Buffer.from(clean)
      const at = start + ((i * 7) % (end - start))
      damaged[at] = (damaged[at] ?? 0) ^ 0x10
      disk.files.set(LOG, damaged)
      await expect(open(disk), `bit at ${at}`).rejects.toThrow(
        `${LOG}, offset ${start}: a bad record`,
      )
    }
  })

  test('a log with a record that was overwritten with zeros is refused', async () => {
    const { disk } = await made(20)
    const ends = recordEnds(disk.get(LOG))
    // Stay within one sector, since a whole sector of zeros would look like a torn tail.
    expect(ends[3]).toBeLessThan(512)
    disk.get(LOG).fill(0, ends[2], ends[3])
    await expect(open(disk)).rejects.toThrow(`offset ${ends[2]}: a bad record`)
  })

  test('a run of zeros counts as damage, not as an interrupted write, if valid records follow far after it', async () => {
    const { disk } = await made(5)
    const file = disk.get(LOG)
    const last = file.subarray(recordEnds(file).at(-2))
    disk.files.set(LOG, Buffer.concat([file, Buffer.alloc(5 * 1024 * 1024), last]))
    await expect(open(disk)).rejects.toThrow(/whole records follow at offset 52/)
  })

  test('recovery fails if a log file between two others is missing', async () => {
    const disk = new MemoryDisk()
    const { store } = await open(disk, { txnLogSizeLimitBytes: 500 })
    const maker = new TxnMaker()
    fill(maker, 40)
    await log(store, maker.made)
    const logs = [...disk.files.keys()].filter(path => path.includes('/log.'))
    logs.sort((a, b) => a.length - b.length || (a < b ? -1 : 1))
    disk.files.delete(logs[1] ?? '')
    await expect(open(disk)).rejects.toThrow(/txns in between are missing/)
  })

  test('a txn of an unknown type is refused, though its checksum is right', async () => {
    const { disk } = await made(1)
    const file = disk.get(LOG)
    file.writeInt32BE(55, 16 + 12 + 28)
    file.writeUInt32BE(adler32(ADLER32_START, file, 28, file.length - 1), 20)
    await expect(open(disk)).rejects.toThrow(/written by a newer version/)
  })

  test('a file that is not a txn log is refused and left unchanged', async () => {
    const { disk } = await made(3)
    disk.files.set(`${DIRECTORY}/log.4`, bytes('something of yours'))
    await expect(open(disk)).rejects.toThrow(/not a ZooKeeper txn log/)
    expect(disk.get(`${DIRECTORY}/log.4`).toString()).toBe('something of yours')
  })
})

describe('a last log file without a complete record', () => {
  const header = Buffer.from('5a4b4c47000000020000000000000000', 'hex')
  test.each([
    ['no bytes', Buffer.alloc(0)],
    ['half a header', header.subarray(0, 3)],
    ['only a header', header],
    ['a header and zeros', Buffer.concat([header, Buffer.alloc(9000)])],
    ['nothing but zeros', Buffer.alloc(70_000)],
    [
      'a partly written first record',
      Buffer.concat([header, Buffer.from('00000000aabbccdd000000', 'hex')]),
    ],
  ])(
    'a last log file with %s is deleted at recovery, and its name is used again',
    async (_, content) => {
      const { disk } = await made(6)
      disk.files.set(`${DIRECTORY}/log.7`, content)
      const { store, tree, lastZxid } = await open(disk)
      expect(lastZxid).toBe(6)
      const next = new TxnMaker(tree)
      next.create('/next')
      await log(store, next.made)
      expect(disk.get(`${DIRECTORY}/log.7`).length).toBeGreaterThan(60)
      const again = await open(disk)
      expect(again.lastZxid).toBe(7)
      expect(dump(again.tree)).toBe(dump(tree))
    },
  )
})

test('if a Java server logged two txns with the same zxid, only the first is replayed', async () => {
  const { disk, maker } = await made(9)
  const records = disk.get(LOG)
  const ends = recordEnds(records)
  const fifth = records.subarray(ends[3], ends[4])
  const doubled = [records.subarray(0, ends[4]), fifth, records.subarray(ends[4])]
  disk.files.set(LOG, Buffer.concat(doubled))
  const given: number[] = []
  const { store, tree } = await open(disk, { onReplayed: zxid => void given.push(zxid) })
  expect(dump(tree)).toBe(dump(maker.tree))
  expect(given).toEqual([1, 2, 3, 4, 5, 6, 7, 8, 9])
  const range = { fromExclusive: 3, toInclusive: 7 }
  const sent: number[] = []
  await store.readTxns(range, zxid => void sent.push(zxid))
  expect(sent).toEqual([4, 5, 6, 7])
})
