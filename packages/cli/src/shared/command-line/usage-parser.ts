import { Argument, Command, Option } from 'commander'

/**
 * Maps the name of a command-line option or argument to the function that parses its value. Such a
 * function throws `InvalidArgumentError` if the value is invalid.
 */
export type Readers = Readonly<Record<string, (text: string) => unknown>>

/**
 * Matches an option such as `--at <time>`, `--method a|b` or `-f|--follow`, optionally in brackets.
 */
const OPTION = /\[?(-[a-z]\|)?--([a-z-]+)(?: (<[^>]+>|\w+(?:\|\w+)+))?[^\s\]]*\]?/g
const ARGUMENT = /(\[)?<([^>]+)>(\.\.\.)?/g

/**
 * Builds a parser from a usage such as `<file> [<more>...] [--at <time>] [--json]`. Positional
 * arguments are taken only from the first line of the usage.
 */
export function createParser(usage: string, readers: Readers = {}): Command {
  const parser = new Command()
  for (const [, short = '', name = '', value = ''] of usage.matchAll(OPTION)) {
    const isChoice = value.includes('|')
    const option = new Option(`${short}--${name} ${isChoice ? '<choice>' : value}`.trim())
    const read = readers[name]
    if (read !== undefined) option.argParser(read)
    parser.addOption(isChoice ? option.choices(value.split('|')) : option)
  }
  const [first = ''] = usage.replaceAll(OPTION, '').split('\n')
  for (const [, bracket, name = '', more = ''] of first.matchAll(ARGUMENT)) {
    const argument = new Argument(bracket ? `[${name}${more}]` : `<${name}${more}>`)
    const read = readers[name]
    parser.addArgument(read === undefined ? argument : argument.argParser(read))
  }
  return parser
}
