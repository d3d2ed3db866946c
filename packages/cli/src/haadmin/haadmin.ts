/**
 * `baton haadmin` replaces `hdfs haadmin` (DFSHAAdmin in Hadoop 3.4). It has the same commands,
 * texts and exit codes, so existing scripts keep working. The exit code is 0, or 255 for any
 * failure.
 *
 * There are two additions. Every command that prints a state accepts `--json`, and after a
 * transition the state is read back before success is reported.
 */
import {
  ConfigurationError,
  confirm,
  GssError,
  openKerberosLogIn,
  RemoteException,
  requireOffered,
} from '@baton/hadoop'
import { HaCalls } from '@baton/zkfc/manual-failover/ha-calls'
import { UsageError } from '@baton/runtime/command-errors'
import { userName, type CliIo } from '../shared/io/cli-io.ts'
import type { GenericOptions } from '../shared/command-line/generic-options.ts'
import {
  GIVE_CONF,
  loadConfiguration,
  missingConfigurationHint,
} from '../shared/cluster/load-configuration.ts'
import { HA_COMMANDS } from './ha-commands.ts'
import { EXIT_FAILED, HaAdminError, Stop, type HaAdminRun } from './haadmin-run.ts'
import {
  COMMANDS,
  FORCE_MANUAL_QUESTION,
  fullUsage,
  formatCommandHelp,
  usageOf,
} from './haadmin-usage.ts'
import { parseOptions } from './parse-options.ts'
import { isOption } from '../shared/command-line/option-value.ts'

/** Runs haadmin and resolves with the exit code. */
export async function runHaAdmin(io: CliIo, generic: GenericOptions): Promise<number> {
  try {
    await runArguments(io, generic)
    return 0
  } catch (error) {
    if (error instanceof Stop) {
      io.stderr(error.message)
      return error.exitCode
    }
    const isConfigurationError =
      error instanceof ConfigurationError || error instanceof HaAdminError
    io.stderr(`${failureText(error)}\n`, isConfigurationError ? { remedy: error.remedy } : {})
    if (isConfigurationError)
      io.stderr(await missingConfigurationHint(io, generic), { remedy: GIVE_CONF })
    return EXIT_FAILED
  }
}

function failureText(error: unknown): string {
  if (error instanceof HaAdminError) return error.message
  if (error instanceof ConfigurationError || error instanceof UsageError) {
    return `Illegal argument: ${error.message}`
  }
  if (!(error instanceof Error)) return `Operation failed: ${String(error)}`
  const isOurs = error.name === 'IpcError' || error instanceof GssError
  const expected = isOurs || error instanceof RemoteException
  return `Operation failed: ${expected ? error.message : (error.stack ?? error.message)}`
}

async function runArguments(io: CliIo, generic: GenericOptions): Promise<void> {
  const given = stripNameservice(moveJsonFlag(generic.rest))
  const [command = '', ...rest] = given.argv
  if (!command.startsWith('-')) {
    throw new Stop(`Bad command '${command}': expected command starting with '-'\n${fullUsage()}`)
  }
  if (command === '-help') return io.stdout(helpText(rest))
  const [usage, carryOut] = [COMMANDS[command], HA_COMMANDS[command]]
  if (usage === undefined || carryOut === undefined) {
    throw new Stop(`${command.slice(1)}: Unknown command\n${fullUsage()}`)
  }
  const parsed = parseOptions(rest, usage.options)
  if (parsed === undefined) {
    throw new Stop(`${command.slice(1)}: incorrect arguments\n${usageOf(command)}`)
  }
  const forced = parsed.options.has('forcemanual')
  if (forced && !(await confirm(io, FORCE_MANUAL_QUESTION))) throw new Stop('Aborted\n')
  const conf = await loadConfiguration(io, generic)
  requireOffered(conf, ['rpc'])
  const runtime = await io.runtime()
  const logIn = await openKerberosLogIn({ conf, runtime, credential: 'ticketCache' })
  const who = { user: userName(io), ...(logIn === undefined ? {} : { logIn }) }
  const calls = new HaCalls(conf, runtime, who)
  const run: HaAdminRun = {
    ...parsed,
    io,
    runtime,
    conf,
    calls,
    command,
    nameserviceId: given.nameserviceId,
    source: forced ? 'userForced' : 'user',
    json: parsed.options.has('json'),
  }
  try {
    await carryOut(run)
  } finally {
    calls.close()
  }
}

/**
 * If `--json` comes before the command name, moves it behind the name, so that both orders work.
 */
function moveJsonFlag(argv: readonly string[]): readonly string[] {
  const at = argv[0] === '-ns' ? 2 : 0
  const json = argv[at]
  if (json !== '--json' && json !== '-json') return argv
  const others = argv.toSpliced(at, 1)
  return others.toSpliced(others[0] === '-ns' ? 3 : 1, 0, json)
}

interface Arguments {
  readonly nameserviceId: string | undefined
  readonly argv: readonly string[]
}

/**
 * Removes a leading `-ns <id>` from haadmin's arguments, and returns the nameservice id and the
 * remaining arguments. If the arguments are incomplete, throws `Stop`, which ends the command with
 * a usage message.
 */
function stripNameservice(argv: readonly string[]): Arguments {
  if (argv.length === 0) throw new Stop(fullUsage())
  if (argv[0] !== '-ns') return { nameserviceId: undefined, argv }
  if (argv.length === 1) throw new Stop(`Missing nameservice ID\n${fullUsage()}`)
  if (argv.length === 2) throw new Stop(`Missing command\n${fullUsage()}`)
  if (isOption(argv[1] ?? '')) throw new Stop(`Missing nameservice ID\n${fullUsage()}`)
  return { nameserviceId: argv[1], argv: argv.slice(2) }
}

/**
 * Returns the text for `haadmin -help [command]`. For an unknown command it throws `Stop`, which
 * ends haadmin with an error message.
 */
function helpText([arg, ...more]: readonly string[]): string {
  if (arg === undefined) return fullUsage()
  if (more.length > 0) throw new Stop(usageOf('-help'))
  const command = arg.startsWith('-') ? arg : `-${arg}`
  const text = formatCommandHelp(command)
  if (text === undefined) throw new Stop(`${command}: Unknown command\n${fullUsage()}`)
  return text
}
