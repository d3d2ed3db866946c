import type { Exec, ExecOptions, ExecResult } from '../../processes/exec.ts'
import { within } from '../../time/waiting.ts'
import { hostCommand } from '../host-root.ts'
import { nodeClock } from '../node-clock.ts'
import { ProgramStreams } from './program-streams.ts'
import { EXIT_KILLED, startProgram, type RunningProgram } from './running-program.ts'
import { startFailure, type StartFailure } from './start-child.ts'

/** All children share one listener, because Node warns of more than ten. */
const killsAtExit = new Set<() => void>()
const killAll = (): void => killsAtExit.forEach(kill => kill())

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
const SURVIVED_MARK = '\n[the process was killed but has not exited]\n'

export class NodeExec implements Exec {
  async run(command: readonly string[], options: ExecOptions): Promise<ExecResult> {
    const [program, ...args] = hostCommand(command, options.env)
    if (program === undefined || program === '') {
      return notStarted('an empty command', startFailure('ENOENT'))
    }
    if (options.signal?.aborted === true) {
      return { exitCode: EXIT_KILLED, stdout: '', stderr: '', timedOut: false }
    }
    const streams = new ProgramStreams(options)
    const running = await startProgram([program, ...args], options, streams)
    if (!running.ok) return notStarted(program, running)
    const { end, timedOut } = await supervise(running, streams, options)
    streams.close()
    if (typeof end === 'object') return notStarted(program, end)
    return {
      exitCode: end === 'survived' ? EXIT_KILLED : end,
      timedOut,
      stdout: streams.stdout.end(),
      stderr: streams.stderr.end() + (end === 'survived' ? SURVIVED_MARK : ''),
    }
  }
}

interface Ended {
  /** `survived` means that the process was killed but has not exited. */
  readonly end: number | StartFailure | 'survived'
  readonly timedOut: boolean
}

/** Waits for a program and its output, and kills it at the time limit or after an abort. */
async function supervise(
  running: RunningProgram,
  streams: ProgramStreams,
  { timeoutMs, signal }: ExecOptions,
): Promise<Ended> {
  let timedOut = false
  let grace: NodeJS.Timeout | undefined
  let giveUp: (end: 'survived') => void
  const survival = new Promise<'survived'>(resolve => {
    giveUp = resolve
  })
  const kill = (): void => {
    running.kill()
    grace ??= setTimeout(() => giveUp('survived'), KILL_GRACE_MS)
  }
  const cancelLimit = nodeClock.after(timeoutMs, () => {
    timedOut = true
    kill()
  })
  signal?.addEventListener('abort', kill, { once: true })
  if (signal?.aborted === true) kill()
  // Kill the child's process group if our own process exits first. The child may be a fencing
  // script, which must not keep running without its controller.
  if (killsAtExit.size === 0) process.once('exit', killAll)
  killsAtExit.add(kill)

  const end = await Promise.race([running.ended, survival])
  cancelLimit()
  if (end !== 'survived') await within(nodeClock, OUTPUT_GRACE_MS, streams.drained())
  clearTimeout(grace)
  signal?.removeEventListener('abort', kill)
  killsAtExit.delete(kill)
  if (killsAtExit.size === 0) process.off('exit', killAll)
  return { end, timedOut }
}

function notStarted(program: string, { code, reason }: StartFailure): ExecResult {
  const result = { stdout: '', stderr: `could not start ${program}: ${reason}`, timedOut: false }
  if (code === 'ENOENT') return { ...result, exitCode: EXIT_NOT_FOUND }
  if (code === 'EACCES') return { ...result, exitCode: EXIT_NOT_EXECUTABLE }
  return { ...result, exitCode: EXIT_NOT_EXECUTABLE, whyNotStarted: reason }
}
