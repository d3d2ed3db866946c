/**
 * Backup and restore of what a coordination service holds.
 *
 * A backup is one snapshot, in ZooKeeper's own format, of the state at one txn: any server starts
 * from it, and any tool reads it. It is written aside, synced and renamed, and has checksums to its
 * last byte, so that a part of one is never taken for a whole one. It is read back before it counts.
 *
 * What is restored is a new beginning of an old history:
 *
 * - Its epoch is far above any that this ensemble had, `RESTORED_EPOCH_STEP` at least. So by the
 *   rules of Zab, Java's servers included, no older history wins against it or is mixed with it:
 *   whoever meets its leader takes the whole tree over. And no client is refused for having seen
 *   a later zxid.
 * - Every session has ended, with its ephemerals. A client that comes back is told so, and begins
 *   anew; else it would go on from what it remembers of a time that never was.
 * - What was there is kept, here (`keep-aside.ts`) and on each server of ours that takes it over.
 *
 * The new state is in place at one moment, when the intent is written (`log-rewrite.ts`). The epoch
 * is promised before and taken over behind it, as from a leader (`epoch-file.ts`): a start after a
 * crash in between goes on with the old state or the new one.
 */
import { OpCode } from '@baton/jute'
import type { Disk } from '@baton/runtime'
import type { ServerConfig } from '../config/config.ts'
import type { DataTree } from '../core/tree/data-tree.ts'
import { counterOf, EPOCH_MAX, epochOf, formatZxid, zxidOf } from '../core/tree/zxid.ts'
import { dataDirectories, findDataFiles, makeDurableDirectory } from './data-files.ts'
import { lockDirectories } from './directory-lock.ts'
import type { Locking } from './directory-lock.ts'
import { EpochFiles } from './epoch-file.ts'
import { asidePath, writeSnapshot, writeSnapshotAside } from './file-snap.ts'
import type { SnapshotInfo } from './file-snap.ts'
import { readSnapshotAlone } from './history-reader.ts'
import type { HistoryState } from './history-reader.ts'
import { keepAside } from './keep-aside.ts'
import { rewrite } from './log-rewrite.ts'
import { PersistenceError } from './persistence-error.ts'
import { ServedListsFile } from '../membership/served-lists-file.ts'
import type { SnapshotCompression } from './snapshot-compression.ts'

/** No ensemble holds as many elections between a backup and its return. */
const RESTORED_EPOCH_STEP = 1000

/**
 * A server that always stood alone stays in epoch 0: by that others know, when it gets some, that
 * nobody else can have more of its history (`blank-vote.ts`). This is more than it ever logs in one
 * file, whose beginning is known.
 */
const RESTORED_COUNTER_STEP = 2 ** 24

/** Whether what follows `zxid` was restored, and is no history of the usual kind. */
export function isRestoredOver(zxid: number, next: number): boolean {
  return epochOf(next) - epochOf(zxid) >= RESTORED_EPOCH_STEP
}

/** Writes `snapshot.<zxid>` into `directory`. It gets that name once it was read back. */
export async function writeBackup(
  disk: Disk,
  directory: string,
  { tree, sessions, lastZxid }: HistoryState,
  compression: SnapshotCompression,
): Promise<SnapshotInfo> {
  tree.lastProcessedZxid = lastZxid
  const digest = tree.digest.toBigInt()
  await makeDurableDirectory(disk, directory)
  const beforeInPlace = async (): Promise<void> => {
    const found = await readSnapshotAlone(disk, asidePath(directory, lastZxid))
    if (found.lastZxid === lastZxid && found.tree.digest.toBigInt() === digest) return
    throw new PersistenceError(directory, 'what was written is not what is read back')
  }
  return writeSnapshot(disk, directory, tree, sessions, { compression, beforeInPlace })
}

/** There is data already, and nobody said that it may be replaced. */
export class DataThereError extends PersistenceError {}

export interface Restored {
  readonly zxid: number
  readonly nodeCount: number
  readonly endedSessionsCount: number
  /** Directories with what was there before. */
  readonly kept: readonly string[]
}

export interface RestoreOptions extends Omit<Locking, 'config'> {
  readonly config: Pick<
    ServerConfig,
    'dataDir' | 'dataLogDir' | 'clientAddress' | 'quorum' | 'treeDigestEnabled'
  >
  /** What is there gives way, and is kept. */
  readonly replaces: boolean
}

/** Puts the state into the directories of a server that does not run; `state` is used up. */
export async function restore(
  disk: Disk,
  { tree, sessions, lastZxid }: HistoryState,
  options: RestoreOptions,
): Promise<Restored> {
  const { dataDir, dataLogDir } = options.config
  const directories = dataDirectories(options.config)
  for (const directory of new Set(Object.values(directories))) {
    await makeDurableDirectory(disk, directory)
  }
  const lock = await lockDirectories(disk, options)
  try {
    const found = await findDataFiles(disk, directories)
    const ownZxid = Math.max(0, ...[...found.snapshots, ...found.logs].map(({ zxid }) => zxid))
    const hasData = found.snapshots.length + found.logs.length > 0
    if (hasData && !options.replaces) {
      throw new DataThereError(dataDir, `there is data up to ${formatZxid(ownZxid)} or later`)
    }
    const kept = hasData ? await keepAside(disk, { dataDir, dataLogDir, lastZxid: ownZxid }) : []
    const epochs = await EpochFiles.open(disk, dataDir, 0, { blank: true })
    const isAlone = options.config.quorum === undefined
    const zxid = zxidToGoOnFrom(lastZxid, { ownZxid, accepted: epochs.accepted, isAlone })
    const epoch = epochOf(zxid)
    if (epoch > EPOCH_MAX) throw new PersistenceError(dataDir, `there is no epoch ${epoch}`)
    const endedSessionsCount = endSessions(tree, sessions, zxid)
    // It names the servers that served then, or those of another ensemble: each start writes its own.
    tree.initConfig('', 0, 0)
    tree.lastProcessedZxid = zxid
    const { nodeCount } = await writeSnapshotAside(disk, directories.snapshots, tree, new Map(), {
      withDigest: options.config.treeDigestEnabled,
    })
    await epochs.saveAccepted(epoch)
    await rewrite(disk, directories, { kind: 'install', zxid })
    await ServedListsFile.forget(disk, dataDir)
    await epochs.saveCurrent(epoch)
    await epochs.settle()
    return { zxid, nodeCount, endedSessionsCount, kept }
  } finally {
    await lock.release()
  }
}

interface OwnPast {
  readonly ownZxid: number
  readonly accepted: number
  readonly isAlone: boolean
}

function zxidToGoOnFrom(lastZxid: number, { ownZxid, accepted, isAlone }: OwnPast): number {
  const epoch = Math.max(epochOf(lastZxid), epochOf(ownZxid), accepted)
  const next = Math.max(lastZxid, ownZxid) + RESTORED_COUNTER_STEP
  if (isAlone && epoch === 0 && epochOf(next) === 0) return next
  return zxidOf(epoch + RESTORED_EPOCH_STEP, counterOf(lastZxid))
}

/** All at one zxid: how many there were says nothing about which state it was. */
function endSessions(tree: DataTree, sessions: ReadonlyMap<bigint, number>, zxid: number): number {
  const all = new Set([...sessions.keys(), ...tree.ephemeralSessions()])
  const type = OpCode.closeSession
  for (const clientId of all) {
    tree.processTxn({ clientId, cxid: 0, zxid, time: 0, type }, { type, body: undefined })
  }
  return all.size
}
