import { readFileSync } from 'node:fs'
import { JuteError } from '@baton/jute'
import fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { writeSnapshot } from './file-snap.ts'
import { SnapshotStreamReader, writeSnapshotStream } from './snapshot-stream.ts'
import type { SnapshotState } from './snapshot-body-reader.ts'
import type { DataTree } from '../../core/tree/data-tree.ts'
import { bytes, dump, TxnMaker } from '../../../test/tree/txn-maker.ts'
import { MemoryDisk } from '../../../test/storage/memory-disk.ts'
import {
  decodeSnapshot,
  DIRECTORY,
  fill,
  install,
  log,
  open,
  turns,
} from '../../../test/storage/store.ts'

const JAVA = '../../../test/fixtures/zookeeper-3.9.5/'
const fixture = (name: string): Buffer => readFileSync(new URL(JAVA + name, import.meta.url))
const extendedTypes = true
const NONE = new Uint8Array(0)

async function streamOf(tree: DataTree, sessions = new Map<bigint, number>()): Promise<Buffer> {
  const pieces: Buffer[] = []
  await writeSnapshotStream(tree, sessions, {
    clock: turns,
    send: piece => void pieces.push(piece),
  })
  return Buffer.concat(pieces)
}

/** Feeds the bytes to a reader in chunks that end at the offsets in `cuts`. */
function read(
  stream: Buffer,
  cuts: readonly number[],
  options: ConstructorParameters<typeof SnapshotStreamReader>[0] = { extendedTypes },
): SnapshotState & { readonly rest: Buffer } {
  const reader = new SnapshotStreamReader(options)
  const ends = [...new Set(cuts.filter(cut => cut < stream.length))].sort((a, b) => a - b)
  let from = 0
  for (const end of [...ends, stream.length]) {
    // Use a copy that can be overwritten afterwards, as a socket overwrites its read buffer.
    const piece = Buffer.from(stream.subarray(from, end))
    const result = reader.push(piece)
    piece.fill(0xee)
    if (result.done) return { ...result, rest: Buffer.concat([result.rest, stream.subarray(end)]) }
    from = end
  }
  throw new Error('no end')
}

function filled(): { tree: DataTree; maker: TxnMaker } {
  const maker = new TxnMaker()
  const acl = [{ perms: 3, id: { scheme: 'digest', id: 'one:hash' } }]
  maker.create('/with', bytes('an acl'), { acl })
  maker.create('/empty', bytes(''))
  maker.create('/ünïcode/…'.slice(0, 8), bytes('x'))
  fill(maker, 60)
  return { tree: maker.tree, maker }
}

describe('a snapshot stream that Apache ZooKeeper 3.9.5 sent', () => {
  test("ZooKeeper's snapshot stream is decoded to the state that its clients saw", () => {
    const stream = fixture('stream.21')
    const { tree, sessions, rest } = read(stream, [])
    expect(dump(tree)).toBe(fixture('in-snapshot.21.txt').toString())
    expect([...sessions.values()]).toEqual([30_000])
    expect(rest.length).toBe(0)
  })

  /** The bytes are equal except for the order of the znodes, which follows Java's hash. */
  test("ZooKeeper's snapshot stream has the same size and content when Baton writes it again", async () => {
    const stream = fixture('stream.21')
    const { tree, sessions } = read(stream, [])
    tree.lastProcessedZxid = 0x21
    const ours = await streamOf(tree, sessions)
    expect(ours.length).toBe(stream.length)
    const again = read(ours, [])
    expect(dump(again.tree)).toBe(dump(tree))
    expect(again.sessions).toEqual(sessions)
    expect(again.tree.digest.toBigInt()).toBe(tree.digest.toBigInt())
  })
})

describe('reading a snapshot stream', () => {
  test('the reader accepts chunks of any size, and returns the bytes that follow the snapshot', async () => {
    const { tree } = filled()
    const sessions = new Map([
      [1n, 4000],
      [-5n, 9000],
    ])
    const whole = await streamOf(tree, sessions)
    const stream = Buffer.concat([whole, bytes('the next packet')])
    const expected = dump(tree)
    const check = (cuts: readonly number[]): void => {
      const found = read(stream, cuts)
      expect(dump(found.tree)).toBe(expected)
      expect(found.sessions).toEqual(sessions)
      expect(found.rest.toString()).toBe('the next packet')
      expect(found.tree.aclCache.rows().length).toBe(tree.aclCache.rows().length)
    }
    check(Array.from(stream, (_, at) => at))
    fc.assert(fc.property(fc.array(fc.nat(stream.length)), check))
  })

  test('the reader decodes a large znode that arrives in small chunks', async () => {
    const maker = new TxnMaker()
    for (let i = 0; i < 3; i++) maker.create(`/large${i}`, Buffer.alloc(1_000_000, i))
    const stream = await streamOf(maker.tree)
    const cuts = Array.from({ length: stream.length / 8192 }, (_, i) => i * 8192)
    expect(dump(read(stream, cuts).tree)).toBe(dump(maker.tree))
  })

  test('the reader limits the memory that it uses for a record that never ends', async () => {
    const maker = new TxnMaker()
    maker.create('/large', Buffer.alloc(10_000))
    const stream = await streamOf(maker.tree)
    expect(() => read(stream, [], { recordBytesMax: 9999 })).toThrow(/length of 10000 bytes/)
    expect(dump(read(stream, [], { recordBytesMax: 10_000 }).tree)).toBe(dump(maker.tree))
    const manyAcls = Buffer.alloc(200_000, 0)
    manyAcls.writeInt32BE(1, 4)
    manyAcls.writeInt32BE(0x7fff_ffff, 16)
    expect(() => read(manyAcls, [], { recordBytesMax: 100_000 })).toThrow(JuteError)
  })

  test('damaged bytes make the reader throw a JuteError or return a different tree, but cause no other error', async () => {
    const { tree } = filled()
    const stream = await streamOf(tree, new Map([[1n, 4000]]))
    fc.assert(
      fc.property(fc.nat(), fc.uint8Array({ minLength: 1, maxLength: 8 }), (at, junk) => {
        const damaged = Buffer.from(stream)
        damaged.set(junk, at % (damaged.length - junk.length))
        const isClear = (run: () => unknown): void => {
          try {
            run()
          } catch (error) {
            if (error instanceof JuteError || (error as Error).message === 'no end') return
            throw error
          }
        }
        isClear(() => read(damaged, [at % damaged.length]))
        isClear(() => read(Buffer.from(junk), []))
        expect(() => read(stream.subarray(0, at % stream.length), [])).toThrow('no end')
      }),
    )
  })

  test.each([
    ['a snapshot stream with a negative count', Buffer.from('ffffffff', 'hex'), /session count -1/],
    [
      'a snapshot stream with a znode before the root',
      Buffer.from('0000000000000000000000022f610000', 'hex'),
      undefined,
    ],
    [
      'a snapshot stream without a root znode',
      Buffer.from('0000000000000000000000012f', 'hex'),
      /no root/,
    ],
  ])('the reader refuses %s', (_, stream, message) => {
    const padded = Buffer.concat([stream, Buffer.alloc(100)])
    expect(() => read(padded, [])).toThrow(message ?? /no parent/)
  })

  test('the reader refuses a stream with a wrong signature', async () => {
    const stream = await streamOf(new TxnMaker().tree)
    stream.write('BenWasGone', stream.length - 10)
    expect(() => read(stream, [])).toThrow(/does not end with BenWasHere/)
  })
})

describe('writing a snapshot stream', () => {
  test('the sender waits for the receiver after each chunk, and no chunk exceeds 256 KiB', async () => {
    const maker = new TxnMaker()
    for (let i = 0; i < 40; i++) maker.create(`/n${i}`, Buffer.alloc(30_000 * (1 + (i % 20)), i))
    const sizes: number[] = []
    let [under, timers] = [0, 0]
    const counting = setInterval(() => timers++, 0)
    const { bytes: sent, nodeCount } = await writeSnapshotStream(maker.tree, new Map(), {
      clock: turns,
      send: async piece => {
        expect(++under).toBe(1)
        await new Promise(resolve => setImmediate(resolve))
        sizes.push(piece.length)
        under--
      },
    })
    clearInterval(counting)
    expect(Math.max(...sizes)).toBe(256 * 1024)
    expect(sizes.reduce((sum, size) => sum + size)).toBe(sent)
    expect(nodeCount).toBe(maker.tree.nodeCount - 1)
    expect(timers).toBeGreaterThan(0)
  })

  test('the sender lets other work run between chunks, even if the receiver is always ready', async () => {
    const maker = new TxnMaker()
    for (let i = 0; i < 40; i++) maker.create(`/n${i}`, Buffer.alloc(100_000, i))
    let [pieces, turnCount] = [0, 0]
    const clock = { afterTurn: (run: () => void) => turns.afterTurn(() => (turnCount++, run())) }
    const send = (): void => void pieces++
    await writeSnapshotStream(maker.tree, new Map(), { clock, send })
    expect(pieces).toBeGreaterThan(10)
    expect(turnCount).toBe(pieces)
  })

  test('the sender stops when the receiver fails', async () => {
    const send = (): Promise<void> => Promise.reject(new Error('the learner is gone'))
    const { tree } = filled()
    const writing = writeSnapshotStream(tree, new Map(), { clock: turns, send })
    await expect(writing).rejects.toThrow('is gone')
  })
})

test('a fuzzy snapshot stream and the txns after its start give the correct tree', async () => {
  await fc.assert(
    fc.asyncProperty(fc.infiniteStream(fc.nat()), async choices => {
      const sample = (below: number): number => Number(choices.next().value) % below
      const maker = new TxnMaker()
      for (let i = 0; i < 20; i++) maker.create(`/n${i}`, Buffer.alloc(50_000, i))
      const zxid = maker.tree.lastProcessedZxid
      const pieces: Buffer[] = []
      await writeSnapshotStream(maker.tree, new Map(), {
        clock: turns,
        send: piece => {
          pieces.push(piece)
          for (let i = 0; i < 10; i++) change(maker, sample)
        },
      })
      const { tree } = read(Buffer.concat(pieces), [])
      tree.lastProcessedZxid = zxid
      const later = maker.made.filter(({ header }) => header.zxid > zxid)
      expect(later.length).toBeGreaterThanOrEqual(20)
      for (const { header, txn } of later) tree.processTxn(header, txn)
      expect(dump(tree)).toBe(dump(maker.tree))
      expect(tree.digest.toBigInt()).toBe(maker.tree.digest.toBigInt())
    }),
    { numRuns: 10 },
  )

  function change(maker: TxnMaker, sample: (below: number) => number): void {
    const path = `/n${sample(25)}`
    const node = maker.tree.get(path)
    if (node === undefined) maker.create(path, Buffer.alloc(20_000, sample(200)))
    else if (sample(3) === 0) maker.create(`${path}/c${maker.zxid}`, bytes('c'), { session: 4n })
    else if (sample(4) === 0) maker.closeSession(4n)
    else if (node.childCount === 0) maker.delete(path)
    else maker.setData(path, Buffer.alloc(50_000, sample(200)))
  }
})

describe('a received snapshot', () => {
  const zxid = 0x5_0000_0007
  const sessions = new Map([[9n, 7000]])

  test('a snapshot that was received from the leader can be installed, and is loaded at the next start', async () => {
    const { tree } = filled()
    const disk = new MemoryDisk()
    const { store } = await open(disk, { mayStayBlank: true })
    expect(store.blank).toBe(true)
    const state = await install(store, { tree, sessions }, zxid)
    expect(store.blank).toBe(false)
    const next = new TxnMaker(state.tree)
    fill(next, 2)
    await log(store, next.made)
    const again = await open(disk)
    expect([again.lastZxid, again.blank]).toEqual([0x5_0000_0009, false])
    expect(dump(again.tree)).toBe(dump(state.tree))
    expect([...disk.files.keys()].sort()).toEqual(
      ['log.500000008', 'snapshot.500000007'].map(name => `${DIRECTORY}/${name}`),
    )
  })

  test('a received snapshot is stored with the same bytes as a local snapshot, except for the digest at its end', async () => {
    const maker = filled().maker
    for (let i = 0; i < 40; i++) maker.create(`/large${i}`, Buffer.alloc(90_000, i))
    const disk = new MemoryDisk()
    const { store } = await open(disk, { mayStayBlank: true })
    const { tree } = await install(store, { tree: maker.tree, sessions }, zxid)
    const path = `${DIRECTORY}/snapshot.500000007`
    const received = disk.files.get(path)
    await writeSnapshot(disk, DIRECTORY, tree, sessions)
    expect(received?.length).toBeGreaterThan(3_000_000)
    // After the first seal come the digest and the zxid, each with its own seal.
    const bodies = [disk.files.get(path), received].map(file => (file ?? NONE).subarray(0, -54))
    expect(Buffer.compare(bodies[0] ?? NONE, bodies[1] ?? NONE)).toBe(0)
    expect(decodeSnapshot(received ?? NONE).digest).toBeUndefined()
    expect(store.newestSnapshotBytes).toBe(received?.length)
  })

  test('an incomplete snapshot transfer leaves the data of the learner unchanged', async () => {
    const stream = await streamOf(filled().tree, sessions)
    const disk = new MemoryDisk()
    const { store } = await open(disk)
    const maker = new TxnMaker()
    fill(maker, 10)
    await log(store, maker.made)
    const before = disk.copy().files
    const installed = await store.installSnapshot(zxid, writer => {
      const reader = new SnapshotStreamReader({ onBody: body => void writer.take(body) })
      reader.push(stream.subarray(0, stream.length - 3))
      return Promise.resolve(undefined)
    })
    expect(installed).toBeUndefined()
    expect(disk.files).toEqual(before)
    fill(maker, 1)
    await log(store, maker.made.slice(-1))
    expect(store.syncedZxid).toBe(11)
  })

  test('a snapshot is written to disk while it arrives, so only its last chunks remain when the transfer ends', async () => {
    const maker = new TxnMaker()
    for (let i = 0; i < 24; i++) maker.create(`/n${i}`, Buffer.alloc(900_000, i))
    const disk = new MemoryDisk()
    const { store } = await open(disk, { mayStayBlank: true })
    const synced: number[] = []
    disk.onOperation = (kind, path) => {
      if (kind === 'sync') synced.push(disk.files.get(path)?.length ?? 0)
    }
    await install(store, { tree: maker.tree }, zxid)
    const aside = synced.filter(length => length > 0)
    expect(aside.length).toBeGreaterThan(3)
    for (const [i, length] of aside.entries()) {
      expect(length - (aside[i - 1] ?? 0)).toBeLessThan(6 * 1024 * 1024)
    }
  })
})
