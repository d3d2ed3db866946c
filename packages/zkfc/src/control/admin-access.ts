import { AccessList, callerName, listedName, ServiceException } from '@baton/hadoop'
import type { CallContext, UserGroups } from '@baton/hadoop'
import type { Address, Logger } from '@baton/runtime'

interface Surroundings {
  readonly logger: Logger
  readonly localProcesses: {
    isOwnConnection?(client: Address, server: Address): Promise<boolean>
  }
}

/** A search of the kernel's sockets is slow on a busy host, so only this many run at once. */
const SEARCHES_MAX = 8

/**
 * Allows cede and failover requests from the user of this process and from the users in
 * `dfs.cluster.administrators` (Java: DFSZKFailoverController.checkRpcAdminAccess).
 */
export class AdminAccess {
  readonly #ownUser: string
  readonly #administrators: AccessList
  readonly #logger: Logger
  readonly #localProcesses: Surroundings['localProcesses']
  #searchCount = 0

  constructor(
    ownUser: string,
    administrators: string,
    groups: UserGroups,
    { logger, localProcesses }: Surroundings,
  ) {
    this.#ownUser = ownUser
    this.#administrators = new AccessList(administrators, groups)
    this.#logger = logger
    this.#localProcesses = localProcesses
  }

  /** Rejects with Hadoop's AccessControlException if `caller` is not an administrator. */
  async check(caller: CallContext): Promise<void> {
    const user = listedName(caller.user, caller)
    const who = `RPC access from ${callerName(caller)} at ${caller.remote.host}`
    if (await this.#isAdministrator(caller, { rechecksNo: true })) {
      return this.#logger.info({ user }, `Allowed ${who}`)
    }
    const message = `Disallowed ${who}. Not listed in dfs.cluster.administrators`
    this.#logger.warn({ user }, message)
    throw new ServiceException('org.apache.hadoop.security.AccessControlException', message)
  }

  /**
   * True if the caller may see what scripts have printed. Without Kerberos, a caller can claim any
   * name. The kernel must then confirm that the caller is root or the controller's own account on
   * this host, which can both read the controller's files anyway. Never rejects.
   */
  async maySeeOutput(caller: CallContext): Promise<boolean> {
    if (caller.principal !== undefined) return this.#isAdministrator(caller)
    const hasName = caller.user === 'root' || (await this.#isAdministrator(caller))
    if (!hasName || this.#searchCount >= SEARCHES_MAX) return false
    this.#searchCount += 1
    try {
      return (await this.#localProcesses.isOwnConnection?.(caller.remote, caller.local)) === true
    } finally {
      this.#searchCount -= 1
    }
  }

  async #isAdministrator(caller: CallContext, { rechecksNo = false } = {}): Promise<boolean> {
    const user = listedName(caller.user, caller)
    const isOwn = user !== '' && user === listedName(this.#ownUser, caller)
    return isOwn || (await this.#administrators.has(user, { rechecksNo })) === true
  }
}
