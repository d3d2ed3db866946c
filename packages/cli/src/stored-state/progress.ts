import { existsSync, readFileSync } from 'node:fs'
import type { Given } from '../own-command.ts'

const EACH_MS = 2_000
const MIB = 1024 * 1024
const COUNTS = '/proc/self/io'

/**
 * Runs `task`, and shows on a terminal every two seconds how many bytes the process has read and
 * written since the task began. A short task shows nothing.
 */
export async function withProgress<T>(
  { io, runtime }: Given<object>,
  task: () => Promise<T>,
): Promise<T> {
  const before = countedBytes()
  const cancel = runtime.clock.every(EACH_MS, () => {
    const [read = 0, written = 0] = countedBytes().map((bytes, at) =>
      Math.round((bytes - (before[at] ?? 0)) / MIB),
    )
    io.progress(`… ${read} MiB read${written === 0 ? '' : `, ${written} MiB written`}\n`)
  })
  try {
    return await task()
  } finally {
    cancel()
  }
}

/** Returns the bytes read and written by this process, or nothing if the kernel has no counters. */
function countedBytes(): readonly number[] {
  if (!existsSync(COUNTS)) return []
  const counts = readFileSync(COUNTS, 'utf8').matchAll(/^[rw]char: (\d+)/gm)
  return [...counts].map(([, count]) => Number(count))
}
