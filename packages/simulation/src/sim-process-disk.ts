/**
 * Implements the runtime's `Disk` for a simulated process. It also decides what happens to the
 * operations that are still in flight when the process dies.
 */
import { type Disk, DiskError, type DiskFile, type DiskLock, type OpenMode } from '@baton/runtime'
import { splitIntoParts, type DiskOperationKind, type SimDisk } from './sim-disk.ts'
import type { SimEvent } from './event-queue.ts'
import { sampleSurvivors, type SimInode } from './sim-inode.ts'
import type { Owner } from './world.ts'

/** An operation that was submitted to the kernel. It takes effect when `event` runs. */
interface InFlight {
  readonly event: SimEvent
  readonly effect: () => unknown
  /** Applies only a part of a write, for a process that dies while the write is in flight. */
  readonly tear: (() => void) | undefined
}

export interface Mount {
  readonly at: string
  readonly disk: SimDisk
}

interface Located {
  readonly disk: SimDisk
  readonly path: string
  readonly shown: string
}

interface OperationOptions {
  /**
   * The earliest virtual time at which the operation may take effect. This keeps the operations of
   * one file handle in order.
   */
  readonly notBeforeMs?: number
  readonly tear?: () => void
  /** Called at the moment of the failure, before the error is delivered to the process. */
  readonly onError?: (error: DiskError) => void
}

/**
 * Implements the runtime's `Disk` for one simulated process, on the disks that its host has
 * mounted.
 */
export class SimProcessDisk implements Disk {
  readonly process: Owner
  /** The virtual time at which the most recently submitted operation takes effect. */
  lastDueMs = 0
  readonly #mounts: () => readonly Mount[]
  readonly #inFlight = new Set<InFlight>()

  /**
   * `mounts` returns the host's mounted disks, sorted so that the longest mount path comes first
   * and the root comes last. The first mount that matches a path is therefore the most specific
   * one.
   */
  constructor(owner: Owner, mounts: () => readonly Mount[]) {
    this.process = owner
    this.#mounts = mounts
  }

  open(path: string, mode: OpenMode): Promise<DiskFile> {
    const location = this.#locate(path)
    return this.operate('open', location, () => {
      const inode = location.disk.open(location.path, path, mode, this.process.host)
      return new SimDiskFile(this, location, inode, mode !== 'read')
    })
  }

  rename(from: string, to: string): Promise<void> {
    const location = this.#locate(from)
    const target = this.#locate(to)
    return this.operate('rename', location, () => {
      if (location.disk !== target.disk) throw new DiskError('EXDEV', from)
      location.disk.rename(location.path, target.path, from, this.process.host)
    })
  }

  remove(path: string): Promise<void> {
    const location = this.#locate(path)
    return this.operate('remove', location, () => {
      location.disk.remove(location.path, path, this.process.host)
    })
  }

  /** Removes only the first file, so that a fault can strike between any two removals. */
  removeMany(first: string): Promise<number> {
    return this.remove(first).then(() => 0)
  }

  link(from: string, to: string): Promise<void> {
    const location = this.#locate(from)
    const target = this.#locate(to)
    return this.operate('link', location, () => {
      if (location.disk !== target.disk) throw new DiskError('EXDEV', from)
      location.disk.link(location.path, target.path, from, this.process.host)
    })
  }

  removeDirectory(path: string): Promise<void> {
    const location = this.#locate(path)
    return this.operate('removeDirectory', location, () => {
      location.disk.removeDirectory(location.path, path, this.process.host)
    })
  }

  list(path: string): Promise<readonly string[]> {
    const location = this.#locate(path)
    return this.operate('list', location, () => location.disk.list(location.path, path))
  }

  makeDirectory(path: string): Promise<void> {
    const location = this.#locate(path)
    return this.operate('makeDirectory', location, () => {
      location.disk.makeDirectory(location.path, path, this.process.host)
    })
  }

  syncDirectory(path: string): Promise<void> {
    const location = this.#locate(path)
    return this.operate('syncDirectory', location, () =>
      location.disk.syncDirectory(location.path, path),
    )
  }

  stat(path: string): ReturnType<Disk['stat']> {
    const location = this.#locate(path)
    return this.operate('stat', location, () => location.disk.stat(location.path, path))
  }

  isFull(path: string): Promise<boolean> {
    const location = this.#locate(path)
    return this.operate('isFull', location, () => location.disk.room(1) < 1)
  }

  /** Returns an existing path unchanged, because simulated disks have no symbolic links. */
  realPath(path: string): Promise<string> {
    return this.#mustExist(path).then(() => path)
  }

  /**
   * Checks that both files exist, and does nothing else. On a real disk, this method copies a
   * file's mode and owner, but simulated files have neither.
   */
  async copyAccess(from: string, to: string): Promise<void> {
    await this.#mustExist(from)
    await this.#mustExist(to)
  }

  async #mustExist(path: string): Promise<void> {
    if ((await this.stat(path)) === undefined) throw new DiskError('ENOENT', path)
  }

  lock(path: string): Promise<DiskLock> {
    const location = this.#locate(path)
    return this.operate('lock', location, () => {
      const inode = location.disk.lock(location.path, path, this.process)
      let held = true
      const unlock = (): void => {
        if (held) location.disk.unlock(inode, this.process)
        held = false
      }
      return { release: () => this.operate('close', location, unlock) }
    })
  }

  /**
   * Simulates one disk operation. The operation takes effect after the disk's latency has passed,
   * and the process then receives the result.
   */
  operate<T>(
    kind: DiskOperationKind,
    location: Located,
    run: () => T,
    options: OperationOptions = {},
  ): Promise<T> {
    return new Promise((resolve, reject) => {
      const owner = this.process
      if (!owner.alive) return
      const { sim, host } = owner
      const { disk } = location
      const effect = (): T => {
        try {
          disk.admit(kind, location.path, location.shown, host)
          return run()
        } catch (error) {
          if (error instanceof DiskError) options.onError?.(error)
          throw error
        }
      }
      const dueMs = Math.max(options.notBeforeMs ?? 0, sim.now + sampleLatencyMs(disk, kind))
      this.lastDueMs = dueMs
      const complete = (): void => {
        // The process may have ended while the disk hung.
        if (!this.#inFlight.delete(operation)) return
        sim.note(owner.label, kind, location.path)
        const settle = attempt(effect, resolve, reject)
        owner.turn('disk', settle)
      }
      const event = sim.event(Math.max(0, dueMs - sim.now), () => disk.whenResponsive(complete))
      const operation: InFlight = { event, effect, tear: options.tear }
      this.#inFlight.add(operation)
    })
  }

  /**
   * Decides what happens to the disk operations that are in flight when the process ends. A random
   * number of the oldest operations take effect, the next one can take effect in part, and the rest
   * are lost.
   */
  end(): void {
    const operations = [...this.#inFlight]
    this.#inFlight.clear()
    const { sim, host } = this.process
    for (const operation of operations) sim.cancel(operation.event)
    if (host.up && operations.length > 0) {
      const { random } = (this.#mounts().at(-1) as Mount).disk
      const doneCount = sampleSurvivors(operations.length, random)
      for (const operation of operations.slice(0, doneCount))
        attempt(operation.effect, ignore, ignore)
      if (random.chance(0.5)) operations[doneCount]?.tear?.()
    }
    for (const { disk } of this.#mounts()) disk.releaseLocks(this.process)
  }

  #locate(path: string): Located {
    const parts = splitIntoParts(path)
    for (const { at, disk } of this.#mounts()) {
      const prefix = splitIntoParts(at)
      if (prefix.every((part, index) => parts[index] === part)) {
        return { disk, path: `/${parts.slice(prefix.length).join('/')}`, shown: path }
      }
    }
    throw new DiskError('ENOENT', path)
  }
}

/**
 * A simulated open file. Like the real `NodeDiskFile`, it keeps failing after an append or a sync
 * has failed, because the content of the file is then unknown.
 */
class SimDiskFile implements DiskFile {
  readonly path: string
  readonly #disk: SimProcessDisk
  readonly #location: Located
  readonly #inode: SimInode
  readonly #writable: boolean
  #end: number
  #appendError: DiskError | undefined
  #syncError: DiskError | undefined
  #closed = false
  #lastDueMs = 0

  constructor(disk: SimProcessDisk, location: Located, inode: SimInode, writable: boolean) {
    this.path = location.shown
    this.#disk = disk
    this.#location = location
    this.#inode = inode
    this.#writable = writable
    this.#end = inode.size
  }

  size(): Promise<number> {
    return this.#operate('size', () => this.#inode.size)
  }

  read(at: number, length: number): Promise<Uint8Array> {
    return this.#operate('read', () => this.#inode.read(at, length))
  }

  append(bytes: Uint8Array): Promise<void> {
    const at = this.#end
    this.#end += bytes.length
    const run = (): void => {
      if (this.#appendError !== undefined) throw this.#appendError
      this.#put(at, bytes)
    }
    const onError = (error: DiskError): void => {
      this.#appendError ??= error
    }
    return this.#operate('append', run, { onError, tear: () => this.#tear(at, bytes) })
  }

  write(at: number, bytes: Uint8Array): Promise<void> {
    this.#end = Math.max(this.#end, at + bytes.length)
    const run = (): void => this.#put(at, bytes)
    return this.#operate('write', run, { tear: () => this.#tear(at, bytes) })
  }

  sync(): Promise<void> {
    const run = (): void => {
      if (this.#syncError !== undefined) throw this.#syncError
      this.#inode.sync()
    }
    const onError = (error: DiskError): void => {
      this.#inode.syncFailed()
      this.#syncError ??= error
    }
    return this.#operate('sync', run, { onError })
  }

  async writeDurably(at: number, bytes: Uint8Array): Promise<void> {
    const ended = await Promise.allSettled([this.write(at, bytes), this.sync()])
    for (const result of ended) if (result.status === 'rejected') throw result.reason
  }

  isAtPath(): boolean {
    return this.#location.disk.isNamed(this.#location.path, this.#inode)
  }

  truncate(size: number): Promise<void> {
    this.#end = size
    return this.#operate('truncate', () => {
      this.#mustBeWritable()
      this.#inode.truncate(this.#disk.process.host, size)
      this.#appendError = undefined
    })
  }

  close(): Promise<void> {
    if (this.#closed) return Promise.resolve()
    const closing = this.#operate('close', () => {})
    this.#closed = true
    return closing
  }

  /**
   * Writes `bytes` to the file at offset `at`. If the disk becomes full, the method stores the part
   * that fits and then fails, like a real `write`.
   */
  #put(at: number, bytes: Uint8Array): void {
    this.#mustBeWritable()
    const { host } = this.#disk.process
    const grows = Math.max(0, at + bytes.length - this.#inode.size)
    const missing = grows - this.#location.disk.room(grows)
    const fits = missing > 0 ? bytes.subarray(0, bytes.length - missing) : bytes
    this.#inode.write(host, at, fits)
    if (missing > 0) throw new DiskError('ENOSPC', this.path, `ENOSPC: no space for ${this.path}`)
  }

  #tear(at: number, bytes: Uint8Array): void {
    const kept = this.#location.disk.random.int(bytes.length + 1)
    this.#inode.write(this.#disk.process.host, at, bytes.subarray(0, kept))
  }

  #mustBeWritable(): void {
    if (!this.#writable)
      throw new DiskError('EBADF', this.path, `${this.path} is open for reading only`)
  }

  #operate<T>(kind: DiskOperationKind, run: () => T, options: OperationOptions = {}): Promise<T> {
    if (this.#closed)
      return Promise.reject(new DiskError('EBADF', this.path, `${this.path} was closed`))
    const { sim } = this.#disk.process
    const notBeforeMs = Math.max(this.#lastDueMs, sim.now)
    const done = this.#disk.operate(kind, this.#location, run, { ...options, notBeforeMs })
    this.#lastDueMs = this.#disk.lastDueMs
    return done
  }
}

function attempt<T>(
  effect: () => T,
  resolve: (value: T) => void,
  reject: (error: unknown) => void,
): () => void {
  try {
    const value = effect()
    return () => resolve(value)
  } catch (error) {
    return () => reject(error)
  }
}

/** Discards the result of an operation whose process has ended. */
function ignore(): void {}

function sampleLatencyMs(disk: SimDisk, kind: DiskOperationKind): number {
  const { minMs, maxMs, syncMinMs, syncMaxMs } = disk.latency
  const isSync = kind === 'sync' || kind === 'syncDirectory'
  return isSync ? disk.random.between(syncMinMs, syncMaxMs) : disk.random.between(minMs, maxMs)
}
