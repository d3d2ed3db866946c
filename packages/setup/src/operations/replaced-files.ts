/** Replaces an operator's files so that they can be restored, and deletes nothing. */
import { dirname } from 'node:path'
import { must } from '@baton/host/access/commands'
import { requireNone } from '@baton/host/access/obstacle'
import { followLinks, writeProblem } from './account-files.ts'
import type { Host, WrittenFile } from './host.ts'

/** Copies a file over another one atomically, with its owner, mode and time. */
const RESTORE =
  /* sh */ 'new=$(mktemp -d "$2.XXXXXX"); cp -p "$1" "$new/f"; sync "$new/f"; mv -T "$new/f" "$2"; rmdir "$new"'

/** Resolves the symbolic links of a path whose last parts may be missing. */
export async function realPath(host: Host, path: string): Promise<string> {
  return (await must(host, ['readlink', '-m', path])).replace(/\n$/, '')
}

/** The directory `state` has the list `replaced`, the originals below `before`, and `unused`. */
export class ReplacedFiles {
  readonly #host: Host
  readonly #state: string

  constructor(host: Host, state: string) {
    this.#host = host
    this.#state = state
  }

  async list(): Promise<readonly string[]> {
    return (await this.#host.read(`${this.#state}/replaced`))?.match(/.+/g) ?? []
  }

  /** Returns where the original of a real path is kept. */
  originalOf(path: string): string {
    return `${this.#state}/before${path}`
  }

  /** Writes a file, or the target of its link. Only the first call for a path keeps the original. */
  async put(file: WrittenFile): Promise<void> {
    const host = this.#host
    const path = await realPath(host, file.path)
    requireNone([await writeProblem(host, file.path, { followsLink: true })])
    const listed = await this.list()
    if (!listed.includes(path)) {
      await must(host, ['mkdir', '-p', dirname(this.originalOf(path))])
      if (await host.stat(path)) {
        await must(host, ['cp', '-p', path, this.originalOf(path)])
        await must(host, ['sync', this.originalOf(path)])
      }
      const text = `${[...listed, path].join('\n')}\n`
      await host.write({ path: `${this.#state}/replaced`, text, mode: 0o600 })
    }
    await host.write({ ...file, path })
  }

  /** Restores the originals, and sets the files aside that had none. */
  async restore(): Promise<void> {
    const host = this.#host
    for (const path of await this.list()) {
      const original = this.originalOf(path)
      requireNone([(await followLinks(host, dirname(path))).problem])
      if (await host.stat(original)) await must(host, ['sh', '-ec', RESTORE, 'sh', original, path])
      else await this.setAside(path)
    }
    await host.remove(`${this.#state}/replaced`)
    await must(host, ['rm', '-rf', this.originalOf('')])
  }

  /** Moves a file or directory that is no longer used below `unused`. */
  async setAside(path: string): Promise<void> {
    if (!(await this.#host.stat(path))) return
    requireNone([(await followLinks(this.#host, dirname(path))).problem])
    const target = `${this.#state}/unused${path}`
    await must(this.#host, ['mkdir', '-p', dirname(target)])
    await must(this.#host, ['mv', '-T', '--backup=numbered', path, target], { timeoutMs: 0 })
  }
}
