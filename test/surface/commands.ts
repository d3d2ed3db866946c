import { Command } from 'commander'
import { vi } from 'vitest'
import { run } from '../../packages/cli/test/test-io.ts'

/** These commands parse their arguments without commander, most of them as Hadoop does. */
const OWN_PARSER = /^(haadmin|zkcli|zkfc|journalnode|reference-namenode|completion)\b/

/** Lists the commands and flags of `baton`, from its help and from its argument parsers. */
export async function commandsAndFlags() {
  const help = await output('--help')
  const entries = flagsIn(withoutExamples(help)).map(flag => `flag baton ${flag}`)
  for (const name of namesInRows(help.split('\nCommands:\n')[1].split('\n\n')[0])) {
    if (name === 'help') continue
    entries.push(...(await describeCommand(name)))
    for (const subcommand of subcommandsIn(await usageLine(name))) {
      entries.push(...(await describeCommand(`${name} ${subcommand}`)))
    }
  }
  return [...entries, ...(await haadminCommands()), ...(await zkcliCommands())]
}

async function describeCommand(command) {
  const flags = [...flagsIn(await usageLine(command)), ...(await parserFlags(command))]
  return [`command baton ${command}`, ...flags.map(flag => `flag baton ${command} ${flag}`)]
}

/**
 * Returns the flags that a command's parser defines, because the help does not name every flag. The
 * command is run with an unknown flag, so that it builds its parser and then stops.
 */
async function parserFlags(command) {
  if (OWN_PARSER.test(command)) return []
  const addOption = vi.spyOn(Command.prototype, 'addOption')
  try {
    await output(`${command} --no-such-flag`)
    return addOption.mock.calls.flatMap(([{ short, long }]) => [short, long].filter(Boolean))
  } finally {
    addOption.mockRestore()
  }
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

async function usageLine(command) {
  const help = await output(`${command} --help`)
  return help.startsWith('Usage:') ? help.split('\n\n')[0] : ''
}

const withoutExamples = help => help.replace(/^Examples?:\n(?: .*\n)*/m, '')
const namesInRows = rows => rows.match(/(?<=^ {2})[a-z][\w-]*/gim)
const flagsIn = text => text.replaceAll(/<[^>]*>/g, '').match(/(?<=[\s[|(])--?[a-z][\w-]*/gi) ?? []

/**
 * Returns the subcommands in a usage line. For example, `Usage: baton txnlog show | cut <log>
 * [options]` has `show` and `cut`.
 */
function subcommandsIn(usage) {
  const choices = usage
    .replace('[options]', '')
    .replace(/^Usage: baton \S+ \[?/, '')
    .split(/\s\|\s/)
  return choices.flatMap(choice => /^[a-z][a-z-]*/.exec(choice)?.[0] ?? [])
}
