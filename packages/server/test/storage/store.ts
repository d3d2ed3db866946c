/** Test helpers that open a `FileTxnSnapLog` on an in-memory disk and fill it with txns. */
import { silentLogger } from '@baton/runtime'
import type { Logger } from '@baton/runtime'
import { FileTxnSnapLog } from '../../src/storage/file-txn-snap-log.ts'
import type { Recovered } from '../../src/storage/file-txn-snap-log.ts'
import {
  SnapshotDecoder,
  type LoadedSnapshot,
} from '../../src/storage/snapshots/snapshot-reader.ts'
import type { FileTxnSnapLogOptions } from '../../src/storage/files/storage-options.ts'
import {
  SnapshotStreamReader,
  writeSnapshotStream,
} from '../../src/storage/snapshots/snapshot-stream.ts'
import type { SnapshotState } from '../../src/storage/snapshots/snapshot-body-reader.ts'
import type { DataTree } from '../../src/core/tree/data-tree.ts'
import type { MadeTxn, TxnMaker } from '../tree/txn-maker.ts'
import { bytes, encodeTxn } from '../tree/txn-maker.ts'
import type { MemoryDisk } from './memory-disk.ts'

export const DIRECTORY = '/data/version-2'

export function open(
  disk: MemoryDisk,
  options: Partial<FileTxnSnapLogOptions> = {},
  logger: Logger = silentLogger,
): Promise<Recovered> {
  const random = { int: () => 0, bytes: (count: number) => new Uint8Array(count) }
  const all = { dataDir: '/data', dataLogDir: '/data', preAllocBytes: 0, ...options }
  return FileTxnSnapLog.open({ disk, random, logger }, all)
}

/** A logger that records warnings and errors. */
export class RecordingLogger implements Logger {
  readonly lines: string[] = []
  debug(): void {}
  info(): void {}
  warn(_: object, message: string): void {
    this.lines.push(message)
  }
  error(_: object, message: string): void {
    this.lines.push(message)
  }
  child(): Logger {
    return this
  }
}

/**
 * Appends txns to the store and syncs them. Each txn includes the tree's digest, so that the next
 * recovery verifies the tree.
 */
export async function log(store: FileTxnSnapLog, txns: readonly MadeTxn[]): Promise<void> {
  for (const made of txns) store.appendEncoded(made.header.zxid, encodeTxn(made))
  await store.sync()
}

/** A clock that only supports `afterTurn`. */
export const turns = { afterTurn: (run: () => void) => void setImmediate(run) }

/** Installs `tree` in the store as if a leader had sent it as a snapshot. */
export async function install(
  store: FileTxnSnapLog,
  { tree, sessions = new Map() }: { tree: DataTree; sessions?: Map<bigint, number> },
  zxid: number,
): Promise<SnapshotState> {
  const state = await store.installSnapshot(zxid, async writer => {
    let room: Promise<void> | undefined
    let received: SnapshotState | undefined
    const { extendedTypes } = tree
    const reader = new SnapshotStreamReader({
      extendedTypes,
      onBody: body => (room = writer.take(body)),
    })
    const send = async (piece: Uint8Array): Promise<void> => {
      const result = reader.push(piece)
      if (result.done) received = result
      await room
    }
    // Run callbacks at once, because a simulated process must not use the real event loop.
    const clock = { afterTurn: (run: () => void) => run() }
    await writeSnapshotStream(tree, sessions, { clock, send })
    return received
  })
  if (state === undefined) throw new Error('the stream had no end')
  return state
}

/** Makes `count` small txns of mixed kinds. The tree stays small, so recovery is quick. */
export function fill(maker: TxnMaker, count: number): void {
  const end = maker.zxid + count
  for (let i = 0; maker.zxid < end; i++) {
    const session = BigInt(1 + (i % 3))
    const name = `/${i % 7}`
    if (i % 11 === 10) maker.closeSession(session)
    else if (i % 5 === 4) maker.createSession(session)
    else if (maker.tree.get(name) === undefined) {
      maker.create(name, bytes(`${i}`), i % 2 === 0 ? { session } : {})
    } else if (i % 3 === 2) maker.delete(name)
    else maker.setData(name, i % 4 === 1 ? null : bytes(`data ${i}`))
  }
}

/** Decodes a whole snapshot file in memory. Throws unless every byte is valid. */
export function decodeSnapshot(bytes: Buffer): LoadedSnapshot {
  const decoder = new SnapshotDecoder({})
  decoder.push(bytes)
  return decoder.end()
}
