/**
 * Manages the daemons that a command starts as child processes and stops when it ends.
 *
 * Each child has its own process group, so Ctrl-C reaches only the command, which then stops the
 * children in order. If the command is killed, the children see their standard input end.
 */
import { createInterface } from 'node:readline'
import { childDirectory } from './child-directory.ts'
import { execa } from 'execa'

const STOP_WITHIN_MS = 10_000

/** How a process ended. Both fields are undefined if it could not be started. */
export interface ProcessEnd {
  readonly exitCode: number | undefined
  readonly signal: string | undefined
}

export interface OwnProcess {
  /** The process id, or undefined if the process could not be started. */
  readonly pid: number | undefined
  /** Resolves after the process has exited and its last output line has been delivered. */
  readonly whenEnded: Promise<ProcessEnd>
}

export class OwnProcesses {
  readonly #env: Readonly<Record<string, string | undefined>>
  readonly #running = new Set<OwnProcess>()

  constructor(env: Readonly<Record<string, string | undefined>>) {
    this.#env = env
  }

  get count(): number {
    return this.#running.size
  }

  start(command: readonly string[], onLine: (line: string) => void): OwnProcess {
    const [program = '', ...args] = command
    const started = execa(program, args, {
      cwd: childDirectory(),
      detached: true,
      stdin: 'pipe',
      all: true,
      buffer: false,
      reject: false,
      extendEnv: false,
      env: this.#env,
    })
    const drained = new Promise<void>(resolve => {
      createInterface({ input: started.all }).on('line', onLine).on('close', resolve)
    })
    const whenEnded = started.then(async ({ exitCode, signal }) => {
      await drained
      this.#running.delete(own)
      return { exitCode, signal }
    })
    const own = { pid: started.pid, whenEnded }
    this.#running.add(own)
    return own
  }

  /**
   * Sends a signal to the process group of every child process, starting with the child that was
   * started last.
   */
  signal(signal: NodeJS.Signals): void {
    for (const { pid } of [...this.#running].reverse()) {
      if (pid !== undefined) signalProcess(-pid, signal)
    }
  }

  /**
   * Stops all children and waits until they have exited. Uses SIGKILL if SIGTERM takes too long.
   */
  async stop(): Promise<void> {
    this.signal('SIGTERM')
    const limit = setTimeout(() => this.signal('SIGKILL'), STOP_WITHIN_MS)
    await this.whenEnded()
    clearTimeout(limit)
  }

  async whenEnded(): Promise<void> {
    await Promise.all([...this.#running].map(one => one.whenEnded))
  }
}

/**
 * Sends a signal to a process, and returns false if the process does not exist. Signal 0 only tests
 * whether it exists.
 */
export function signalProcess(pid: number, signal: NodeJS.Signals | 0): boolean {
  try {
    return process.kill(pid, signal)
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ESRCH') throw error
    return false
  }
}
