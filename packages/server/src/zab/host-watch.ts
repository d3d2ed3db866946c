/** Probes the host of a silent peer. `core/zab/host-timeout.ts` explains why and when. */
import { CoreRunner, NetworkError } from '@baton/runtime'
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
  /** The peer's IP addresses. They are kept, so that a slow name server cannot delay a probe. */
  #ips: readonly string[] = []
  #isResolving = false
  readonly #run: CoreRunner<ReachabilityInput, ReachabilityEffect>

  /** `address` returns the peer's quorum port. The watch does nothing until it has a timeout. */
  constructor(context: Context, address: () => Address | undefined, onUnreachable: () => void) {
    this.#context = context
    this.#address = address
    this.#run = new CoreRunner({
      core: this.#core,
      clock: context.runtime.clock,
      carryOut: effect => (effect === 'probe' ? this.#probe() : onUnreachable()),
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
    if (timeoutMs > 0) void this.#resolve()
  }

  onHeard(): void {
    this.#run.step(HEARD)
  }

  stop(): void {
    this.#run.close()
  }

  async #resolve(): Promise<void> {
    const host = this.#address()?.host
    if (host === undefined || this.#ips.length > 0 || this.#isResolving) return
    this.#isResolving = true
    try {
      this.#ips = await this.#context.plainNetwork.resolve(host)
    } catch (error) {
      if (!(error instanceof NetworkError)) throw error
    }
    this.#isResolving = false
  }

  #probe(): void {
    const port = this.#address()?.port
    if (port === undefined) return
    for (const host of this.#ips) void this.#connect({ host, port })
    if (this.#ips.length > 0) return
    // Without an address nothing shows that the host is dead, so `syncLimit` applies.
    this.onHeard()
    void this.#resolve()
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
