import type { StatsFs } from 'node:fs'

/**
 * A file system with less free space than this counts as full. A JournalNode needs 1 MiB for each
 * new segment of the edit log.
 */
const FREE_BYTES_MIN = 2 * 1024 * 1024

/** ext4 counts up to this many blocks as free that not even root can use (`s_resv_clusters`). */
const KERNEL_BLOCKS_MAX = 4096

/** True if the file system has no room for the user `uid`. Quotas are not considered. */
export function hasNoRoom(space: StatsFs, uid = process.getuid?.()): boolean {
  const { blocks, bfree, bavail, bsize, files, ffree } = space
  const freeBytes = (uid === 0 ? Math.max(bavail, bfree - KERNEL_BLOCKS_MAX) : bavail) * bsize
  // A file system without a limit on blocks or inodes reports a total of zero.
  return (blocks > 0 && freeBytes < FREE_BYTES_MIN) || (files > 0 && ffree === 0)
}
