/** The table of zkcli commands. Names, options and output match zkCli.sh in ZooKeeper 3.9. */
import { maxOf, nearest } from '@baton/runtime'
import { UnusableArgument } from '@baton/runtime/command-errors'
import type { CommandRow, CommandTable } from '../shell-command.ts'
import { parseCommand, type OptionTable, type ParsedCommand } from '../arguments.ts'
import { ACCESS_COMMANDS } from './access.ts'
import { ENSEMBLE_COMMANDS } from './ensemble.ts'
import { QUOTA_COMMANDS } from './quotas.ts'
import { SHELL_COMMANDS } from './shell.ts'
import { WATCH_COMMANDS } from './watches.ts'
import { ZNODE_COMMANDS } from './znodes.ts'

const HELP: CommandTable = {
  help: {
    help: 'show every command, or one with its options',
    usage: '[command]',
    run: (_, { args: [name] }) => {
      const text = name === undefined ? helpText() : formatUsage(name, findCommand(name))
      return { text, data: { help: text } }
    },
  },
}

/** The commands that need no server. */
export const LOCAL_COMMANDS: CommandTable = { ...SHELL_COMMANDS, ...HELP }

export const COMMANDS: CommandTable = {
  ...ZNODE_COMMANDS,
  ...ACCESS_COMMANDS,
  ...WATCH_COMMANDS,
  ...QUOTA_COMMANDS,
  ...ENSEMBLE_COMMANDS,
  ...LOCAL_COMMANDS,
}

const EVERYWHERE: OptionTable = { json: 'print the result as JSON' }

export function optionsOf(row: CommandRow): OptionTable {
  return { ...row.options, ...EVERYWHERE }
}

export interface Command {
  readonly name: string
  readonly row: CommandRow
  readonly parsed: ParsedCommand
}

/**
 * Parses a zkcli command line. Throws `UnusableArgument` if it is invalid. If the command name is
 * known, the error includes that command's usage.
 */
export function readCommand([name = '', ...rest]: readonly string[]): Command {
  const row = findCommand(name)
  try {
    const parsed = parseCommand(rest, optionsOf(row))
    const parameters = row.usage?.split(' ') ?? []
    const needed = parameters.filter(parameter => !parameter.startsWith('['))
    const { length } = parsed.args
    if (length < needed.length || length > parameters.length)
      throw new UnusableArgument('Wrong arguments')
    return { name, row, parsed }
  } catch (error) {
    if (!(error instanceof UnusableArgument)) throw error
    throw new UnusableArgument(`${error.message}\nusage: ${usageLine(name, row)}`)
  }
}

/** The commands of older releases of ZooKeeper, and their replacements. */
const REPLACED: ReadonlyMap<string, string> = new Map([
  ['rmr', 'deleteall'],
  ['ls2', 'ls -s'],
])

function findCommand(name: string): CommandRow {
  const row = Object.hasOwn(COMMANDS, name) ? COMMANDS[name] : undefined
  if (row !== undefined) return row
  const names = Object.keys(COMMANDS)
  const meant =
    REPLACED.get(name) ?? names.find(known => known.startsWith(name)) ?? nearest(name, names)
  throw new UnusableArgument(`Command not found: ${name} (try: ${meant ?? 'help'})`)
}

function usageLine(name: string, { options = {}, usage }: CommandRow): string {
  const shown = Object.entries(options).map(([option, help]) =>
    typeof help === 'string' ? `[-${option}]` : `[-${option} ${help[0]}]`,
  )
  return [name, ...shown, usage].filter(arg => arg !== undefined).join(' ')
}

function formatUsage(name: string, row: CommandRow): string {
  const rows = Object.entries(optionsOf(row)).map(([option, help]) =>
    typeof help === 'string' ? [`-${option}`, help] : [`-${option} ${help[0]}`, help[1]],
  )
  return `${usageLine(name, row)}\n  ${row.help}\n${columns(rows)}`
}

function helpText(): string {
  const rows = Object.entries(COMMANDS).map(([name, { usage = '', help }]) => [
    `${name} ${usage}`.trim(),
    help,
  ])
  return `${columns(rows)}Options may appear anywhere in a command. help <command> lists them.\n`
}

const FIRST_WIDTH_MAX = 34

function columns(rows: readonly (readonly string[])[]): string {
  const width = Math.min(FIRST_WIDTH_MAX, maxOf(rows.map(([first = '']) => first.length)))
  return rows.map(([first = '', help]) => `  ${first.padEnd(width)}  ${help}\n`).join('')
}
