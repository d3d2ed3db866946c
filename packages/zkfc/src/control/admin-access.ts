import { AccessList, callerName, ServiceException } from '@baton/hadoop'
import type { CallContext, GroupSource } from '@baton/hadoop'
import type { Logger } from '@baton/runtime'

/**
 * Allows cede and failover requests from the user of this process and from the users in
 * `dfs.cluster.administrators` (Java: DFSZKFailoverController.checkRpcAdminAccess).
 */
export class AdminAccess {
  readonly #ownUser: string
  readonly #administrators: AccessList
  readonly #logger: Logger

  constructor(ownUser: string, administrators: string, source: GroupSource, logger: Logger) {
    this.#ownUser = ownUser
    this.#administrators = new AccessList(administrators, source)
    this.#logger = logger
  }

  /** Rejects with Hadoop's AccessControlException if `caller` is not an administrator. */
  async check(caller: CallContext): Promise<void> {
    // With Kerberos, the auth_to_local rules have already mapped both user names, so they are
    // compared unchanged. Without Kerberos, any host and realm are removed first.
    const [user, ownUser] =
      caller.principal === undefined
        ? [shortName(caller.user), shortName(this.#ownUser)]
        : [caller.user, this.#ownUser]
    const isOwn = user !== '' && user === ownUser
    const who = `RPC access from ${callerName(caller)} at ${caller.remote.host}`
    if (isOwn || (await this.#administrators.has(user))) {
      return this.#logger.info({ user }, `Allowed ${who}`)
    }
    const message = `Disallowed ${who}. Not listed in dfs.cluster.administrators`
    this.#logger.warn({ user }, message)
    throw new ServiceException('org.apache.hadoop.security.AccessControlException', message)
  }
}

/** Strips the host and realm: `hdfs/host@REALM` becomes `hdfs`. */
function shortName(user: string): string {
  return user.split(/[/@]/)[0] ?? ''
}
