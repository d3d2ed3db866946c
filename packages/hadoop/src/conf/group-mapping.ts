/**
 * Determines how far Baton can follow `hadoop.security.group.mapping`. That key names a Java class,
 * and Baton can only ask the operating system for the groups of a user.
 */
import type { Configuration } from './configuration.ts'
import { GROUP_KEYS } from './hadoop-settings.ts'
import { splitTrimmed } from './value-parsers.ts'

export const GROUP_MAPPING = 'hadoop.security.group.mapping'

const UNIX_MAPPING =
  /^org\.apache\.hadoop\.security\.(?:Jni|Shell)BasedUnixGroups(Netgroup)?Mapping(?:WithFallback)?$/
const NULL_MAPPING = 'org.apache.hadoop.security.NullGroupsMapping'
const ACCESS_LIST_KEY = /^dfs\.cluster\.administrators$|^security\..*\.acl(?:\.blocked)?$/

/**
 * Splits an access list at its first space, so a value with a leading space has only groups. As in
 * Hadoop, a tab or a line break does not end the users.
 */
export function splitAccessList(text: string): { readonly users: string; readonly groups: string } {
  const [users = ''] = text.split(' ', 1)
  return { users, groups: text.slice(users.length) }
}

/**
 * Returns the users whose groups are fixed, from a value such as `ann=staff,ops;guest=`. Like Hadoop,
 * the function trims no name. Throws `ConfigurationError`.
 */
export function readStaticGroups(conf: Configuration): ReadonlyMap<string, ReadonlySet<string>> {
  const { key, default: usual = '' } = GROUP_KEYS.overrides
  const split = (text: string, at: string): readonly string[] => text.split(at).filter(Boolean)
  return new Map(
    split(conf.get(key) ?? usual, ';').map(entry => {
      const [user, groups = '', ...more] = split(entry, '=')
      if (user === undefined || more.length > 0) {
        throw conf.problem(key, 'expected entries such as user1=group1,group2;user2=')
      }
      return [user, new Set(split(groups, ','))]
    }),
  )
}

/** True if Hadoop takes the members of `group` from the operating system, as Baton does. */
function isUnixGroup(conf: Configuration, group: string): boolean {
  const mapping = conf.getTrimmed(GROUP_MAPPING)
  if (!mapping) return true
  const [matched, withNetgroups] = UNIX_MAPPING.exec(mapping) ?? []
  return matched !== undefined && !(withNetgroups !== undefined && group.startsWith('@'))
}

/** True if the site's mapping may give `group` members of which the operating system knows nothing. */
export function hasHiddenMembers(conf: Configuration, group: string): boolean {
  return !isUnixGroup(conf, group) && conf.getTrimmed(GROUP_MAPPING) !== NULL_MAPPING
}

/**
 * True if the site has chosen the mapping that runs `id`. Only that one has a timeout, and it splits
 * the output at spaces, so `domain admins` is two groups.
 */
export function isShellMapping(conf: Configuration): boolean {
  return (
    conf.getTrimmed(GROUP_MAPPING)?.startsWith('org.apache.hadoop.security.ShellBased') === true
  )
}

/** Says what it means for the access lists that Baton cannot follow the mapping, if it cannot. */
export function describeUnfollowedMapping(conf: Configuration): string | undefined {
  const keysWith = (isAffected: (group: string) => boolean): readonly string[] =>
    ['dfs.cluster.', 'security.']
      .flatMap(prefix => conf.keysWithPrefix(prefix))
      .filter(key => {
        if (!ACCESS_LIST_KEY.test(key)) return false
        const { groups } = splitAccessList(conf.get(key) ?? '')
        return splitTrimmed(groups).some(group => group !== '*' && isAffected(group))
      })
  const keys = keysWith(group => !isUnixGroup(conf, group))
  if (keys.length === 0) return undefined
  const instead = `Baton cannot load this Java class, so the groups in ${keys.join(', ')} are looked up on this host instead`
  const blocking = keysWith(group => hasHiddenMembers(conf, group)).filter(key =>
    key.endsWith('.blocked'),
  )
  if (blocking.length === 0) return instead
  return (
    `${instead}. This host may not know all members of a blocked group. So where a group is blocked, Baton admits only its own user, ` +
    `the cluster's daemons and the users in ${GROUP_KEYS.overrides.key}. List the NameNodes' user and the administrators in that key`
  )
}
