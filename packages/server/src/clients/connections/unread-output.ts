/**
 * Limits the total output that clients have not read. Thousands of connections could each stay
 * below their own limit and still exhaust the memory. The connections with the most unread output
 * are closed first.
 */
import type { ServerCnxn } from './server-cnxn.ts'

/**
 * The limit for the unread output of all connections together, as a multiple of the limit for one
 * connection.
 */
const CNXNS_FACTOR = 8

export class UnreadOutput {
  readonly #bytesMax: number
  readonly #cnxns: () => Iterable<ServerCnxn>
  /**
   * The sum of `unreadBytes` over all connections. The sum may be too high, because clients may
   * have read some output since it was measured. It is therefore measured again before a connection
   * is closed for exceeding the limit.
   */
  #bytes = 0

  constructor(cnxnBytesMax: number, cnxns: () => Iterable<ServerCnxn>) {
    this.#bytesMax = CNXNS_FACTOR * cnxnBytesMax
    this.#cnxns = cnxns
  }

  onSent(cnxn: ServerCnxn): void {
    this.#measure(cnxn)
    if (this.#bytes > this.#bytesMax) this.#drop()
  }

  onClosed(cnxn: ServerCnxn): void {
    this.#bytes -= cnxn.unreadBytes
    cnxn.unreadBytes = 0
  }

  #measure(cnxn: ServerCnxn): void {
    const { queuedBytes } = cnxn
    this.#bytes += queuedBytes - cnxn.unreadBytes
    cnxn.unreadBytes = queuedBytes
  }

  #drop(): void {
    const cnxns = [...this.#cnxns()]
    for (const cnxn of cnxns) this.#measure(cnxn)
    if (this.#bytes <= this.#bytesMax) return
    const reason = `the client is not reading, and all clients together have over ${this.#bytesMax} bytes queued`
    for (const cnxn of cnxns.toSorted((a, b) => b.unreadBytes - a.unreadBytes)) {
      if (this.#bytes <= this.#bytesMax) return
      cnxn.drop(reason)
    }
  }
}
