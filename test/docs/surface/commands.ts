import { declareProgram } from '../../../packages/cli/src/main.ts'
import {
  optionTerm,
  visibleOptions,
} from '../../../packages/cli/src/shared/command-line/help-format.ts'
import { run } from '../../../packages/cli/test/test-io.ts'

/**
 * Lists the commands and flags of `baton`. They come from the declarations of the commands, and from
 * the help of those that parse Java's syntax.
 */
export async function commandsAndFlags() {
  const program = await declareProgram()
  const help = withoutExamples(await output('--help'))
  return [
    ...flagsIn(help).map(flag => `flag baton ${flag}`),
    ...program.commands.flatMap(describeCommand),
    ...(await haadminCommands()),
    ...(await zkcliCommands()),
  ]
}

function describeCommand(command) {
  // A choice of the first argument, as in `baton drill kill`, is listed like a subcommand.
  const choices = command.registeredArguments[0]?.argChoices ?? []
  const names = [command.fullName, ...choices.map(choice => `${command.fullName} ${choice}`)]
  const flags = acceptedFlags(command)
  return [
    ...names.flatMap(name => [`command ${name}`, ...flags.map(flag => `flag ${name} ${flag}`)]),
    ...command.commands.flatMap(describeCommand),
  ]
}

function acceptedFlags(command) {
  const owner = command.hasOwnHelp ? command : command.parent
  const options = visibleOptions(owner.defaultSubcommand ?? owner)
  const spellings = options.map(option => `${option.flags} ${optionTerm(option)}`)
  return flagsIn(` ${command.javaWords === undefined ? spellings.join(' ') : command.usage()}`)
}

async function haadminCommands() {
  const rows = (await output('haadmin -help')).match(/^ +\[-.*/gm)
  return rows.flatMap(row => {
    const [name, ...flags] = flagsIn(row)
    const command = `baton haadmin ${name}`
    return [`command ${command}`, ...flags.map(flag => `flag ${command} ${flag}`)]
  })
}

async function zkcliCommands() {
  const help = withoutExamples(await output('zkcli --help'))
  const entries = flagsIn(help).map(flag => `flag baton zkcli ${flag}`)
  if (help.startsWith('Usage: baton zkcli')) entries.push('flag baton zkcli --help')
  for (const name of namesInRows(await output('zkcli help'))) {
    const flags = (await output(`zkcli help ${name}`)).match(/(?<=^ {2})-\w+/gm) ?? []
    const command = `baton zkcli ${name}`
    entries.push(`command ${command}`, ...flags.map(flag => `flag ${command} ${flag}`))
  }
  return entries
}

async function output(args) {
  const { stdout, stderr } = await run(args.split(' '))
  return stdout + stderr
}

const withoutExamples = help => help.replace(/^Examples?:\n(?: .*\n)*/m, '')
const namesInRows = rows => rows.match(/(?<=^ {2})[a-z][\w-]*/gim)
const flagsIn = text => text.replaceAll(/<[^>]*>/g, '').match(/(?<=[\s[|(])--?[a-z][\w-]*/gi) ?? []
