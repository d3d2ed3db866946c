import { run } from './child.ts'

/**
 * Limits the size of a process's files, which imitates a full disk without the right to mount one.
 * Writes fail with EFBIG, because Node and Java ignore the signal SIGXFSZ.
 */
export class FileLimit {
  readonly #pid: () => number

  constructor(pid: () => number) {
    this.#pid = pid
  }

  async fill(leaveBytes: number): Promise<void> {
    await this.#set(`${leaveBytes}:unlimited`)
  }

  async makeRoom(): Promise<void> {
    await this.#set('unlimited:unlimited')
  }

  async #set(limit: string): Promise<void> {
    const ended = await run(['prlimit', '--pid', String(this.#pid()), `--fsize=${limit}`])
    if (ended.exitCode !== 0) throw new Error(ended.text)
  }
}
