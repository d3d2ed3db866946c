/**
 * Locks a journal's directory with an operating system lock on the file `in_use.lock`. Hadoop's
 * JournalNode takes the same lock, so Baton and Hadoop can never use one directory at the same
 * time. The file's content only tells operators which process holds the lock.
 */
import { DiskError, oneByOne, readFile, withFile } from '@baton/runtime'
import type { Disk, DiskFile, DiskLock } from '@baton/runtime'
import { JournalError } from '../../core/journal-node/journal-error.ts'
import { LOCK_FILE } from './jn-files.ts'

const HOLDER_BYTES_MAX = 1024

export interface DirectoryLock extends DiskLock {
  /**
   * Writes the same text into the lock file again, and syncs it. Reads are answered from the page
   * cache, so only a write shows that the disk of an idle journal hangs.
   */
  probeDisk(): Promise<void>
}

/**
 * Takes the lock and writes `lockText` (`pid@host`) into the file. Rejects with a `JournalError` if
 * another process holds the lock.
 */
export async function lockDirectory(
  disk: Disk,
  directory: string,
  lockText: string,
): Promise<DirectoryLock> {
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
    const text = new TextEncoder().encode(lockText)
    await write(disk, path, text)
    return withProbe(lock, () => disk.open(path, 'write'), text)
  } catch (error) {
    await lock.release()
    throw error
  }
}

/** Writes the lock file without syncing it, because its content is useless after a crash. */
async function write(disk: Disk, path: string, text: Uint8Array): Promise<void> {
  await withFile(disk, path, 'write', async file => {
    await file.truncate(0)
    await file.write(0, text)
  })
}

function withProbe(lock: DiskLock, open: () => Promise<DiskFile>, text: Uint8Array): DirectoryLock {
  const inTurn = oneByOne()
  let file: DiskFile | undefined
  let isHeld = true
  const close = async (): Promise<void> => {
    const closing = file?.close()
    file = undefined
    await closing
  }
  return {
    probeDisk: () =>
      inTurn(async () => {
        if (!isHeld) return
        try {
          file ??= await open()
          await file.writeDurably(0, text)
        } catch (error) {
          // After a failed sync, an open file fails at once and no longer reaches the disk.
          await close()
          throw error
        }
      }),
    release: () => {
      isHeld = false
      return inTurn(close).finally(() => lock.release())
    },
  }
}
