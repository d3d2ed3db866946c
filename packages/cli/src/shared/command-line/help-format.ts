/** Formats the help of a command from its declaration. */
import { Help, type Argument, type Command, type HelpConfiguration, type Option } from 'commander'
import { wrap } from '../io/text-page.ts'
import { wrapLines } from '../io/wrapping-io.ts'

/** A command line, and what it does if that is not obvious. */
export type Example = readonly [line: string, explanation?: string]

/** The parts of a command's help that follow its options. */
export interface Documentation {
  examples: readonly Example[]
  /** Paragraphs that are separated by empty lines. An indented line is never wrapped. */
  notes: string
  exitCodes: string
}

const EXPLANATION_COLUMN = 43
/** On a terminal that is narrower than this, each explanation stands below its example. */
const SIDE_BY_SIDE_COLUMNS_MIN = 80
const USAGE_INDENT = ' '.repeat('Usage: '.length + 2)

export const HELP_FORMAT: HelpConfiguration = {
  commandDescription: command => joinLines(command.description()),
  subcommandTerm: command => command.name(),
  subcommandDescription: command => command.summary() || command.description(),
  optionTerm,
  formatHelp,
  boxWrap: wrapLines,
  minWidthToWrap: 10,
}

/** Joins the lines of each paragraph. List items and indented lines keep their line breaks. */
export function joinLines(text: string): string {
  return text.trim().replaceAll(/(?<=^\S.*)\n(?!\s|- )/gm, ' ')
}

/** Commander puts the options before the commands, but the reader of `baton --help` seeks a command. */
function formatHelp(command: Command, helper: Help): string {
  const text = Help.prototype.formatHelp.call(helper, command, helper)
  const [usage = '', ...rest] = text.trimEnd().split('\n\n')
  const page = { columns: helper.helpWidth, hasColours: false }
  const usageLines = usage.split('\n').flatMap(line => wrap(line, page, USAGE_INDENT))
  const paragraphs = [usageLines.join('\n'), ...rest]
  if (command.parent !== null) return `${paragraphs.join('\n\n')}\n`
  const options = paragraphs.filter(paragraph => paragraph.startsWith('Options:'))
  const others = paragraphs.filter(paragraph => !options.includes(paragraph))
  return `${[...others, ...options].join('\n\n')}\n`
}

/** Returns an option with its value, such as `--at <time>`. `-ns` keeps Hadoop's single dash. */
export function optionTerm({ flags }: Option): string {
  return flags.replace(/^--ns /, '-ns ')
}

export function visibleOptions({ options }: Command): readonly Option[] {
  return options.filter(({ hidden }) => !hidden)
}

/** Returns the part of the usage line after the command's name. */
export function generateUsage(command: Command): string {
  const { commands, registeredArguments } = command
  if (commands.length > 0) return `${commands.map(one => one.name()).join(' | ')} [options]`
  const options = visibleOptions(command).map(option =>
    option.mandatory ? optionTerm(option) : `[${optionTerm(option)}]`,
  )
  return [...registeredArguments.map(argumentUsage), ...options].join(' ')
}

function argumentUsage(argument: Argument): string {
  if (argument.argChoices !== undefined) return argument.argChoices.join(' | ')
  const name = `<${argument.name()}>${argument.variadic ? '...' : ''}`
  return argument.required ? name : `[${name}]`
}

export function formatDocumentation(
  { examples, notes, exitCodes }: Documentation,
  columns = Infinity,
): string {
  const exampleLines = examples.flatMap(example => formatExample(example, columns))
  const paragraphs = [
    examples.length === 0 ? '' : ['Examples:', ...exampleLines].join('\n'),
    notes.replaceAll(/^\S.*/gm, line => wrapLines(line, columns)),
    exitCodes === '' ? '' : wrapLines(`Exit code: ${exitCodes}`, columns),
  ]
  return paragraphs.flatMap(text => (text === '' ? [] : `\n${text}\n`)).join('')
}

function formatExample([line, explanation]: Example, columns: number): readonly string[] {
  const left = `  ${line}`
  if (explanation === undefined) return [left]
  const indent = ' '.repeat(columns < SIDE_BY_SIDE_COLUMNS_MIN ? 6 : EXPLANATION_COLUMN)
  const [first = '', ...more] = wrap(indent + explanation, { columns, hasColours: false }, indent)
  const fitsBeside = left.length < indent.length
  return fitsBeside ? [left + first.slice(left.length), ...more] : [left, first, ...more]
}
