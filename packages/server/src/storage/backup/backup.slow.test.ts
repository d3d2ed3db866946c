import { OpCode } from '@baton/jute'
import { describe, expect, test } from 'vitest'
import { restore, writeBackup } from './backup.ts'
import { dataDirectories } from '../files/data-files.ts'
import { EpochFiles } from '../quorum-state/epoch-file.ts'
import { FileTxnSnapLog } from '../file-txn-snap-log.ts'
import { readHistory, readSnapshotAlone } from '../recovery/history-reader.ts'
import { crashEverywhere } from '../../../test/storage/crash-world.ts'
import { MemoryDisk } from '../../../test/storage/memory-disk.ts'
import { fill, log, open } from '../../../test/storage/store.ts'
import { dump, TxnMaker } from '../../../test/tree/txn-maker.ts'

const PLACE = { dataDir: '/data', dataLogDir: '/data' }
const FILES = dataDirectories(PLACE)
const config = {
  ...PLACE,
  clientAddress: { host: '', port: 2181 },
  quorum: undefined,
  treeDigestEnabled: true,
}
const EPOCH = 0x1_0000_0000

/** Creates a server's files, and remembers the tree at each zxid. */
async function served(): Promise<{
  disk: MemoryDisk
  trees: Map<number, string>
  maker: TxnMaker
}> {
  const disk = new MemoryDisk()
  const { store, tree, sessions } = await open(disk)
  const maker = new TxnMaker(tree)
  maker.zxid = 5 * EPOCH
  const trees = new Map<number, string>()
  for (let round = 0; round < 7; round++) {
    for (let count = 0; count < 5; count++) {
      const from = maker.made.length
      fill(maker, 1)
      await log(store, maker.made.slice(from))
      trees.set(maker.zxid, dump(tree))
    }
    if (round % 2 === 1) await store.takeSnapshot(tree, sessions)
  }
  return { disk, trees, maker }
}

describe('reading the files of a server', () => {
  test('the tree as of any txn can be read from the data files without changing them', async () => {
    const { disk, trees, maker } = await served()
    const before = new Map(disk.files)
    for (const [zxid, tree] of trees) {
      const state = await readHistory(disk, FILES, { zxid })
      expect([state.lastZxid, dump(state.tree), state.problems]).toEqual([zxid, tree, []])
    }
    const { header } = maker.made[12] ?? {}
    const then = await readHistory(disk, FILES, { timeMs: (header?.time ?? 0) + 1 })
    expect([then.lastZxid, then.lastTimeMs]).toEqual([header?.zxid, header?.time])
    expect(disk.files).toEqual(before)
    await expect(readHistory(disk, FILES, { zxid: 6 * EPOCH })).rejects.toThrow(/it ends with/)
    await expect(readHistory(disk, FILES, { timeMs: 5 })).rejects.toThrow(
      /is newer than the requested time/,
    )
  })

  test('a partly written log record is ignored until it is complete', async () => {
    const { disk, maker } = await served()
    const path = [...disk.files.keys()].findLast(name => name.includes('/log.')) ?? ''
    const whole = disk.get(path)
    disk.files.set(path, whole.subarray(0, -9))
    expect((await readHistory(disk, FILES)).lastZxid).toBe(maker.zxid - 1)
    const half = Buffer.from(whole)
    half.fill(7, 50, 60)
    disk.files.set(path, half)
    await expect(readHistory(disk, FILES)).rejects.toThrow(/damaged/)
    let openCount = 0
    disk.onOperation = (kind, name) => {
      if (kind === 'open' && name === path && ++openCount === 2) disk.files.set(path, whole)
    }
    expect((await readHistory(disk, FILES)).lastZxid).toBe(maker.zxid)
  })

  test('reading the tree as of a zxid skips a snapshot that was still being written at that zxid', async () => {
    const disk = new MemoryDisk()
    const { store, tree, sessions } = await open(disk)
    const maker = new TxnMaker(tree)
    for (let i = 0; i < 9; i++) maker.create(`/n${i}`, Buffer.alloc(100_000, i))
    await log(store, maker.made)
    let [late, hasBegun] = ['', false]
    disk.onOperation = (kind, path) => {
      if (kind !== 'write' || !path.includes('aside.') || hasBegun) return
      hasBegun = true
      const from = maker.made.length
      maker.setData('/n8', Buffer.from('1'))
      late = dump(tree)
      maker.setData('/n8', Buffer.from('2'))
      void log(store, maker.made.slice(from))
    }
    await store.takeSnapshot(tree, sessions)
    const state = await readHistory(disk, FILES, { zxid: maker.zxid - 1 })
    expect([state.snapshotPath, dump(state.tree)]).toEqual([`${FILES.snapshots}/snapshot.0`, late])
  })
})

test('a backup fails if it cannot be read back', async () => {
  const { disk } = await served()
  const state = await readHistory(disk, FILES)
  const { path } = await writeBackup(disk, '/backup', state, 'gz')
  expect(dump((await readSnapshotAlone(disk, path)).tree)).toBe(dump(state.tree))
  disk.files.delete(path)
  let openCount = 0
  disk.onOperation = (kind, name) => {
    if (kind === 'open' && name.includes('aside.') && ++openCount === 2) disk.get(name)[99] = 1
  }
  await expect(writeBackup(disk, '/backup', state, 'gz')).rejects.toThrow(/not a whole snapshot/)
  expect([...disk.files.keys()].filter(name => name.startsWith('/backup'))).toEqual([])
})

test.each([
  ['the number of sessions', 16, /checksum does not match/],
  ['the number of ACLs', 20, /checksum does not match/],
  ['the header', 0, /magic/],
])('a backup is refused before it is decoded if %s is damaged', async (_, at, why) => {
  const { disk } = await served()
  const state = { ...(await readHistory(disk, FILES)), sessions: new Map() }
  const { path } = await writeBackup(disk, '/backup', state, 'none')
  disk.get(path)[at] = 0x7f
  await expect(readSnapshotAlone(disk, path)).rejects.toThrow(why)
})

const INTERRUPTIONS = ['the power goes', 'the process is killed'] as const

test.each(import.meta.env.MODE === 'full' ? INTERRUPTIONS : INTERRUPTIONS.slice(0, 1))(
  'an interrupted restore leaves the old or the new data, and can be repeated: %s',
  async how => {
    const { disk, trees, maker } = await served()
    const [old = '', zxid] = [trees.get(maker.zxid), 5 * EPOCH + 12]
    const files = disk.files
    for (const [name, text] of [
      ['acceptedEpoch', '7'],
      ['currentEpoch', '5'],
    ] as const) {
      files.set(`${FILES.snapshots}/${name}`, Buffer.from(text))
    }
    const { tree } = await readHistory(disk, FILES, { zxid })
    const type = OpCode.closeSession
    for (const clientId of [1n, 2n, 3n]) {
      const header = { clientId, cxid: 0, zxid: 1007 * EPOCH + 12, time: 0, type }
      tree.processTxn(header, { type, body: undefined })
    }
    tree.initConfig('', 0, 0)
    const restored = dump(tree)
    const again = async (runtime: Parameters<typeof FileTxnSnapLog.open>[0]): Promise<void> => {
      const state = await readSnapshotAlone(runtime.disk, '/backup/snapshot.50000000c')
      const done = await restore(runtime.disk, state, { config, replaces: true })
      expect(done.kept).not.toEqual([])
    }
    const state = await readHistory(disk, FILES, { zxid })
    await writeBackup(disk, '/backup', state, 'none')
    await crashEverywhere(
      {
        files,
        act: async (runtime, begin) => {
          begin()
          await again(runtime)
        },
        recover: async runtime => {
          const { store } = await FileTxnSnapLog.open(runtime, PLACE)
          await store.close()
        },
        check: async (runtime, finished) => {
          const found = await FileTxnSnapLog.open(runtime, PLACE)
          const epochs = await EpochFiles.open(runtime.disk, '/data', found.lastZxid)
          const now = dump(found.tree)
          if (now !== restored && (finished || now !== old)) throw new Error(`neither:\n${now}`)
          if (now === restored && epochs.current !== 1007)
            throw new Error(`epoch ${epochs.current}`)
          await found.store.close()
          await again(runtime)
        },
      },
      { how, seedsPerStep: 1 },
    )
  },
)

test('a restore does not replace existing data unless asked to', async () => {
  const { disk } = await served()
  const state = await readHistory(disk, FILES)
  disk.lock = async () => ({ release: async () => {} })
  const before = new Map(disk.files)
  const refused = restore(disk, state, { config, replaces: false })
  await expect(refused).rejects.toThrow(/^\/data: there is data up to 0x50000001f or later/)
  expect(disk.files).toEqual(before)
})
