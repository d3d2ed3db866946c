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
   * Removes an empty directory (else `ENOTEMPTY` or `ENOTDIR`). The removal is durable after
   * `syncDirectory` of the parent.
   */
  removeDirectory(path: string): Promise<void>
  /** Returns the sorted names (not paths) of a directory's entries. */
  list(path: string): Promise<readonly string[]>
  /** Creates a directory and its missing parents. Does nothing if the directory exists. */
  makeDirectory(path: string): Promise<void>
  syncDirectory(path: string): Promise<void>
  /** Returns undefined if the path does not exist. */
  stat(path: string): Promise<{ readonly size: number; readonly isDirectory: boolean } | undefined>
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

/**
 * `read` opens an existing file. `write` creates the file if it is missing and does not truncate
 * it. `create` creates a new file and fails with `EEXIST` if it exists.
 */
export type OpenMode = 'read' | 'write' | 'create'

export interface DiskFile {
  readonly path: string
  size(): Promise<number>
  /** Returns fewer than `length` bytes only at the end of the file. */
  read(at: number, length: number): Promise<Uint8Array>
  /**
   * Writes all bytes at the end of the file, as tracked by this handle. Not durable until `sync`.
   */
  append(bytes: Uint8Array): Promise<void>
  /** Writes at an offset and extends the file if needed. Not durable until `sync`. */
  write(at: number, bytes: Uint8Array): Promise<void>
  /** `fdatasync`: every earlier append and write of this handle is durable once it resolves. */
  sync(): Promise<void>
  /**
   * Writes and syncs, in a single operation where possible. Rejects with the error of the write if
   * that failed, otherwise with the error of the sync.
   */
  writeDurably(at: number, bytes: Uint8Array): Promise<void>
  /**
   * Returns false if the file was removed, moved or replaced since it was opened. The call is
   * synchronous because the kernel caches the directory entries of an open file.
   */
  isAtPath(): boolean
  truncate(size: number): Promise<void>
  close(): Promise<void>
}

export interface DiskLock {
  release(): Promise<void>
}

/** `code` is the system error code: ENOENT, EEXIST, ENOSPC, EROFS, EACCES, EIO, ELOCKED, … */
export class DiskError extends Error {
  override readonly name = 'DiskError'
  readonly code: string
  readonly path: string
  constructor(code: string, path: string, message?: string) {
    super(message ?? `${code}: ${path}`)
    this.code = code
    this.path = path
  }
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

/** Reads a whole file. Returns undefined if it is missing; `EFBIG` if it exceeds `bytesMax`. */
export async function readFile(
  disk: Disk,
  path: string,
  bytesMax: number,
): Promise<Uint8Array | undefined> {
  const found = await disk.stat(path)
  if (found === undefined) return undefined
  if (found.size > bytesMax) throw new DiskError('EFBIG', path, `${path} is larger than expected`)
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
  // A temporary file left by a crash may be read-only.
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
