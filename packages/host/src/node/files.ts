/** Reads the files of this host, with no more rights than the caller names. */
import { constants, lstat, open, readdir, readlink, stat as statOf } from 'node:fs/promises'
import type { Account, FileFacts } from '../access/host-reader.ts'
import { run } from './programs.ts'
import { decodeText, encodeText } from './raw-text.ts'
import { notReadable } from '../access/readable-files.ts'

const { O_NOCTTY, O_NONBLOCK, S_IFDIR, S_IFMT, S_IFREG } = constants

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
  const file = await open(encodeText(path), O_NONBLOCK | O_NOCTTY).catch(notReadable)
  try {
    if (!(await file?.stat())?.isFile()) return undefined
    return await file?.readFile().then(decodeText, notReadable)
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
  const names = await readdir(encodeText(directory), 'buffer').catch(notReadable)
  return names?.map(decodeText) ?? []
}

export function readLink(path: string): Promise<string | undefined> {
  return readlink(encodeText(path), 'buffer').then(decodeText, notReadable)
}

export function linkOwner(path: string): Promise<number | undefined> {
  return lstat(encodeText(path)).then(({ uid }) => uid, notReadable)
}

export async function stat(path: string, as?: Account): Promise<FileFacts | undefined> {
  if (isLesser(as) && (await outputAs(as, 'test -e "$0"', path)) === undefined) return undefined
  const found = await statOf(encodeText(path)).catch(notReadable)
  if (found === undefined) return undefined
  const { uid, gid, mode, size, mtimeMs } = found
  const format = mode & S_IFMT
  const type = format === S_IFREG ? 'file' : format === S_IFDIR ? 'directory' : 'other'
  return { type, uid, gid, mode: mode & 0o7777, sizeBytes: size, modifiedAtMs: mtimeMs }
}
