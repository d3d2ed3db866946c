import { run } from './child.ts'

/**
 * Imitates a full disk by limiting the size of the files that a process may write. Unlike mounting
 * a small disk, this needs no privileges. The kernel sends SIGXFSZ for a write beyond the limit.
 * Node and Java ignore that signal, so the write fails with EFBIG instead.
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
