import { Argument, Command, Option } from 'commander'

/** What makes a value of the text of an option or an argument, by its name; throws `InvalidArgumentError`. */
export type Readers = Readonly<Record<string, (text: string) => unknown>>

/** `--at <time>`, `--method a|b`, `--json`, `-f|--follow`, with or without the brackets around it. */
const OPTION = /\[?(-[a-z]\|)?--([a-z-]+)(?: (<[^>]+>|\w+(?:\|\w+)+))?[^\s\]]*\]?/g
const ARGUMENT = /(\[)?<([^>]+)>(\.\.\.)?/g

/** The parser that a usage describes: `<file> [<more>...] [--at <time>] [--json]`. Arguments are in its first line. */
export function parserOf(usage: string, readers: Readers = {}): Command {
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
