import { constants, write } from 'node:fs'
import type { Stats } from 'node:fs'
import { open } from 'node:fs/promises'
import type { FileHandle } from 'node:fs/promises'
import { DiskError } from '../../disk/disk.ts'
import type { DiskFile } from '../../disk/disk.ts'
import type { Admit } from '../../time/waiting.ts'
import { FileLocation } from './file-location.ts'

/**
 * Before a read of more than this many bytes, the file's size is checked. The requested length may
 * come from a corrupt file, and allocating a buffer of that length could exhaust the memory.
 */
const READ_UNCHECKED_BYTES_MAX = 64 * 1024

/**
 * The flags for opening a file so that every write is also synced to disk (`O_DSYNC`). Undefined on
 * systems without `O_DSYNC`, where each write needs a separate sync call.
 */
const DURABLE_FLAGS =
  constants.O_DSYNC === undefined ? undefined : constants.O_RDWR | constants.O_DSYNC

/**
 * An open file. Writes, syncs and truncations run one at a time in call order, so callers need not
 * await each one, and a sync covers every earlier write. This class tracks the end of the file.
 *
 * A durable write goes through a second descriptor that is opened with `O_DSYNC`, if available.
 * That is as durable as fdatasync and needs one thread pool operation instead of two.
 *
 * After a failed append, the end of the file is unknown, so later appends fail with the same error
 * until `truncate` is called. After a failed sync or durable write, all later syncs fail too,
 * because the kernel drops the dirty pages and would report the next sync as successful.
 */
export class NodeDiskFile implements DiskFile {
  readonly path: string
  readonly #handle: FileHandle
  readonly #inThread: Admit
  #end: number
  #appendError: DiskError | undefined
  #syncError: DiskError | undefined
  #closed = false
  /** True if there may be written data that still needs an explicit sync. */
  #isDirty = true
  #durableHandle: FileHandle | undefined
  #isDurableHandleSought = false
  readonly #location: FileLocation
  /** The number of operations that are queued or running. */
  #pendingCount = 0
  /** The most recently queued operation. It settles after all earlier ones. */
  #last: Promise<unknown> = Promise.resolve()
  readonly #onSyncError = (error: unknown): never => {
    this.#syncError = toDiskError(error, this.path)
    throw this.#syncError
  }

  constructor(path: string, handle: FileHandle, found: Stats, inThread: Admit) {
    this.#inThread = inThread
    this.path = path
    this.#handle = handle
    this.#end = found.size
    this.#location = new FileLocation(path, handle, found)
  }

  size(): Promise<number> {
    return this.#inOrder(async () => (await this.#handle.stat()).size)
  }

  async read(at: number, length: number, into?: Uint8Array): Promise<Uint8Array> {
    await settled(this.#last)
    if (this.#closed) throw this.#closedError()
    try {
      return await this.#inThread(() => this.#readAll(at, length, into))
    } catch (error) {
      throw toDiskError(error, this.path)
    }
  }

  async #readAll(at: number, length: number, into: Uint8Array | undefined): Promise<Uint8Array> {
    let wanted = length
    if (into === undefined && wanted > READ_UNCHECKED_BYTES_MAX) {
      const { size } = await this.#handle.stat()
      wanted = Math.max(0, Math.min(wanted, size - at))
    }
    const bytes = into ?? new Uint8Array(wanted)
    let got = 0
    while (got < wanted) {
      const { bytesRead } = await this.#handle.read(bytes, got, wanted - got, at + got)
      if (bytesRead === 0) break
      got += bytesRead
    }
    return got === bytes.length ? bytes : bytes.subarray(0, got)
  }

  append(bytes: Uint8Array): Promise<void> {
    const at = this.#end
    this.#end += bytes.length
    return this.#inOrder(async () => {
      if (this.#appendError !== undefined) throw this.#appendError
      try {
        await this.#writeAll(at, bytes)
      } catch (error) {
        this.#appendError = toDiskError(error, this.path)
        throw this.#appendError
      }
    })
  }

  write(at: number, bytes: Uint8Array): Promise<void> {
    this.#end = Math.max(this.#end, at + bytes.length)
    return this.#inOrder(() => this.#writeAll(at, bytes))
  }

  #writeAll(at: number, bytes: Uint8Array): Promise<void> {
    this.#isDirty = true
    return writeAll(this.#handle, at, bytes)
  }

  sync(): Promise<void> {
    return this.#inOrder(() => this.#sync())
  }

  async #sync(): Promise<void> {
    if (this.#syncError !== undefined) throw this.#syncError
    this.#isDirty = false
    await this.#handle.datasync().catch(this.#onSyncError)
  }

  writeDurably(at: number, bytes: Uint8Array): Promise<void> {
    this.#end = Math.max(this.#end, at + bytes.length)
    return this.#inOrder(() => this.#writeDurably(at, bytes))
  }

  #writeDurably(at: number, bytes: Uint8Array): Promise<void> {
    if (this.#syncError !== undefined) throw this.#syncError
    if (!this.#isDirty && !this.#isDurableHandleSought)
      return this.#openForDurableWrites().then(() => this.#writeDurably(at, bytes))
    const handle = this.#isDirty ? undefined : this.#durableHandle
    if (handle === undefined) return this.#writeAll(at, bytes).then(() => this.#sync())
    return writeAll(handle, at, bytes).catch(this.#onSyncError)
  }

  /**
   * Opens the file a second time with `O_DSYNC`, so that a write and its sync take one system call.
   * The new descriptor is used only if the path still refers to the same file.
   */
  async #openForDurableWrites(): Promise<void> {
    this.#isDurableHandleSought = true
    if (DURABLE_FLAGS === undefined) return
    // If opening the file with `O_DSYNC` fails, ignore the error. Durable writes then use the
    // ordinary descriptor and a separate sync.
    const handle = await open(this.path, DURABLE_FLAGS).catch(() => undefined)
    if (handle === undefined) return
    if (this.#location.isSameFile(await handle.stat())) this.#durableHandle = handle
    else await handle.close()
  }

  isAtPath(): boolean {
    try {
      return this.#location.isAtPath()
    } catch (error) {
      throw toDiskError(error, this.path)
    }
  }

  truncate(size: number): Promise<void> {
    this.#end = size
    return this.#inOrder(async () => {
      this.#isDirty = true
      await this.#handle.truncate(size)
      this.#appendError = undefined
    })
  }

  close(): Promise<void> {
    if (this.#closed) return Promise.resolve()
    const closing = this.#inOrder(async () => {
      try {
        await this.#durableHandle?.close()
      } finally {
        await this.#handle.close()
      }
    })
    this.#closed = true
    return closing
  }

  #inOrder<T>(run: () => Promise<T>): Promise<T> {
    if (this.#closed) return Promise.reject(this.#closedError())
    const before = this.#pendingCount === 0 ? undefined : this.#last
    this.#pendingCount += 1
    const done = this.#runAfter(before, run)
    this.#last = done
    return done
  }

  async #runAfter<T>(before: Promise<unknown> | undefined, run: () => Promise<T>): Promise<T> {
    if (before !== undefined) await settled(before)
    try {
      return await this.#inThread(run)
    } catch (error) {
      throw toDiskError(error, this.path)
    } finally {
      this.#pendingCount -= 1
    }
  }

  #closedError(): DiskError {
    return new DiskError('EBADF', this.path, `${this.path} was closed by this program`)
  }
}

/**
 * Returns a promise that resolves when `call` has succeeded or failed. Ignoring the error is safe,
 * because the code that started the operation receives it from the original promise.
 */
function settled(call: Promise<unknown>): Promise<unknown> {
  return call.catch(() => {})
}

/**
 * Writes all bytes at the offset `at`. It uses Node's callback API for files, which has half the
 * overhead of the promise-based `FileHandle.write`.
 */
function writeAll({ fd }: FileHandle, at: number, bytes: Uint8Array): Promise<void> {
  return new Promise((resolve, reject) => {
    const writeFrom = (done: number): void => {
      write(fd, bytes, done, bytes.length - done, at + done, (error, writtenBytes) => {
        if (error !== null) reject(error)
        else if (done + writtenBytes < bytes.length) writeFrom(done + writtenBytes)
        else resolve()
      })
    }
    writeFrom(0)
  })
}

export function toDiskError(error: unknown, path: string): DiskError {
  if (error instanceof DiskError) return error
  const { code, message } = error as NodeJS.ErrnoException
  return new DiskError(code ?? 'EIO', path, message)
}
