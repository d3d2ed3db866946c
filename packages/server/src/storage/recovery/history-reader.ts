/**
 * Reads a server's state from its files, at the end of the log or at an earlier point. It changes
 * nothing, so the server may keep running, and it may be a ZooKeeper server. The result is the
 * state that the server would start with, which may include txns that are not committed yet.
 *
 * A snapshot is fuzzy: it may contain txns that were applied while it was written. For a point
 * within that time, an older snapshot is used.
 */
import { messageOf, silentLogger } from '@baton/runtime'
import type { Disk } from '@baton/runtime'
import type { DataTree } from '../../core/tree/data-tree.ts'
import { formatZxid } from '../../core/tree/zxid.ts'
import { findDataFiles, logsAfter, mayFollow, missingPath } from '../files/data-files.ts'
import type { DataDirectories, DataFile } from '../files/data-files.ts'
import { PersistenceError } from '../files/persistence-error.ts'
import { Replay } from './replay.ts'
import { readSnapshot, verifySnapshot } from '../snapshots/snapshot-reader.ts'
import type { LoadedSnapshot } from '../snapshots/snapshot-reader.ts'
import { timeOfTxn } from '../txn-log/txn-bytes.ts'
import { readGrowingLog } from '../txn-log/txn-log-reader.ts'

/**
 * The point up to which the history is read. It ends with the txn that has this zxid, or with the
 * last txn up to this time.
 */
export type HistoryPoint = { readonly zxid: number } | { readonly timeMs: number }

const TORN =
  'the tree does not match the digest in the file: the snapshot was written while data ' +
  'changed, and lacks some of those changes. If its data directory still exists, give that ' +
  'directory instead, because its txn logs have the rest'

export interface HistoryState {
  readonly tree: DataTree
  /** The timeout in ms of each session, by session id. */
  readonly sessions: ReadonlyMap<bigint, number>
  readonly lastZxid: number
  /** The time of the last txn, or undefined if no log has it. */
  readonly lastTimeMs: number | undefined
  readonly snapshotPath: string
  readonly replayedCount: number
  /** A snapshot that cannot be read, and that has txns which this state should have but lacks. */
  readonly lostSnapshotPath?: string | undefined
  /** Inconsistencies that did not prevent reading the state. */
  readonly problems: readonly string[]
}

/**
 * The options for a tree that is read from data files. TTL znodes are always enabled, because they
 * would otherwise be mistaken for ephemeral znodes. Enabling them is safe: a TTL znode is marked by
 * the first 24 bits of `ephemeralOwner`, and no session id starts with those bits as long as the
 * server ids are at most 254.
 */
export const TREE = { extendedTypes: true }

const ATTEMPTS_MAX = 5

/**
 * Reads the state at `until`, or the newest state. Rejects with `PersistenceError` if that state is
 * not in the files. If a file is deleted meanwhile, it starts again with the remaining files.
 */
export async function readHistory(
  disk: Disk,
  directories: DataDirectories,
  until?: HistoryPoint,
): Promise<HistoryState> {
  for (let attempt = 1; ; attempt++) {
    try {
      return await readListedFiles(disk, directories, until)
    } catch (error) {
      if (missingPath(error) === undefined || attempt === ATTEMPTS_MAX) throw error
    }
  }
}

async function readListedFiles(
  disk: Disk,
  directories: DataDirectories,
  until: HistoryPoint | undefined,
): Promise<HistoryState> {
  const { snapshots, logs } = await findDataFiles(disk, directories)
  if (snapshots.length === 0) {
    throw new PersistenceError(directories.snapshots, 'this directory has no ZooKeeper snapshot')
  }
  const zxid = until && (await lastZxidUntil(disk, { logs, directory: directories.logs }, until))
  const problems: string[] = []
  const { snapshot, file } = await newestBefore(disk, snapshots, zxid, problems)
  const replay = new Replay(snapshot, silentLogger, undefined)
  let nextZxid: number | undefined
  await replay.replayAll(disk, logsAfter(logs, file.zxid), {
    mayBeginAnywhere: false,
    trusted: true,
    mayWait: false,
    takes: at => {
      if (zxid !== undefined && at > zxid) nextZxid ??= at
      return nextZxid === undefined
    },
  })
  const { lastZxid, lastTimeMs, replayedCount } = replay
  const found = formatZxid(lastZxid)
  const gap =
    nextZxid === undefined || mayFollow(lastZxid, nextZxid)
      ? undefined
      : `the txns between ${found} and ${formatZxid(nextZxid)} are missing`
  if (zxid !== undefined && lastZxid < zxid && (nextZxid === undefined || gap !== undefined)) {
    const why = gap ?? `it ends with ${found}`
    throw new PersistenceError(
      directories.logs,
      `${formatZxid(zxid)} is not in the txn logs: ${why}`,
    )
  }
  if (gap !== undefined && until !== undefined && 'timeMs' in until) {
    problems.push(`${gap}, and some of them may be older than the requested time`)
  }
  if (replay.differs) {
    problems.push('the tree does not match a digest in the files')
  }
  const { tree, sessions } = snapshot
  const newest = snapshots.at(-1) ?? file
  const isLost = until === undefined && newest !== file && newest.zxid > lastZxid
  const paths = { snapshotPath: file.path, lostSnapshotPath: isLost ? newest.path : undefined }
  return { tree, sessions, lastZxid, lastTimeMs, ...paths, replayedCount, problems }
}

/** Reads a single snapshot file without any logs, such as a backup. */
export async function readSnapshotAlone(disk: Disk, path: string): Promise<HistoryState> {
  await verifySnapshot(disk, path)
  const name = path.slice(path.lastIndexOf('/') + 1)
  return stateOfSnapshot(await readSnapshot(disk, { name, path, zxid: 0 }, TREE), path)
}

/** Returns the state that a snapshot contains without any txn log. */
export function stateOfSnapshot(snapshot: LoadedSnapshot, path: string): HistoryState {
  const { tree, sessions, endZxid } = snapshot
  const zxid = endZxid ?? newestZxidIn(tree)
  tree.lastProcessedZxid = zxid
  const replay = new Replay(snapshot, silentLogger, undefined)
  const problems = replay.differs ? [TORN] : []
  const state = { tree, sessions, lastZxid: zxid, lastTimeMs: undefined }
  return { ...state, snapshotPath: path, replayedCount: 0, problems }
}

async function newestBefore(
  disk: Disk,
  snapshots: readonly DataFile[],
  zxid = Number.POSITIVE_INFINITY,
  problems: string[],
): Promise<{ readonly snapshot: LoadedSnapshot; readonly file: DataFile }> {
  const candidates = snapshots.filter(file => file.zxid <= zxid)
  for (const file of candidates.toReversed()) {
    try {
      const snapshot = await readSnapshot(disk, file, TREE)
      const { endZxid, tree } = snapshot
      if ((endZxid ?? newestZxidIn(tree)) <= zxid) return { snapshot, file }
    } catch (error) {
      if (missingPath(error) !== undefined) throw error
      problems.push(messageOf(error))
    }
  }
  const oldest = snapshots[0]
  const why =
    candidates.length === 0 && oldest !== undefined
      ? `the oldest snapshot starts at ${formatZxid(oldest.zxid)}, which is after the requested ` +
        'point'
      : ['no snapshot can be used', ...problems].join('; ')
  throw new PersistenceError(snapshots.at(-1)?.path ?? '', why)
}

/**
 * Returns the highest zxid in any znode of the tree. This is needed for snapshots from before
 * ZooKeeper 3.6, which do not record their last zxid.
 */
function newestZxidIn(tree: DataTree): number {
  let newest = 0
  for (const { czxid, mzxid, pzxid } of tree.nodes()) {
    newest = Math.max(newest, czxid, mzxid, pzxid)
  }
  return newest
}

async function lastZxidUntil(
  disk: Disk,
  { logs, directory }: { readonly logs: readonly DataFile[]; readonly directory: string },
  until: HistoryPoint,
): Promise<number> {
  if ('zxid' in until) return until.zxid
  // Search the logs from the newest to the oldest, and stop at the first log that has a txn at or
  // before the requested point.
  for (const log of logs.toReversed()) {
    let found: number | undefined
    let isOver = false
    await readGrowingLog(disk, log.path, 0, (zxid, bytes) => {
      isOver ||= timeOfTxn(bytes) > until.timeMs
      if (!isOver) found = zxid
    })
    if (found !== undefined) return found
  }
  const oldest = logs[0]
  if (oldest === undefined) {
    const why =
      'a time can be looked up only in txn logs, and there are none: give a snapshot or a zxid'
    throw new PersistenceError(directory, why)
  }
  throw new PersistenceError(oldest.path, 'the oldest txn is newer than the requested time')
}
