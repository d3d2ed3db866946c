/** Writes and removes the files of this host, and follows no link that another account controls. */
import { randomUUID } from 'node:crypto'
import * as fs from 'node:fs/promises'
import { basename, dirname } from 'node:path'
import { requireNone } from '@baton/host/access/obstacle'
import { notReadable } from '@baton/host/access/readable-files'
import { encodeText } from '@baton/host/node/raw-text'
import { linkOwner } from '@baton/host/node/files'
import { followLinks, writeProblem } from '../operations/account-files.ts'
import type { Host, WrittenFile } from '../operations/host.ts'

const { O_DIRECTORY, O_NOFOLLOW } = fs.constants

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
function pathInOpenDirectory({ fd }: fs.FileHandle, name: string): Buffer {
  return encodeText(`/proc/self/fd/${fd}/${name}`)
}

/** Opens a directory, and creates what is missing. It fails if any part of the path is a link. */
async function openDirectory(path: string): Promise<fs.FileHandle> {
  if (path === '/') return fs.open(path, O_DIRECTORY)
  const parent = await openDirectory(dirname(path))
  try {
    const entry = pathInOpenDirectory(parent, basename(path))
    const isMissing = (await fs.lstat(entry).catch(notReadable)) === undefined
    if (isMissing) await fs.mkdir(entry, { mode: 0o755, recursive: true })
    const folder = await fs.open(entry, O_DIRECTORY | O_NOFOLLOW)
    if (isMissing) {
      // Other accounts must reach their files, whatever the operator's umask is.
      await folder.chmod((await folder.stat()).mode | 0o755)
      await parent.sync()
    }
    return folder
  } catch (error) {
    throw withRealPathInError(error, path)
  } finally {
    await parent.close()
  }
}

async function writeInto(folder: fs.FileHandle, { path, text, mode, owner }: WrittenFile) {
  const temporary = pathInOpenDirectory(folder, `.${randomUUID()}.tmp`)
  let file: fs.FileHandle | undefined
  try {
    file = await fs.open(temporary, 'wx', 0o600)
    await file.writeFile(typeof text === 'string' ? encodeText(text) : text)
    if (owner !== undefined) await file.chown(owner.uid, owner.gid)
    await file.chmod(mode)
    await file.sync()
    await fs.rename(temporary, pathInOpenDirectory(folder, basename(path)))
  } catch (error) {
    if (file) await fs.unlink(temporary).catch(notReadable)
    throw withRealPathInError(error, path)
  } finally {
    await file?.close()
  }
}

/** The operator cannot use a path below /proc/self/fd. */
function withRealPathInError(error: unknown, path: string): unknown {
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
