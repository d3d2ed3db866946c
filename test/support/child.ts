import { closeSync, openSync, readdirSync, readFileSync } from 'node:fs'
import { connect } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'
import { execa } from 'execa'
import type { ResultPromise } from 'execa'
import { freePorts } from '@baton/runtime/node/free-ports'

export { freePorts }

/** The exit code that `Child` and `run` report for a process that was killed by a signal. */
export const BY_SIGNAL = 128

/** The exit code and output of a command. */
export interface Ended {
  readonly exitCode: number
  readonly stdout: string
  readonly stderr: string
  /** Standard output and standard error interleaved, for failure messages. */
  readonly text: string
}

/** Runs a command until it exits. Rejects if the program does not exist. */
export async function run(
  command: readonly string[],
  options: {
    readonly env?: Readonly<Record<string, string>>
    readonly cwd?: string
    /** The command's standard input. The default is empty input. */
    readonly input?: string
    /** The command is killed after this time. The default is two minutes. */
    readonly limitMs?: number
  } = {},
): Promise<Ended> {
  const { input = '', limitMs = 120_000, ...place } = options
  const [program = '', ...args] = command
  const ended = await execa(program, args, {
    ...place,
    input,
    timeout: limitMs,
    killSignal: 'SIGKILL',
    all: true,
    reject: false,
    stripFinalNewline: false,
  })
  const { exitCode, signal, stdout, stderr, all: text } = ended
  if (exitCode === undefined && signal === undefined) throw ended
  return { exitCode: exitCode ?? BY_SIGNAL, stdout, stderr, text }
}

/** Runs a command that may take minutes, and returns its output. Rejects if the command fails. */
export async function mustRun(command: readonly string[]): Promise<string> {
  const { exitCode, text } = await run(command, { limitMs: 600_000 })
  if (exitCode !== 0) throw new Error(`${command.join(' ')}: ${text}`)
  return text
}

export interface ChildOptions {
  readonly name: string
  readonly command: readonly string[]
  readonly logFile: string
  readonly env?: Readonly<Record<string, string>>
  readonly cwd?: string
  /**
   * If this is `pipe`, a test can write to the process's standard input with `Child.type`. By
   * default the process has no standard input.
   */
  readonly stdin?: 'pipe'
}

/**
 * A real process under test, whose output goes to a log file. If the tests are interrupted,
 * `clean-up.ts` kills the process.
 */
export class Child {
  readonly name: string
  readonly logFile: string
  readonly exited: Promise<number>
  readonly #process: ResultPromise
  #exitCode: number | undefined

  constructor(options: ChildOptions) {
    const { name, command, logFile, stdin = 'ignore', ...place } = options
    this.name = name
    this.logFile = logFile
    const log = openSync(logFile, 'a')
    const [program = '', ...args] = command
    this.#process = execa(program, args, {
      ...place,
      stdio: [stdin, log, log],
      buffer: false,
      reject: false,
      // Put the process into its own process group, so that Ctrl-C reaches only the test runner.
      // The tests then decide how the process is stopped.
      detached: true,
      cleanup: false,
      forceKillAfterDelay: false,
    })
    closeSync(log)
    this.exited = this.#process.then(({ exitCode, signal }) => {
      this.#exitCode = exitCode ?? (signal === undefined ? 127 : BY_SIGNAL)
      return this.#exitCode
    })
  }

  get pid(): number {
    return this.#process.pid ?? -1
  }

  get exitCode(): number | undefined {
    return this.#exitCode
  }

  get log(): string {
    return readFileSync(this.logFile, 'utf8')
  }

  /** Writes a line to the process's standard input. */
  type(line: string): void {
    this.#process.stdin?.write(`${line}\n`)
  }

  signal(signal: NodeJS.Signals): void {
    this.#process.kill(signal)
  }

  async kill(): Promise<void> {
    this.signal('SIGKILL')
    await this.exited
  }

  /**
   * Sends SIGTERM, and SIGKILL if the process is still running after `withinMs`. Returns the exit
   * code, which is `BY_SIGNAL` if the process had to be killed.
   */
  async stop(withinMs = 60_000): Promise<number> {
    this.signal('SIGCONT')
    this.signal('SIGTERM')
    const code = await Promise.race([this.exited, sleep(withinMs, undefined, { ref: false })])
    if (code === undefined) await this.kill()
    return this.exited
  }

  cpuMs(): number {
    return cpuMsOf(this.pid)
  }

  /** Returns the resident memory in bytes, as the kernel reports it. */
  residentBytes(): number {
    const status = readFileSync(`/proc/${this.pid}/status`, 'utf8')
    return Number(/^VmRSS:\s+(\d+) kB/m.exec(status)?.[1] ?? 0) * 1024
  }
}

/** Returns the processor time of a process's living threads, including their time in the kernel. */
export function cpuMsOf(pid: number): number {
  const folder = `/proc/${pid}/task`
  return readdirSync(folder)
    .map(task => Number.parseInt(readFileSync(`${folder}/${task}/schedstat`, 'utf8'), 10))
    .reduce((sum, nanoseconds) => sum + nanoseconds / 1e6, 0)
}

/** The default time limit of `until`. Only a hang should reach it, even on a busy machine. */
const PATIENCE_MS = 300_000

export interface UntilOptions {
  /** The time limit of the wait. Set it only in a test that checks how long something takes. */
  readonly withinMs?: number
  readonly everyMs?: number
  /**
   * Processes that must keep running. The wait fails if one of them exits. Whenever the wait fails,
   * the error message includes their logs.
   */
  readonly watch?: readonly Child[]
}

/**
 * Polls `check` until it returns a value other than undefined or false, and returns that value.
 * `what` names the condition in the failure message.
 */
export async function until<T>(
  what: string,
  check: () => Promise<T | undefined | false> | T | undefined | false,
  { withinMs = PATIENCE_MS, everyMs = 25, watch = [] }: UntilOptions = {},
): Promise<T> {
  const deadline = performance.now() + withinMs
  for (;;) {
    const found = await check()
    if (found !== undefined && found !== false) return found
    const dead = watch.find(child => child.exitCode !== undefined)
    if (dead !== undefined || performance.now() > deadline) {
      const why = dead === undefined ? `not within ${withinMs} ms` : `${dead.name} ended`
      const tails = watch.map(child => `--- ${child.name}\n${tail(child.log)}`).join('\n')
      throw new Error(`${what}: ${why}\n${tails}`)
    }
    await sleep(everyMs)
  }
}

/** Returns the end of a log. It leaves out Java's stack frames, which would displace the cause. */
function tail(text: string): string {
  const lines = text.split('\n').filter(line => !line.startsWith('\tat '))
  return lines.slice(-25).join('\n')
}

export async function canConnect(host: string, port: number): Promise<boolean> {
  return new Promise(resolve => {
    const socket = connect({ host, port })
    const done = (answer: boolean): void => {
      socket.destroy()
      resolve(answer)
    }
    socket.setTimeout(1_000, () => done(false))
    socket.on('connect', () => done(true))
    socket.on('error', () => done(false))
  })
}

/** Waits until a port accepts connections. Fails with the log of `child` if that exits first. */
export async function untilListens(child: Child, port: number, host = '127.0.0.1'): Promise<void> {
  await until(`${child.name} listens`, () => canConnect(host, port), { watch: [child] })
}

export async function freePort(): Promise<number> {
  const [port = 0] = await freePorts(1)
  return port
}

/** Runs a test's clean-up steps in reverse order, also if the test has failed. */
export class Teardown {
  readonly #steps: (() => Promise<unknown> | unknown)[] = []

  add(step: () => Promise<unknown> | unknown): void {
    this.#steps.push(step)
  }

  /** Starts a process that is killed during the clean-up. */
  start(options: ChildOptions): Child {
    const child = new Child(options)
    this.add(async () => {
      child.signal('SIGCONT')
      await child.kill()
    })
    return child
  }

  /** Runs all clean-up steps in reverse order. If one step fails, the remaining steps still run. */
  async run(): Promise<void> {
    const step = this.#steps.pop()
    if (step === undefined) return
    try {
      await step()
    } finally {
      await this.run()
    }
  }
}
