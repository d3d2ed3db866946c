/**
 * The file that tells a restarted JournalNode which confirmed edits an overwritten segment lacks. It
 * has one line: the first txid, the last confirmed txid, the writer's epoch, and the namespace id.
 *
 * A repair need not remove the file, because the next start sees from the segments that it is outdated.
 * That also holds after a time under a JournalNode that does not know the file, and keeps it in a format.
 */
import type {
  OverwrittenSegment,
  StoredJournal,
} from '../../core/journal-node/inputs-and-effects.ts'
import { isSettled } from '../../core/journal-node/overwritten-segment.ts'
import { OVERWRITTEN_FILE } from './jn-files.ts'
import type { JournalDirectory } from './journal-directory.ts'

export function saveOverwritten(
  directory: JournalDirectory,
  { firstTxid, lastTxid, writerEpoch }: OverwrittenSegment,
  namespaceId: number,
): Promise<void> {
  const line = new TextEncoder().encode(`${firstTxid} ${lastTxid} ${writerEpoch} ${namespaceId}\n`)
  return directory.replace(directory.path(OVERWRITTEN_FILE), line)
}

/** Adds the overwritten segment to a loaded journal, if there is one that still lacks edits. */
export async function withOverwritten(
  directory: JournalDirectory,
  stored: StoredJournal,
): Promise<StoredJournal> {
  const path = directory.path(OVERWRITTEN_FILE)
  const bytes = await directory.readSmall(path)
  if (bytes === undefined) return stored
  const fields = /^(\d+) (\d+) (\d+) (-?\d+)\n$/.exec(new TextDecoder().decode(bytes))
  if (fields === null) {
    const advice = 'restore this JournalNode as if its disk had been lost'
    throw directory.inconsistent(`${path} does not say which edits are missing: ${advice}`)
  }
  const [, firstTxid = 0, lastTxid = 0, writerEpoch = 0, namespaceId] = fields.map(Number)
  const overwritten = { firstTxid, lastTxid, writerEpoch, isRepaired: false }
  if (namespaceId !== stored.info?.namespceID || isSettled(overwritten, stored)) {
    await directory.removeIfThere(path)
    return stored
  }
  directory.logger.warn(
    { directory: directory.current },
    `the overwritten segment ${firstTxid}-${lastTxid} still needs a copy from another JournalNode`,
  )
  return { ...stored, overwritten }
}
