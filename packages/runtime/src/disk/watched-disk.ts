import type { Clock } from '../time/clock.ts'
import type { Disk, DiskFile, DiskLock, OpenMode } from './disk.ts'
import { Fifo } from '../values/fifo.ts'

export interface UnfinishedOperation {
  /** The name of the method of `Disk` or `DiskFile`. */
  readonly kind: string
  readonly path: string
  readonly ageMs: number
}

interface Started {
  readonly kind: string
  readonly path: string
  readonly atMs: number
}

type Watch = <T>(kind: string, path: string, operation: Promise<T>) => Promise<T>

/**
 * A `Disk` that knows its oldest unfinished operation, including those of the files that it has
 * opened. A disk that hangs reports no error, so only this age shows the fault.
 *
 * The age includes the wait for a thread and for earlier operations on the same file. It also
 * includes any time in which the process did not run: after a suspension, timers can fire before
 * the results of the disk are delivered.
 */
export class WatchedDisk implements Disk {
  readonly #disk: Disk
  readonly #clock: Pick<Clock, 'now'>
  /** A Set would allocate a new table each time it becomes empty, which is after most writes. */
  readonly #unfinished = new Fifo<Started>()

  constructor(disk: Disk, clock: Pick<Clock, 'now'>) {
    this.#disk = disk
    this.#clock = clock
  }

  /** Returns undefined if the disk is idle. */
  oldestUnfinished(): UnfinishedOperation | undefined {
    const oldest = this.#unfinished.peek()
    if (oldest === undefined) return undefined
    return { kind: oldest.kind, path: oldest.path, ageMs: this.#clock.now() - oldest.atMs }
  }

  readonly #watch: Watch = (kind, path, operation) => {
    const started = { kind, path, atMs: this.#clock.now() }
    this.#unfinished.push(started)
    // `finally` would do the same with two more promises for each operation.
    return operation.then(
      value => {
        this.#unfinished.remove(started)
        return value
      },
      (error: unknown) => {
        this.#unfinished.remove(started)
        throw error
      },
    )
  }

  async open(path: string, mode: OpenMode): Promise<DiskFile> {
    return watchFile(await this.#watch('open', path, this.#disk.open(path, mode)), this.#watch)
  }

  rename(from: string, to: string): Promise<void> {
    return this.#watch('rename', from, this.#disk.rename(from, to))
  }

  link(from: string, to: string): Promise<void> {
    return this.#watch('link', from, this.#disk.link(from, to))
  }

  remove(path: string): Promise<void> {
    return this.#watch('remove', path, this.#disk.remove(path))
  }

  removeMany(first: string, more: readonly string[]): Promise<number> {
    return this.#watch('removeMany', first, this.#disk.removeMany(first, more))
  }

  removeDirectory(path: string): Promise<void> {
    return this.#watch('removeDirectory', path, this.#disk.removeDirectory(path))
  }

  list(path: string): Promise<readonly string[]> {
    return this.#watch('list', path, this.#disk.list(path))
  }

  makeDirectory(path: string): Promise<void> {
    return this.#watch('makeDirectory', path, this.#disk.makeDirectory(path))
  }

  syncDirectory(path: string): Promise<void> {
    return this.#watch('syncDirectory', path, this.#disk.syncDirectory(path))
  }

  stat(path: string): ReturnType<Disk['stat']> {
    return this.#watch('stat', path, this.#disk.stat(path))
  }

  isFull(path: string): Promise<boolean> {
    return this.#watch('isFull', path, this.#disk.isFull(path))
  }

  realPath(path: string): Promise<string> {
    return this.#watch('realPath', path, this.#disk.realPath(path))
  }

  copyAccess(from: string, to: string): Promise<void> {
    return this.#watch('copyAccess', to, this.#disk.copyAccess(from, to))
  }

  lock(path: string): Promise<DiskLock> {
    return this.#watch('lock', path, this.#disk.lock(path))
  }
}

function watchFile(file: DiskFile, watch: Watch): DiskFile {
  const { path } = file
  return {
    path,
    size: () => watch('size', path, file.size()),
    read: (at, length, into) => watch('read', path, file.read(at, length, into)),
    append: bytes => watch('append', path, file.append(bytes)),
    write: (at, bytes) => watch('write', path, file.write(at, bytes)),
    sync: () => watch('sync', path, file.sync()),
    writeDurably: (at, bytes) => watch('writeDurably', path, file.writeDurably(at, bytes)),
    isAtPath: () => file.isAtPath(),
    truncate: size => watch('truncate', path, file.truncate(size)),
    close: () => watch('close', path, file.close()),
  }
}
