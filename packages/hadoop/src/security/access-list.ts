import { splitAccessList } from '../conf/group-mapping.ts'
import { javaTrim, splitTrimmed } from '../conf/value-parsers.ts'
import type { CallContext } from '../ipc/call.ts'
import type { MembershipOptions, UserGroups } from './user-groups.ts'

/**
 * A list of users and groups in the form `user1,user2 group1,group2`, or `*` for everybody (Java
 * `AccessControlList`).
 */
export class AccessList {
  /** True if the list is the wildcard. */
  readonly isForAll: boolean
  readonly #users: ReadonlySet<string>
  readonly #groups: readonly string[]
  readonly #userGroups: UserGroups

  constructor(text: string, userGroups: UserGroups) {
    const { users, groups } = splitAccessList(text)
    // `*` is a wildcard only on its own. In a list with other names, it is an ordinary name.
    this.isForAll = [users, groups].some(part => javaTrim(part) === '*')
    this.#users = new Set(splitTrimmed(users))
    this.#groups = splitTrimmed(groups)
    this.#userGroups = userGroups
  }

  /**
   * Returns whether the list includes the user, by short name or through a group, or undefined if the
   * user's groups are not known. Only the wildcard `*` includes an empty user name.
   */
  async has(user: string, options?: MembershipOptions): Promise<boolean | undefined> {
    if (this.isForAll) return true
    if (user === '') return false
    return this.#users.has(user) || this.#userGroups.isInAny(user, this.#groups, options)
  }
}

/**
 * Returns the name under which access lists know `user`, who is the caller or the daemon itself. With
 * Kerberos, the auth_to_local rules have already made that name. Without Kerberos, a host and a realm
 * are removed, so `hdfs/host@REALM` becomes `hdfs`.
 */
export function listedName(user: string, { principal }: Pick<CallContext, 'principal'>): string {
  return principal === undefined ? (user.split(/[/@]/)[0] ?? '') : user
}
