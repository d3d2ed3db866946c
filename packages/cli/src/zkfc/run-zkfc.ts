import { confirm, localIdentity, promoteKeys } from '@baton/hadoop'
import type { Identity } from '@baton/hadoop'
import type { Cancel } from '@baton/runtime'
import {
  asStartError,
  formatZk,
  logIn,
  readZkfcConfig,
  resolveTargets,
  StartError,
  whyNoLogin,
  withZooKeeperLogin,
  type ZkfcOptions,
} from '@baton/zkfc'
import { Zkfc } from '@baton/zkfc/daemon'
import { GENERIC_USAGE } from '../shared/command-line/generic-usage.ts'

/** The usage text of `hdfs zkfc`, unchanged. */
export const ZKFC_USAGE =
  'Usage: hdfs zkfc [ -formatZK [-force] [-nonInteractive] ]\n' +
  '\t-force: formats the znode if the znode exists.\n' +
  '\t-nonInteractive: formats the znode aborts if the znode exists,\n' +
  '\tunless -force option is specified.\n'

export type StopSignal = 'SIGTERM' | 'SIGINT' | 'SIGHUP' | 'SIGUSR2'

/** Everything that the command needs from the process that it runs in. */
interface RunZkfcOptions extends Omit<ZkfcOptions, 'identity' | 'env' | 'stateDirectory'> {
  /**
   * True if Hadoop's generic options, such as `-D`, came before the arguments. As `-help` is
   * recognized only if it is the only argument, it is not recognized then.
   */
  readonly hadGenericOptions: boolean
  readonly env: Readonly<Record<string, string | undefined>>
  /** IP literals of this machine's interfaces. */
  readonly localAddresses: readonly string[]
  readonly stdout: (text: string) => void
  readonly stderr: (text: string) => void
  /** The next line of standard input; undefined once it is closed. */
  readonly readLine: () => Promise<string | undefined>
  readonly onSignal: (names: readonly StopSignal[], run: (name: StopSignal) => void) => Cancel
  /** Receives the controller before it starts, so that the caller can report its state. */
  readonly onController?: (controller: Pick<Zkfc, 'status'>) => void
}

export const HELP: ReadonlySet<string> = new Set(['-h', '-help', '--help'])

/**
 * Runs the `zkfc` command. `args` are its arguments without Hadoop's generic options. Returns the
 * same exit code as Hadoop's controller, from 0 to 6.
 */
export async function runZkfc(args: readonly string[], options: RunZkfcOptions): Promise<number> {
  const [first] = args
  if (first !== undefined && args.length === 1 && !options.hadGenericOptions && HELP.has(first)) {
    options.stdout(`${ZKFC_USAGE}\n${GENERIC_USAGE}`)
    return 0
  }
  try {
    const identity = await localIdentity(options.conf, options.localAddresses, host =>
      options.runtime.network.resolve(host),
    )
    if (args.length > 0) return await runFormat(args, identity, options)
    return await runController(identity, options)
  } catch (error) {
    const { exitCode, message } = asStartError(error)
    // Print the message without also logging it. The log goes to standard error too, so the message
    // would appear twice.
    options.stderr(`${message}\n`)
    return exitCode
  }
}

async function runFormat(
  args: readonly string[],
  identity: Identity,
  options: RunZkfcOptions,
): Promise<number> {
  const { runtime, conf } = options
  const { local, others } = await resolveTargets(conf, identity, runtime)
  const promoted = promoteKeys(conf, identity.nameserviceId, identity.namenodeId)
  const config = await readZkfcConfig(promoted, identity.nameserviceId, runtime)
  const bad = badArgument(args)
  if (bad !== undefined) {
    options.stderr(`${ZKFC_USAGE}\n`)
    throw new StartError(1, `Bad argument: ${bad}`)
  }
  const kerberos = await logIn({ local, others }, runtime, false)
  try {
    const why = await whyNoLogin(config, kerberos, runtime)
    if (why !== undefined) throw new StartError(1, `cannot log in to ZooKeeper: ${why}`)
    const result = await formatZk(runtime, withZooKeeperLogin(config, kerberos, runtime), {
      force: args.includes('-force'),
      interactive: !args.includes('-nonInteractive'),
      confirm: path => confirmFormat(path, options),
      ask: question => confirm(options, question),
      nodes: [local, ...others].map(({ ref }) => ref),
      tell: text => options.stderr(`${text}\n`),
    })
    return result === 'formatted' ? 0 : 2
  } finally {
    kerberos?.close()
  }
}

function badArgument(args: readonly string[]): string | undefined {
  const [first, ...more] = args
  if (first !== '-formatZK') return first
  return more.find(arg => arg !== '-force' && arg !== '-nonInteractive')
}

const RULE = '==============================================='

function confirmFormat(path: string, options: RunZkfcOptions): Promise<boolean> {
  options.stderr(
    `${RULE}\nThe configured parent znode ${path} already exists.\n` +
      'Are you sure you want to clear all failover information from\nZooKeeper?\n' +
      'WARNING: Before proceeding, ensure that all HDFS services and\n' +
      `failover controllers are stopped!\n${RULE}\n`,
  )
  return confirm(options, `Proceed formatting ${path}?`)
}

async function runController(identity: Identity, options: RunZkfcOptions): Promise<number> {
  const { runtime } = options
  const env: Record<string, string> = {}
  for (const [name, value] of Object.entries(options.env)) {
    if (value !== undefined) env[name] = value
  }
  const zkfc = new Zkfc({ ...options, identity, env })
  options.onController?.(zkfc)
  // On SIGUSR2, the controller hands the active role to another NameNode, whatever
  // `baton.zkfc.on-stop` says. `systemctl stop` and a shutdown of the host send that signal.
  const cancel = options.onSignal(['SIGTERM', 'SIGINT', 'SIGHUP', 'SIGUSR2'], name => {
    runtime.logger.info({ signal: name }, `RECEIVED SIGNAL: ${name}`)
    void zkfc.stop(name === 'SIGUSR2' ? 'handOver' : undefined)
  })
  try {
    await zkfc.start()
    const { exitCode, text } = await zkfc.whenEnded
    if (text !== undefined) options.stderr(`${text}\n`)
    return exitCode
  } finally {
    cancel()
  }
}
