/** Lists the words that shell completion offers, from the declarations of the commands. */
import type { BatonCommand } from '../shared/command-line/baton-command.ts'
import { optionTerm, visibleOptions } from '../shared/command-line/help-format.ts'

export interface CommandWords {
  readonly name: string
  readonly description: string
  /** The subcommands and options that may follow the command. */
  readonly words: readonly string[]
}

export interface ProgramWords {
  /** The options that may precede a command. */
  readonly words: readonly string[]
  readonly commands: readonly CommandWords[]
}

export async function programWords(program: BatonCommand): Promise<ProgramWords> {
  const commands = program.commands.map(async command => ({
    name: command.name(),
    description: command.description(),
    words: [...new Set([...(await wordsAfter(command)), '--conf', '-D', '--help'])],
  }))
  return { words: [...flags(program), '-h', '--help'], commands: await Promise.all(commands) }
}

async function wordsAfter(command: BatonCommand): Promise<readonly string[]> {
  if (command.javaWords !== undefined) return command.javaWords()
  return [
    ...command.commands.map(subcommand => subcommand.name()),
    ...command.registeredArguments.flatMap(({ argChoices = [] }) => argChoices),
    ...[command, ...command.commands].flatMap(flags),
  ]
}

function flags(command: BatonCommand): readonly string[] {
  const terms = visibleOptions(command).map(optionTerm)
  return terms.flatMap(term => term.replace(/ <.*/, '').split(', '))
}
