import { CommanderError } from 'commander'
import type { Command } from 'commander'

/**
 * Parses the command-line arguments in `given` with `parser`, which comes from the `commander`
 * library. The parser is configured not to print anything or exit the process. On success, this
 * returns undefined, and the caller reads the values from `parser`. Otherwise it returns an error
 * message. Long options may be written with one dash (`-ns`), as in Hadoop's programs.
 */
export function readOptions(parser: Command, given: readonly string[]): string | undefined {
  parser
    .helpOption(false)
    .exitOverride()
    .configureOutput({ writeErr: () => {} })
  try {
    parser.parse(
      given.map(arg => withTwoDashes(parser, arg)),
      { from: 'user' },
    )
    return undefined
  } catch (error) {
    if (!(error instanceof CommanderError)) throw error
    if (error.code === 'commander.excessArguments') return describeExcessArgument(parser)
    return error.message.replace(/^error: /, '').replace('\n', ' ')
  }
}

function withTwoDashes({ options }: Command, arg: string): string {
  const name = /^-([a-z][a-z-]+)(?==|$)/.exec(arg)?.[1]
  return options.some(({ long }) => long === `--${name}`) ? `-${arg}` : arg
}

function describeExcessArgument({ args, registeredArguments, options }: Command): string {
  const names = options
    .filter(({ required, hidden }) => required && !hidden)
    .map(({ long }) => long)
  const lacks =
    names.length === 0
      ? ''
      : `; if it is the value of an option, add the option (${names.join(', ')})`
  return `unexpected argument "${args[registeredArguments.length]}"${lacks}`
}
