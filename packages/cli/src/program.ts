/** Declares `baton` itself, and runs a command line. */
import { batonCmdOnOne } from '@baton/hadoop/cluster-commands'
import { BUILD, nearest, unmarked } from '@baton/runtime'
import { UsageError } from '@baton/runtime/command-errors'
import { DEPLOY_DIRECTORY, versionText } from './shared/about.ts'
import { BatonCommand, type Context } from './shared/command-line/baton-command.ts'
import {
  parseGenericOptions,
  refuseScriptOption,
  withLateOptions,
} from './shared/command-line/generic-options.ts'
import type { GenericOptions } from './shared/command-line/generic-options.ts'
import {
  asksForJson,
  describeUnhandled,
  printJsonFailure,
} from './shared/command-line/json-failure.ts'
import type { CliIo } from './shared/io/cli-io.ts'
import { wrappingIo } from './shared/io/wrapping-io.ts'

/** Maps the name of each command to a function that loads its declaration. */
type CommandList = Readonly<Record<string, () => Promise<BatonCommand>>>
/** The commands, by their heading in the help. */
export type CommandGroups = Readonly<Record<string, CommandList>>

const EXIT_FAILED = 1
const VERSION_FLAGS: ReadonlySet<string> = new Set(['--version', '-v'])

/** Advice for words that people try as a command, although no command has a similar name. */
const NOT_COMMANDS: ReadonlyMap<string, string> = new Map([
  ['failover', `use ${batonCmdOnOne('switchover')} [<namenode>]`],
])

/** Declares `baton` with the named commands, by default with all of them. */
export async function loadProgram(
  commands: CommandGroups,
  names: readonly string[] = namesOf(commands),
): Promise<BatonCommand> {
  // `parseGenericOptions` parses --conf and -D, because they follow Hadoop's syntax.
  const program = new BatonCommand('baton')
    .description('Keeps HDFS available when a NameNode fails.')
    .usage('[options] [command]')
    .version(versionText(BUILD), '-v, --version', 'version, commit and date of this program')
    .option(
      '--conf <dir>',
      'directory with core-site.xml and hdfs-site.xml, if Baton does not find it',
    )
    .option('-D <key=value>', 'set a configuration key; takes precedence over the files')
    .helpOption('-h, --help', 'show this text; after a command, show the help of that command')
    .examples(
      ['baton demo', 'shows failovers, without Hadoop'],
      ['baton --conf /etc/hadoop/conf status', 'checks a cluster, and changes nothing'],
      ['sudo baton adopt', 'lists the daemons that Baton can replace here'],
      ['baton switchover', 'a manual failover'],
    )
    .notes(
      `
Start scripts for hdfs keep working: --config <dir> means --conf <dir>, and --loglevel <level> is accepted.

The manual, systemd units, sample configuration and fencing scripts:
  ${DEPLOY_DIRECTORY}`,
    )
    .exitCodes(`
0 for the help or the version; 1 for an unknown command or option. The help of each command lists
its own codes. Every command exits with 1 if its output cannot be written, as on a full disk.`)
    .usageExitCode(EXIT_FAILED)
    .formatsUsageErrors(message => `error: ${message}\n`)
  for (const [heading, group] of Object.entries(commands)) {
    program.commandsGroup(`${heading}:`)
    for (const [name, load] of Object.entries(group)) {
      if (names.includes(name)) program.addCommand(await load())
    }
  }
  return program.helpCommand('help [command]', 'show the help of a command')
}

function namesOf(commands: CommandGroups): readonly string[] {
  return Object.values(commands).flatMap(group => Object.keys(group))
}

/** Runs a command line and resolves with the exit code of the process. Never rejects. */
export async function runProgram(
  commands: CommandGroups,
  argv: readonly string[],
  streams: CliIo,
): Promise<number> {
  const io: CliIo = {
    ...streams,
    stdout: (text, how) => streams.stdout(how === 'raw' ? text : unmarked(text), how),
    stderr: text => streams.stderr(unmarked(text)),
    progress: text => streams.progress(unmarked(text)),
  }
  try {
    const leading = parseGenericOptions(argv)
    const [name = ''] = leading.rest
    refuseScriptOption(name)
    if (!namesOf(commands).includes(name)) {
      refuseUnknownCommand(leading.rest, namesOf(commands))
      const program = await loadProgram(commands, VERSION_FLAGS.has(name) ? [] : undefined)
      // commander accepts `--conf=` and `--`, but the command must not run without its configuration.
      program.hook('preSubcommand', () => {
        throw new UsageError(`unexpected argument "${name}" before the command`)
      })
      return await program.execute(leading.rest, createContext(io, leading))
    }
    // Generic options may come before or directly after the command's name, so parse them again
    // without that name. If an option is repeated, its last value wins.
    const early = parseGenericOptions(argv.toSpliced(argv.length - leading.rest.length, 1))
    const program = await loadProgram(commands, [name])
    // An argument of zkcli may be the data of a znode.
    const generic =
      name === 'zkcli' ? early : withLateOptions(early, arg => program.needsValue(arg))
    return await program.execute([name, ...generic.rest], createContext(io, generic))
  } catch (error) {
    const failure = describeUnhandled(error)
    wrappingIo(io).stderr(failure.text)
    if (asksForJson(argv)) printJsonFailure(io, failure)
    return failure.exitCode
  }
}

function createContext(io: CliIo, generic: GenericOptions): Context {
  return {
    io,
    generic,
    describeOtherError: async (error, command) => {
      const { describeExpectedError } = await import('./expected-errors.ts')
      return describeExpectedError(error, command, { io, generic })
    },
  }
}

/** Throws for an unknown command, also in `baton nope --help`, which would otherwise exit with 0. */
function refuseUnknownCommand(args: readonly string[], names: readonly string[]): void {
  const word = args.find(arg => !arg.startsWith('-') && arg !== 'help')
  if (word === undefined || names.includes(word)) return
  const near = nearest(word, [...names, 'help'])
  const advice = NOT_COMMANDS.get(word) ?? (near === undefined ? '' : `did you mean ${near}?`)
  throw new UsageError(`unknown command '${word}'${advice === '' ? '' : ` (${advice})`}`)
}
