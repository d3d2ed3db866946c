/** Probes the host of a silent peer. `core/zab/host-timeout.ts` explains why and when. */
import { CoreRunner, findAddresses, NetworkError } from '@baton/runtime'
import type { Address } from '@baton/runtime'
import { Reachability } from '../core/zab/host-timeout.ts'
import type { ReachabilityEffect, ReachabilityInput } from '../core/zab/host-timeout.ts'
import { discard } from '../election/election-peer.ts'
import type { PeerContext } from './peer-context.ts'

type Context = Pick<PeerContext, 'runtime' | 'plainNetwork'>

const HEARD = { kind: 'heard' } as const

export class HostWatch {
  readonly #context: Context
  readonly #address: () => Address | undefined
  readonly #core = new Reachability()
  readonly #run: CoreRunner<ReachabilityInput, ReachabilityEffect>

  /** `address` returns the peer's quorum port. The watch does nothing until it has a timeout. */
  constructor(context: Context, address: () => Address | undefined, onUnreachable: () => void) {
    this.#context = context
    this.#address = address
    this.#run = new CoreRunner({
      core: this.#core,
      clock: context.runtime.clock,
      carryOut: effect => (effect === 'probe' ? void this.#probe() : onUnreachable()),
      wake: () => this.#run.step({ kind: 'tick' }),
    })
  }

  /** The host timeout, or 0 if it is off. */
  get timeoutMs(): number {
    return this.#core.timeoutMs
  }

  get isUnreachable(): boolean {
    return this.#core.isUnreachable
  }

  setTimeoutMs(timeoutMs: number): void {
    this.#run.step({ kind: 'timeout', timeoutMs })
    // The runtime remembers the answer, so that a slow name server cannot delay a probe.
    if (timeoutMs > 0) void this.#findAddresses()
  }

  onHeard(): void {
    this.#run.step(HEARD)
  }

  stop(): void {
    this.#run.close()
  }

  async #findAddresses(): Promise<readonly Address[]> {
    const { runtime, plainNetwork: network } = this.#context
    const address = this.#address()
    if (address === undefined) return []
    // The probes are counted meanwhile, so they must not wait for a first lookup.
    const ips = await findAddresses({ clock: runtime.clock, network }, address.host, 0)
    return ips.map(host => ({ host, port: address.port }))
  }

  async #probe(): Promise<void> {
    const addresses = await this.#findAddresses()
    for (const address of addresses) void this.#connect(address)
    // Without an address nothing shows that the host is dead, so `syncLimit` applies.
    if (addresses.length === 0) this.onHeard()
  }

  async #connect(address: Address): Promise<void> {
    try {
      const { timeoutMs } = this
      discard(await this.#context.plainNetwork.connect(address, { timeoutMs }), 'it was a probe')
      this.onHeard()
    } catch (error) {
      // A probe that fails counts as unanswered. That includes a refusal: the server has ended.
      if (!(error instanceof NetworkError)) throw error
    }
  }
}
