/** Initializes a journal's directory, either by formatting it or from downloaded segments. */
import { parentDirectory } from '@baton/runtime'
import type { StorageInfo } from '@baton/hadoop'
import { JournalError } from '../../core/journal-node/journal-error.ts'
import type { RestoredJournal } from '../../core/journal-node/inputs-and-effects.ts'
import {
  COMMITTED_FILE,
  encodeCommitted,
  encodeEpoch,
  PROMISED_FILE,
  VERSION_FILE,
  WRITER_FILE,
} from './jn-files.ts'
import type { JournalDirectory } from './journal-directory.ts'
import { stagedName } from './segment-staging.ts'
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
  for (const segment of restored.segments) {
    const path = `${staging}/${stagedName(segment)}`
    if (!(await directory.exists(path))) throw new JournalError('io', `${path} is missing`)
  }
  await emptyCurrent(directory)
  for (const segment of restored.segments) {
    const name = stagedName(segment)
    await directory.rename(`${staging}/${name}`, directory.path(name))
  }
  await directory.syncNames(current)
  // The others may have purged segments that an earlier attempt downloaded.
  await directory.removeTree(staging)
  const { info, promisedEpoch, writerEpoch, committedTxid } = restored
  await directory.replace(directory.path(PROMISED_FILE), encodeEpoch(promisedEpoch))
  await directory.replace(directory.path(WRITER_FILE), encodeEpoch(writerEpoch))
  await directory.replace(directory.path(COMMITTED_FILE), encodeCommitted(committedTxid))
  await directory.replace(directory.path(VERSION_FILE), encodeVersion(info, wallTimeMs))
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
