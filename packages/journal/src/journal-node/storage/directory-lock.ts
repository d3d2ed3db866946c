/**
 * Locks a journal's directory with an operating system lock on the file `in_use.lock`. Hadoop's
 * JournalNode takes the same lock, so Baton and Hadoop can never use one directory at the same
 * time. The file's content only tells operators which process holds the lock.
 */
import { DiskError, readFile, withFile } from '@baton/runtime'
import type { Disk, DiskLock } from '@baton/runtime'
import { JournalError } from '../../core/journal-node/journal-error.ts'
import { LOCK_FILE } from './jn-files.ts'

const HOLDER_BYTES_MAX = 1024

/**
 * Takes the lock and writes `lockText` (`pid@host`) into the file. Rejects with a `JournalError` if
 * another process holds the lock.
 */
export async function lockDirectory(
  disk: Disk,
  directory: string,
  lockText: string,
): Promise<DiskLock> {
  const path = `${directory}/${LOCK_FILE}`
  const lock = await disk.lock(path).catch(async (error: unknown) => {
    if (!(error instanceof DiskError) || error.code !== 'ELOCKED') throw error
    const holder = new TextDecoder().decode(await readFile(disk, path, HOLDER_BYTES_MAX)).trim()
    const who = holder === '' ? '' : ` by ${holder}`
    const text = `Cannot lock storage ${directory}. The directory is already locked${who}`
    throw new JournalError(
      'io',
      `${text}: stop that JournalNode, or give this one its own directory`,
    )
  })
  try {
    await write(disk, path, lockText)
    return lock
  } catch (error) {
    await lock.release()
    throw error
  }
}

/** Writes the lock file without syncing it, because its content is useless after a crash. */
async function write(disk: Disk, path: string, text: string): Promise<void> {
  await withFile(disk, path, 'write', async file => {
    await file.truncate(0)
    await file.write(0, new TextEncoder().encode(text))
  })
}
