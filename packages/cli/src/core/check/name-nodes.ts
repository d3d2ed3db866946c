/** The NameNodes that a site's files name, each with its own view of the keys. */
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

/** Those of nameservices that have two or more: only there is something to fail over. */
export function nameNodesOf(conf: Configuration): readonly NameNode[] {
  // The others are of clusters that this one only talks to.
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

/** Said somewhere, and not only Hadoop's default. */
export function isSet(conf: Configuration, key: string): boolean {
  return conf.has(key) && conf.sourceOf(key) !== 'default'
}

/** Where its value stands; empty where it is a default or not set. */
export function filesOf(conf: Configuration, ...keys: readonly string[]): readonly string[] {
  const found = keys.filter(key => isSet(conf, key)).map(key => conf.sourceOf(key))
  return [...new Set(found.map(source => source.replace(/, from .*$/, '')))]
}

/** Of a key, in the files that have it. */
export function about(conf: Configuration, key: string, why: string, remedy: string): Found {
  return { key, files: filesOf(conf, key), why, remedy }
}
