/**
 * Lists the NameNodes in a host's configuration. Each NameNode gets its own view of the
 * configuration, in which `key.NAMESERVICE.NAMENODE` overrides the plain `key`, as in Hadoop.
 */
import {
  CONTROLLER_KEYS,
  effectiveKey,
  getNameNodeIds,
  ownNameServiceIds,
  oncePerConfiguration,
  promoteKeys,
  suffixed,
  type Configuration,
  type Identity,
} from '@baton/hadoop'
import type { Found } from './findings.ts'

export interface NameNode extends Identity {
  readonly conf: Configuration
}

const byNameservice = oncePerConfiguration(conf => {
  const found = new Map<string, readonly NameNode[]>()
  for (const nameserviceId of ownNameServiceIds(conf)) {
    const nodes = getNameNodeIds(conf, nameserviceId).map(namenodeId => ({
      nameserviceId,
      namenodeId,
      conf: promoteKeys(conf, nameserviceId, namenodeId),
    }))
    if (nodes.length > 0) found.set(nameserviceId, nodes)
  }
  return found
})

/** Returns the NameNodes of this cluster's HA nameservices. */
export const nameNodesOf = oncePerConfiguration((conf): readonly NameNode[] =>
  [...byNameservice(conf).values()].flat(),
)

export const nameservicesOf = oncePerConfiguration((conf): readonly string[] => [
  ...byNameservice(conf).keys(),
])

export function nameNodesIn(conf: Configuration, nameservice: string): readonly NameNode[] {
  return byNameservice(conf).get(nameservice) ?? []
}

/** True if both nameservices have the same RPC addresses, as when a former name is kept for clients. */
export function haveSameNameNodes(conf: Configuration, one: string, other: string): boolean {
  const ofOne = joinRpcAddresses(conf, one)
  return ofOne !== '' && ofOne === joinRpcAddresses(conf, other)
}

/** Returns the sorted RPC addresses of a nameservice's NameNodes as one text. */
export function joinRpcAddresses(conf: Configuration, nameservice: string): string {
  return getNameNodeIds(conf, nameservice)
    .flatMap(id => conf.getTrimmed(suffixed('dfs.namenode.rpc-address', nameservice, id)) ?? [])
    .toSorted()
    .join()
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
