/** The types that define a zkcli command. */
import { pathProblem, type Watch, type ZooKeeper } from '@baton/client'
import { CommandFailure } from '@baton/runtime/command-errors'
import type { OptionTable, ParsedCommand } from './arguments.ts'

export interface CommandRow {
  readonly help: string
  readonly options?: OptionTable
  /** The positional arguments. For example, `path [data]` accepts one or two. */
  readonly usage?: string
  run(
    context: CommandContext,
    parsed: ParsedCommand,
  ): Promise<Answer | LongList | void> | Answer | void
}

export type CommandTable = Readonly<Record<string, CommandRow>>

/** The result of a command. `text` is printed by default, and `data` with `--json`. */
export interface Answer {
  readonly text: string
  readonly data: unknown
  /**
   * If true, the shell prints `text` without escaping control characters, because another program
   * reads the output and needs the exact data.
   */
  readonly isRaw?: boolean
}

/** A result that may be too long for one string. With `--json`, it is an array of the lines. */
export interface LongList {
  readonly lines: readonly string[]
}

/** The services that the shell provides to a command. */
export interface CommandContext {
  /** The current client. Throws `CommandFailure` if there is no session. */
  readonly zk: ZooKeeper
  /** Aborts when the user presses Ctrl-C. */
  readonly signal: AbortSignal
  /** The chroot of the connect string, or '' if there is none. */
  readonly chroot: string
  /** The width of the terminal, or undefined if the output goes to a file or a pipe. */
  readonly columns: number | undefined
  /**
   * The watcher that zkcli commands pass to the client when they set a watch. It prints each watch
   * event, unless `printsWatches` is false.
   */
  readonly watch: Watch
  printsWatches: boolean
  /** The command lines so far, including the current one. */
  readonly history: readonly string[]
  /** Prints a line on standard error. */
  note(text: string): void
  /** Closes any current session and opens a new one, by default with the same servers. */
  connect(connectString?: string): Promise<void>
  close(): Promise<void>
  /**
   * Runs the command line with the number `index` from the shell's history again. The history then
   * records that command line, and not the `redo` command that asked for it.
   */
  redo(index: number): Promise<void>
  quit(): void
}

/**
 * Returns the first argument as a path, without the trailing slash that completion adds. Throws
 * `CommandFailure` if the path is invalid.
 */
export function pathArgument({ args: [path = ''] }: ParsedCommand): string {
  return checkedPath(path.replace(/(?<=[^/])\/$/, ''))
}

/**
 * Returns `path` if it is a valid znode path, and throws `CommandFailure` otherwise. When a
 * sequential znode is created, the server appends a number to the path. The caller then passes an
 * example of that number as `end`, so that the complete path is validated.
 */
export function checkedPath(path: string, end = ''): string {
  const problem = pathProblem(path + end)
  if (problem === undefined) return path
  throw new CommandFailure(`Path "${path}" ${problem}`)
}
