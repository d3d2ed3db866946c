import type { ResourceUse } from './evidence.ts'
import type { JvmCounters } from './jvm-counters.ts'

/** What `/proc` shows of the NameNode's process. */
export interface ProcessSample {
  readonly isStopped: boolean
  /** The CPU time of all threads since the process started. */
  readonly cpuMs: number
  /** The bytes read from disk since the process started, including swapped-out memory. */
  readonly readBytes: number
  /**
   * One entry for each thread that is blocked on a disk while it writes edits or serves a request.
   * An entry is a name that identifies this one wait.
   */
  readonly diskWaits: readonly string[]
  /** The entries of `diskWaits` that block only a single request, not the edit log. */
  readonly requestDiskWaits?: readonly string[]
  /**
   * The waits of the sleeping RPC handlers, named like `diskWaits`. An idle handler begins a new
   * wait every second (Hadoop `CallQueueManager.take`). Absent if they were not read.
   */
  readonly handlerWaits?: readonly string[]
  /** The disks that hold the NameNode's storage directories. */
  readonly disks: readonly DiskSample[]
  /** Since when each handler has slept that is in the middle of a call. */
  readonly stuckSinceMs?: readonly number[]
}

/** Here `cpuMs` leaves out the cost of the sampler's own requests, so only differences mean anything. */
export interface Sample extends ProcessSample {
  /** The deadlocked threads that block requests. Absent if there is no thread dump. */
  readonly deadlock?: readonly string[]
  /** The txid of the newest edit. Absent if the web port did not report it. */
  readonly txid?: number
  /** True if the process is not stopped, yet its web port gave no answer. Absent if not checked. */
  readonly isWebSilent?: boolean
  /** When the JVM last answered any request of this program, however slowly. */
  readonly answeredMs?: number
}

interface DiskSample {
  readonly name: string
  /** The number of reads, writes and flushes that the disk has completed since the host booted. */
  readonly finishedCount: number
  readonly waitingCount: number
}

/** The NameNode's process, for a program on its host. A method resolves to undefined if it fails. */
export interface NameNodeHost {
  readProcess(withHandlers: boolean): Promise<ProcessSample | undefined>
  readCounters(): Promise<JvmCounters | undefined>
  readResources(): Promise<ResourceUse | undefined>
  /** Returns how many bytes have arrived on the connections to `port`, and wait to be read. */
  readUnreadBytes(port: number): Promise<number | undefined>
  /** Returns a thread dump in the format of `jstack`, which names deadlocks. */
  attach(): Promise<string | undefined>
}
