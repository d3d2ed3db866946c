/**
 * Txns are synced in batches. After a power loss, any subset of the sectors of the last, unsynced
 * batch may be on the disk. Such a partly written batch must not keep the server from starting, and
 * damage to synced txns must never be mistaken for a partly written batch.
 */
import { Simulation } from '@baton/simulation'
import type { SimRandom } from '@baton/simulation'
import { expect, test } from 'vitest'
import { MemoryDisk } from '../../../test/storage/memory-disk.ts'
import { DIRECTORY, log, open } from '../../../test/storage/store.ts'
import { TxnMaker } from '../../../test/tree/txn-maker.ts'

const LOG = `${DIRECTORY}/log.1`
const SECTOR_BYTES = 512
const PRE_ALLOC_BYTES = 64 * 1024

/** Returns realistic data: short values, values with runs of zeros, and values of only zeros. */
function someData(random: SimRandom): Uint8Array {
  const bytes = Buffer.from(random.bytes(random.int(random.chance(0.3) ? 6000 : 200)))
  if (random.chance(0.4)) {
    const from = random.int(bytes.length + 1)
    bytes.fill(0, from, Math.min(bytes.length, from + random.int(4000)))
  }
  return bytes
}

interface Made {
  readonly disk: MemoryDisk
  /** The end offset of the records after each sync. */
  readonly ends: number[]
  /** The newest zxid after each sync. */
  readonly zxids: number[]
}

async function make(random: SimRandom, groups: number): Promise<Made> {
  const disk = new MemoryDisk()
  const { store } = await open(disk, { preAllocBytes: PRE_ALLOC_BYTES })
  const maker = new TxnMaker()
  const [ends, zxids]: [number[], number[]] = [[16], [0]]
  for (let group = 0; group < groups; group++) {
    const from = maker.made.length
    for (let i = 0; i <= random.int(5); i++) maker.create(`/${group}-${i}`, someData(random))
    await log(store, maker.made.slice(from))
    ends.push(disk.get(LOG).findLastIndex(byte => byte !== 0) + 1)
    zxids.push(maker.zxid)
  }
  return { disk, ends, zxids }
}

/** Zeroes some of the sectors that were written after `durableEnd`. */
function tear(disk: MemoryDisk, durableEnd: number, random: SimRandom): void {
  const file = disk.get(LOG)
  const lost = random.float()
  for (let at = durableEnd; at < file.length;) {
    const next = (Math.floor(at / SECTOR_BYTES) + 1) * SECTOR_BYTES
    if (random.chance(lost)) file.fill(0, at, Math.min(next, file.length))
    at = next
  }
}

const WORLDS = import.meta.env.MODE === 'full' ? 300 : 50

test(`the server starts even if sectors of the last batch of txns were never written, ${WORLDS} runs`, async () => {
  const random = new Simulation({ seed: 11 }).random.fork('torn')
  let [cutInside, refused] = [0, 0]
  for (let i = 0; i < WORLDS; i++) {
    const { disk, ends, zxids } = await make(random, 3)
    tear(disk, ends[2] ?? 0, random)
    const found = await open(disk).catch((error: Error) => error)
    if (found instanceof Error) {
      refused++
      continue
    }
    expect(found.lastZxid, `world ${i}`).toBeGreaterThanOrEqual(zxids[2] ?? 0)
    if (found.lastZxid < (zxids[3] ?? 0)) cutInside++
  }
  expect(cutInside).toBeGreaterThan(WORLDS / 3)
  // A lost sector within a record's own zeros looks like damage, so the log is refused.
  expect(refused).toBeLessThanOrEqual(WORLDS / 50)
})

test(`a damaged byte in an acknowledged record is not mistaken for an interrupted write, ${WORLDS} runs`, async () => {
  const random = new Simulation({ seed: 12 }).random.fork('damage')
  let [lost, refused] = [0, 0]
  for (let i = 0; i < WORLDS; i++) {
    const { disk, ends, zxids } = await make(random, 3)
    const at = 16 + random.int((ends[3] ?? 0) - 16)
    const file = disk.get(LOG)
    file[at] = (file[at] ?? 0) ^ (1 << random.int(8))
    const found = await open(disk).catch((error: Error) => error)
    if (found instanceof Error) refused++
    else if (found.lastZxid < (zxids[3] ?? 0)) lost++
  }
  expect(refused).toBeGreaterThan(WORLDS / 2)
  expect(lost).toBeLessThanOrEqual(WORLDS / 50)
})

test.each([
  ['Java', 0, 900, 'is cut off at the first incomplete record'],
  ['Java', 0, 1100, 'is damage, since ZooKeeper never syncs that many txns at once'],
  ['Baton', 16, 900, 'is damage, since Baton never syncs that many bytes at once'],
])(
  'a log tail of megabytes after an unwritten page, written by %s (%i header bytes, %i txns), %s',
  async (_, headerBytes, count, what) => {
    const disk = new MemoryDisk()
    const { store } = await open(disk)
    const maker = new TxnMaker()
    maker.create('/synced')
    const synced = 16 + (await log(store, maker.made), disk.get(LOG).length - 16)
    maker.create('/torn', Buffer.alloc(1_500_000, 7))
    for (let i = 0; i < count; i++) maker.create(`/behind${i}`)
    await log(store, maker.made.slice(1))
    const written = disk.get(LOG)
    const file = Buffer.alloc(Math.ceil(written.length / 65_536) * 65_536 + headerBytes)
    written.copy(file)
    file.fill(0, synced, synced + 4096)
    disk.files.set(LOG, file)
    if (what.startsWith('is damage')) await expect(open(disk)).rejects.toThrow(/are damaged/)
    else expect((await open(disk)).lastZxid).toBe(1)
  },
)
