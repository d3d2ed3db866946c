/** Formats the help of a command from its declaration. */
import { Help, type Argument, type Command, type HelpConfiguration, type Option } from 'commander'

/** A command line, and what it does if that is not obvious. */
export type Example = readonly [line: string, explanation?: string]

/** The parts of a command's help that follow its options. */
export interface Documentation {
  examples: readonly Example[]
  /** Paragraphs that are separated by empty lines. They are printed as they are. */
  notes: string
  exitCodes: string
}

/** The width of the help if it is not printed on a terminal. */
export const HELP_COLUMNS = 104
const EXPLANATION_COLUMN = 43

export const HELP_FORMAT: HelpConfiguration = {
  commandDescription: command => command.description().replaceAll('\n', ' '),
  subcommandTerm: command => command.name(),
  subcommandDescription: command => command.summary() || command.description(),
  optionTerm,
  formatHelp,
}

/** Commander puts the options before the commands, but the reader of `baton --help` seeks a command. */
function formatHelp(command: Command, helper: Help): string {
  const text = Help.prototype.formatHelp.call(helper, command, helper)
  if (command.parent !== null) return text
  const paragraphs = text.trimEnd().split('\n\n')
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

export function formatDocumentation({ examples, notes, exitCodes }: Documentation): string {
  const paragraphs = [
    examples.length === 0 ? '' : ['Examples:', ...examples.map(formatExample)].join('\n'),
    notes,
    exitCodes === '' ? '' : `Exit code: ${exitCodes}`,
  ]
  return paragraphs.flatMap(text => (text === '' ? [] : `\n${text}\n`)).join('')
}

function formatExample([line, explanation]: Example): string {
  const left = `  ${line}`
  if (explanation === undefined) return left
  const nextLine = `\n${' '.repeat(EXPLANATION_COLUMN)}`
  const start = left.length < EXPLANATION_COLUMN ? left.padEnd(EXPLANATION_COLUMN) : left + nextLine
  return start + explanation.replaceAll('\n', nextLine)
}
