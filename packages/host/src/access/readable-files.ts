/** Reads files of the system. A file or directory that this user cannot read counts as empty. */
import { readdir, readFile } from 'node:fs/promises'
import { hostPath } from '@baton/runtime/node/host-root'

const UNREADABLE = /^E(?:NOENT|NOTDIR|ISDIR|LOOP|NAMETOOLONG|SRCH|ACCES|PERM|INVAL|NXIO)$/

export async function list(path: string): Promise<readonly string[]> {
  return (await readdir(hostPath(path)).catch(notReadable)) ?? []
}

export async function read(path: string): Promise<string> {
  return (await readFile(hostPath(path), 'utf8').catch(notReadable)) ?? ''
}

/** Ignores errors for files that are missing, unreadable or broken links, or whose process ended. */
export function notReadable(error: unknown): undefined {
  if (!UNREADABLE.test((error as NodeJS.ErrnoException).code ?? '')) throw error
}
