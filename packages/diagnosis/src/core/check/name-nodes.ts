/**
 * Lists the NameNodes in a host's configuration. Each NameNode gets its own view of the
 * configuration, in which `key.NAMESERVICE.NAMENODE` overrides the plain `key`, as in Hadoop.
 */
import {
  CONTROLLER_KEYS,
  effectiveKey,
  getNameNodeIds,
  getNameServiceIds,
  promoteKeys,
  suffixed,
  type Configuration,
  type Identity,
} from '@baton/hadoop'
import type { Found } from './findings.ts'

export interface NameNode extends Identity {
  readonly conf: Configuration
}

/** Returns the NameNodes of this cluster's HA nameservices. */
export function nameNodesOf(conf: Configuration): readonly NameNode[] {
  // If `dfs.internal.nameservices` is set, it lists the nameservices of this cluster. All other
  // nameservices belong to remote clusters and are skipped.
  const own = conf.getTrimmedStrings('dfs.internal.nameservices')
  return getNameServiceIds(conf)
    .filter(id => own.length === 0 || own.includes(id))
    .flatMap(nameserviceId =>
      getNameNodeIds(conf, nameserviceId).map(namenodeId => ({
        nameserviceId,
        namenodeId,
        conf: promoteKeys(conf, nameserviceId, namenodeId),
      })),
    )
}

export function nameservicesOf(conf: Configuration): readonly string[] {
  return [...new Set(nameNodesOf(conf).map(({ nameserviceId }) => nameserviceId))]
}

/** True if both nameservices have the same RPC addresses, as when a former name is kept for clients. */
export function haveSameNameNodes(conf: Configuration, one: string, other: string): boolean {
  const [ofOne = [], ofOther = []] = [one, other].map(name =>
    getNameNodeIds(conf, name)
      .flatMap(id => conf.getTrimmed(suffixed('dfs.namenode.rpc-address', name, id)) ?? [])
      .toSorted(),
  )
  return ofOne.length > 0 && ofOne.join() === ofOther.join()
}

/** Lists the session time-outs of the controllers that use the first nameservice's ensemble. */
export function listSessionTimeouts(
  conf: Configuration,
): readonly { readonly key: string; readonly ms: number }[] {
  const setting = CONTROLLER_KEYS.sessionTimeoutMs
  const quorums = nameNodesOf(conf).map(node => node.conf.getTrimmed('ha.zookeeper.quorum'))
  const keys = nameNodesOf(conf)
    .filter((_, at) => quorums[at] === quorums[0])
    .map(node => effectiveKey(conf, setting.key, node.nameserviceId, node.namenodeId))
  return [...new Set(keys)].map(key => ({ key, ms: conf.read({ ...setting, key }) }))
}

/** Returns true if the key is set explicitly, and not just by Hadoop's defaults. */
export function isSet(conf: Configuration, key: string): boolean {
  return conf.has(key) && conf.sourceOf(key) !== 'default'
}

/**
 * Returns the configuration files that set the given keys. No file is returned for a key that is
 * unset or that has its value from Hadoop's defaults.
 */
export function findFilesThatSet(
  conf: Configuration,
  ...keys: readonly string[]
): readonly string[] {
  const found = keys.filter(key => isSet(conf, key)).map(key => conf.sourceOf(key))
  return [...new Set(found.map(source => source.replace(/, from .*$/, '')))]
}

/**
 * Builds a finding of `baton check` about one configuration key. The finding names the files that
 * set the key.
 */
export function about(conf: Configuration, key: string, why: string, remedy: string): Found {
  return { key, files: findFilesThatSet(conf, key), why, remedy }
}
