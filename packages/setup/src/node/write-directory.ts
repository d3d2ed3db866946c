import { chmod, lchown, mkdir, mkdtemp, readdir, rename, rm, writeFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { InputError, UnusableArgument } from '@baton/runtime/command-errors'
import type { Files } from '../init/plan/site.ts'

export interface Owner {
  readonly uid: number
  readonly gid: number
}

/**
 * Creates a directory with all of these files, or with none. Only its owner can enter it and its
 * folders, because they hold private keys, and site files may hold passwords.
 */
export async function writeDirectory(
  directory: string,
  files: Files,
  owner?: Owner,
): Promise<void> {
  let draft: string | undefined
  try {
    await createParents(directory)
    draft = await mkdtemp(`${directory}.part-`)
    for (const [name, { bytes, mode }] of files) {
      const path = join(draft, name)
      await mkdir(dirname(path), { recursive: true, mode: 0o700 })
      await writeFile(path, bytes)
      await chmod(path, mode)
    }
    if (owner !== undefined) {
      for (const name of [...(await readdir(draft, { recursive: true })), '.']) {
        await lchown(join(draft, name), owner.uid, owner.gid)
      }
    }
    // This replaces nothing but an empty directory.
    await rename(draft, directory)
  } catch (error) {
    if (draft !== undefined) await rm(draft, { recursive: true })
    const { code, syscall } = error as NodeJS.ErrnoException
    if (code === undefined) throw error
    if (syscall === 'rename') {
      throw new InputError(
        `${directory} exists, and was left as it is.`,
        'If its steps have changed a host, follow its steps.txt. Otherwise move it away, or name a new directory with --out',
      )
    }
    throw new UnusableArgument(
      `${directory} cannot be written (${code}):`,
      'name another one with --out',
    )
  }
}

/** The owner must reach the directory, whatever the umask of root is. */
async function createParents(directory: string): Promise<void> {
  const first = await mkdir(dirname(directory), { recursive: true })
  if (first === undefined) return
  for (let path = dirname(directory); path.startsWith(first); path = dirname(path))
    await chmod(path, 0o755)
}
