/** The keys with which a NameNode protects data, and how a standby's value can be weaker. */

/** Returns true if the standby's value protects less. A key that is not set has the value ''. */
type IsWeaker = (ofActive: string, ofStandby: string) => boolean

export function listItems(value: string): readonly string[] {
  return value.split(/[\s,]+/).filter(item => item !== '')
}

/** `levels` begin with the weakest. A client may choose from a list, so its weakest item counts. */
function below(...levels: readonly string[]): IsWeaker {
  const rank = (value: string): number =>
    levels.findIndex(level => listItems(value.toLowerCase()).includes(level))
  return (ofActive, ofStandby) => Math.max(0, rank(ofStandby)) < rank(ofActive)
}

const isOff = below('false', 'true')
const lacksKerberos = below('simple', 'kerberos')
const isEmpty = (value: string): boolean => Number(value) === 0
const isUnset: IsWeaker = (ofActive, ofStandby) => !isEmpty(ofActive) && isEmpty(ofStandby)
const lacksItem: IsWeaker = (ofActive, ofStandby) => {
  const kept = new Set(listItems(ofStandby))
  return listItems(ofActive).some(item => !kept.has(item))
}

/**
 * Returns the directories that a NameNode protects, as `dfsadmin -reconfig` writes them into its
 * configuration. It ignores the other entries (Hadoop 3.4 `FSDirectory.normalizePaths`).
 */
export function normalizeProtected(value: string): string {
  const paths = value
    .split(/[,\n]/)
    .map(path => path.trim())
    .filter(path => path.startsWith('/') && !/^\/\.reserved(?:\/|$)/.test(path))
    .map(path => {
      const names: string[] = []
      for (const name of path.split('/')) {
        if (name === '..') names.pop()
        else if (name !== '' && name !== '.') names.push(name)
      }
      return `/${names.join('/')}`
    })
  return [...new Set(paths)].sort().join()
}

export const PROTECTIONS: readonly (readonly [key: string, name: string, isWeaker: IsWeaker])[] = [
  ['hadoop.security.key.provider.path', 'encryption of new files in encryption zones', isUnset],
  ['dfs.encryption.key.provider.uri', 'encryption of new files in encryption zones', isUnset],
  ['hadoop.security.authentication', 'Kerberos', lacksKerberos],
  ['hadoop.security.authorization', 'service-level authorization', isOff],
  [
    'hadoop.rpc.protection',
    'the protection of RPC',
    below('authentication', 'integrity', 'privacy'),
  ],
  ['hadoop.http.authentication.type', 'Kerberos on the web port', lacksKerberos],
  ['dfs.http.policy', 'HTTPS', below('http_only', 'http_and_https', 'https_only')],
  ['dfs.permissions.enabled', 'permission checks', isOff],
  ['dfs.namenode.acls.enabled', 'ACLs', isOff],
  ['dfs.namenode.inode.attributes.provider.class', 'the authorization plugin', isUnset],
  ['dfs.block.access.token.enable', 'block tokens', isOff],
  ['dfs.encrypt.data.transfer', 'encryption of data transfers', isOff],
  ['dfs.hosts', 'the list of admitted DataNodes', isUnset],
  ['fs.protected.directories', 'the protection of directories', lacksItem],
  ['dfs.protected.subdirectories.enable', 'the protection of subdirectories', isOff],
  ['fs.trash.interval', 'the trash', isUnset],
  ['dfs.namenode.audit.loggers', 'an audit logger', lacksItem],
]
