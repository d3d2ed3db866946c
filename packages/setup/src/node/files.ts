/** Reads and writes the files of this host, with no more rights than the caller names. */
import { randomUUID } from 'node:crypto'
import * as fs from 'node:fs/promises'
import { basename, dirname } from 'node:path'
import { followLinks, writeProblem } from '../host/account-files.ts'
import type { Account, FileFacts, Host, WrittenFile } from '../host/host.ts'
import { requireNone } from '../host/setup-error.ts'
import { run } from './programs.ts'
import { decodeText, encodeText } from './raw-text.ts'

const UNREADABLE = [
  'ENOENT',
  'ENOTDIR',
  'EISDIR',
  'ELOOP',
  'ENAMETOOLONG',
  'ESRCH',
  'EACCES',
  'EPERM',
  'EINVAL',
  'ENXIO',
]
const { O_DIRECTORY, O_NOCTTY, O_NOFOLLOW, O_NONBLOCK, S_IFDIR, S_IFMT, S_IFREG } = fs.constants

export function unlessUnreadable(error: unknown): undefined {
  if (UNREADABLE.includes((error as NodeJS.ErrnoException).code ?? '')) return undefined
  throw error
}

/** Only root has rights that it could lend. */
function isLesser(as: Account | undefined): as is Account {
  return as !== undefined && as.uid !== 0 && process.getuid?.() === 0
}

/** A child takes the account, because `seteuid` would also affect this program's other threads. */
async function outputAs(as: Account, script: string, path: string): Promise<string | undefined> {
  const { code, stdout } = await run(['sh', '-c', script, path], { as })
  return code === 0 ? stdout : undefined
}

export async function read(path: string, as?: Account): Promise<string | undefined> {
  if (isLesser(as)) return outputAs(as, 'test -f "$0" && exec cat -- "$0"', path)
  // An account may have put a pipe or a link to a device there, which would never end.
  const file = await fs.open(encodeText(path), O_NONBLOCK | O_NOCTTY).catch(unlessUnreadable)
  try {
    if (!(await file?.stat())?.isFile()) return undefined
    return await file?.readFile().then(decodeText, unlessUnreadable)
  } finally {
    await file?.close()
  }
}

export async function readBytes(path: string, as?: Account): Promise<Uint8Array | undefined> {
  const text = await read(path, as)
  return text === undefined ? undefined : encodeText(text)
}

export async function list(directory: string, as?: Account): Promise<readonly string[]> {
  if (isLesser(as)) {
    const script = `exec find "$0/" -mindepth 1 -maxdepth 1 -printf '%f\\0'`
    return (await outputAs(as, script, directory))?.split('\0').slice(0, -1).sort() ?? []
  }
  const names = await fs.readdir(encodeText(directory), 'buffer').catch(unlessUnreadable)
  return names?.map(decodeText) ?? []
}

export function readLink(path: string): Promise<string | undefined> {
  return fs.readlink(encodeText(path), 'buffer').then(decodeText, unlessUnreadable)
}

export function linkOwner(path: string): Promise<number | undefined> {
  return fs.lstat(encodeText(path)).then(({ uid }) => uid, unlessUnreadable)
}

export async function stat(path: string, as?: Account): Promise<FileFacts | undefined> {
  if (isLesser(as) && (await outputAs(as, 'test -e "$0"', path)) === undefined) return undefined
  const found = await fs.stat(encodeText(path)).catch(unlessUnreadable)
  if (found === undefined) return undefined
  const { uid, gid, mode, size, mtimeMs } = found
  const format = mode & S_IFMT
  const type = format === S_IFREG ? 'file' : format === S_IFDIR ? 'directory' : 'other'
  return { type, uid, gid, mode: mode & 0o7777, sizeBytes: size, modifiedAtMs: mtimeMs }
}

export async function write(host: Host, file: WrittenFile): Promise<void> {
  requireNone([await writeProblem(host, file.path)])
  const directory = dirname(file.path)
  const { path, problem } = await followLinks(
    host,
    file.refusesLink ? dirname(directory) : directory,
  )
  requireNone([problem])
  const folder = await openDirectory(file.refusesLink ? `${path}/${basename(directory)}` : path)
  try {
    await writeInto(folder, file)
    await folder.sync()
  } finally {
    await folder.close()
  }
}

/** This path leads into the opened directory, even if a link takes its place now. */
function inside({ fd }: fs.FileHandle, name: string): Buffer {
  return encodeText(`/proc/self/fd/${fd}/${name}`)
}

/** Opens a directory, and creates what is missing. It fails if any part of the path is a link. */
async function openDirectory(path: string): Promise<fs.FileHandle> {
  if (path === '/') return fs.open(path, O_DIRECTORY)
  const parent = await openDirectory(dirname(path))
  try {
    const entry = inside(parent, basename(path))
    const isMissing = (await fs.lstat(entry).catch(unlessUnreadable)) === undefined
    if (isMissing) await fs.mkdir(entry, { mode: 0o755, recursive: true })
    const folder = await fs.open(entry, O_DIRECTORY | O_NOFOLLOW)
    if (isMissing) {
      // Other accounts must reach their files, whatever the operator's umask is.
      await folder.chmod((await folder.stat()).mode | 0o755)
      await parent.sync()
    }
    return folder
  } catch (error) {
    throw withPath(error, path)
  } finally {
    await parent.close()
  }
}

async function writeInto(folder: fs.FileHandle, { path, text, mode, owner }: WrittenFile) {
  const temporary = inside(folder, `.${randomUUID()}.tmp`)
  let file: fs.FileHandle | undefined
  try {
    file = await fs.open(temporary, 'wx', 0o600)
    await file.writeFile(typeof text === 'string' ? encodeText(text) : text)
    if (owner !== undefined) await file.chown(owner.uid, owner.gid)
    await file.chmod(mode)
    await file.sync()
    await fs.rename(temporary, inside(folder, basename(path)))
  } catch (error) {
    if (file) await fs.unlink(temporary).catch(unlessUnreadable)
    throw withPath(error, path)
  } finally {
    await file?.close()
  }
}

/** The operator cannot use a path below /proc/self/fd. */
function withPath(error: unknown, path: string): unknown {
  if (error instanceof Error)
    error.message = `${error.message.replace(/ '\/proc\/.*/, '')} '${path}'`
  return error
}

export async function remove(host: Host, path: string): Promise<void> {
  if ((await linkOwner(path)) === undefined) return
  requireNone([(await followLinks(host, dirname(path))).problem])
  const isAmong = (codes: readonly string[]) => (error: NodeJS.ErrnoException) => {
    if (!codes.includes(error.code ?? '')) throw error
    return error.code
  }
  const code = await fs.unlink(encodeText(path)).catch(isAmong(['ENOENT', 'EISDIR']))
  if (code === 'EISDIR') await fs.rmdir(encodeText(path)).catch(isAmong(['ENOTEMPTY', 'EBUSY']))
}
