/**
 * Finds the NameNode to fence in the environment of a `shell` method.
 *
 * `source_*` always names the old active NameNode. A controller names it as `target_*` instead, but
 * `haadmin -failover` of Hadoop 3.3 and later uses `target_*` for the NameNode that is to take over.
 * That command fences only without automatic failover, and a controller runs only with it. So
 * `target_*` counts only if the environment says that automatic failover is on. Otherwise the
 * method fails: a success would be false under an older `haadmin`, which calls it only once.
 */
import type { Address } from '@baton/runtime'
import { InputError } from '@baton/runtime/command-errors'

export interface AgentTarget extends Address {
  /** The address that the controller has resolved, which spares a lookup during the failover. */
  readonly ip?: string | undefined
  /** The names that its section may have, the most specific first. */
  readonly names: readonly string[]
}

const AUTOMATIC = 'dfs.ha.automatic-failover.enabled'

export function findTarget(env: Readonly<NodeJS.ProcessEnv>): AgentTarget {
  const prefix = env['source_host'] ? 'source' : 'target'
  const host = env[`${prefix}_host`]
  if (!host) {
    throw new InputError(
      'target_host is not set: this command must run as a fencing method or its check, and without sudo. ' +
        'To try an agent by hand, run baton fence agent-status HOST',
    )
  }
  if (prefix === 'target' && !isAutomatic(env)) {
    throw new InputError(
      `${host} may be the NameNode that takes over, because the environment does not have ${AUTOMATIC}=true. ` +
        'Without automatic failover, write shell(/bin/true, baton fence agent). With it, call baton without sh or sudo',
    )
  }
  const port = Number(env[`${prefix}_port`] ?? 0)
  const ip = /\/\[?([\da-f.:]+?)\]?:\d+$/i.exec(env[`${prefix}_address`] ?? '')?.[1]
  const hosts = [...new Set([host, ip ?? host])]
  return { host, ip, port, names: [...hosts.map(name => `${name}:${port}`), ...hosts] }
}

/** Hadoop 3.5 replaces dots and hyphens in the names of variables, and older releases only dots. */
function isAutomatic(env: Readonly<NodeJS.ProcessEnv>): boolean {
  const value = [`${AUTOMATIC}.${env['target_nameserviceid']}`, AUTOMATIC]
    .flatMap(key => [env[key.replaceAll(/[.-]/g, '_')], env[key.replaceAll('.', '_')]])
    .find(found => found !== undefined)
  return value?.trim().toLowerCase() === 'true'
}
