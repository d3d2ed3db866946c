import { constants } from 'node:os'
import type { Exec, ExecOptions, ExecResult } from '../exec.ts'
import { childDirectory } from './child-directory.ts'
import { hostCommand } from './host-root.ts'
import { nodeClock } from './node-clock.ts'
import { OutputCapture } from './output-capture.ts'

/**
 * How long to wait for remaining output after a program has exited. The wait needs a limit, because
 * a background process that the program started may keep the output pipes open forever.
 */
const OUTPUT_GRACE_MS = 200
/**
 * How long to wait for a program to exit after SIGKILL. It can survive if it is stuck in the
 * kernel, for example on a dead NFS mount, or if it runs as another user.
 */
const KILL_GRACE_MS = 2_000
const EXIT_NOT_EXECUTABLE = 126
const EXIT_NOT_FOUND = 127
const EXIT_SIGNAL_BASE = 128
const EXIT_KILLED = EXIT_SIGNAL_BASE + constants.signals.SIGKILL
const SURVIVED_MARK = '\n[the process was killed but has not exited]\n'

/**
 * Loads the `execa` library, which runs child processes, now instead of on first use. Daemons call
 * this at startup, because a package upgrade may replace the library's files on disk while the
 * daemon is running.
 */
export async function loadExec(): Promise<void> {
  await import('execa')
}

/** Runs child processes with execa, which is loaded lazily because most commands never need it. */
export class NodeExec implements Exec {
  async run(command: readonly string[], options: ExecOptions): Promise<ExecResult> {
    const [program, ...rest] = hostCommand(command, options.env)
    if (program === undefined || program === '') return notStarted('ENOENT', 'an empty command')
    if (options.signal?.aborted === true) {
      return { exitCode: EXIT_KILLED, stdout: '', stderr: '', timedOut: false }
    }
    const { execa } = await import('execa')
    const child = execa(program, rest, {
      cwd: childDirectory(),
      detached: true,
      env: { ...options.env },
      extendEnv: false,
      buffer: false,
      reject: false,
      cleanup: false,
      stripFinalNewline: false,
      ...(options.stdin === undefined ? { stdin: 'ignore' as const } : { input: options.stdin }),
    })
    // The promise from the `execa` library settles only when the output pipes close, and a
    // background process may keep them open forever. So use that promise only to find out why the
    // program failed to start.
    const verdict = Promise.resolve(child)
    const stdout = new OutputCapture(line => options.onLine?.(line, 'stdout'))
    const stderr = new OutputCapture(line => options.onLine?.(line, 'stderr'))
    child.stdout?.on('data', (bytes: Buffer) => stdout.add(bytes))
    child.stderr?.on('data', (bytes: Buffer) => stderr.add(bytes))
    if (child.pid === undefined) {
      const failed = await verdict
      return notStarted(failed.code ?? 'ENOENT', failed.originalMessage ?? program)
    }
    const ended = await superviseGroup(child as unknown as Child, child.pid, options)
    const { exitCode, timedOut, survived } = ended
    const mark = survived ? SURVIVED_MARK : ''
    return { exitCode, timedOut, stdout: stdout.end(), stderr: stderr.end() + mark }
  }
}

/** The part of a child process this file uses. */
interface Child {
  readonly stdout: Pipe | null
  readonly stderr: Pipe | null
  once(event: 'exit', run: (code: number | null, signal: NodeJS.Signals | null) => void): void
  once(event: 'close', run: () => void): void
}

interface Pipe {
  destroy(): void
}

interface Ended {
  readonly exitCode: number
  readonly timedOut: boolean
  /** True if the process was killed but has not exited. */
  readonly survived: boolean
}

function superviseGroup(child: Child, pid: number, options: ExecOptions): Promise<Ended> {
  return new Promise(resolve => {
    let timedOut = false
    let grace: NodeJS.Timeout | undefined
    const settle = (ended: Ended): void => {
      clearTimeout(grace)
      cancelLimit()
      options.signal?.removeEventListener('abort', kill)
      process.off('exit', kill)
      child.stdout?.destroy()
      child.stderr?.destroy()
      resolve(ended)
    }
    const kill = (): void => {
      killGroup(pid)
      const exitCode = EXIT_KILLED
      grace ??= setTimeout(() => settle({ exitCode, timedOut, survived: true }), KILL_GRACE_MS)
    }
    const cancelLimit = nodeClock.after(options.timeoutMs, () => {
      timedOut = true
      kill()
    })
    options.signal?.addEventListener('abort', kill, { once: true })
    if (options.signal?.aborted === true) kill()
    // Kill the child's process group if our own process exits first. The child may be a fencing
    // script, which must not keep running without its controller.
    process.once('exit', kill)
    child.once('exit', (code, signal) => {
      clearTimeout(grace)
      cancelLimit()
      const exitCode = code ?? EXIT_SIGNAL_BASE + signalNumber(signal)
      const ended = { exitCode, timedOut, survived: false }
      grace = setTimeout(() => settle(ended), OUTPUT_GRACE_MS)
      child.once('close', () => settle(ended))
    })
  })
}

function killGroup(pid: number): void {
  try {
    process.kill(-pid, 'SIGKILL')
  } catch (error) {
    // Ignore two errors. ESRCH means that the process group has already exited. EPERM means that it
    // runs as another user; the result will then report that the program survived.
    const { code } = error as NodeJS.ErrnoException
    if (code !== 'ESRCH' && code !== 'EPERM') throw error
  }
}

function notStarted(code: string, message: string): ExecResult {
  const exitCode = code === 'EACCES' ? EXIT_NOT_EXECUTABLE : EXIT_NOT_FOUND
  return { exitCode, stdout: '', stderr: `could not start: ${message}`, timedOut: false }
}

function signalNumber(signal: NodeJS.Signals | null): number {
  return signal === null ? 0 : constants.signals[signal]
}
