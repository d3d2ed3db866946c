import type { Cancel, Logger, Runtime } from '@baton/runtime'

export type Signal = 'SIGTERM' | 'SIGINT' | 'SIGHUP' | 'SIGUSR2'

/** By which a person, a service manager or a terminal that closes ends a command. */
export const INTERRUPTS: readonly Signal[] = ['SIGINT', 'SIGTERM', 'SIGHUP']

/** All that a command sees of the process it runs in, so that a test can run it in its own. */
export interface CliIo {
  readonly env: Readonly<Record<string, string | undefined>>
  /** What others wrote in it steers no terminal, unless it is said to be `raw`. */
  readonly stdout: (text: string, how?: 'raw') => void
  readonly stderr: (text: string) => void
  /** Writes a progress message to standard error if that is a terminal, so cron sends no mail. */
  readonly progress: (text: string) => void
  /**
   * Waits until the readers of both streams have caught up, or until `signal` aborts. A command
   * that prints in a loop calls this in every round, which bounds its memory. Resolves with false
   * if the reader of standard output has exited (`| head`).
   */
  readonly waitForReader: (signal?: AbortSignal) => Promise<boolean>
  /** The next line of standard input without its end; undefined once it is closed. */
  readonly readLine: () => Promise<string | undefined>
  /** How wide the terminal is that shows standard output; undefined where none does. */
  readonly columns: () => number | undefined
  /** How high it is. */
  readonly rows: () => number | undefined
  /** Runs each time it has another size. */
  readonly onResize: (run: () => void) => Cancel
  /** Lines asked of a person, with history and completion; plain lines of a pipe. */
  readonly openShell: (options: ShellOptions) => Promise<Shell>
  /** Name of the user of this process; HADOOP_USER_NAME wins over it, as in Hadoop. */
  readonly processUser: string
  /** Read where neither `--conf` nor HADOOP_CONF_DIR names a directory, and it has site files. */
  readonly defaultConfDirectory: string
  /** Compared with the others where it is there. */
  readonly defaultZooCfg: string
  /** Program and first arguments of a command line that runs this very program. */
  readonly program: readonly string[]
  readonly process: ProcessInfo
  /** IP literals of this machine's interfaces. */
  readonly localAddresses: () => readonly string[]
  /** The world, loaded only by the commands that need it; silent without a logger. */
  readonly runtime: (logger?: Logger) => Promise<Runtime>
  /** Runs at each of these signals, which then no longer end the process. */
  readonly onSignal: (names: readonly Signal[], run: (name: Signal) => void) => Cancel
  /**
   * Replaces the default handler of SIGQUIT, which prints one line about the process. `report`
   * receives that line. SIGQUIT never ends the process.
   */
  readonly onQuit: (report: (processSummary: string) => void) => void
}

/** This process among those of its machine. */
export interface ProcessInfo {
  readonly id: number
  readonly host: string
  /** Whether this machine has a process of that id, whoever's it is. */
  readonly isRunning: (id: number) => boolean
}

export interface ShellOptions {
  /** What the end of a line, up to the cursor, may become; and that end. */
  readonly complete: (line: string) => Promise<readonly [readonly string[], string]>
  /** Names what keeps the lines for the next shell of this kind. */
  readonly name: string
  /** Whether a line has something that is not to be kept. */
  readonly isSecret: (line: string) => boolean
  /** The interrupt key while no question is open. */
  readonly onInterrupt: () => void
}

export interface Shell {
  /**
   * The next line; undefined at the end. The question is shown to a person only, and asked for anew
   * when its line is.
   */
  ask(question: () => string): Promise<string | undefined>
  /** Lets `print` write above the line that is being typed. */
  aside(print: () => void): void
  close(): void
}

/** The user name of simple authentication. */
export function userName(io: Pick<CliIo, 'env' | 'processUser'>): string {
  const named = io.env['HADOOP_USER_NAME']
  return named === undefined || named === '' ? io.processUser : named
}

/** Resolves with the first of these signals that comes; the next one is not heeded here. */
export function untilSignal(
  { onSignal }: Pick<CliIo, 'onSignal'>,
  names: readonly Signal[],
): Promise<Signal> {
  return new Promise(resolve => {
    const cancel = onSignal(names, name => {
      cancel()
      resolve(name)
    })
  })
}

/** `over` is aborted at an interrupt. undefined: `run` has rejected after that. */
export async function unlessInterrupted<T>(
  { onSignal }: Pick<CliIo, 'onSignal'>,
  run: (over: AbortSignal) => Promise<T>,
): Promise<T | undefined> {
  const over = new AbortController()
  const cancel = onSignal(INTERRUPTS, () => over.abort())
  try {
    return await run(over.signal)
  } catch (error) {
    if (!over.signal.aborted) throw error
    return undefined
  } finally {
    cancel()
  }
}
