/**
 * Chooses the next server and the pause before connecting (ZooKeeper `StaticHostProvider`). The
 * list is shuffled once to spread clients over the servers. After a drop the next server is tried
 * at once, because a failover may be waiting. Only after all servers have failed does the client
 * pause, with exponential backoff and jitter, so that clients do not all return at the same moment.
 */
import { assert, sameAddress } from '@baton/runtime'
import type { Address, Random } from '@baton/runtime'

export const PAUSE_MS_MIN = 100
export const PAUSE_MS_MAX = 1_000

export class HostProvider {
  #servers: readonly Address[]
  readonly #random: Random
  #next = 0
  #failures = 0

  constructor(servers: readonly Address[], random: Random) {
    assert(servers.length > 0, 'a connect string must name at least one server')
    this.#servers = shuffled(servers, random)
    this.#random = random
  }

  get count(): number {
    return this.#servers.length
  }

  next(): Address {
    const server = this.#servers[this.#next]
    assert(server !== undefined, 'the next server must be in the server list')
    this.#next = (this.#next + 1) % this.#servers.length
    return server
  }

  /** Makes this server the one that the client tries next, if it is in the server list. */
  prefer(server: Address): void {
    const at = this.#servers.findIndex(other => sameAddress(other, server))
    if (at >= 0) this.#next = at
  }

  /**
   * Replaces the server list (ZooKeeper `StaticHostProvider.updateServerList`). Returns true if the
   * client should leave its current server, because it was removed or to rebalance the clients.
   */
  update(servers: readonly Address[], present: Address | undefined): boolean {
    assert(servers.length > 0, 'a new server list must name at least one server')
    const before = this.#servers
    const isNew = (server: Address): boolean => !before.some(other => sameAddress(other, server))
    const order = shuffled(servers, this.#random)
    this.#servers = [...order.filter(isNew), ...order.filter(server => !isNew(server))]
    this.#next = 0
    this.#failures = 0
    if (present === undefined) return false
    if (!servers.some(server => sameAddress(server, present))) return true
    return this.#random.int(servers.length) < servers.length - before.length
  }

  /** Resets the growing pause between connection attempts. Called after a stable connection. */
  succeeded(): void {
    this.#failures = 0
  }

  /**
   * Records a failed connection attempt. The client tries the servers in rounds. If this failure
   * ends a round, returns the pause in ms before the next round. Otherwise returns undefined, and
   * the next server should be tried at once.
   */
  failed(): number | undefined {
    this.#failures++
    if (this.#failures % this.count !== 0) return undefined
    const rounds = this.#failures / this.count
    const pause = Math.min(PAUSE_MS_MAX, PAUSE_MS_MIN * 2 ** Math.min(rounds - 1, 10))
    return pause / 2 + this.#random.int(pause / 2 + 1)
  }
}

function shuffled(servers: readonly Address[], random: Random): readonly Address[] {
  const order = [...servers]
  for (let at = order.length - 1; at > 0; at--) {
    const other = random.int(at + 1)
    const kept = order[at] as Address
    order[at] = order[other] as Address
    order[other] = kept
  }
  return order
}
