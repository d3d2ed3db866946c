import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { run } from './child.ts'

/**
 * A file system on a loop device that a test can freeze, to imitate a disk that hangs. While it is
 * frozen, every process that writes to it blocks in the kernel, and no signal can interrupt that
 * write.
 */
export class FrozenDisk {
  readonly path: string
  #isFrozen = false

  private constructor(path: string) {
    this.path = path
  }

  /**
   * Creates and mounts the file system. Mounting needs root, so this returns undefined if the
   * process is not allowed to mount.
   */
  static async create(directory: string): Promise<FrozenDisk | undefined> {
    const [image, path] = [join(directory, 'disk.img'), join(directory, 'disk')]
    mkdirSync(path)
    const made = `truncate -s 256M '${image}' && mkfs.ext4 -q '${image}' && mount -o loop '${image}' '${path}'`
    const { exitCode } = await run(['sh', '-c', made])
    return exitCode === 0 ? new FrozenDisk(path) : undefined
  }

  async freeze(): Promise<void> {
    await this.#must(['fsfreeze', '-f', this.path])
    this.#isFrozen = true
  }

  async thaw(): Promise<void> {
    if (this.#isFrozen) await this.#must(['fsfreeze', '-u', this.path])
    this.#isFrozen = false
  }

  async close(): Promise<void> {
    await this.thaw()
    await this.#must(['umount', '-l', this.path])
  }

  async #must(command: readonly string[]): Promise<void> {
    const { exitCode, text } = await run(command)
    if (exitCode !== 0) throw new Error(`${command.join(' ')}: ${text}`)
  }
}
