/** Paths are absolute or relative to the working directory, with `/`. Errors are `DiskError`. */
export interface Disk {
  open(path: string, mode: OpenMode): Promise<DiskFile>
  /** Atomic within a file system; durable after `syncDirectory` of the parent. Replaces `to`. */
  rename(from: string, to: string): Promise<void>
  /** A second name of a file (hard link), which must be new (`EEXIST`); no copy is made. */
  link(from: string, to: string): Promise<void>
  remove(path: string): Promise<void>
  /** An empty directory (`ENOTEMPTY`, `ENOTDIR`); durable after `syncDirectory` of the parent. */
  removeDirectory(path: string): Promise<void>
  /** Names (not paths) in a directory, sorted. */
  list(path: string): Promise<readonly string[]>
  /** Makes it and every missing parent; nothing happens where it exists. */
  makeDirectory(path: string): Promise<void>
  syncDirectory(path: string): Promise<void>
  /** undefined where nothing is there. */
  stat(path: string): Promise<{ readonly size: number; readonly isDirectory: boolean } | undefined>
  /** The path of what is there, without symbolic links. */
  realPath(path: string): Promise<string>
  /** Gives `to` the permission bits of `from`, and its owner and group as far as the process may. */
  copyAccess(from: string, to: string): Promise<void>
  /**
   * Takes the operating system's exclusive lock on a file (made if missing), released when the
   * process ends however it ends. Rejects with code `ELOCKED` where another process holds it.
   */
  lock(path: string): Promise<DiskLock>
}

/**
 * `read`: must exist. `write`: made if missing, kept as it is. `create`: must not exist (`EEXIST`),
 * made exclusively.
 */
export type OpenMode = 'read' | 'write' | 'create'

export interface DiskFile {
  readonly path: string
  size(): Promise<number>
  /** Fewer bytes than `length` only at the end of the file. */
  read(at: number, length: number): Promise<Uint8Array>
  /** Writes all of it at the end as this handle knows it; not durable before `sync`. */
  append(bytes: Uint8Array): Promise<void>
  /** Writes in place; the file grows where needed. Not durable before `sync`. */
  write(at: number, bytes: Uint8Array): Promise<void>
  /** `fdatasync`: every earlier append and write of this handle is durable once it resolves. */
  sync(): Promise<void>
  /**
   * A write and its sync, which a real disk takes in one trip. Ends once both have; rejects with
   * what the write said, else with what the sync said.
   */
  writeDurably(at: number, bytes: Uint8Array): Promise<void>
  /**
   * Does its path still lead to this file? It may have been removed, moved or replaced. Answered at
   * once, from the names that the system has in memory while the file is open.
   */
  isAtPath(): boolean
  truncate(size: number): Promise<void>
  close(): Promise<void>
}

export interface DiskLock {
  release(): Promise<void>
}

/** `code` is the system's: ENOENT, EEXIST, ENOSPC, EROFS, EACCES, EIO, ELOCKED, … */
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

/** The file is closed when `use` has ended, however it did. */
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

/** For `catch`: undefined where the file or directory is missing. */
export function unlessMissing(error: unknown): undefined {
  if (!(error instanceof DiskError) || error.code !== 'ENOENT') throw error
}

/** The whole file, or undefined where it is missing. Refuses more than `bytesMax` with `EFBIG`. */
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
 * Replaces a file so that a crash at any moment leaves the old content or the new, whole:
 * write aside, sync, rename, sync the directory. `accessOf`: a file whose mode and owner it gets.
 */
export async function replaceFile(
  disk: Disk,
  path: string,
  content: Uint8Array,
  { accessOf }: { readonly accessOf?: string } = {},
): Promise<void> {
  const aside = `${path}.tmp`
  // What a crash left there may have a mode that lets nobody write it.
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
