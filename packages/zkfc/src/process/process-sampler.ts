import type { ProcessSample, ResourceUse } from '@baton/hadoop'
import { numberAfter, parseMountInfo, parseStat } from '@baton/runtime/proc/process-files'
import { ESTABLISHED, unreadOrLeadingTo } from '@baton/runtime/proc/tcp-table'
import type { ProcessIdentity } from '../core/inputs-and-effects.ts'
import { ifReadable, ifThere } from './proc-files.ts'
import type { ProcReader } from './proc-files.ts'
import { readSockets } from './tcp-table.ts'
import { ThreadWaits, type Wait } from './thread-waits.ts'

/** A thread dump in the format of `jstack`, or why a JVM that was asked gave none. */
export type JavaDump = { readonly text: string } | { readonly problem: string }

/** Asks a JVM at its attach socket. Resolves to undefined if the JVM was not asked. */
export type DumpJavaThreads = (socketPath: string) => Promise<JavaDump | undefined>

/**
 * The length of a clock tick in /proc (1 / `USER_HZ`). It is the same on every Linux that runs
 * Node.
 */
const TICK_MS = 10
const THREADS_PER_TURN = 64
/** A NameNode locks each of its storage directories by a file of this name. */
const STORAGE_LOCK = '/in_use.lock'

/** What is remembered about a process, because it is expensive to find out. */
interface Known {
  readonly startTicks: string
  /** The disks that hold the NameNode's storage directories. */
  readonly disks: ReadonlySet<string>
  readonly threads: ThreadWaits
}

/**
 * Samples a process through `/proc`, which works even when a disk is dead. It opens none of the
 * process's files and waits for none of its threads. A method resolves to undefined if the process has
 * exited or cannot be inspected, and never rejects.
 */
export class ProcessSampler {
  readonly #proc: ProcReader
  readonly #dumpJavaThreads: DumpJavaThreads
  #known: Known | undefined

  constructor(proc: ProcReader, dumpJavaThreads: DumpJavaThreads) {
    this.#proc = proc
    this.#dumpJavaThreads = dumpJavaThreads
  }

  /** `withHandlers` adds the waits of all RPC threads. */
  sample({ pid, startTicks }: ProcessIdentity, withHandlers: boolean, nowMs: number) {
    return ifReadable(async (): Promise<ProcessSample | undefined> => {
      const stat = parseStat(this.#proc.readNow(`/proc/${pid}/stat`))
      if (stat?.startTicks !== startTicks) return undefined
      if (this.#known?.startTicks !== startTicks) {
        const threads = new ThreadWaits(this.#proc, pid)
        this.#known = { startTicks, threads, disks: await this.#disksOf(pid) }
      }
      const { disks, threads } = this.#known
      const counts = disks.size === 0 ? '' : this.#proc.readNow('/proc/diskstats')
      const seen = await threads.read(withHandlers, nowMs)
      // The few handlers of a routine sample prove no hang.
      const waits = withHandlers ? seen : seen.filter(({ role }) => role === 'editLog')
      const namesOf = (holds: (wait: Wait) => boolean): readonly string[] =>
        waits.filter(holds).map(({ name }) => name)
      return {
        isStopped: stat.state === 'T' || stat.state === 't',
        cpuMs: stat.cpuTicks * TICK_MS,
        readBytes: numberAfter('read_bytes', this.#proc.readNow(`/proc/${pid}/io`)),
        diskWaits: namesOf(({ isDisk }) => isDisk),
        requestDiskWaits: namesOf(({ isDisk, role }) => isDisk && role !== 'editLog'),
        ...(withHandlers && { handlerWaits: namesOf(({ isDisk }) => !isDisk) }),
        stuckSinceMs: seen.flatMap(({ isStuck, sinceMs }) => (isStuck ? sinceMs : [])),
        disks: [...disks].flatMap(name => diskIn(counts, name)),
      }
    })
  }

  /** Reads the process's use of processors and swap space. */
  readResources({ pid, startTicks }: ProcessIdentity): Promise<ResourceUse | undefined> {
    const read = (file: string): string => this.#proc.readNow(`/proc/${pid}/${file}`)
    return ifReadable(async () => {
      const stat = parseStat(read('stat'))
      if (stat?.startTicks !== startTicks) return undefined
      const swapBytes = 1024 * (numberAfter('VmSwap', read('status')) || 0)
      let queuedMs = 0
      const blocked: string[] = []
      const threads = this.#proc.listNow(`/proc/${pid}/task`)
      for (const [at, thread] of threads.entries()) {
        const ofThread = (file: string) => ifThere(() => read(`task/${thread}/${file}`)) ?? ''
        // The second field counts nanoseconds, also those in which a cgroup throttles the thread.
        queuedMs += Number(ofThread('schedstat').split(' ')[1] ?? 0) / 1e6
        if (parseStat(ofThread('stat'))?.state === 'D') blocked.push(ofThread('comm').trim())
        if ((at + 1) % THREADS_PER_TURN === 0) await this.#proc.nextTurn()
      }
      const { cpuTicks, faultCount } = stat
      const isPaused = blocked.length === threads.length
      const use = { cpuMs: cpuTicks * TICK_MS, faultCount, swapBytes, blocked, isPaused }
      // A kernel without these statistics shows zeros.
      return queuedMs > 0 ? { ...use, queuedMs } : use
    })
  }

  /** Adds up the unread bytes of the open connections to `port`. */
  readUnreadBytes(port: number): Promise<number | undefined> {
    return ifReadable(async () => {
      let sum = 0
      for await (const sockets of readSockets(this.#proc, unreadOrLeadingTo([]))) {
        for (const { localPort, state, unreadBytes } of sockets)
          if (localPort === port && state === ESTABLISHED) sum += unreadBytes
      }
      return sum
    })
  }

  /** Takes a thread dump, which halts all threads for a moment. */
  dumpThreads({ pid }: ProcessIdentity): Promise<JavaDump | undefined> {
    return this.#dumpJavaThreads(attachSocket(pid))
  }

  /** True if the process is a JVM that cannot be asked for a thread dump. */
  async lacksAttachSocket({ pid }: ProcessIdentity): Promise<boolean> {
    const program = await ifReadable(() => this.#proc.link(`/proc/${pid}/exe`))
    // The kernel appends " (deleted)" to the path after a JDK update has replaced the executable.
    if (!/\/java( \(deleted\))?$/.test(program ?? '')) return false
    return (await ifReadable(() => this.#proc.isSocket(attachSocket(pid)))) !== true
  }

  /** Returns the device numbers, such as `8:0`, of the disks under the storage directories. */
  async #disksOf(pid: number): Promise<ReadonlySet<string>> {
    const mounts = parseMountInfo(this.#proc.readNow(`/proc/${pid}/mountinfo`))
    const disks = new Set<string>()
    for await (const descriptors of this.#proc.descriptors(`/proc/${pid}/fd`)) {
      for (const { name } of descriptors.filter(({ target }) => target.endsWith(STORAGE_LOCK))) {
        const info = ifThere(() => this.#proc.readNow(`/proc/${pid}/fdinfo/${name}`))
        const mount = numberAfter('mnt_id', info ?? '')
        const disk = mounts.find(({ id }) => id === mount)?.device
        if (disk !== undefined) disks.add(disk)
      }
    }
    return disks
  }
}

function attachSocket(pid: number): string {
  return `/proc/${pid}/root/tmp/.java_pid${pid}`
}

/**
 * Finds a disk in /proc/diskstats. It uses the fields 1, 5, 9, 12 and 16, which the kernel's
 * `Documentation/admin-guide/iostats.rst` describes.
 */
function diskIn(table: string, name: string): ProcessSample['disks'] {
  const line = new RegExp(`^ *${name.replace(':', ' +')} +\\S+ +(.*)`, 'm').exec(table)?.[1]
  if (line === undefined) return []
  const counts = line.split(/\s+/)
  const at = (field: number): number => Number(counts[field - 1] ?? 0)
  return [{ name, finishedCount: at(1) + at(5) + at(12) + at(16), waitingCount: at(9) }]
}
