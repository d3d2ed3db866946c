/** Measures how much memory this process can spend on an upload without being killed. */
import { readFileSync } from 'node:fs'
import { freemem } from 'node:os'
import { getHeapStatistics } from 'node:v8'
import { numberAfter, softLimit } from '@baton/runtime/proc/process-files'
import type { MemoryBudget } from '../admin/uploaded-snapshot.ts'

/**
 * The share of the free memory that an uploaded snapshot may use. After the restore, the restarted
 * server needs another third to load the data again. The last third is left for uncollected garbage
 * and for serving clients.
 */
const SHARE = 1 / 3

/**
 * Returns the memory budget for an upload. It respects the free memory of the machine, the cgroup's
 * limit, `ulimit -d`, `ulimit -v` and V8's heap limit.
 */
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

/**
 * Returns the memory that is left below the cgroup's limit. `process.availableMemory()` is not
 * used, because it counts the page cache as occupied, although the kernel frees it on demand.
 */
function bytesBelowCgroupLimit(): number {
  return (process.constrainedMemory() || Infinity) - process.memoryUsage.rss()
}

function bytesBelowUlimits(): number {
  if (process.platform !== 'linux') return Infinity
  const limits = readFileSync('/proc/self/limits', 'utf8')
  const status = readFileSync('/proc/self/status', 'utf8')
  const left = (limit: 'data' | 'as', used: string): number =>
    softLimit(limit, limits) - (numberAfter(used, status) || 0) * 1024
  return Math.min(left('data', 'VmData'), left('as', 'VmSize'))
}
