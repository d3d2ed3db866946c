/**
 * Lists the NameNodes in a host's configuration. Each NameNode gets its own view of the
 * configuration, in which `key.NAMESERVICE.NAMENODE` overrides the plain `key`, as in Hadoop.
 */
import {
  getNameNodeIds,
  getNameServiceIds,
  promoteKeys,
  type Configuration,
  type Identity,
} from '@baton/hadoop'
import type { Found } from './findings.ts'

export interface NameNode extends Identity {
  readonly conf: Configuration
}

/** Returns the NameNodes of this cluster's HA nameservices. */
export function nameNodesOf(conf: Configuration): readonly NameNode[] {
  // If this key is set, nameservices that it does not list belong to remote clusters. Skip them.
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

/** Returns true if the key is set explicitly, and not just by Hadoop's defaults. */
export function isSet(conf: Configuration, key: string): boolean {
  return conf.has(key) && conf.sourceOf(key) !== 'default'
}

/** Returns the files that set these keys. Keys that are unset or have their default add nothing. */
export function findFilesThatSet(
  conf: Configuration,
  ...keys: readonly string[]
): readonly string[] {
  const found = keys.filter(key => isSet(conf, key)).map(key => conf.sourceOf(key))
  return [...new Set(found.map(source => source.replace(/, from .*$/, '')))]
}

/** Builds a finding about a key, with the files that set it. */
export function about(conf: Configuration, key: string, why: string, remedy: string): Found {
  return { key, files: findFilesThatSet(conf, key), why, remedy }
}
