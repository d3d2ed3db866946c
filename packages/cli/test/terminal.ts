import { declareProgram } from '../src/main.ts'
import { run } from './test-io.ts'

const withSubcommands = command => [command, ...command.commands.flatMap(withSubcommands)]

export async function allCommands() {
  return (await declareProgram()).commands.flatMap(withSubcommands)
}

/** Returns the help of `baton` and of all its commands. Without `columns`, it goes to a pipe. */
export async function everyHelp(columns) {
  const names = (await allCommands()).map(({ fullName }) => fullName.split(' ').slice(1))
  const io = { columns: () => columns }
  const helps = await Promise.all([[], ...names].map(words => run([...words, '--help'], { io })))
  return helps.map(({ stdout }) => stdout).join('')
}

/** Returns the lines that are too long, although they have more than one word or one command. */
export function overflowingLines(text, columns) {
  return text.split(/\r?\n/).filter(line => {
    const content = line.replace(/^[ |>-]*(?:\d+\. )?/, '').replace(/[.,;:]$/, '')
    const isCommand = /^(?:sudo|baton|hdfs) (?!.*[.,;:] )/.test(content)
    return line.length > columns && content.includes(' ') && !isCommand
  })
}
