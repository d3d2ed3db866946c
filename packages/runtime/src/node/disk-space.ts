import type { StatsFs } from 'node:fs'

/**
 * A file system with less free space than this counts as full. A JournalNode needs 1 MiB for each
 * new segment of the edit log.
 */
const FREE_BYTES_MIN = 2 * 1024 * 1024

/** True if the file system has no room for this process. Quotas are not considered. */
export function hasNoRoom({ blocks, bfree, bavail, bsize, files, ffree }: StatsFs): boolean {
  const freeBytes = (process.getuid?.() === 0 ? bfree : bavail) * bsize
  // A file system without a limit on blocks or inodes reports a total of zero.
  return (blocks > 0 && freeBytes < FREE_BYTES_MIN) || (files > 0 && ffree === 0)
}
