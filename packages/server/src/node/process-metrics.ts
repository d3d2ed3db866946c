/**
 * Metrics of the process, under the names that the Prometheus client for Java uses
 * (`metricsProvider.exportJvmInfo`). They cover memory, garbage collection, threads and CPU time.
 * ZooKeeper's own alert rules and dashboard use these names.
 */
import { readdirSync, readFileSync } from 'node:fs'
import { constants, PerformanceObserver } from 'node:perf_hooks'
import { getHeapSpaceStatistics, getHeapStatistics } from 'node:v8'
import type { Metric, Sample } from '@baton/runtime'
import { parseStat } from '@baton/runtime/proc/process-files'

const COLLECTORS: Readonly<Record<number, string>> = {
  [constants.NODE_PERFORMANCE_GC_MINOR]: 'minor',
  [constants.NODE_PERFORMANCE_GC_MAJOR]: 'major',
  [constants.NODE_PERFORMANCE_GC_INCREMENTAL]: 'incremental',
  [constants.NODE_PERFORMANCE_GC_WEAKCB]: 'weak',
}

/**
 * Returns a function that reads the metrics of the process. Garbage collections are counted only
 * from the first call of that function on.
 */
export function makeProcessMetrics(): () => readonly Metric[] {
  let collections: Map<string, { count: number; totalMs: number }> | undefined
  return () => {
    collections ??= countCollections()
    const gc = [...collections].flatMap(([name, { count, totalMs }]): Sample[] => [
      { labels: { gc: name }, part: 'count', value: count },
      { labels: { gc: name }, part: 'sum', value: totalMs / 1000 },
    ])
    return [
      ...memory(),
      {
        name: 'jvm_gc_collection_seconds',
        help: 'Time of garbage collections, by kind',
        type: 'summary',
        samples: gc,
      },
      ...threads(),
      ...processFigures(),
    ]
  }
}

function countCollections(): Map<string, { count: number; totalMs: number }> {
  const all = new Map(Object.values(COLLECTORS).map(name => [name, { count: 0, totalMs: 0 }]))
  const observer = new PerformanceObserver(list => {
    for (const entry of list.getEntries()) {
      const { duration } = entry
      const { kind } = (entry as { readonly detail?: unknown }).detail as { readonly kind: number }
      const one = all.get(COLLECTORS[kind] ?? '')
      if (one === undefined) continue
      one.count++
      one.totalMs += duration
    }
  })
  observer.observe({ entryTypes: ['gc'] })
  return all
}

const gauge = (name: string, help: string, samples: readonly Sample[]): Metric => ({
  name,
  help,
  samples,
  type: 'gauge',
})

function memory(): Metric[] {
  const heap = getHeapStatistics()
  const { external } = process.memoryUsage()
  const area = (heapBytes: number, others: number): Sample[] => [
    { labels: { area: 'heap' }, value: heapBytes },
    { labels: { area: 'nonheap' }, value: others },
  ]
  const spaces = getHeapSpaceStatistics().map(({ space_name: pool, space_used_size: value }) => ({
    labels: { pool },
    value,
  }))
  return [
    gauge('jvm_memory_bytes_used', 'Memory in use', area(heap.used_heap_size, external)),
    gauge(
      'jvm_memory_bytes_committed',
      'Memory allocated from the system',
      area(heap.total_heap_size, external),
    ),
    // As in Java, -1 means that there is no limit.
    gauge('jvm_memory_bytes_max', 'Memory that may be used', area(heap.heap_size_limit, -1)),
    gauge('jvm_memory_pool_bytes_used', 'Heap in use, by V8 space', spaces),
  ]
}

/** Java's thread state for each state letter in /proc. */
const THREAD_STATES: Readonly<Record<string, string>> = {
  R: 'RUNNABLE',
  S: 'WAITING',
  D: 'BLOCKED',
}

function threads(): Metric[] {
  const counts = new Map(Object.values(THREAD_STATES).map(state => [state, 0]))
  const letters = threadLetters()
  for (const letter of letters) {
    const state = THREAD_STATES[letter]
    if (state !== undefined) counts.set(state, (counts.get(state) ?? 0) + 1)
  }
  if (letters.length === 0) return []
  const samples = [...counts].map(([state, value]) => ({ labels: { state }, value }))
  return [
    gauge('jvm_threads_current', 'Threads', [{ value: letters.length }]),
    gauge('jvm_threads_state', 'Threads, by state', samples),
    gauge('jvm_threads_deadlocked', 'Always 0: Baton has no threads that can deadlock', [
      { value: 0 },
    ]),
    gauge('jvm_classes_loaded', 'Always 0: Baton loads no Java classes', [{ value: 0 }]),
  ]
}

/** Returns the state letter of each thread, or an empty list on systems other than Linux. */
function threadLetters(): string[] {
  try {
    return readdirSync('/proc/self/task').map(
      id => parseStat(readFileSync(`/proc/self/task/${id}/stat`, 'utf8'))?.state ?? '',
    )
  } catch {
    // Reading /proc fails if a thread exits meanwhile, and on systems other than Linux.
    return []
  }
}

function processFigures(): Metric[] {
  const { user, system } = process.cpuUsage()
  const startedSeconds = Date.now() / 1000 - process.uptime()
  return [
    {
      name: 'process_cpu_seconds_total',
      help: 'Processor time',
      type: 'counter',
      samples: [{ value: (user + system) / 1e6 }],
    },
    gauge('process_start_time_seconds', 'Start time of the process, in seconds since 1970', [
      { value: startedSeconds },
    ]),
    gauge('process_resident_memory_bytes', 'Resident memory', [
      { value: process.memoryUsage.rss() },
    ]),
  ]
}
