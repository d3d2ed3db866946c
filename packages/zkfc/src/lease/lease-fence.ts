import type { NamespaceInfo } from '@baton/hadoop'
import { fail, sleep, succeed } from '@baton/runtime'
import type { Clock, Result } from '@baton/runtime'
import { LEASE_MARGIN_MS, remainingLeaseMs } from '../core/lease/lease-expiry.ts'
import { decideLeaseFence, isSilent, SILENCE_CHECK_MS } from '../core/lease/lease-as-fence.ts'
import type { OldHost } from '../core/lease/lease-as-fence.ts'
import type { NodeRef } from '../core/inputs-and-effects.ts'
import type { ProbeAges, RaisedEpoch } from './journal-quorum.ts'
import type { FoundLease } from './lease-znode.ts'

/*
 * Fences a NameNode by the lease of its controller: it raises the epoch, so that this controller
 * gets no new confirmation, and waits until the last one has expired. `core/lease/lease-as-fence.ts`
 * decides each step. As after any fence, the core goes on only if it still holds the lock.
 */
export interface LeaseFenceOptions {
  readonly clock: Pick<Clock, 'now' | 'after'>
  readonly readLease: (namenodeId: string) => Promise<Result<FoundLease>>
  readonly recordStepDown: (node: NodeRef) => void
  /** Returns the time at which this controller first saw this version of a NameNode's lease. */
  readonly firstSeenMs: (namenodeId: string, zxid: number) => number | undefined
  /** Gets the namespace from the local NameNode. Fails if that NameNode cannot take over. */
  readonly namespace: () => Promise<Result<NamespaceInfo>>
  /** Identifies the JournalNodes in this host's configuration. */
  readonly quorumName: string
  readonly readProbeAges: (signal: AbortSignal) => Promise<Result<ProbeAges>>
  readonly raise: (namespace: NamespaceInfo, signal: AbortSignal) => Promise<Result<RaisedEpoch>>
  readonly checkHost: (node: NodeRef, signal: AbortSignal) => Promise<OldHost>
}

export interface LeaseFenceRequest {
  readonly signal: AbortSignal
  /** Aborts when the last method has failed, or with the reason `true` when a script has succeeded. */
  readonly methodsEnded: AbortSignal
  readonly wasUnreachable: boolean
  /** Called just before the epoch is raised. The old NameNode then has to be replaced. */
  readonly onRaise: () => void
}

const REFUSALS = {
  notKept: 'no controller keeps its lease. Start the controller on its host, or stop the NameNode',
  reachableAgain: 'its host is reachable again, so the next attempt asks it to step down',
  gone: 'its process is gone',
}

export class LeaseFence {
  readonly #options: LeaseFenceOptions
  /** The last check of `isGone`, if it found the host silent. `tryFence` need not repeat it. */
  #silent: { readonly name: string; readonly host: OldHost } | undefined

  constructor(options: LeaseFenceOptions) {
    this.#options = options
  }

  /** Tells the controller of `node` that its lease is not needed, before the breadcrumb changes. */
  onSteppedDown(node: NodeRef): void {
    this.#options.recordStepDown(node)
  }

  /**
   * Resolves to true as soon as it is useless to wait for `node` to step down, because its host is
   * silent and its lease has run out. This changes nothing and proves nothing: `tryFence` must
   * follow. It runs while the request to step down is still trying to connect.
   */
  async isGone(node: NodeRef, signal: AbortSignal): Promise<boolean> {
    const { clock, checkHost, readProbeAges } = this.#options
    const lease = await this.readLease(node)
    if (!lease.ok) return false
    const ages = await readProbeAges(signal)
    if (!ages.ok) return false
    const waitMs = this.#remainingMs(node, lease.value, ages.value)
    const isAgeKnown = waitMs < lease.value.offer.leaseMs + LEASE_MARGIN_MS
    const expiryMs = isAgeKnown ? clock.now() + waitMs : Infinity
    do {
      const host = await checkHost(node, signal)
      if (signal.aborted) return false
      this.#silent = isSilent(host) ? { name: node.host, host } : undefined
      if (this.#silent === undefined) return false
    } while (expiryMs - clock.now() > SILENCE_CHECK_MS)
    await sleep(clock, Math.max(0, expiryMs - clock.now()), signal)
    return !signal.aborted
  }

  /** Fences `node` by its lease, and resolves to a description of the result. Never rejects. */
  async tryFence(node: NodeRef, request: LeaseFenceRequest): Promise<Result<string>> {
    const { clock, checkHost, readProbeAges, raise } = this.#options
    const { signal, methodsEnded, wasUnreachable } = request
    let methodsEndedMs = methodsEnded.aborted ? clock.now() : Infinity
    methodsEnded.addEventListener('abort', () => (methodsEndedMs = clock.now()))
    const lease = await this.readLease(node)
    if (!lease.ok) return lease
    const namespace = await this.#options.namespace()
    if (!namespace.ok) return namespace
    // If this host is cut off itself, it waits here, where the fence can still be canceled.
    const majority = await readProbeAges(signal)
    if (!majority.ok) return majority
    let host = this.#silent?.name === node.host ? this.#silent.host : await checkHost(node, signal)
    let epoch = 0
    let expiryMs: number | undefined
    while (!signal.aborted) {
      const methods = { methodsEndedMs, hasScriptSucceeded: methodsEnded.reason === true }
      const step = decideLeaseFence({
        nowMs: clock.now(),
        host,
        wasUnreachable,
        expiryMs,
        ...methods,
      })
      if (step.kind === 'refused') return fail(REFUSALS[step.why])
      if (step.kind === 'raiseEpoch') {
        request.onRaise()
        const raised = await raise(namespace.value, signal)
        if (!raised.ok) return raised
        epoch = raised.value.epoch
        expiryMs = clock.now() + this.#remainingMs(node, lease.value, raised.value)
        continue
      }
      if (step.afterMs > 0) await sleep(clock, step.afterMs, signal)
      if (step.kind === 'fenced' && !signal.aborted) {
        const state = 'its lease has expired, so it is frozen or down'
        return succeed(`epoch ${epoch} keeps it from writing, and ${state}`)
      }
      host = await checkHost(node, signal)
    }
    return fail('called off')
  }

  /** Reads the lease of a NameNode. Fails if it has none that this controller could rely on. */
  async readLease({ namenodeId }: NodeRef): Promise<Result<FoundLease>> {
    const { readLease, quorumName } = this.#options
    const lease = await readLease(namenodeId)
    if (!lease.ok || lease.value.offer.quorum === quorumName) return lease
    return fail(
      `its lease names other JournalNodes (${lease.value.offer.quorum}) than this host uses (${quorumName})`,
    )
  }

  #remainingMs(node: NodeRef, { offer, zxid }: FoundLease, { probeAgesMs }: ProbeAges): number {
    const { clock, firstSeenMs } = this.#options
    const nowMs = clock.now()
    const renewalAgeMs = nowMs - (firstSeenMs(node.namenodeId, zxid) ?? nowMs)
    return remainingLeaseMs({ ...offer, renewalAgeMs, probeAgesMs })
  }
}
