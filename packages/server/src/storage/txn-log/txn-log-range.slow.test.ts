import fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import type { FileTxnSnapLog } from '../file-txn-snap-log.ts'
import { PersistenceError } from '../files/persistence-error.ts'
import { decodeTxn } from '../../core/tree/txn.ts'
import { encodeTxn, TxnMaker } from '../../../test/tree/txn-maker.ts'
import type { MadeTxn } from '../../../test/tree/txn-maker.ts'
import { MemoryDisk } from '../../../test/storage/memory-disk.ts'
import { DIRECTORY, fill, install, log, open } from '../../../test/storage/store.ts'

const EPOCH = 0x1_0000_0000

const withoutDigest = ({ header, txn }: MadeTxn): Buffer => encodeTxn({ header, txn })

async function read(store: FileTxnSnapLog, from: number, to: number): Promise<number[]> {
  const found: number[] = []
  await store.readTxns({ fromExclusive: from, toInclusive: to }, zxid => void found.push(zxid))
  return found
}

describe('appending', () => {
  test('appending an encoded txn writes the same bytes as appending a decoded one', async () => {
    const maker = new TxnMaker()
    fill(maker, 40)
    maker.create('/large', Buffer.alloc(300_000, 7))
    fill(maker, 5)
    const [one, other] = [new MemoryDisk(), new MemoryDisk()]
    const stores = [(await open(one)).store, (await open(other)).store]
    for (const made of maker.made) {
      stores[0].append(made.header, made.txn)
      stores[1].appendEncoded(made.header.zxid, withoutDigest(made))
    }
    for (const store of stores) await store.sync()
    expect(other.get(`${DIRECTORY}/log.1`).equals(one.get(`${DIRECTORY}/log.1`))).toBe(true)
  })

  test('the bytes of an appended txn are not overwritten by later appends', async () => {
    const maker = new TxnMaker()
    const { store } = await open(new MemoryDisk())
    const views: { readonly made: MadeTxn; readonly view: Buffer }[] = []
    for (let i = 0; i < 60; i++) {
      const from = maker.made.length
      fill(maker, 3)
      maker.create(`/n${i}`, Buffer.alloc(i % 20 === 7 ? 1_500_000 : 30_000, i))
      for (const made of maker.made.slice(from)) {
        if (i % 2 === 0) store.append(made.header, made.txn)
        else store.appendEncoded(made.header.zxid, withoutDigest(made))
        views.push({ made, view: store.lastTxn })
      }
      if (i % 4 === 3) await store.sync()
    }
    for (const { made, view } of views) expect(view.equals(withoutDigest(made))).toBe(true)
  })

  test('a log sync that is requested while another sync runs resolves only when all txns appended before the request are durable', async () => {
    const maker = new TxnMaker()
    const { store } = await open(new MemoryDisk())
    fill(maker, 9)
    const syncs: Promise<void>[] = []
    for (const { header, txn } of maker.made) {
      store.append(header, txn)
      const { zxid } = header
      syncs.push(store.sync().then(() => expect(store.syncedZxid).toBeGreaterThanOrEqual(zxid)))
    }
    await Promise.all(syncs)
    expect(store.syncedZxid).toBe(9)
  })
})

describe('reading txns back', () => {
  /**
   * Writes the zxids 1 to 30 to three log files, and takes a snapshot after each of the first two.
   * Then appends five more txns, which are still only in memory.
   */
  async function three(
    disk = new MemoryDisk(),
  ): Promise<{ store: FileTxnSnapLog; maker: TxnMaker }> {
    const { store, tree, sessions } = await open(disk)
    const maker = new TxnMaker(tree)
    for (let i = 0; i < 3; i++) {
      const from = maker.made.length
      fill(maker, 10)
      await log(store, maker.made.slice(from))
      if (i < 2) await store.takeSnapshot(tree, sessions)
    }
    fill(maker, 5)
    for (const made of maker.made.slice(30)) store.appendEncoded(made.header.zxid, encodeTxn(made))
    return { store, maker }
  }

  test('reading any range of txns from the log returns exactly the bytes that were appended', async () => {
    const { store, maker } = await three()
    const all = maker.made.map(made => ({ zxid: made.header.zxid, bytes: encodeTxn(made) }))
    for (let from = 0; from <= 35; from += 5) {
      for (let to = from; to <= 35; to += 7) {
        const found: { zxid: number; bytes: Buffer }[] = []
        await store.readTxns({ fromExclusive: from, toInclusive: to }, (zxid, bytes) => {
          found.push({ zxid, bytes: Buffer.from(bytes) })
        })
        expect(found).toEqual(all.filter(({ zxid }) => zxid > from && zxid <= to))
      }
    }
  })

  test('the log reader waits for the receiver after each txn, while appends continue', async () => {
    const { store, maker } = await three()
    let [under, count] = [0, 0]
    await store.readTxns({ fromExclusive: 3, toInclusive: 33 }, async zxid => {
      expect(++under).toBe(1)
      fill(maker, 1)
      await log(store, maker.made.slice(-1))
      expect(zxid).toBe(4 + count++)
      under--
    })
    expect([count, store.syncedZxid]).toEqual([30, 65])
    expect(await read(store, 62, 65)).toEqual([63, 64, 65])
  })

  test('the log can be read back as far as the snapshot that was loaded at startup', async () => {
    const disk = new MemoryDisk()
    const { store, maker } = await three(disk)
    await store.sync()
    const again = await open(disk)
    expect(await read(again.store, 20, 35)).toHaveLength(15)
    await expect(read(again.store, 19, 35)).rejects.toThrow(PersistenceError)
    expect([again.store.logBytesSince(19), again.store.logBytesSince(35)]).toEqual([undefined, 0])
    fill(maker, 3)
    await log(again.store, maker.made.slice(-3))
    expect(await read(again.store, 33, 38)).toEqual([34, 35, 36, 37, 38])
  })

  test('txns in purged log files can no longer be read', async () => {
    const { store } = await three()
    await store.purge(1)
    expect(await read(store, 25, 35)).toHaveLength(10)
    await expect(read(store, 9, 35)).rejects.toThrow(/does not have all txns/)
  })

  test('reading a range of txns fails if a record is lost or the receiver fails', async () => {
    const disk = new MemoryDisk()
    const { store } = await three(disk)
    await store.sync()
    disk.get(`${DIRECTORY}/log.b`).fill(0, 200, 300)
    await expect(read(store, 3, 35)).rejects.toThrow(/log\.b, offset .*can no longer be read/)
    const taking = store.readTxns({ fromExclusive: 21, toInclusive: 35 }, () =>
      Promise.reject(new Error('the learner is gone')),
    )
    await expect(taking).rejects.toThrow('the learner is gone')
    await expect(read(store, 30, 40)).rejects.toThrow(/does not have all txns/)
  })

  test('the log reader starts close to the requested zxid, even in a large file', async () => {
    const disk = new MemoryDisk()
    const { store } = await open(disk)
    const maker = new TxnMaker()
    for (let i = 0; i < 100; i++) {
      maker.create(`/n${i}`, Buffer.alloc(50_000, i))
      await log(store, maker.made.slice(-1))
    }
    const { length } = disk.get(`${DIRECTORY}/log.1`)
    for (const from of [5, 50, 95]) {
      const bytes = store.logBytesSince(from) ?? 0
      expect(bytes).toBeGreaterThanOrEqual((100 - from) * 50_000)
      expect(bytes).toBeLessThan((100 - from) * 50_000 + 400_000)
      expect(await read(store, from, 100)).toHaveLength(100 - from)
    }
    const again = (await open(disk)).store
    expect(again.logBytesSince(95)).toBeLessThan(length / 5)
    expect(again.newestSnapshotBytes).toBe(478)
  })
})

describe('locating a zxid', () => {
  async function epochs(disk = new MemoryDisk()): Promise<FileTxnSnapLog> {
    const { store } = await open(disk)
    const maker = new TxnMaker()
    for (const zxid of [0, 2 * EPOCH, 5 * EPOCH]) {
      maker.zxid = zxid
      const from = maker.made.length
      fill(maker, 4)
      await log(store, maker.made.slice(from))
      store.roll()
    }
    return store
  }

  test('locate() reports whether the log has a zxid, and which zxids come before and after it', async () => {
    const store = await epochs()
    const shown = async (zxid: number): Promise<unknown> => {
      const { known, floorZxid, nextZxid } = (await store.locate(zxid)) ?? {}
      return [known, floorZxid, nextZxid]
    }
    expect(await shown(0)).toEqual([true, 0, 1])
    expect(await shown(3)).toEqual([true, 3, 4])
    expect(await shown(4)).toEqual([true, 4, 2 * EPOCH + 1])
    expect(await shown(7)).toEqual([false, 4, 2 * EPOCH + 1])
    expect(await shown(2 * EPOCH)).toEqual([false, 4, 2 * EPOCH + 1])
    expect(await shown(4 * EPOCH + 9)).toEqual([false, 2 * EPOCH + 4, 5 * EPOCH + 1])
    expect(await shown(5 * EPOCH + 4)).toEqual([true, 5 * EPOCH + 4, undefined])
    expect(await shown(9 * EPOCH)).toEqual([false, 5 * EPOCH + 4, undefined])
  })

  test('locate() finds no zxid that is older than the snapshot that was loaded at startup', async () => {
    const disk = new MemoryDisk()
    await install(await epochs(disk), { tree: new TxnMaker().tree }, 3 * EPOCH + 2)
    const { store } = await open(disk)
    expect(await store.locate(3 * EPOCH + 1)).toBeUndefined()
    const maker = new TxnMaker()
    maker.zxid = 3 * EPOCH + 2
    fill(maker, 1)
    await log(store, maker.made)
    const place = { known: true, floorZxid: 3 * EPOCH + 2, nextZxid: 3 * EPOCH + 3 }
    expect(await store.locate(3 * EPOCH + 2)).toEqual(place)
  })
})

test('recovery passes each replayed txn to onReplayed with the same bytes that were appended', async () => {
  const disk = new MemoryDisk()
  const maker = new TxnMaker()
  fill(maker, 25)
  await log((await open(disk)).store, maker.made)
  const found: Buffer[] = []
  await open(disk, { onReplayed: (_, bytes) => void found.push(bytes) })
  expect(found).toEqual(maker.made.map(encodeTxn))
  expect(decodeTxn(found[3] ?? Buffer.alloc(0)).header.zxid).toBe(4)
})

describe('an empty directory of a member of an ensemble', () => {
  const rules = { mayStayBlank: true }

  test('the empty data directory of an ensemble member stays empty across restarts', async () => {
    const disk = new MemoryDisk()
    for (let i = 0; i < 3; i++) {
      const { blank, initialize, snapshotPath, store, lastZxid } = await open(disk, rules)
      expect([blank, initialize, snapshotPath, store.blank]).toEqual([true, false, undefined, true])
      expect([lastZxid, disk.files.size]).toEqual([0, 0])
    }
  })

  test('an empty data directory counts as a valid history once initialize() is called', async () => {
    const disk = new MemoryDisk()
    const { store } = await open(disk, rules)
    await Promise.all([store.initialize(), store.initialize()])
    await store.initialize()
    expect(store.blank).toBe(false)
    const again = await open(disk, rules)
    expect([again.blank, again.snapshotPath]).toEqual([false, `${DIRECTORY}/snapshot.0`])
  })

  test('an empty data directory gets an empty snapshot when the first txn is logged', async () => {
    const disk = new MemoryDisk()
    const { store, tree } = await open(disk, rules)
    const maker = new TxnMaker(tree)
    fill(maker, 3)
    await log(store, maker.made)
    const { lastZxid, replayedCount } = await open(disk)
    expect([lastZxid, replayedCount]).toEqual([3, 3])
  })

  test.each(['/data', '/logs'])(
    'an empty data directory counts as a valid history if %s contains the file "initialize"',
    async directory => {
      const disk = new MemoryDisk()
      disk.files.set(`${directory}/initialize`, Buffer.alloc(0))
      const options = { ...rules, dataLogDir: '/logs' }
      const { blank, initialize, store } = await open(disk, options)
      expect([blank, initialize, store.blank]).toEqual([true, true, false])
      const paths = [...disk.files.keys()].filter(path => !path.endsWith('/logsApart'))
      expect(paths).toEqual([`${DIRECTORY}/snapshot.0`])
    },
  )

  test('if the file "initialize" is added to a directory with data, the data is kept and the file is deleted', async () => {
    const disk = new MemoryDisk()
    await open(disk)
    disk.files.set('/data/initialize', Buffer.alloc(0))
    const { blank, initialize } = await open(disk, rules)
    expect([blank, initialize, disk.files.has('/data/initialize')]).toEqual([false, true, false])
  })
})

test('a txn log can be truncated at any of its zxids, and new txns can be appended afterwards', async () => {
  await fc.assert(
    fc.asyncProperty(
      fc.array(fc.tuple(fc.nat(3), fc.nat(100)), { minLength: 1, maxLength: 25 }),
      async steps => {
        const disk = new MemoryDisk()
        let { store } = await open(disk, { txnLogSizeLimitBytes: 400, preAllocBytes: 512 })
        let expected: number[] = []
        let epoch = 1
        for (const [kind, amount] of steps) {
          if (kind < 2) {
            const maker = new TxnMaker()
            const last = expected.at(-1) ?? 0
            maker.zxid = Math.max(epoch * EPOCH, last)
            fill(maker, 1 + (amount % 9))
            await log(store, maker.made)
            expected.push(...maker.made.map(({ header }) => header.zxid))
          } else if (kind === 2 && expected.length > 0) {
            const at = amount % expected.length
            await store.truncate(expected[at] ?? 0)
            expected = expected.slice(0, at + 1)
            epoch++
          } else {
            await store.close()
            store = (await open(disk, { txnLogSizeLimitBytes: 400, preAllocBytes: 512 })).store
          }
          expect(await read(store, 0, expected.at(-1) ?? 0)).toEqual(expected)
        }
      },
    ),
  )
})
