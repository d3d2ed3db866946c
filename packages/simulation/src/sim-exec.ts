import {
  type Exec,
  type ExecOptions,
  type ExecResult,
  OUTPUT_BYTES_MAX,
  OUTPUT_DROPPED_MARK,
} from '@baton/runtime'
import type { Owner } from './world.ts'

/** The context in which a simulated program runs. */
export interface ProgramContext {
  readonly caller: Owner
  /**
   * True once a timeout, an abort or a power loss has killed the program. The function that
   * simulates the program must check this, and have no further effects once it is true.
   */
  readonly killed: boolean
  line(text: string, stream?: 'stdout' | 'stderr'): void
}

/** A function that simulates an external program. */
export type Program = (
  command: readonly string[],
  options: ExecOptions,
  context: ProgramContext,
) => ExecResult | Promise<ExecResult>

const START_MS_MIN = 1
const START_MS_MAX = 3
const KILLED_EXIT_CODE = 137

/**
 * Simulates starting external programs, such as fencing scripts. As on a real host, a started
 * program keeps running if the process that started it dies.
 */
export class SimExec implements Exec {
  readonly #process: Owner
  readonly #program: () => Program | undefined

  constructor(owner: Owner, program: () => Program | undefined) {
    this.#process = owner
    this.#program = program
  }

  run(command: readonly string[], options: ExecOptions): Promise<ExecResult> {
    const caller = this.#process
    const { sim, host } = caller
    return new Promise(resolve => {
      if (!caller.alive) return
      const boot = host.bootCount
      let killed = false
      let ended = false
      let linesGiven = false
      const finish = (result: ExecResult): void => {
        if (ended) return
        ended = true
        cancelLimit()
        options.signal?.removeEventListener('abort', onAbort)
        sim.note(host.name, 'program ended', result.exitCode)
        if (!linesGiven && options.onLine !== undefined) giveLines(caller, result, options.onLine)
        caller.turn('exec', () => resolve(limitOutput(result)))
      }
      const kill = (timedOut: boolean): void => {
        if (ended) return
        killed = true
        finish({ exitCode: KILLED_EXIT_CODE, stdout: '', stderr: '', timedOut })
      }
      const onAbort = (): void => {
        sim.event(0, () => kill(false))
      }
      const context: ProgramContext = {
        caller,
        get killed() {
          return killed || host.bootCount !== boot || !host.up
        },
        line: (text, stream = 'stdout') => {
          linesGiven = true
          if (!ended) caller.turn('exec', () => options.onLine?.(text, stream))
        },
      }
      // The timeout is a timer in the calling process, so it does not fire while that process is
      // paused, or after it has died.
      const cancelLimit = caller.runtime.clock.after(options.timeoutMs, () => kill(true))
      if (options.signal?.aborted === true) onAbort()
      else options.signal?.addEventListener('abort', onAbort, { once: true })
      const startMs = sim.random.fork(`exec/${sim.now}`).between(START_MS_MIN, START_MS_MAX)
      sim.event(startMs, () => {
        if (!ended) this.#start(command, options, context, finish)
      })
    })
  }

  #start(
    command: readonly string[],
    options: ExecOptions,
    context: ProgramContext,
    finish: (result: ExecResult) => void,
  ): void {
    const { sim, host } = this.#process
    sim.note(host.name, 'program started', command.join(' '))
    sim.noteCodeRan()
    const program = this.#program()
    if (program === undefined) return finish(missing(command))
    const run = async (): Promise<ExecResult> => program(command, options, context)
    run().then(finish, (error: unknown) => sim.fail(`the exec handler of ${host.name}`, error))
  }
}

function giveLines(
  caller: Owner,
  result: ExecResult,
  onLine: (line: string, stream: 'stdout' | 'stderr') => void,
): void {
  for (const stream of ['stdout', 'stderr'] as const) {
    const lines = result[stream].split('\n')
    if (lines.at(-1) === '') lines.pop()
    for (const line of lines) caller.turn('exec', () => onLine(line, stream))
  }
}

function missing(command: readonly string[]): ExecResult {
  const stderr = `could not start: ${command[0] ?? ''}`
  return { exitCode: 127, stdout: '', stderr, timedOut: false }
}

function limitOutput(result: ExecResult): ExecResult {
  return { ...result, stdout: limitText(result.stdout), stderr: limitText(result.stderr) }
}

function limitText(text: string): string {
  const bytes = new TextEncoder().encode(text)
  if (bytes.length <= OUTPUT_BYTES_MAX) return text
  return new TextDecoder().decode(bytes.subarray(0, OUTPUT_BYTES_MAX)) + OUTPUT_DROPPED_MARK
}
