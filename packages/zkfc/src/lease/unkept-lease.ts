import type { ZooKeeper } from '@baton/client'
import type { Logger } from '@baton/runtime'

export interface UnkeptLeaseOptions {
  /** The path of our own lease znode. */
  readonly path: string
  readonly logger: Logger
  /**
   * Returns the ZooKeeper client if our NameNode is active and this controller enforces no lease.
   */
  readonly clientIfUnkept: () => ZooKeeper | undefined
}

/**
 * Deletes our lease znode if this controller no longer enforces that lease, so that no other
 * controller relies on it. The znode may be left from an earlier run of the controller, or from an
 * earlier process of the NameNode. It would count as valid until the breadcrumb is written again.
 */
export class UnkeptLease {
  readonly #options: UnkeptLeaseOptions
  #client: ZooKeeper | undefined

  constructor(options: UnkeptLeaseOptions) {
    this.#options = options
  }

  /**
   * Deletes the lease znode if it is not enforced. Call this after each input that the controller
   * has handled. The check is repeated after a reconnect to ZooKeeper.
   */
  follow(): void {
    const { path, logger, clientIfUnkept } = this.#options
    const client = clientIfUnkept()
    if (client === this.#client) return
    this.#client = client
    client?.submit({ kind: 'exists', path, watch: undefined }, (_error, stat) => {
      if (stat === undefined || clientIfUnkept() !== client) return
      client.submit({ kind: 'delete', path, version: -1 }, error => {
        if (error === undefined || error.codeName === 'noNode') return
        const text = `the outdated lease znode ${path} cannot be deleted (${error.codeName}). Delete it with baton zkcli`
        logger.warn({ path }, text)
      })
    })
  }
}
