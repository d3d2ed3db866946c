import type { Watch, ZooKeeper } from '@baton/client'
import type { Clock } from '@baton/runtime'

/**
 * Watches the lease znode of another NameNode, and notes when this controller first saw its current
 * version. The other controller sent its last renewal before that moment. If the watch misses a
 * version, a takeover only waits longer.
 *
 * A new session begins with no knowledge. This controller was then cut off itself, and the other
 * one gets the whole lease time to come back from the same outage.
 */
export class LeaseWatch {
  readonly #clock: Pick<Clock, 'now'>
  readonly #path: string
  #client: ZooKeeper | undefined
  #seen: { readonly zxid: number | undefined; readonly sinceMs: number } | undefined

  constructor(clock: Pick<Clock, 'now'>, path: string) {
    this.#clock = clock
    this.#path = path
  }

  /** Called on each new connection to ZooKeeper. */
  onConnected(client: ZooKeeper): void {
    if (client !== this.#client) this.#seen = undefined
    this.#client = client
    this.#watch()
  }

  /** Returns the time at which the version with this `mzxid` was first seen, if it was. */
  firstSeenMs(zxid: number): number | undefined {
    return this.#seen?.zxid === zxid ? this.#seen.sinceMs : undefined
  }

  readonly #watch: Watch & (() => void) = () => {
    const client = this.#client
    client?.submit({ kind: 'exists', path: this.#path, watch: this.#watch }, (error, stat) => {
      // After an error, the next connection sets the watch again.
      if (client !== this.#client || error !== undefined) return
      if (stat?.mzxid !== this.#seen?.zxid) {
        this.#seen = { zxid: stat?.mzxid, sinceMs: this.#clock.now() }
      }
    })
  }
}
