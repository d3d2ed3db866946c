import type { ZooKeeper } from '@baton/client'
import type { Logger } from '@baton/runtime'

export interface UnkeptLeaseOptions {
  /** The path of our own lease znode. */
  readonly path: string
  readonly logger: Logger
  /** Returns the session's client if our NameNode is active and no lease is kept for it. */
  readonly clientIfUnkept: () => ZooKeeper | undefined
}

/**
 * Deletes a lease znode that nobody keeps any more, so that no successor relies on it. An earlier
 * run may have offered the lease, or this run for an earlier process of the NameNode. It is still
 * valid if the breadcrumb has not been written since.
 */
export class UnkeptLease {
  readonly #options: UnkeptLeaseOptions
  #client: ZooKeeper | undefined

  constructor(options: UnkeptLeaseOptions) {
    this.#options = options
  }

  /** Call this after each step of the controller's core. A reconnect repeats the check. */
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
