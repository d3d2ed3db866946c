/**
 * Resolves suffixed keys: `key.<nameservice>.<namenode>` overrides `key.<nameservice>`, which
 * overrides `key`. Promoting a key copies the most specific value for one NameNode to the plain
 * key, like Hadoop's `NameNode.initializeGenericKeys` and `DFSUtil.setGenericConf`.
 */
import type { Configuration } from './configuration.ts'
import { oncePerConfiguration } from './once-per-configuration.ts'

/**
 * The keys that can be set for a single NameNode: Hadoop's `NameNode.NAMENODE_SPECIFIC_KEYS` and
 * the ZKFC's `ZKFC_CONF_KEYS`.
 */
export const NAMENODE_SPECIFIC_KEYS: readonly string[] = [
  'dfs.namenode.rpc-address',
  'dfs.namenode.rpc-bind-host',
  'dfs.namenode.name.dir',
  'dfs.namenode.edits.dir',
  'dfs.namenode.shared.edits.dir',
  'dfs.namenode.checkpoint.dir',
  'dfs.namenode.checkpoint.edits.dir',
  'dfs.namenode.lifeline.rpc-address',
  'dfs.namenode.lifeline.rpc-bind-host',
  'dfs.namenode.servicerpc-address',
  'dfs.namenode.servicerpc-bind-host',
  'dfs.namenode.http-address',
  'dfs.namenode.https-address',
  'dfs.namenode.http-bind-host',
  'dfs.namenode.https-bind-host',
  'dfs.namenode.keytab.file',
  'dfs.namenode.secondary.http-address',
  'dfs.namenode.secondary.https-address',
  'dfs.secondary.namenode.keytab.file',
  'dfs.namenode.backup.address',
  'dfs.namenode.backup.http-address',
  'dfs.namenode.backup.dnrpc-address',
  'dfs.namenode.kerberos.principal',
  'dfs.namenode.kerberos.internal.spnego.principal',
  'dfs.ha.fencing.methods',
  'dfs.ha.zkfc.port',
]

export const CONTROLLER_SPECIFIC_KEYS: readonly string[] = [
  'ha.zookeeper.quorum',
  'ha.zookeeper.session-timeout.ms',
  'ha.zookeeper.parent-znode',
  'ha.zookeeper.acl',
  'ha.zookeeper.auth',
]

export const NAMESERVICE_SPECIFIC_KEYS: readonly string[] = ['dfs.ha.automatic-failover.enabled']

/**
 * Maps each possible suffix of the `baton.*` keys, such as `.ns1.nn1`, to the keys that have it,
 * without that suffix.
 */
const ownKeysBySuffix = oncePerConfiguration(conf => {
  const found = new Map<string, string[]>()
  for (const key of conf.keysWithPrefix('baton.')) {
    for (const { index } of key.matchAll(/\./g)) {
      const keys = found.get(key.slice(index)) ?? []
      keys.push(key.slice(0, index))
      found.set(key.slice(index), keys)
    }
  }
  return found
})

/** Joins a key and its suffixes with dots, skipping suffixes that are undefined or empty. */
export function suffixed(key: string, ...parts: readonly (string | undefined)[]): string {
  return [key, ...parts.filter(part => part !== undefined && part !== '')].join('.')
}

/**
 * Returns the name of the key that applies to a NameNode: `key.<nameservice>.<namenode>` if that
 * key is set, otherwise `key.<nameservice>` if that key is set, otherwise `key` itself.
 */
export function effectiveKey(
  conf: Configuration,
  key: string,
  nameserviceId: string,
  namenodeId?: string,
): string {
  const full = suffixed(key, nameserviceId, namenodeId)
  if (conf.has(full)) return full
  const perNameservice = suffixed(key, nameserviceId)
  return conf.has(perNameservice) ? perNameservice : key
}

/**
 * Returns the configuration for one NameNode, in which the value of `key.<nameservice>.<namenode>`
 * or `key.<nameservice>` is copied to `key`. As in Java, variables are substituted before a value
 * is copied, and `dfs.nameservice.id`, `dfs.ha.namenode.id` and `fs.defaultFS` are set. `sourceOf`
 * reports the key from which a value was copied.
 */
export function promoteKeys(
  conf: Configuration,
  nameserviceId: string,
  namenodeId: string,
): Configuration {
  let promoted = conf.with(
    [
      ['dfs.nameservice.id', nameserviceId],
      ['dfs.ha.namenode.id', namenodeId],
    ],
    'identity of this NameNode',
  )
  const promote = (keys: readonly string[], namenode: string | undefined): void => {
    for (const key of keys) {
      const from = effectiveKey(conf, key, nameserviceId, namenode)
      const value = from === key ? undefined : conf.get(from)
      if (value === undefined) continue
      promoted = promoted.with(
        [[key, value]],
        `${conf.sourceOf(from)}, from ${from}`,
        conf.fileOf(from),
      )
    }
  }
  promote(NAMENODE_SPECIFIC_KEYS, namenodeId)
  promote(CONTROLLER_SPECIFIC_KEYS, namenodeId)
  promote(NAMESERVICE_SPECIFIC_KEYS, undefined)
  for (const suffix of [`.${nameserviceId}.${namenodeId}`, `.${nameserviceId}`])
    promote(ownKeysBySuffix(conf).get(suffix) ?? [], namenodeId)
  const address = promoted.getTrimmed('dfs.namenode.rpc-address')
  if (address === undefined) return promoted
  const source = 'from dfs.namenode.rpc-address'
  return promoted.with([['fs.defaultFS', `hdfs://${address}`]], source)
}
