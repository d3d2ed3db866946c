import { UnusableArgument } from '@baton/runtime/command-errors'
import { isOption } from '../shared/command-line/option-value.ts'

/** Maps an option's name to its help text, or to `[value name, help text]` if it takes a value. */
export type OptionTable = Readonly<Record<string, string | readonly [value: string, help: string]>>

export interface ParsedCommand {
  readonly flags: ReadonlySet<string>
  readonly values: ReadonlyMap<string, string>
  readonly args: readonly string[]
}

/** Splits a line at spaces. Single or double quotes keep an argument together. */
export function splitLine(line: string): readonly string[] {
  const argv: string[] = []
  for (const found of line.matchAll(/"([^"]*)"|'([^']*)'|(\S+)/g)) {
    argv.push(found[1] ?? found[2] ?? found[3] ?? '')
  }
  return argv
}

/** Parses a command's arguments. Options may be anywhere before `--`. Throws `UnusableArgument`. */
export function parseCommand(argv: readonly string[], table: OptionTable): ParsedCommand {
  const flags = new Set<string>()
  const values = new Map<string, string>()
  const args: string[] = []
  const end = argv.indexOf('--')
  const before = [...(end < 0 ? argv : argv.slice(0, end))]
  for (let arg = before.shift(); arg !== undefined; arg = before.shift()) {
    // A single dash and negative numbers are arguments, not options.
    if (!/^--?[A-Za-z?]/.test(arg)) {
      args.push(arg)
      continue
    }
    for (const [name, joined] of readOptions(arg, table)) {
      if (typeof table[name] === 'string') flags.add(name)
      else values.set(name, joined ?? requireValue(arg, before.shift()))
    }
  }
  return { flags, values, args: end < 0 ? args : [...args, ...argv.slice(end + 1)] }
}

function requireValue(option: string, next: string | undefined): string {
  if (next !== undefined && !isOption(next)) return next
  throw new UnusableArgument(`Missing value for option ${option}`)
}

type Option = readonly [name: string, value: string | undefined]

/**
 * Parses one command-line word that contains options. The word is either a single option (`-s`,
 * `--json`, `-v=1`), or a combination such as `-sR` (two flags) or `-v1` (option and value).
 */
function readOptions(arg: string, table: OptionTable): readonly Option[] {
  const [, name = '', value] = /^--?([^=]+)(?:=(.*))?$/s.exec(arg) ?? []
  const isFlag = (option: string): boolean => typeof table[option] === 'string'
  if (Object.hasOwn(table, name) && !(isFlag(name) && value !== undefined)) return [[name, value]]
  const options: Option[] = []
  for (const [at, letter] of [...name].entries()) {
    if (!Object.hasOwn(table, letter)) break
    if (!isFlag(letter)) return [...options, [letter, name.slice(at + 1) || value]]
    options.push([letter, undefined])
  }
  if (options.length === name.length && value === undefined) return options
  throw new UnusableArgument(`Unrecognized option: ${arg}`)
}

/** Parses the value of `option` as an integer of at least `min`. Throws `UnusableArgument`. */
export function parseNumber(text: string, option: string, min: number): number {
  const value = /^-?[0-9]{1,15}$/.test(text) ? Number(text) : Number.NaN
  if (Number.isInteger(value) && value >= min) return value
  throw new UnusableArgument(`${option} ${text}: expected a whole number of at least ${min}`)
}
