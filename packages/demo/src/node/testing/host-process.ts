/**
 * Controls the child process that runs the servers of a test. There, a test's fake timers and
 * blocking calls cannot disturb them, and their files are removed even if the test is killed.
 */
// oxlint-disable-next-line no-restricted-imports -- execa would double the size of the library.
import { fork, type ChildProcess } from 'node:child_process'
import { dirname, join } from 'node:path'

/** The path of the bundled library, which `bundle/library.mjs` provides. */
declare const LIBRARY_FILE: string

export interface HostRequest {
  readonly method: 'start' | 'stop' | 'restart' | 'findLeader' | 'expireSession'
  readonly argument: unknown
}

export interface HostAnswer {
  readonly value?: unknown
  readonly problem?: string
}

export class HostProcess {
  readonly #name: string
  readonly #child: ChildProcess
  /** The child answers requests in their order. */
  readonly #waiting: ((answer: HostAnswer) => void)[] = []
  readonly #ended: Promise<void>
  #problem: string | undefined

  constructor(name: string) {
    this.#name = name
    this.#child = fork(join(dirname(LIBRARY_FILE), 'testing-host.js'), {
      // The loaders and the debugger of the test are not meant for the servers.
      execArgv: [],
      env: { ...process.env, NODE_OPTIONS: '' },
      // A signal to the test's process group must leave the child alive to clean up.
      detached: true,
      stdio: ['ignore', 'ignore', 'inherit', 'ipc'],
    })
    this.#child.channel?.unref()
    this.#child.on('message', (answer: HostAnswer) => {
      this.#waiting.shift()?.(answer)
      // Servers that a test has forgotten to close do not keep it running.
      if (this.#waiting.length === 0 && this.#problem === undefined) this.#child.unref()
    })
    this.#ended = new Promise(resolve => {
      const end = (why: unknown): void => {
        const problem = (this.#problem ??= `its process has ended (${why}); see the standard error`)
        for (const answer of this.#waiting.splice(0)) answer({ problem })
        resolve()
      }
      this.#child.on('error', end).on('exit', (code, signal) => end(signal ?? `exit code ${code}`))
    })
  }

  async call(method: HostRequest['method'], argument?: unknown): Promise<unknown> {
    const { value, problem } = await new Promise<HostAnswer>(resolve => {
      if (this.#problem !== undefined) return resolve({ problem: this.#problem })
      this.#waiting.push(resolve)
      this.#child.ref()
      this.#child.send({ method, argument })
    })
    if (problem !== undefined) throw new Error(`${this.#name}: ${problem}`)
    return value
  }

  close(): Promise<void> {
    this.#problem ??= 'it was closed; start a new one'
    this.#child.ref()
    if (this.#child.connected) this.#child.disconnect()
    return this.#ended
  }
}
