/** Sets up a controller's notifications from `baton.zkfc.notify`. */
import type { Deliver, Notifier } from '@baton/notifications/notify'
import type { StatusJson } from '@baton/diagnosis/status'
import {
  commandCompleter,
  ConfigurationError,
  getIndirect,
  getNameNodeIds,
  getNameServiceIds,
  isKerberosOn,
  type Configuration,
} from '@baton/hadoop'
import { unmarked, type Runtime } from '@baton/runtime'
import type { CliIo } from '../shared/io/cli-io.ts'
import type { GenericOptions } from '../shared/command-line/generic-options.ts'
import { NOTIFY } from '@baton/diagnosis/settings'
import { FOR_OTHER_SHELLS } from '../shared/cluster/load-configuration.ts'
import { WITHOUT_SCRIPT_OUTPUT } from '../shared/cluster/script-output.ts'
import { mayLogBeServed } from './output-logger.ts'

const { key: KEY } = NOTIFY
const STATUS_TIMEOUT_MS = 30_000

interface Notifying {
  readonly io: CliIo
  readonly generic: GenericOptions
  readonly conf: Configuration
  readonly runtime: Runtime
  readonly nameservice: string
}

/**
 * Creates the notifier that `baton.zkfc.notify` configures. Returns undefined if that key is unset.
 * If it is invalid, the controller runs without notifications, and the result has only a `problem`.
 */
export async function createNotifier(given: Notifying): Promise<Partial<Notifier> | undefined> {
  try {
    const destination = ((await getIndirect(given.conf, KEY, given.runtime.disk)) ?? '').trim()
    if (destination !== '') return await buildNotifier(destination, given)
    const value = given.conf.getTrimmed(KEY) ?? ''
    if (value === '') return undefined
    throw new ConfigurationError([`${KEY} = "${value}": the file is empty`])
  } catch (error) {
    if (!(error instanceof ConfigurationError)) throw error
    given.runtime.logger.warn({ key: KEY }, `failover notifications are disabled: ${error.message}`)
    return { problem: `it sends no notifications, because it could not read ${KEY} at its start` }
  }
}

async function buildNotifier(
  destination: string,
  { io, generic, conf, runtime, nameservice }: Notifying,
): Promise<Notifier> {
  const { byHttp, byProgram, Notifier } = await import('@baton/notifications/notify')
  const environment = Object.fromEntries(
    Object.entries(io.env).flatMap(([name, value]) => (value === undefined ? [] : [[name, value]])),
  )
  const deliver: Deliver = isUrl(destination)
    ? byHttp(runtime, parseUrl(conf, destination), environment)
    : byProgram(runtime.exec, destination, environment, { withholdsOutput: mayLogBeServed(conf) })
  const complete = commandCompleter(conf.forOtherShells(), nameservice)
  const send: Deliver = one => deliver({ ...one, text: unmarked(complete(one.text)) })
  const nodes = Object.fromEntries(
    getNameServiceIds(conf).map(id => [id, getNameNodeIds(conf, id)] as const),
  )
  const poll = async (): Promise<StatusJson | undefined> => {
    // The notifier needs the cluster's status. Get it by running `baton status` as a separate
    // process, so that a failure of that query cannot affect the controller.
    const overrides = generic.overrides.flatMap(([key, value]) => ['-D', `${key}=${value}`])
    const files = generic.confs.flatMap(path => ['--conf', path])
    const command = [...io.program, ...files, ...overrides, 'status', '--json']
    const { stdout } = await runtime.exec.run([...command, '-ns', nameservice], {
      timeoutMs: STATUS_TIMEOUT_MS,
      env: {
        ...keytabLogin(conf),
        ...environment,
        [FOR_OTHER_SHELLS]: '1',
        [WITHOUT_SCRIPT_OUTPUT]: '1',
      },
    })
    return parseStatus(stdout)
  }
  return new Notifier({ runtime, nodes, poll, send })
}

/**
 * Returns the variables with which a command logs in from the NameNode's keytab. The controller's
 * unit has a private `/tmp`, so it cannot see a ticket that `kinit` has stored there.
 */
function keytabLogin(conf: Configuration): Readonly<Record<string, string>> {
  const keytab = isKerberosOn(conf) ? conf.getTrimmed('dfs.namenode.keytab.file') : undefined
  return keytab === undefined ? {} : { KRB5_CLIENT_KTNAME: keytab, KRB5CCNAME: 'MEMORY:' }
}

function isUrl(text: string): boolean {
  return /^https?:\/\//i.test(text)
}

function parseUrl(conf: Configuration, text: string): URL {
  try {
    return new URL(text)
  } catch (error) {
    if (!(error instanceof TypeError)) throw error
    // The message leaves out the URL, because webhook URLs often contain a secret.
    throw new ConfigurationError([`${KEY} (${conf.sourceOf(KEY)}): the value is not a valid URL`])
  }
}

/** Parses the output of `baton status --json`. Returns undefined if it is truncated or empty. */
function parseStatus(stdout: string): StatusJson | undefined {
  try {
    const parsed = JSON.parse(stdout) as { readonly nameservices?: readonly StatusJson[] }
    return parsed.nameservices?.[0]
  } catch (error) {
    if (error instanceof SyntaxError) return undefined
    throw error
  }
}
