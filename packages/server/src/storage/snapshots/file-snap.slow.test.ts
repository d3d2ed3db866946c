import { gzipSync } from 'node:zlib'
import fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { PersistenceError } from '../files/persistence-error.ts'
import { bytes, dump, encodeTxn, TxnMaker } from '../../../test/tree/txn-maker.ts'
import { MemoryDisk } from '../../../test/storage/memory-disk.ts'
import {
  decodeSnapshot,
  DIRECTORY,
  fill,
  log,
  open,
  RecordingLogger,
} from '../../../test/storage/store.ts'

const acls = ['one', 'two', 'three'].map(id => [
  { perms: 31, id: { scheme: 'digest', id: `${id}:hash` } },
])

describe('a new data directory', () => {
  test('a new data directory gets an empty snapshot of the same size as the one that ZooKeeper writes', async () => {
    const disk = new MemoryDisk()
    const { snapshotPath = '', lastZxid, tree } = await open(disk)
    expect([snapshotPath, lastZxid, tree.nodeCount]).toEqual([`${DIRECTORY}/snapshot.0`, 0, 5])
    expect(disk.get(snapshotPath).length).toBe(478)
  })

  test('opening a new data directory that is not writable reports the disk error', async () => {
    const disk = new MemoryDisk()
    disk.onOperation = () => {
      throw new Error('EROFS')
    }
    await expect(open(disk)).rejects.toThrow('EROFS')
  })
})

test('a snapshot and the log after it restore the tree, the sessions and the digest', async () => {
  const disk = new MemoryDisk()
  const { store, tree, sessions } = await open(disk)
  const maker = new TxnMaker(tree)
  for (const [i, acl] of acls.entries()) maker.create(`/${'x'.repeat(i + 1)}`, null, { acl })
  fill(maker, 50)
  sessions.set(3n, 4000)
  await log(store, maker.made)
  const info = await store.takeSnapshot(tree, sessions)
  expect(info).toMatchObject({ path: `${DIRECTORY}/snapshot.35`, zxid: 53 })
  const since = maker.made.length
  maker.createSession(9n)
  fill(maker, 39)
  await log(store, maker.made.slice(since))
  const logger = new RecordingLogger()
  const again = await open(disk, {}, logger)
  expect([again.replayedCount, again.lastZxid, again.snapshotPath]).toEqual([40, 93, info.path])
  expect(dump(again.tree)).toBe(dump(tree))
  expect(again.tree.digest.toBigInt()).toBe(tree.digest.toBigInt())
  expect(again.tree.approximateDataSizeBytes).toBe(tree.approximateDataSizeBytes)
  expect(again.sessions.get(9n)).toBe(10_000)
  expect(again.tree.ephemeralsCount).toBe(tree.ephemeralsCount)
  expect(logger.lines).toEqual([])
})

describe('a fuzzy snapshot', () => {
  test('a fuzzy snapshot and the replayed log give the correct tree, whatever txns were applied while it was written', async () => {
    const seen = { duringWalk: 0, runs: 0 }
    await fc.assert(
      fc.asyncProperty(fc.infiniteStream(fc.nat()), async choices => {
        const sample = (below: number): number => Number(choices.next().value) % below
        const disk = new MemoryDisk()
        const { store, tree, sessions } = await open(disk)
        const maker = new TxnMaker(tree)
        // The tree spans several chunks, so that writing it really pauses.
        for (let i = 0; i < 24; i++) maker.create(`/n${i}`, Buffer.alloc(50_000, i))
        await log(store, maker.made)
        let logged = maker.made.length
        let walking = false
        disk.onOperation = (kind, path) => {
          if (kind !== 'write' || !path.includes('aside.')) return
          walking = true
        }
        const taking = store.takeSnapshot(tree, sessions)
        let done = false
        void taking.finally(() => (done = true))
        for (let i = 0; i < 400 && !done; i++) {
          await Promise.resolve()
          if (!walking) continue
          walking = false
          for (let j = 0; j < 12; j++) change(maker, sample)
          for (const made of maker.made.slice(logged)) {
            store.appendEncoded(made.header.zxid, encodeTxn(made))
          }
          seen.duringWalk += maker.made.length - logged
          logged = maker.made.length
        }
        await taking
        await store.sync()
        const logger = new RecordingLogger()
        const again = await open(disk, {}, logger)
        expect(logger.lines).toEqual([])
        expect(dump(again.tree)).toBe(dump(tree))
        expect(again.tree.digest.toBigInt()).toBe(tree.digest.toBigInt())
        expect(again.tree.aclCache.rows().length).toBe(tree.aclCache.rows().length)
        seen.runs++
      }),
      { numRuns: 10 },
    )
    expect(seen.duringWalk / seen.runs).toBeGreaterThan(30)
  })

  function change(maker: TxnMaker, sample: (below: number) => number): void {
    const path = `/n${sample(30)}`
    const acl = acls[sample(3)] ?? []
    const node = maker.tree.get(path)
    const choice = sample(12)
    if (node === undefined) maker.create(path, Buffer.alloc(20_000, sample(200)), { acl })
    else if (choice < 4) maker.setAcl(path, acl)
    else if (choice < 7) maker.create(`${path}/c${maker.zxid}`, bytes('c'), { acl, session: 4n })
    else if (choice < 8) maker.closeSession(4n)
    else if (node.childCount === 0) maker.delete(path)
    else maker.setData(path, Buffer.alloc(50_000, sample(200)))
  }
})

describe('damaged snapshots', () => {
  test('if the newest snapshot is damaged, recovery uses an older snapshot and replays the log from there', async () => {
    const disk = new MemoryDisk()
    const { store, tree, sessions } = await open(disk)
    const maker = new TxnMaker(tree)
    fill(maker, 20)
    await log(store, maker.made)
    const { path } = await store.takeSnapshot(tree, sessions)
    const file = disk.get(path)
    file[100] = (file[100] ?? 0) ^ 1
    const logger = new RecordingLogger()
    const again = await open(disk, {}, logger)
    expect(again.snapshotPath).toBe(`${DIRECTORY}/snapshot.0`)
    expect(dump(again.tree)).toBe(dump(tree))
    expect(logger.lines).toEqual(['a snapshot cannot be loaded and is skipped'])
  })

  test('the start is refused if no snapshot is valid or the log does not reach back to one', async () => {
    const disk = new MemoryDisk()
    const { store, tree, sessions } = await open(disk)
    const maker = new TxnMaker(tree)
    fill(maker, 20)
    await log(store, maker.made)
    const { path } = await store.takeSnapshot(tree, sessions)
    maker.create('/later')
    await log(store, maker.made.slice(20))
    disk.files.delete(`${DIRECTORY}/log.1`)
    disk.files.set(path, bytes(''))
    await expect(open(disk)).rejects.toThrow(/begins with zxid 0x15.*ends with 0x0/)
    disk.files.delete(`${DIRECTORY}/snapshot.0`)
    await expect(open(disk)).rejects.toThrow(/none of 1 snapshots can be loaded/)
  })

  test('a log without a snapshot is refused unless snapshot.trust.empty is set', async () => {
    const disk = new MemoryDisk()
    const { store, tree } = await open(disk)
    const maker = new TxnMaker(tree)
    fill(maker, 9)
    await log(store, maker.made)
    disk.files.delete(`${DIRECTORY}/snapshot.0`)
    await expect(open(disk)).rejects.toThrow(/snapshot.trust.empty=true/)
    const trusted = await open(disk, { trustEmptySnapshot: true })
    expect(dump(trusted.tree)).toBe(dump(tree))
    expect(trusted.snapshotPath).toBe(`${DIRECTORY}/snapshot.9`)
  })

  test('arbitrary bytes either load as a snapshot or cause a clear error', async () => {
    const disk = new MemoryDisk()
    const { store, tree, sessions } = await open(disk)
    const maker = new TxnMaker(tree)
    fill(maker, 20)
    await log(store, maker.made)
    const whole = disk.get((await store.takeSnapshot(tree, new Map([[1n, 5]]))).path)
    expect(dump(decodeSnapshot(whole).tree)).toBe(dump(tree))
    expect(sessions.size).toBe(0)
    // Older formats have fewer trailers, so a file may validly end after the first seal.
    const olderEnds = [whole.length - 54, whole.length - 21]
    fc.assert(
      fc.property(fc.nat(), fc.uint8Array({ minLength: 1, maxLength: 8 }), (at, junk) => {
        const damaged = Buffer.from(whole)
        damaged.set(junk, at % (damaged.length - junk.length))
        if (!damaged.equals(whole)) expect(() => decodeSnapshot(damaged)).toThrow(Error)
        const cut = at % whole.length
        if (olderEnds.includes(cut)) return
        expect(() => decodeSnapshot(whole.subarray(0, cut))).toThrowError()
        expect(() => decodeSnapshot(Buffer.from(junk))).toThrowError()
      }),
    )
  })

  test.each([
    ['a truncated gzip stream', gzipSync(Buffer.alloc(500, 1)).subarray(0, -9)],
    ['a gzip stream that contains no snapshot', gzipSync(bytes('hello'))],
    ['a snappy header without data', Buffer.from('82534e41505059000000000100000001', 'hex')],
    ['a truncated snappy stream', Buffer.from('82534e415050590000000001000000010000ffff', 'hex')],
    [
      'a snappy header followed by invalid data',
      Buffer.from('82534e4150505900000000010000000100000002ffff', 'hex'),
    ],
  ])('a damaged snapshot is refused with a clear message: %s', async (_, content) => {
    const disk = new MemoryDisk()
    disk.files.set(`${DIRECTORY}/snapshot.0`, content)
    await expect(open(disk)).rejects.toThrow(PersistenceError)
    await expect(open(disk)).rejects.toThrow(/not a whole snapshot/)
  })
})

test('without `digest.enabled`, a snapshot has no digest, because ZooKeeper would not read it', async () => {
  const sizes: number[] = []
  for (const digestEnabled of [true, false]) {
    const disk = new MemoryDisk()
    const { snapshotPath = '' } = await open(disk, { digestEnabled })
    sizes.push(disk.get(snapshotPath).length)
    expect((await open(disk, { digestEnabled: true })).tree.nodeCount).toBe(5)
  }
  // The digest adds 20 bytes (zxid, version, value), and its checksum trailer adds 13.
  expect(sizes).toEqual([478, 478 - 20 - 13])
})

const LARGE_SNAPSHOTS = [
  ['none', 'snapshot.8'],
  ['gz', 'snapshot.8.gz'],
  ['snappy', 'snapshot.8.snappy'],
] as const

test.each(import.meta.env.MODE === 'full' ? LARGE_SNAPSHOTS : LARGE_SNAPSHOTS.slice(0, 1))(
  'a snapshot (compression: %s) is written and read in chunks, so its size is not limited',
  async (snapshotCompression, name) => {
    const disk = new MemoryDisk()
    const { store, tree, sessions } = await open(disk, { snapshotCompression })
    const maker = new TxnMaker(tree)
    for (let i = 0; i < 8; i++) maker.create(`/n${i}`, Buffer.alloc(1_000_000, i))
    await log(store, maker.made)
    const sizes: number[] = []
    const openFile = disk.open.bind(disk)
    disk.open = async (path, mode) => {
      const file = await openFile(path, mode)
      const { read, append } = file
      if (!path.includes('snapshot')) return file
      file.read = (at, length) => (sizes.push(length), read.call(file, at, length))
      file.append = bytes => (sizes.push(bytes.length), append.call(file, bytes))
      return file
    }
    const { path } = await store.takeSnapshot(tree, sessions)
    expect(path).toBe(`${DIRECTORY}/${name}`)
    expect(disk.get(path).length < 1_000_000).toBe(snapshotCompression !== 'none')
    disk.files.delete(`${DIRECTORY}/log.1`)
    // The method may change between two starts.
    for (const next of ['none', 'gz', 'snappy'] as const) {
      const again = await open(disk, { snapshotCompression: next })
      expect(again.snapshotPath).toBe(path)
      expect(dump(again.tree)).toBe(dump(tree))
    }
    expect(Math.max(...sizes)).toBeLessThan(5_000_000)
  },
)
