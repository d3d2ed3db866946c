/**
 * Backup and restore of the coordination service's data.
 *
 * A backup is one snapshot in ZooKeeper's format, with the exact state at one txn. Any server can
 * start from it, and any tool can read it. It is written to a temporary file, synced, read back,
 * and then renamed. Checksums cover it to the last byte, so a partial file is always detected.
 *
 * A restore starts a new history from the old state:
 *
 * - Its epoch is at least `RESTORED_EPOCH_STEP` above any epoch that the ensemble had. By the rules
 *   of Zab, which Java servers follow too, no older history can win against it or be mixed with it:
 *   every learner receives a snapshot. No client is refused for having seen a later zxid.
 * - All sessions are closed and their ephemerals deleted. A returning client is told that its
 *   session expired. Otherwise it would rely on state that the restore has undone.
 * - The previous files are kept (`keep-aside.ts`), here and on every Baton server that receives the
 *   restored state.
 *
 * The new state takes effect atomically, when the intent file is written (`log-rewrite.ts`). As
 * with a snapshot from a leader, the accepted epoch is saved before that and the current epoch
 * after it (`epoch-file.ts`). After a crash in between, the server starts with the old state or the
 * new one.
 */
import { OpCode } from '@baton/jute'
import { maxOf } from '@baton/runtime'
import type { Disk } from '@baton/runtime'
import type { ServerConfig } from '../../config/config.ts'
import type { DataTree } from '../../core/tree/data-tree.ts'
import { counterOf, EPOCH_MAX, epochOf, formatZxid, zxidOf } from '../../core/tree/zxid.ts'
import { dataDirectories, findDataFiles, makeDurableDirectory } from '../files/data-files.ts'
import { lockDirectories } from '../files/directory-lock.ts'
import type { Locking } from '../files/directory-lock.ts'
import { EpochFiles } from '../quorum-state/epoch-file.ts'
import { asidePath, writeSnapshot, writeSnapshotAside } from '../snapshots/file-snap.ts'
import type { SnapshotInfo } from '../snapshots/file-snap.ts'
import { readSnapshotAlone } from '../recovery/history-reader.ts'
import type { HistoryState } from '../recovery/history-reader.ts'
import { keepAside } from '../files/keep-aside.ts'
import { rewrite } from '../recovery/log-rewrite.ts'
import { PersistenceError } from '../files/persistence-error.ts'
import { ServedMembershipsFile } from '../quorum-state/served-memberships-file.ts'
import type { SnapshotCompression } from '../files/snapshot-compression.ts'

/**
 * A restore raises the epoch by this much. The step is meant to exceed the number of elections that
 * can have taken place since the backup was made.
 */
const RESTORED_EPOCH_STEP = 1000

/**
 * A restore raises the zxid counter by this much if the server was always standalone. The restore
 * knows only the first zxid of each log file, so the step is larger than the number of txns in any
 * one file. The epoch stays 0. If the server later joins an ensemble, epoch 0 shows that no other
 * server can have newer txns of this history (`blank-vote.ts`).
 */
const RESTORED_COUNTER_STEP = 2 ** 24

/** True if the epoch jumps so far from `zxid` to `next` that `next` must come from a restore. */
export function isRestoredOver(zxid: number, next: number): boolean {
  return epochOf(next) - epochOf(zxid) >= RESTORED_EPOCH_STEP
}

/**
 * Writes `snapshot.<zxid>` into `directory`. The file gets that name only after it was verified.
 */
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
    throw new PersistenceError(
      directory,
      'the backup that was read back differs from the one that was written',
    )
  }
  return writeSnapshot(disk, directory, tree, sessions, { compression, beforeInPlace })
}

/**
 * The error for a restore into a directory that already has data, if the caller did not allow
 * replacing that data.
 */
export class DataThereError extends PersistenceError {}

export interface Restored {
  readonly zxid: number
  readonly nodeCount: number
  readonly endedSessionsCount: number
  /** The directories into which the restore has moved the files that it replaced. */
  readonly kept: readonly string[]
}

export interface RestoreOptions extends Omit<Locking, 'config'> {
  readonly config: Pick<
    ServerConfig,
    'dataDir' | 'dataLogDir' | 'clientAddress' | 'quorum' | 'treeDigestEnabled'
  >
  /** Allows replacing existing data. The old files are kept in a separate directory. */
  readonly replaces: boolean
}

/** Writes a backup's state into the directories of a stopped server. This modifies `tree`. */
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
    const ownZxid = Math.max(0, maxOf([...found.snapshots, ...found.logs].map(({ zxid }) => zxid)))
    const hasData = found.snapshots.length + found.logs.length > 0
    if (hasData && !options.replaces) {
      throw new DataThereError(dataDir, `there is data up to ${formatZxid(ownZxid)} or later`)
    }
    const kept = hasData ? await keepAside(disk, { dataDir, dataLogDir, lastZxid: ownZxid }) : []
    const epochs = await EpochFiles.open(disk, dataDir, 0, { blank: true })
    const isAlone = options.config.quorum === undefined
    const zxid = chooseRestoredZxid(lastZxid, { ownZxid, accepted: epochs.accepted, isAlone })
    const epoch = epochOf(zxid)
    if (epoch > EPOCH_MAX)
      throw new PersistenceError(
        dataDir,
        `the restore needs epoch ${epoch}, which is above the largest possible epoch`,
      )
    const endedSessionsCount = endSessions(tree, sessions, zxid)
    // Clear /zookeeper/config, which may be outdated or come from another ensemble. The server sets
    // this znode again each time it starts.
    tree.initConfig('', 0, 0)
    tree.lastProcessedZxid = zxid
    const { nodeCount } = await writeSnapshotAside(disk, directories.snapshots, tree, new Map(), {
      withDigest: options.config.treeDigestEnabled,
    })
    await epochs.saveAccepted(epoch)
    await rewrite(disk, directories, { kind: 'install', zxid })
    await ServedMembershipsFile.forget(disk, dataDir)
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

function chooseRestoredZxid(lastZxid: number, { ownZxid, accepted, isAlone }: OwnPast): number {
  const epoch = Math.max(epochOf(lastZxid), epochOf(ownZxid), accepted)
  const next = Math.max(lastZxid, ownZxid) + RESTORED_COUNTER_STEP
  if (isAlone && epoch === 0 && epochOf(next) === 0) return next
  return zxidOf(epoch + RESTORED_EPOCH_STEP, counterOf(lastZxid))
}

/**
 * Closes all sessions of the backup. All closeSession txns use the same zxid, so that the zxid
 * after the restore does not depend on the number of sessions.
 */
function endSessions(tree: DataTree, sessions: ReadonlyMap<bigint, number>, zxid: number): number {
  const all = new Set([...sessions.keys(), ...tree.ephemeralSessions()])
  const type = OpCode.closeSession
  for (const clientId of all) {
    tree.processTxn({ clientId, cxid: 0, zxid, time: 0, type }, { type, body: undefined })
  }
  return all.size
}
