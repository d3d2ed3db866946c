/** Initializes a journal's directory, either by formatting it or from downloaded segments. */
import { parentDirectory, withFile } from '@baton/runtime'
import type { DiskFile } from '@baton/runtime'
import type { StorageInfo } from '@baton/hadoop'
import { JournalError } from '../../core/journal-node/journal-error.ts'
import type { RestoredJournal } from '../../core/journal-node/inputs-and-effects.ts'
import {
  COMMITTED_FILE,
  encodeCommitted,
  encodeEpoch,
  finalizedName,
  inProgressName,
  parseEditsName,
  PROMISED_FILE,
  VERSION_FILE,
  WRITER_FILE,
} from './jn-files.ts'
import type { JournalDirectory } from './journal-directory.ts'
import { clearTail } from './segment-files.ts'
import { scanFile } from '../../edit-log/segment-scanner.ts'
import { encodeVersion } from './version-file.ts'

/** Formats a journal's directory. It fails if `current` is not empty, unless `isForced` is true. */
export async function formatDirectory(
  directory: JournalDirectory,
  options: { readonly info: StorageInfo; readonly isForced: boolean; readonly wallTimeMs: number },
): Promise<void> {
  const { current, staging } = directory
  if (!options.isForced && (await directory.names(current)).length > 0) {
    const why = 'because the current directory is not empty.'
    throw directory.inconsistent(`Can't format the storage directory ${why}`)
  }
  await emptyCurrent(directory)
  await directory.removeTree(staging)
  await directory.syncNames(current)
  const version = encodeVersion(options.info, options.wallTimeMs)
  await directory.replace(directory.path(VERSION_FILE), version)
}

/**
 * Restores a journal from the segments that were downloaded into `edits.sync`. The VERSION file is
 * written last. Until then the journal counts as unformatted and refuses writers, so an incomplete
 * copy is never part of a quorum.
 */
export async function restoreDirectory(
  directory: JournalDirectory,
  restored: RestoredJournal,
  wallTimeMs: number,
): Promise<void> {
  const { current, staging } = directory
  if (await directory.hasVersion()) {
    throw new JournalError('illegalState', `${directory.root} is formatted: nothing is restored`)
  }
  const names = restored.segments.map(({ firstTxid, lastTxid, isInProgress }) =>
    isInProgress ? inProgressName(firstTxid) : finalizedName(firstTxid, lastTxid),
  )
  await checkNames(directory, names)
  for (const [at, { lastTxid }] of restored.segments.entries()) {
    await checkStaged(directory, names[at] ?? '', lastTxid)
  }
  await emptyCurrent(directory)
  for (const name of names) await directory.rename(`${staging}/${name}`, directory.path(name))
  await directory.syncNames(current)
  const { info, promisedEpoch, writerEpoch, committedTxid } = restored
  await directory.replace(directory.path(PROMISED_FILE), encodeEpoch(promisedEpoch))
  await directory.replace(directory.path(WRITER_FILE), encodeEpoch(writerEpoch))
  await directory.replace(directory.path(COMMITTED_FILE), encodeCommitted(committedTxid))
  await directory.replace(directory.path(VERSION_FILE), encodeVersion(info, wallTimeMs))
}

/** Checks that `edits.sync` contains exactly the expected segments. */
async function checkNames(directory: JournalDirectory, wanted: readonly string[]): Promise<void> {
  const { staging } = directory
  const found = new Set(await directory.names(staging))
  const missing = wanted.find(name => !found.has(name))
  if (missing !== undefined) throw new JournalError('io', `${staging}/${missing} is missing`)
  for (const name of found) {
    if (wanted.includes(name)) continue
    throw new JournalError('io', `${staging}/${name} is not one of the segments to be restored`)
  }
}

/** A segment in `edits.sync`. `lastTxid` is undefined if it is in progress. */
export interface StagedSegment {
  readonly firstTxid: number
  readonly lastTxid: number | undefined
}

/**
 * Creates an empty file in `edits.sync` into which a segment can be downloaded. The file already
 * has the name that the segment will have in `current`.
 */
export async function openStaged(
  { disk, staging }: JournalDirectory,
  { firstTxid, lastTxid }: StagedSegment,
): Promise<DiskFile> {
  await disk.makeDirectory(staging)
  const isInProgress = lastTxid === undefined
  const name = isInProgress ? inProgressName(firstTxid) : finalizedName(firstTxid, lastTxid)
  const file = await disk.open(`${staging}/${name}`, 'write')
  await file.truncate(0)
  return file
}

/**
 * Empties the `current` directory. VERSION is removed first, so that a crash cannot leave a journal
 * that looks formatted but has lost its epoch files.
 */
async function emptyCurrent(directory: JournalDirectory): Promise<void> {
  const { disk, root, current, paxos } = directory
  if (await directory.removeIfThere(directory.path(VERSION_FILE)))
    await directory.syncNames(current)
  await directory.removeTree(current)
  await disk.makeDirectory(paxos)
  await directory.syncNames(root)
  await directory.syncNames(parentDirectory(root))
}

/**
 * Checks that a downloaded segment holds the txids that its file name states, and that its last
 * txid is at least `lastTxidMin`. Then syncs the file.
 */
export async function checkStaged(
  directory: JournalDirectory,
  name: string,
  lastTxidMin: number,
): Promise<void> {
  const said = parseEditsName(name)
  const path = `${directory.staging}/${name}`
  if (said?.kind !== 'finalized' && said?.kind !== 'inProgress') {
    throw new JournalError('io', `${path} is not a segment`)
  }
  await withFile(directory.disk, path, 'write', async file => {
    const wanted = said.kind === 'finalized' ? said.lastTxid : undefined
    const scan = await scanFile(file, said.firstTxid, wanted)
    if (scan.lastTxid < Math.max(lastTxidMin, said.firstTxid)) {
      const why = scan.why ?? 'ends there'
      const text = `${path} can be read up to txid ${scan.lastTxid} only, then it ${why}`
      throw new JournalError('io', `${text}; expected txns up to ${lastTxidMin}`)
    }
    if (scan.isTailClean) await file.sync()
    else await clearTail(file, scan)
  })
}
