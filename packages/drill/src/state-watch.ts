import { askServiceStatus, HAServiceProtocol } from '@baton/hadoop'
import type { IpcClient, ServiceState, WebEndpoint } from '@baton/hadoop'
import type { Address, Clock } from '@baton/runtime'

const ASK_EVERY_MS = 50
const ANSWER_WITHIN_MS = 600

export interface StateWatchOptions<Id> {
  readonly clock: Clock
  /** The RPC client for polling the NameNodes. Closing the `StateWatch` also closes this client. */
  readonly client: IpcClient
  readonly nameNodes: ReadonlyMap<Id, Address>
  /** Returns a NameNode's web port, which gives its state while it is too busy for a call. */
  readonly webOf?: (id: Id) => WebEndpoint
  readonly onActive: (id: Id | undefined) => void
}

/**
 * Polls the HA state of all NameNodes directly, so that a demo or drill can see which NameNode is
 * active without relying on the failover controllers.
 */
export class StateWatch<Id extends string> {
  readonly #options: StateWatchOptions<Id>
  readonly #cancel: () => void
  #states: ReadonlyMap<Id, ServiceState | 'down'> = new Map()
  #twoActiveCount = 0
  #lastActive: Id | undefined
  #movesCount = 0
  #asking = false
  #closed = false

  constructor(options: StateWatchOptions<Id>) {
    this.#options = options
    this.#cancel = options.clock.every(ASK_EVERY_MS, () => void this.#ask())
  }

  get #ids(): readonly Id[] {
    return [...this.#options.nameNodes.keys()]
  }

  get allActive(): readonly Id[] {
    return this.#ids.filter(id => this.#states.get(id) === 'active')
  }

  get active(): Id | undefined {
    return this.allActive[0]
  }

  stateOf(id: Id): ServiceState | 'down' {
    return this.#states.get(id) ?? 'down'
  }

  /** The number of polls in which more than one NameNode reported that it was active. */
  get twoActiveCount(): number {
    return this.#twoActiveCount
  }

  /** The number of times that a different NameNode became active. */
  get movesCount(): number {
    return this.#movesCount
  }

  close(): void {
    this.#closed = true
    this.#cancel()
    this.#options.client.close()
  }

  async #ask(): Promise<void> {
    if (this.#asking) return
    this.#asking = true
    const before = this.active
    const answers = await Promise.all(
      this.#ids.map(
        async id => [id, await this.#fetchState(id, this.#options.webOf?.(id))] as const,
      ),
    )
    if (this.#closed) return
    this.#states = new Map(answers)
    if (this.active !== before) this.#onChange()
    const active = this.allActive
    if (active.length > 1 && (await this.#areAllActive(active))) this.#twoActiveCount++
    this.#asking = false
  }

  #onChange(): void {
    const { active } = this
    if (active !== undefined) {
      if (this.#lastActive !== undefined && this.#lastActive !== active) this.#movesCount++
      this.#lastActive = active
    }
    this.#options.onActive(active)
  }

  /**
   * Returns true if the given NameNodes really are active at the same time. One poll cannot prove
   * that, because one answer may date from before a failover and another from after it. So this
   * queries the NameNodes in sequence, and queries the first NameNode again at the end.
   */
  async #areAllActive(ids: readonly Id[]): Promise<boolean> {
    for (const id of [...ids, ...ids.slice(0, 1)]) {
      if ((await this.#fetchState(id)) !== 'active') return false
    }
    return true
  }

  async #fetchState(id: Id, web?: WebEndpoint): Promise<ServiceState | 'down'> {
    const { client: ipc, clock, nameNodes } = this.#options
    const address = nameNodes.get(id)
    if (address === undefined) return 'down'
    const options = { rpcTimeoutMs: ANSWER_WITHIN_MS, connectTimeoutMs: ANSWER_WITHIN_MS }
    const asked = web
      ? askServiceStatus({ ipc, clock }, { address, healthAddress: address, web }, ANSWER_WITHIN_MS)
      : ipc.call(address, HAServiceProtocol.getServiceStatus, {}, options)
    return asked.then(
      status => status.state,
      () => 'down' as const,
    )
  }
}
