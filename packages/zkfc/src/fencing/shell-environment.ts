import { hadoopDefault, keysWithDefault, sensitiveKeys } from '@baton/hadoop'
import type { FencingConfiguration } from './fence-method.ts'
import type { FenceRole, FenceTarget } from '../core/fencing/fence-results.ts'

/*
 * Builds the environment of a shell fencing command as Hadoop's ShellCommandFencer does. It holds
 * the controller's own environment, every configuration key with its raw value (including Hadoop's
 * defaults), and the target's address under a prefix that depends on its role.
 *
 * Each key appears under two names, so that scripts for any Hadoop release work. Hadoop 3.5
 * replaces both "." and "-" with "_" (HADOOP-19228), and Hadoop 3.4 replaces only ".".
 *
 * Unlike Hadoop, Baton omits the sensitive keys, because they would be readable in /proc/<pid>/environ of
 * the command and all its children. `baton.fencing.shell.pass-secrets=true` includes them.
 */

/** The environment that is used if the caller does not provide the controller's own. */
export const FALLBACK_ENVIRONMENT: Readonly<Record<string, string>> = {
  PATH: '/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin',
}

/**
 * An operator's script may only test, and exit with 0, if this variable is set. So a real
 * fence must never have it, even if it is inherited. A check has it, but nothing relies on that.
 */
export const REHEARSAL_VARIABLE = 'BATON_FENCING_REHEARSAL'

/** Longer variables are omitted, because Linux would refuse to start the script. */
const VARIABLE_BYTES_MAX = 128 * 1024 - 1

export interface EnvironmentSources {
  readonly inherited: Readonly<Record<string, string | undefined>> | undefined
  readonly conf: FencingConfiguration
  readonly passSecrets: boolean
}

export function shellEnvironment(
  sources: EnvironmentSources,
  variables: Readonly<Record<string, string>>,
): Record<string, string> {
  const environment: Record<string, string> = {}
  const put = (name: string, value: string | undefined): void => {
    if (value === undefined || Buffer.byteLength(`${name}=${value}`) > VARIABLE_BYTES_MAX) return
    if (name === '' || /[=\0]/.test(name) || value.includes('\0')) return
    environment[name] = value
  }
  const inherited = sources.inherited ?? FALLBACK_ENVIRONMENT
  for (const [name, value] of Object.entries(inherited)) put(name, value)
  const { conf, passSecrets } = sources
  const isSecret = sensitiveKeys(conf)
  const keys = [...new Set([...keysWithDefault(), ...conf.keys()])].filter(
    key => passSecrets || !isSecret(key),
  )
  for (const dots of [/[.-]/g, /[.]/g]) {
    for (const key of keys) put(key.replace(dots, '_'), conf.getRaw(key) ?? hadoopDefault(key))
  }
  // Hadoop's controller sets this key itself.
  put('hadoop_security_service_user_name_key', conf.get('dfs.namenode.kerberos.principal') ?? '')
  delete environment[REHEARSAL_VARIABLE]
  for (const [name, value] of Object.entries(variables)) put(name, value)
  return environment
}

/** Lists the variables that a script lacks only because their keys are secret. */
export function withheldVariables(sources: EnvironmentSources): readonly string[] {
  const given = shellEnvironment(sources, {})
  const all = shellEnvironment({ ...sources, passSecrets: true }, {})
  return Object.keys(all).filter(name => all[name] !== '' && !Object.hasOwn(given, name))
}

type Prefix = 'target' | 'source'

/**
 * Returns the environment variables that describe the NameNode to fence. As in Hadoop (HDFS-14090),
 * they are named `source_*` for the NameNode that becomes standby in a manual failover, and
 * `target_*` otherwise. If `bothNames` is true, both sets are returned. A controller needs that
 * when `shell(...)` holds two commands: it runs the second, which expects `source_*`.
 */
export function addressVariables(
  target: FenceTarget,
  role: FenceRole,
  bothNames: boolean,
): Record<string, string> {
  const prefixes: readonly Prefix[] =
    role === 'becomingStandby' ? ['source'] : bothNames ? ['target', 'source'] : ['target']
  const variables: Record<string, string> = {}
  for (const prefix of prefixes) {
    variables[`${prefix}_host`] = target.host
    variables[`${prefix}_port`] = String(target.port)
    variables[`${prefix}_address`] = target.addressText
    variables[`${prefix}_nameserviceid`] = target.nameserviceId
    variables[`${prefix}_namenodeid`] = target.namenodeId
  }
  return variables
}
