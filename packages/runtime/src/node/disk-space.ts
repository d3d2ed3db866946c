import { statfsSync } from 'node:fs'
import type { StatsFs } from 'node:fs'

/**
 * A file system with less free space than this counts as full. A JournalNode needs 1 MiB for each
 * new segment of the edit log.
 */
const FREE_BYTES_MIN = 2 * 1024 * 1024

/**
 * True if the file system of `path` has no room for this process. Returns false if the free space
 * is unknown, for example because the path does not exist. Quotas are not considered.
 */
export function isFileSystemFull(path: string): boolean {
  try {
    return hasNoRoom(statfsSync(path))
  } catch (error) {
    if ((error as NodeJS.ErrnoException).syscall !== 'statfs') throw error
    return false
  }
}

export function hasNoRoom({ blocks, bfree, bavail, bsize, files, ffree }: StatsFs): boolean {
  const freeBytes = (process.getuid?.() === 0 ? bfree : bavail) * bsize
  // A file system without a limit on blocks or inodes reports a total of zero.
  return (blocks > 0 && freeBytes < FREE_BYTES_MIN) || (files > 0 && ffree === 0)
}
