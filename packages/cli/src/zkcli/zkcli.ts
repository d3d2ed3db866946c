/**
 * `baton zkcli` replaces zkCli.sh. It runs the command in its arguments, or starts a shell if there
 * is none. If standard input is not a terminal, the shell reads one command per line. A failed
 * command does not end the shell, but sets the exit code.
 */
import { CommandFailure, UnusableArgument } from '@baton/runtime/command-errors'
import type { CliIo } from '../shared/io/cli-io.ts'
import type { GenericOptions } from '../shared/command-line/generic-options.ts'
import { clientSetup } from '../shared/zookeeper/client-session.ts'
import { COMMANDS, LOCAL_COMMANDS, readCommand, type Command } from './commands/index.ts'
import { complete } from './complete.ts'
import { adviseOnServer, chooseDefaultServer } from './default-server.ts'
import { FRONT_FLAGS, FRONT_USAGE, isFrontOption, readFront } from './front-options.ts'
import { NoServerError } from '../shared/zookeeper/session.ts'
import { ZKCLI_EXIT, ZkShell } from './shell.ts'
import { splitLine } from './arguments.ts'

export async function runZkCli(io: CliIo, generic: GenericOptions): Promise<number> {
  let defaultServer: string | undefined
  try {
    const { argv, propertiesFile, server: named, ...options } = readFront(generic.rest)
    // Validate the command before connecting.
    const command = argv.length === 0 ? undefined : readOne(argv)
    const { runtime, sasl } = await clientSetup(io, generic, propertiesFile)
    const server = named ?? (defaultServer = await chooseDefaultServer(io, generic))
    const makeShell = (aside: PrintAside) =>
      new ZkShell(io, runtime, { ...options, server, sasl }, aside)
    return await (command === undefined
      ? runShell(io, makeShell)
      : runOne(makeShell, command, argv))
  } catch (error) {
    if (!(error instanceof CommandFailure)) throw error
    io.stderr(`${error.message}\n`, { remedy: error.remedy })
    if (error instanceof UnusableArgument) return ZKCLI_EXIT.usage
    if (!(error instanceof NoServerError)) return ZKCLI_EXIT.failed
    const advice = defaultServer && (await adviseOnServer(io, generic, defaultServer))
    if (advice) io.stderr(`${advice}\n`)
    return ZKCLI_EXIT.noServer
  }
}

/** Lists the words that bash and zsh offer after `baton zkcli`. */
export function completionWords(): readonly string[] {
  return [...Object.keys(COMMANDS), ...FRONT_FLAGS, '--json']
}

type PrintAside = ConstructorParameters<typeof ZkShell>[3]
type MakeShell = (aside: PrintAside) => ZkShell

async function runOne(
  makeShell: MakeShell,
  { name, parsed }: Command,
  line: readonly string[],
): Promise<number> {
  const shell = makeShell(print => print())
  try {
    if (!Object.hasOwn(LOCAL_COMMANDS, name)) await shell.session.open()
    const exitCode = await shell.run(line)
    if (exitCode === ZKCLI_EXIT.ok && (parsed.flags.has('w') || name === 'addWatch')) {
      shell.note('The watch ended with this command. Use the interactive shell to keep a watch.')
    }
    return exitCode
  } finally {
    await shell.close()
  }
}

function readOne(line: readonly string[]): Command {
  try {
    return readCommand(line)
  } catch (error) {
    if (!(error instanceof UnusableArgument) || !line.some(isFrontOption)) throw error
    throw new UnusableArgument(
      `${error.message}\nthese options must come before the command: ${FRONT_USAGE}`,
    )
  }
}

async function runShell(io: CliIo, makeShell: MakeShell): Promise<number> {
  let aside = (print: () => void): void => print()
  const shell = makeShell(print => aside(print))
  try {
    await shell.session.open()
    const reader = await io.openShell({
      complete: line => complete(line, shell.session.live),
      onInterrupt: () => shell.interrupt(),
      name: 'zkcli',
      isSecret: line => splitLine(line)[0] === 'addauth',
    })
    aside = reader.aside
    try {
      return await runLines(shell, prompt => reader.ask(prompt))
    } finally {
      reader.close()
    }
  } finally {
    await shell.close()
  }
}

/** Runs commands until the input ends. Returns the exit code of the last failed command, or 0. */
async function runLines(
  shell: ZkShell,
  ask: (prompt: () => string) => Promise<string | undefined>,
): Promise<number> {
  let exitCode: number = ZKCLI_EXIT.ok
  while (!shell.hasQuit) {
    const line = await ask(() => `[zk: ${shell.session.summary} ${shell.history.length}] `)
    if (line === undefined) break
    const argv = splitLine(line)
    if (argv.length === 0) continue
    shell.history.push(line)
    const code = await shell.run(argv)
    if (code !== ZKCLI_EXIT.ok) exitCode = code
  }
  return exitCode
}
