/**
 * Finds the local processes that a drill targets, and suspends them with SIGSTOP. It also makes
 * sure that suspended processes are resumed.
 */
import { createProcLocalProcesses } from '@baton/zkfc/node'
import { execa } from 'execa'
import { signalProcess } from '@baton/runtime/node/own-processes'

export interface Victim {
  readonly pid: number
  readonly what: string
}

/** Finds the local process that listens on `port`, provided that this user may signal it. */
export async function findVictim(port: number, what: string): Promise<Victim | undefined> {
  const found = await createProcLocalProcesses().listener([port])
  if (found === undefined) return undefined
  try {
    process.kill(found.pid, 0)
    return { pid: found.pid, what }
  } catch {
    return undefined // The process belongs to another user.
  }
}

/**
 * A shell script that sends SIGCONT to the frozen processes. It does so after a timeout, or as soon
 * as its standard input closes, which also happens if the drill's process dies.
 */
const GUARD = /* sh */ `trap : HUP INT TERM
timeout "$0" cat > /dev/null
kill -CONT "$@"`

/**
 * Freezes processes with SIGSTOP until `thaw` is called, for at most `withinMs`. If the drill is
 * killed or its terminal closes, a guard process resumes them immediately.
 */
export class Freeze {
  readonly #victims: readonly Victim[]
  readonly #endGuard: () => void

  constructor(victims: readonly Victim[], withinMs: number) {
    this.#victims = victims
    const pids = victims.map(({ pid }) => String(pid))
    const args = ['-c', GUARD, String(Math.ceil(withinMs / 1_000)), ...pids]
    const stdio = ['pipe', 'ignore', 'ignore'] as const
    const guard = execa('sh', args, {
      cwd: '/',
      detached: true,
      stdio,
      reject: false,
      cleanup: false,
    })
    this.#endGuard = () => void guard.stdin.end()
    if (guard.pid === undefined)
      throw new Error('sh cannot be started, so the drill has changed nothing')
    for (const { pid } of victims) signalProcess(pid, 'SIGSTOP')
  }

  thaw(): void {
    for (const { pid } of this.#victims) signalProcess(pid, 'SIGCONT')
    this.#endGuard()
  }
}
