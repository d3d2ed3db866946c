import { PerformanceObserver } from 'node:perf_hooks'
import { getHeapStatistics } from 'node:v8'
import type { ProcessFigures } from '../journal-node/web/journal-node-view.ts'

/** Starts counting garbage collections and returns a function that reads the statistics. */
export function nodeFigures(): () => ProcessFigures {
  let gcCount = 0
  let gcMs = 0
  const observer = new PerformanceObserver(list => {
    for (const { duration } of list.getEntries()) {
      gcCount += 1
      gcMs += duration
    }
  })
  observer.observe({ entryTypes: ['gc'] })
  return () => {
    const heap = getHeapStatistics()
    return {
      heapUsedBytes: heap.used_heap_size,
      heapCommittedBytes: heap.total_heap_size,
      heapBytesMax: heap.heap_size_limit,
      externalBytes: heap.external_memory,
      gcCount,
      gcMs,
    }
  }
}
