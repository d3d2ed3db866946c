import { existsSync, readFileSync } from 'node:fs'
import { numbersOf } from '@baton/runtime/proc/process-files'
import type { Invocation } from '../command-line/invocation.ts'

const EACH_MS = 2_000
const MIB = 1024 * 1024
const COUNTS = '/proc/self/io'

/**
 * Runs `task` and reports its progress. Every two seconds, a message on the terminal shows how many
 * bytes the process has read and written since the task began. If the task ends within two seconds,
 * nothing is printed.
 */
export async function withProgress<T>(
  { io, runtime }: Invocation,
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

/**
 * Returns two numbers: how many bytes this process has read, and how many it has written. Returns
 * an empty array if the kernel does not provide these counters.
 */
function countedBytes(): readonly number[] {
  if (!existsSync(COUNTS)) return []
  const counts = readFileSync(COUNTS, 'utf8')
  return ['rchar', 'wchar'].flatMap(name => numbersOf(name, counts))
}
