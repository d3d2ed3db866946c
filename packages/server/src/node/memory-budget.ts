/** Measures how much memory this process can spend on an upload without being killed. */
import { readFileSync } from 'node:fs'
import { freemem } from 'node:os'
import { getHeapStatistics } from 'node:v8'
import type { MemoryBudget } from '../admin/uploaded-snapshot.ts'

/**
 * A restore needs the data twice, because the restarted server loads it again. The last third is
 * for garbage and for the clients.
 */
const SHARE = 1 / 3

/** Respects the memory of the machine, the cgroup, `ulimit -d`, `ulimit -v` and V8's heap limit. */
export function startMemoryBudget(): MemoryBudget {
  const before = getHeapStatistics()
  const bytesMax = SHARE * Math.min(freemem(), bytesBelowCgroupLimit(), bytesBelowUlimits())
  const heapBytesMax = SHARE * before.total_available_size
  return {
    bytesMax,
    isExceeded() {
      const now = getHeapStatistics()
      const heapBytes = now.used_heap_size - before.used_heap_size
      const bufferBytes = now.external_memory - before.external_memory
      return heapBytes > heapBytesMax || heapBytes + bufferBytes > bytesMax
    },
  }
}

/** `process.availableMemory()` would count the page cache, which the kernel frees on demand. */
function bytesBelowCgroupLimit(): number {
  return (process.constrainedMemory() || Infinity) - process.memoryUsage.rss()
}

function bytesBelowUlimits(): number {
  if (process.platform !== 'linux') return Infinity
  const limits = readFileSync('/proc/self/limits', 'utf8')
  const status = readFileSync('/proc/self/status', 'utf8')
  const left = (limit: RegExp, usedKib: RegExp): number =>
    Number(limit.exec(limits)?.[1] ?? Infinity) - Number(usedKib.exec(status)?.[1] ?? 0) * 1024
  return Math.min(
    left(/^Max data size +(\d+)/m, /^VmData:\s+(\d+)/m),
    left(/^Max address space +(\d+)/m, /^VmSize:\s+(\d+)/m),
  )
}
