import { Configuration, ConfigurationError, localIdentity, promoteKeys } from '@baton/hadoop'
import { JournalEpochs } from '@baton/journal'
import { createLogger, NodeDisk, nodeHttp } from '@baton/runtime/node'
import { zooKeeperFlags } from '@baton/zkfc'
import {
  createDirectoryCheck,
  createJvmCounterReader,
  createProcLocalProcesses,
  createWatchdogStarter,
} from '@baton/zkfc/node'
import { LOG_LEVEL } from '@baton/diagnosis/settings'
import { UsageError } from '@baton/runtime/command-errors'
import { WATCHDOG_PROGRAM } from '../shared/about.ts'
import { userName, type CliIo } from '../shared/io/cli-io.ts'
import type { GenericOptions } from '../shared/command-line/generic-options.ts'
import {
  missingConfigurationHint,
  loadConfiguration,
  readConfiguration,
} from '../shared/cluster/load-configuration.ts'
import { advisingLogger } from '../shared/cluster/advising-logger.ts'
import { reloadIfChanged } from './reload-configuration.ts'
import { openEventSink } from '../shared/daemons/event-sink.ts'
import { logStateOnQuit } from '../shared/daemons/state-report.ts'
import { createNotifier } from './notify.ts'
import { mayLogBeServed, outputLogger } from './output-logger.ts'
import { HELP, runZkfc } from './run-zkfc.ts'

const EXIT_FAILED = 1

/**
 * Runs `baton zkfc`. It gives `runZkfc` the configuration, streams and signals of the real process.
 */
export async function runZkfcCommand(io: CliIo, generic: GenericOptions): Promise<number> {
  try {
    const exitCode = await runWith(io, generic)
    if (exitCode === EXIT_FAILED) io.stderr(await missingConfigurationHint(io, generic))
    return exitCode
  } catch (error) {
    if (!(error instanceof ConfigurationError) && !(error instanceof UsageError)) throw error
    io.stderr(`${error.message}\n`)
    return EXIT_FAILED
  }
}

async function runWith(io: CliIo, generic: GenericOptions): Promise<number> {
  if (generic.rest.some(arg => arg.startsWith('-D'))) throw new UsageError('-D needs key=value')
  const conf = await loadUnlessHelp(io, generic)
  const { own, nameservice } = await promoteLocalKeys(conf, io)
  const log = await createLogger({
    level: own.read(LOG_LEVEL),
    fields: { component: 'zkfc', processId: io.process.id },
  })
  const logger = outputLogger(
    advisingLogger(log, conf, () => nameservice),
    mayLogBeServed(conf),
  )
  // A controller must take over while its disk hangs, on which its log may occupy a thread too.
  const disk = new NodeDisk({ freeThreadCount: 2 })
  const runtime = { ...(await io.runtime(logger)), disk }
  const describeState = await logStateOnQuit(io, 'zkfc')
  const sink = await openEventSink(own, runtime)
  const isController = generic.rest.length === 0 && nameservice !== undefined
  const notifier = isController
    ? await createNotifier({ io, generic, conf: own, runtime, nameservice })
    : undefined
  const listeners = [sink, notifier].flatMap(one => one?.listener ?? [])
  try {
    return await runZkfc(generic.rest, {
      runtime,
      conf,
      reload: reloadIfChanged(runtime.disk, onFile =>
        readConfiguration(io, generic, () => {}, { onFile }),
      ),
      hadGenericOptions: hadGenericOptions(generic),
      env: io.env,
      user: userName(io),
      localAddresses: io.localAddresses(),
      localProcesses: createProcLocalProcesses(),
      startWatchdog: createWatchdogStarter(WATCHDOG_PROGRAM),
      readJvmCounters: createJvmCounterReader(disk),
      examineDirectory: createDirectoryCheck(disk),
      stdout: io.stdout,
      stderr: io.stderr,
      readLine: io.readLine,
      onSignal: io.onSignal,
      onController: controller => describeState(() => controller.status()),
      startHttp: nodeHttp(logger),
      openJournal: (own, nameserviceId) => JournalEpochs.open(own, nameserviceId, runtime.network),
      listeners: [
        ...listeners,
        ({ kind }) => {
          if (kind === 'controllerStarted') io.reportReady()
        },
      ],
      notificationProblem: () => notifier?.problem,
      ...(sink && { droppedEvents: () => ({ redis: sink.droppedTotal }) }),
    })
  } finally {
    notifier?.close?.()
    await sink?.close()
  }
}

/**
 * Returns the configuration in which the local NameNode's suffixed keys (`key.NS.NN`) override the
 * plain keys. If the local NameNode cannot be identified, returns the configuration unchanged, and
 * `runZkfc` reports the error later.
 */
async function promoteLocalKeys(
  conf: Configuration,
  io: CliIo,
): Promise<{ readonly own: Configuration; readonly nameservice: string | undefined }> {
  const { network } = await io.runtime()
  try {
    const resolve = (host: string): Promise<readonly string[]> => network.resolve(host)
    const { nameserviceId, namenodeId } = await localIdentity(conf, io.localAddresses(), resolve)
    return { own: promoteKeys(conf, nameserviceId, namenodeId), nameservice: nameserviceId }
  } catch (error) {
    if (error instanceof ConfigurationError) return { own: conf, nameservice: undefined }
    throw error
  }
}

/**
 * Loads the Hadoop configuration. If the only argument is `-help`, no files are read, so that the
 * help works even if the configuration files are invalid.
 */
async function loadUnlessHelp(io: CliIo, generic: GenericOptions): Promise<Configuration> {
  const [arg = ''] = generic.rest
  const onlyHelp = generic.rest.length === 1 && HELP.has(arg) && !hadGenericOptions(generic)
  if (onlyHelp) return Configuration.fromEntries([])
  // -D options on the command line take precedence over environment variables.
  const overrides = [...zooKeeperFlags(io.env), ...generic.overrides]
  return loadConfiguration(io, { ...generic, overrides })
}

/**
 * Returns true if the command line had one of Hadoop's generic options, such as `-D`. Baton's own
 * option `--conf` does not count.
 */
function hadGenericOptions(generic: GenericOptions): boolean {
  return generic.overrides.length > 0 || generic.ignored.length > 0
}
