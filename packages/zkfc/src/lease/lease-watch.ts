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
  #isWatching = false
  #seen: { readonly zxid: number | undefined; readonly sinceMs: number } | undefined

  constructor(clock: Pick<Clock, 'now'>, path: string) {
    this.#clock = clock
    this.#path = path
  }

  /** Call this with the election's current client after each input that the controller handles. */
  follow(client: ZooKeeper | undefined): void {
    if (client !== this.#client) {
      this.#client = client
      this.#isWatching = false
      this.#seen = undefined
    }
    if (!this.#isWatching && client?.state === 'connected') this.#watch()
  }

  /** Returns the time at which the version with this `mzxid` was first seen, if it was. */
  firstSeenMs(zxid: number): number | undefined {
    return this.#seen?.zxid === zxid ? this.#seen.sinceMs : undefined
  }

  readonly #watch: Watch & (() => void) = () => {
    const client = this.#client
    this.#isWatching = true
    client?.submit({ kind: 'exists', path: this.#path, watch: this.#watch }, (error, stat) => {
      if (client !== this.#client) return
      // After an error, `follow` sets the watch again.
      if (error !== undefined) this.#isWatching = false
      else if (stat?.mzxid !== this.#seen?.zxid) {
        this.#seen = { zxid: stat?.mzxid, sinceMs: this.#clock.now() }
      }
    })
  }
}
