/** Starts a program in a process group of its own, and connects to its input and output. */
import { closeSync, constants as files, openSync } from 'node:fs'
import { Socket } from 'node:net'
import { constants } from 'node:os'
import type { Duplex } from 'node:stream'
import type { ExecOptions } from '../../processes/exec.ts'
import { fail } from '../../values/result.ts'
import { canInheritDirectory } from './child-directory.ts'
import { LAUNCHER_ARGUMENTS, launcherEnvironment, PIPE_DESCRIPTORS } from './launcher-script.ts'
import { OutputCapture } from './output-capture.ts'
import { closeOf, type Ends, type ProgramStreams } from './program-streams.ts'
import { startChild, startFailure, type StartedChild, type StartFailure } from './start-child.ts'

const EXIT_SIGNAL_BASE = 128
export const EXIT_KILLED = EXIT_SIGNAL_BASE + constants.signals.SIGKILL

const READY = /^ready ([1-9]\d*) ([1-9]\d*) (\d*)$/
const EXITED = /^exited (\d+)$/
/** bash prints this if it lacks processes or memory. It would try again for 15 s. */
const FORK_FAILED = /\bfork: (retry: )?/

export interface RunningProgram {
  readonly ok: true
  /** Resolves to the exit code, or to the reason why the program has not started after all. */
  readonly ended: Promise<number | StartFailure>
  /** Kills the program's process group. */
  kill(): void
}

/**
 * Starts a program through the launcher. Without bash, no script can run anyway, and other programs
 * such as ssh are started directly.
 */
export async function startProgram(
  command: readonly [string, ...string[]],
  options: ExecOptions,
  streams: ProgramStreams,
): Promise<RunningProgram | StartFailure> {
  const place = { cwd: canInheritDirectory() ? undefined : '/', detached: true }
  const stdin = options.stdin === undefined ? 'ignore' : 'pipe'
  if (process.platform === 'linux') {
    const launcher = await startChild('bash', LAUNCHER_ARGUMENTS, {
      ...place,
      env: launcherEnvironment(command, options.env),
      stdio: [stdin, 'pipe', 'pipe', 'pipe'],
    })
    if (launcher.ok) return followLauncher(launcher.value, options, streams)
    if (launcher.code !== 'ENOENT' && launcher.code !== 'EACCES') return launcher
  }
  const [program, ...args] = command
  const started = await startChild(program, args, {
    ...place,
    env: { ...options.env },
    stdio: [stdin, 'pipe', 'pipe'],
  })
  if (!started.ok) return started
  const child = started.value
  streams.connect(child)
  return { ok: true, ended: exitCodeOf(child), kill: () => killGroup(child.pid) }
}

/** Plays the daemon's part in the dialog that `launcher-script.ts` describes. */
function followLauncher(
  launcher: StartedChild,
  options: ExecOptions,
  streams: ProgramStreams,
): RunningProgram {
  const dialog = streams.own(launcher.stdio[3] as Duplex)
  for (const stream of [launcher.stdin, launcher.stdout, launcher.stderr]) streams.own(stream)
  /** The second group exists if the program creates its own, as `timeout` and `setsid` do. */
  let groups: readonly number[] | undefined
  let exitCode: number | undefined
  let failure: StartFailure | undefined
  let isKilled = false

  const kill = (): void => {
    isKilled = true
    // Before its start, the child exits when the dialog ends.
    if (groups === undefined) dialog.destroy()
    for (const group of groups ?? [launcher.pid]) killGroup(group)
  }
  launcher.stderr?.on('data', (bytes: Buffer) => {
    const failed = groups === undefined && FORK_FAILED.exec(bytes.toString())
    if (!failed) return
    failure ??= startFailure(failed[1] === undefined ? 'ENOMEM' : 'EAGAIN')
    kill()
  })
  const lines = new OutputCapture(line => {
    const [, code] = EXITED.exec(line) ?? []
    if (code !== undefined) exitCode = Number(code)
    const [, group, pid, entry = ''] = READY.exec(line) ?? []
    if (group === undefined || isKilled) return
    groups = [Number(group), Number(pid)]
    const pipes = openPipes(entry, options)
    streams.connect(pipes ?? launcher)
    dialog.write(pipes === undefined ? 'sockets\n' : 'pipes\n')
  })
  dialog.on('data', (bytes: Buffer) => lines.add(bytes))

  const launcherEnded = exitCodeOf(launcher)
  const ended = Promise.all([launcherEnded, closeOf(dialog)]).then(([launcherCode]) => {
    if (groups === undefined) {
      const reason = `bash has ended too early, with exit code ${launcherCode}`
      return failure ?? (isKilled ? EXIT_KILLED : fail(reason))
    }
    // Something has killed the launcher. The program must not run on without supervision.
    if (exitCode === undefined) kill()
    return exitCode ?? EXIT_KILLED
  })
  return { ok: true, ended, kill }
}

/**
 * Opens the daemon's ends of a child's pipes. Returns undefined if `/proc` is missing or closed. The
 * program then runs on Node's sockets, which is better than no fencing.
 */
function openPipes(entry: string, { stdin, onLine }: ExecOptions): Ends | undefined {
  const opened: number[] = []
  const open = (name: keyof Ends, mode: number): number => {
    const fd = openSync(`/proc/${entry}/fd/${PIPE_DESCRIPTORS[name]}`, mode | files.O_NONBLOCK)
    opened.push(fd)
    return fd
  }
  try {
    const stdout = open('stdout', files.O_RDONLY)
    const stderr = open('stderr', files.O_RDONLY)
    const input = stdin === undefined ? undefined : open('stdin', files.O_WRONLY)
    return {
      stdin: input === undefined ? null : new Socket({ fd: input, readable: false }),
      stdout: new Socket({ fd: stdout, writable: false }),
      stderr: new Socket({ fd: stderr, writable: false }),
    }
  } catch (error) {
    for (const fd of opened) closeSync(fd)
    const { code } = error as NodeJS.ErrnoException
    onLine?.(`[/proc is unusable (${code}), so this command cannot open /dev/stdout]`, 'stderr')
    return undefined
  }
}

function exitCodeOf(child: StartedChild): Promise<number> {
  return new Promise(resolve => {
    child.once('exit', (code, signal) => {
      resolve(signal === null ? (code ?? 0) : EXIT_SIGNAL_BASE + constants.signals[signal])
    })
  })
}

function killGroup(group: number): void {
  try {
    process.kill(-group, 'SIGKILL')
  } catch (error) {
    // Ignore two errors. ESRCH means that the process group has already exited. EPERM means that it
    // runs as another user; the result will then report that the program survived.
    const { code } = error as NodeJS.ErrnoException
    if (code !== 'ESRCH' && code !== 'EPERM') throw error
  }
}
