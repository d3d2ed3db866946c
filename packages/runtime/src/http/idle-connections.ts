import type { Connection } from '../network/network.ts'

/**
 * Keeps HTTP connections open between the requests of a command, for which it would cost more to
 * connect than to download. There are never more connections than simultaneous requests.
 */
export class IdleConnections {
  readonly #byOrigin = new Map<string, Set<Connection>>()
  #isClosed = false

  /** Returns an idle connection to `origin`, if there is one. The caller must set its handlers. */
  take(origin: string): Connection | undefined {
    const idle = this.#byOrigin.get(origin)
    const [connection] = idle ?? []
    if (connection !== undefined) idle?.delete(connection)
    return connection
  }

  /** Keeps a connection until it is taken, or until the server closes it or sends anything. */
  keep(origin: string, connection: Connection): void {
    if (this.#isClosed) return connection.destroy('answered')
    const idle = this.#byOrigin.get(origin) ?? new Set()
    this.#byOrigin.set(origin, idle.add(connection))
    const drop = (): void => {
      idle.delete(connection)
      connection.destroy('answered')
    }
    connection.onData = drop
    connection.onClose = drop
    connection.resume()
  }

  close(): void {
    this.#isClosed = true
    for (const idle of this.#byOrigin.values()) {
      for (const connection of idle) connection.destroy('answered')
    }
    this.#byOrigin.clear()
  }
}
