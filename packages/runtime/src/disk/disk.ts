/** File system access. Paths use `/` and may be relative. Methods reject with a `DiskError`. */
export interface Disk {
  open(path: string, mode: OpenMode): Promise<DiskFile>
  /**
   * Renames a file, replacing `to`. The rename is atomic within a file system, and durable after
   * `syncDirectory` of the parent.
   */
  rename(from: string, to: string): Promise<void>
  /** Creates a hard link. Fails with `EEXIST` if `to` exists. */
  link(from: string, to: string): Promise<void>
  remove(path: string): Promise<void>
  /**
   * Removes `first` like `remove`, and then as many of `more` as is possible quickly, in their
   * order. Returns how many of `more` are gone. It stops without an error at one that fails.
   */
  removeMany(first: string, more: readonly string[]): Promise<number>
  /**
   * Removes an empty directory. Fails with `ENOTEMPTY` if it has entries, and with `ENOTDIR` if the
   * path is not a directory. The removal is durable after `syncDirectory` of the parent.
   */
  removeDirectory(path: string): Promise<void>
  /** Returns the sorted names (not paths) of a directory's entries. */
  list(path: string): Promise<readonly string[]>
  /** Creates a directory and its missing parents. Does nothing if the directory exists. */
  makeDirectory(path: string): Promise<void>
  syncDirectory(path: string): Promise<void>
  /** Returns undefined if the path does not exist. */
  stat(path: string): Promise<FileStatus | undefined>
  /**
   * True if the file system of `path` has no room for this process. Returns false if the free space
   * is unknown, for example because the path does not exist. Quotas are not considered.
   */
  isFull(path: string): Promise<boolean>
  /** Resolves the symbolic links in an existing path. */
  realPath(path: string): Promise<string>
  /** Copies the permission bits of `from` to `to`, and also the owner and group if permitted. */
  copyAccess(from: string, to: string): Promise<void>
  /**
   * Takes the operating system's exclusive lock on a file, which is created if missing. The lock is
   * released when the process exits or is killed. Rejects with `ELOCKED` if it is already held.
   */
  lock(path: string): Promise<DiskLock>
}

interface FileStatus {
  readonly size: number
  readonly isDirectory: boolean
  /** Present for a FIFO, a socket or a device, on which a read may wait for ever. */
  readonly isSpecial?: true
  /** The wall time of the last change of content, name or owner (`ctime`). Only real disks have it. */
  readonly changedMs?: number
  /**
   * Tells a directory from another one that takes its path, as after a rename or an unmount. A new
   * directory can get the id of a deleted one, and some FUSE file systems change their ids.
   */
  readonly directoryId?: string
}

/**
 * `read` opens an existing file. `write` creates the file if it is missing and does not truncate
 * it. `create` creates a new file and fails with `EEXIST` if it exists.
 */
export type OpenMode = 'read' | 'write' | 'create'

export interface DiskFile {
  readonly path: string
  size(): Promise<number>
  /**
   * Reads `length` bytes from the offset `at`. The result is shorter only if the file ends first.
   * If `into` is given, it must have room for them, and the result may be a view of it.
   */
  read(at: number, length: number, into?: Uint8Array): Promise<Uint8Array>
  /**
   * Appends all bytes to the file. This object tracks the end of the file itself, so it does not
   * notice appends by others. The bytes are not durable until `sync` has finished.
   */
  append(bytes: Uint8Array): Promise<void>
  /** Writes at an offset and extends the file if needed. Not durable until `sync`. */
  write(at: number, bytes: Uint8Array): Promise<void>
  /**
   * Syncs the file with `fdatasync`. When the promise resolves, all earlier appends and writes
   * through this object are durable.
   */
  sync(): Promise<void>
  /**
   * Writes the bytes at the offset `at` and makes them durable, in a single system call where
   * possible. If the write fails, this rejects with the write's error. If only the sync fails, it
   * rejects with the sync's error.
   */
  writeDurably(at: number, bytes: Uint8Array): Promise<void>
  /**
   * Returns true if this open file is still at its path, and false if it was removed, moved or
   * replaced. The method can be synchronous because it does not wait for the disk: the kernel
   * caches the directory entries of an open file. Some rare changes, such as a rename by another
   * NFS client, are noticed only within 100 calls.
   */
  isAtPath(): boolean
  truncate(size: number): Promise<void>
  close(): Promise<void>
}

export interface DiskLock {
  release(): Promise<void>
}

/**
 * The error of a failed file system operation. `code` is an error code such as ENOENT, EEXIST,
 * ENOSPC, EROFS, EACCES, EIO or ELOCKED.
 */
export class DiskError extends Error {
  override readonly name = 'DiskError'
  readonly code: string
  readonly path: string
  constructor(code: string, path: string, message?: string) {
    super(message ?? `${code}: ${path}`)
    this.code = code
    this.path = path
  }

  /** The cause, for a message that already names the file. */
  get reason(): string {
    return this.code
  }
}

class FileTooLargeError extends DiskError {
  readonly #limit: string

  constructor(path: string, bytesMax: number) {
    const limit = sizeText(bytesMax)
    super('EFBIG', path, `${path} is larger than the limit of ${limit}`)
    this.#limit = limit
  }

  override get reason(): string {
    return `it is larger than the limit of ${this.#limit}`
  }
}

/** Writes a size in the largest unit that keeps it exact. */
function sizeText(bytes: number): string {
  if (bytes % 1024 ** 2 === 0) return `${bytes / 1024 ** 2} MiB`
  return bytes % 1024 === 0 ? `${bytes / 1024} KiB` : `${bytes} bytes`
}

/** Opens a file, passes it to `use`, and closes it afterwards even if `use` fails. */
export async function withFile<T>(
  disk: Pick<Disk, 'open'>,
  path: string,
  mode: OpenMode,
  use: (file: DiskFile) => Promise<T>,
): Promise<T> {
  const file = await disk.open(path, mode)
  try {
    return await use(file)
  } finally {
    await file.close()
  }
}

/** A `catch` handler that turns `ENOENT` into undefined and rethrows every other error. */
export function unlessMissing(error: unknown): undefined {
  if (!(error instanceof DiskError) || error.code !== 'ENOENT') throw error
}

/**
 * Reads a whole file. Returns undefined if the file does not exist. A file that is larger than
 * `bytesMax` is not opened: the error has the code `EFBIG`, and names the limit.
 */
export async function readFile(
  disk: Disk,
  path: string,
  bytesMax: number,
): Promise<Uint8Array | undefined> {
  const found = await disk.stat(path)
  if (found === undefined) return undefined
  if (found.size > bytesMax) throw new FileTooLargeError(path, bytesMax)
  return withFile(disk, path, 'read', file => file.read(0, found.size))
}

/**
 * Replaces a file atomically, so that a crash leaves either the old or the new content: writes a
 * temporary file, syncs it, renames it and syncs the directory. The new file gets the mode and
 * owner of the file `accessOf`, if given.
 */
export async function replaceFile(
  disk: Disk,
  path: string,
  content: Uint8Array,
  { accessOf }: { readonly accessOf?: string } = {},
): Promise<void> {
  const aside = `${path}.tmp`
  // Remove a temporary file that an earlier crash may have left. It may have been given the
  // read-only mode of the file `accessOf`, and opening it for writing would then fail.
  if (accessOf !== undefined && (await disk.stat(aside)) !== undefined) await disk.remove(aside)
  await withFile(disk, aside, 'write', async file => {
    if (accessOf !== undefined) await disk.copyAccess(accessOf, aside)
    await file.truncate(0)
    await file.write(0, content)
    await file.sync()
  })
  await disk.rename(aside, path)
  await disk.syncDirectory(parentDirectory(path))
}

export function removeIfThere(disk: Disk, path: string): Promise<void> {
  return disk.remove(path).catch(unlessMissing)
}

export function parentDirectory(path: string): string {
  const at = path.lastIndexOf('/')
  if (at < 0) return '.'
  return at === 0 ? '/' : path.slice(0, at)
}
