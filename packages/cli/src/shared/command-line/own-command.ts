/**
 * Help, argument parsing and error reporting for the commands that exist only in Baton. Commands
 * that replace a Hadoop or ZooKeeper tool imitate that tool instead.
 */
import { ConfigurationError, GssError } from '@baton/hadoop'
import type { Runtime } from '@baton/runtime'
import type { CliIo } from '../io/cli-io.ts'
import { EXIT } from './exit-codes.ts'
import { UsageError, type GenericOptions } from './generic-options.ts'
import { missingConfigurationHint } from '../cluster/load-configuration.ts'
import { readOptions } from './read-options.ts'
import { createParser, type Readers } from './usage-parser.ts'

/** Runs a command and resolves with its exit code. `showHelp` prints the same text as `--help`. */
export type Run = (
  io: CliIo,
  generic: GenericOptions,
  showHelp: () => Promise<number>,
) => Promise<number>

export interface Given<Options> extends GenericOptions {
  readonly io: CliIo
  readonly runtime: Runtime
  readonly args: readonly string[]
  readonly options: Options
}

export interface OwnCommand<Options> {
  /** The command's name as the user types it, without `baton`. */
  readonly name: string
  /** The usage line, from which the argument parser is built (see `usage-parser.ts`). */
  readonly usage: string
  readonly readers?: Readers
  /**
   * The text that `--help` prints for a subcommand. The help texts of top-level commands are in
   * `main.ts` instead.
   */
  readonly help?: string
  /**
   * Runs the command and resolves with its exit code. It may throw `UsageError` or `InputError`,
   * whose message is then shown to the user.
   */
  readonly run: (given: Given<Options>) => Promise<number>
  /** The exit code for wrong arguments or an unusable configuration. The default is 2. */
  readonly exitWrong?: number
}

/** Thrown if the user's input cannot be used. The message says what to provide instead. */
export class InputError extends Error {
  override readonly name = 'InputError'
}

const HELP: ReadonlySet<string> = new Set(['--help', '-help', '-h'])
export function ownCommand<Options extends object>(command: OwnCommand<Options>): Run {
  const { name, help, exitWrong = EXIT.usage } = command
  const usage = help === undefined ? '' : `Usage: baton ${name} ${command.usage}\n`
  return async (io, generic, showHelp) => {
    if (generic.rest.some(arg => HELP.has(arg))) {
      if (help === undefined) return showHelp()
      io.stdout(`${usage}${help}\n`)
      return EXIT.ok
    }
    const parser = createParser(command.usage, command.readers)
    const problem = readOptions(parser, generic.rest)
    if (problem !== undefined) {
      io.stderr(`baton ${name}: ${problem} (see --help)\n${usage}`)
      return exitWrong
    }
    const { args } = parser
    const given = {
      ...generic,
      io,
      runtime: await io.runtime(),
      args,
      options: parser.opts<Options>(),
    }
    try {
      return await command.run(given)
    } catch (error) {
      if (error instanceof ConfigurationError || error instanceof GssError) {
        io.stderr(`${error.message}\n${await missingConfigurationHint(io, generic)}`)
        return exitWrong
      }
      const isUsage = error instanceof UsageError
      if (!isUsage && !(error instanceof InputError)) throw error
      io.stderr(`baton ${name}: ${error.message}${isUsage ? ' (see --help)' : ''}\n`)
      return exitWrong
    }
  }
}

/**
 * Builds a command that has subcommands. Its first argument selects the subcommand to run. Without
 * an argument, the command prints its help.
 */
export function oneOf(group: string, commands: Readonly<Record<string, Run>>): Run {
  return async (io, generic, showHelp) => {
    const [word, ...rest] = generic.rest
    if (word === undefined) {
      await showHelp()
      return EXIT.usage
    }
    const run = Object.hasOwn(commands, word) ? commands[word] : undefined
    if (run !== undefined) return run(io, { ...generic, rest }, showHelp)
    const known = Object.keys(commands).join(', ')
    io.stderr(`baton ${group}: unknown command "${word}"; commands: ${known} (see --help)\n`)
    return EXIT.usage
  }
}
