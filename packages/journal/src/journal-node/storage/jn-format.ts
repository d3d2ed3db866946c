/**
 * Initializes a journal's directory, either by formatting it or from downloaded segments. Both leave
 * `current` itself in place, because it may be a link or a mount point. They also leave every entry
 * whose name means nothing to a journal.
 */
import { parentDirectory } from '@baton/runtime'
import type { StorageInfo } from '@baton/hadoop'
import { JournalError } from '../../core/journal-node/journal-error.ts'
import type { RestoredJournal } from '../../core/journal-node/inputs-and-effects.ts'
import {
  COMMITTED_FILE,
  encodeCommitted,
  encodeEpoch,
  isJournalName,
  PAXOS_DIRECTORY,
  PROMISED_FILE,
  segmentName,
  STAGING_DIRECTORY,
  VERSION_FILE,
  WRITER_FILE,
} from './jn-files.ts'
import type { JournalDirectory } from './journal-directory.ts'
import { clearStaging } from './segment-staging.ts'
import { encodeVersion } from './version-file.ts'

/** A `current` that is a file system of its own may have these entries, and still counts as empty. */
const NO_CONTENT: ReadonlySet<string> = new Set(['lost+found', STAGING_DIRECTORY])

/** Formats a journal's directory. It fails if `current` is not empty, unless `isForced` is true. */
export async function formatDirectory(
  directory: JournalDirectory,
  options: { readonly info: StorageInfo; readonly isForced: boolean; readonly wallTimeMs: number },
): Promise<void> {
  const { current } = directory
  await directory.refuseBrokenLink()
  // The delayed write of `committed-txid` can create that file after `current` was emptied.
  const isContent = (name: string): boolean => !NO_CONTENT.has(name) && name !== COMMITTED_FILE
  if (!options.isForced && (await directory.names(current)).some(isContent)) {
    const why = 'because the current directory is not empty.'
    throw directory.inconsistent(`Can't format the storage directory ${why}`)
  }
  await removeJournal(directory)
  await makeCurrent(directory)
  await clearStaging(directory)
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
  const staging = await directory.staging()
  if (await directory.hasVersion()) {
    throw new JournalError('illegalState', `${directory.root} is formatted: nothing is restored`)
  }
  for (const segment of restored.segments) {
    const path = `${staging}/${segmentName(segment)}`
    if (!(await directory.exists(path))) throw new JournalError('io', `${path} is missing`)
  }
  await keepFound(directory)
  await makeCurrent(directory)
  // The small files come first. If they cannot be written, the next attempt has no segments to keep.
  const { info, promisedEpoch, writerEpoch, committedTxid } = restored
  await directory.replace(directory.path(PROMISED_FILE), encodeEpoch(promisedEpoch))
  await directory.replace(directory.path(WRITER_FILE), encodeEpoch(writerEpoch))
  await directory.replace(directory.path(COMMITTED_FILE), encodeCommitted(committedTxid))
  for (const segment of restored.segments) {
    const name = segmentName(segment)
    await directory.rename(`${staging}/${name}`, directory.path(name))
  }
  await directory.syncNames(directory.current)
  // The others may have purged segments that an earlier attempt downloaded.
  await clearStaging(directory)
  await directory.replace(directory.path(VERSION_FILE), encodeVersion(info, wallTimeMs))
}

/**
 * Moves the remains of a journal into a new directory, because they may be the only copy of old
 * edits. The files of an interrupted restoration are kept too, since nothing proves who wrote them.
 */
async function keepFound(directory: JournalDirectory): Promise<void> {
  const { disk, logger, current, paxos } = directory
  const names = await directory.names(current)
  const others = names.filter(name => !isJournalName(name) && !NO_CONTENT.has(name))
  if (others.length > 0) {
    const fields = { count: others.length, example: others[0] }
    logger.info(fields, `the restoration keeps the files that are not a journal's in ${current}`)
  }
  const hasDecisions = (await directory.names(paxos)).length > 0
  const found = names.filter(name =>
    name === PAXOS_DIRECTORY ? hasDecisions : isJournalName(name),
  )
  if (found.length === 0) return
  const kept = await directory.nextKept()
  // The message comes first, so that a crash cannot leave files at a place that no log names.
  logger.warn(
    { kept, count: found.length },
    `the restoration found files of a journal without VERSION in ${current}, and keeps them in ${kept}.` +
      ' Delete that directory when you no longer need them',
  )
  await disk.makeDirectory(kept)
  await directory.syncNames(parentDirectory(kept))
  for (const name of found) await directory.rename(directory.path(name), `${kept}/${name}`)
  await directory.syncNames(kept)
  await directory.syncNames(current)
}

/**
 * Removes the journal's files from `current`. VERSION is removed first, so that a crash cannot leave
 * a journal that looks formatted but has lost its epoch files.
 */
async function removeJournal(directory: JournalDirectory): Promise<void> {
  const { current } = directory
  if (await directory.removeIfThere(directory.path(VERSION_FILE)))
    await directory.syncNames(current)
  for (const name of await directory.names(current)) {
    if (isJournalName(name)) await directory.removeEntry(directory.path(name))
  }
}

async function makeCurrent(directory: JournalDirectory): Promise<void> {
  const { disk, root, paxos } = directory
  await disk.makeDirectory(paxos)
  await directory.syncNames(root)
  await directory.syncNames(parentDirectory(root))
}
