import type { NamespaceInfo } from '@baton/hadoop'
import { fail, sleep } from '@baton/runtime'
import type { Clock, Result } from '@baton/runtime'
import { LEASE_MARGIN_MS, remainingLeaseMs } from '../core/lease/lease-expiry.ts'
import type { MethodVerdict } from '../core/fencing/fence-results.ts'
import type { NodeRef } from '../core/inputs-and-effects.ts'
import type { ProbeAges, RaisedEpoch } from './journal-quorum.ts'
import type { FoundLease } from './lease-znode.ts'
import { SILENCE_CHECK_MS } from './silent-host.ts'

/*
 * Fences a NameNode whose host does not answer, by waiting for its controller's lease to expire
 * (`core/lease/lease-keeper.ts`). That controller keeps asking for evidence that its NameNode has
 * not been replaced. If it gets none for the lease time, it freezes its NameNode with SIGSTOP.
 *
 * This runs while the local controller holds the lock, after the request to step down has failed:
 * 1. Check that the lease belongs to the current breadcrumb and names the same JournalNodes, and
 *    that the local NameNode is ready to take over.
 * 2. Raise the epoch at a majority of the JournalNodes. From then on, the old controller cannot get
 *    new evidence.
 * 3. Wait until the last evidence has expired (`core/lease/lease-expiry.ts`). The old NameNode now
 *    counts as fenced.
 *
 * The time for which the old controller has already been silent shortens the wait only if its whole
 * host is silent too. On a host that answers, the controller may have crashed and left its NameNode
 * running. `sshfence` can reach such a host, and gets the whole lease time to kill that NameNode.
 *
 * As after any fence, the core goes on only if its session still holds the lock (`LockCheck`). If
 * the fence is aborted after step 2, the old NameNode can no longer write, and the next attempt
 * starts from step 1. The package's README has the safety argument, and `deploy/limits.md` the
 * cases in which it does not hold.
 */
export interface LeaseFenceOptions {
  readonly clock: Pick<Clock, 'now' | 'after'>
  readonly readLease: (namenodeId: string) => Promise<Result<FoundLease>>
  /** Returns the time at which this controller first saw this version of a NameNode's lease. */
  readonly firstSeenMs: (namenodeId: string, zxid: number) => number | undefined
  /** Gets the namespace from the local NameNode. Fails if that NameNode cannot take over. */
  readonly namespace: () => Promise<Result<NamespaceInfo>>
  /** Identifies the JournalNodes in this host's configuration. */
  readonly quorumName: string
  readonly readProbeAges: (signal: AbortSignal) => Promise<Result<ProbeAges>>
  readonly raise: (namespace: NamespaceInfo, signal: AbortSignal) => Promise<Result<RaisedEpoch>>
  readonly isHostSilent: (node: NodeRef, signal: AbortSignal) => Promise<boolean>
}

export class LeaseFence {
  readonly #options: LeaseFenceOptions
  /** The host that was last found silent. `tryFence` need not repeat the check of `isGone`. */
  #silent: { readonly host: string; readonly atMs: number } | undefined

  constructor(options: LeaseFenceOptions) {
    this.#options = options
  }

  /**
   * Resolves to true as soon as it is useless to wait for `node` to step down, because its host is
   * silent and its lease has run out. This changes nothing and proves nothing: `tryFence` must
   * follow. It runs while the request to step down is still trying to connect.
   */
  async isGone(node: NodeRef, signal: AbortSignal): Promise<boolean> {
    const lease = await this.#readLease(node)
    if (!lease.ok || !lease.value.offer.marksProbes) return false
    const ages = await this.#options.readProbeAges(signal)
    return ages.ok && this.#expiresEarly(node, lease.value, ages.value, signal)
  }

  /**
   * Fences `node` by waiting until the lease of its controller has expired. Never rejects: a
   * failure is reported in the result.
   */
  async tryFence(node: NodeRef, signal: AbortSignal): Promise<MethodVerdict> {
    const { clock } = this.#options
    const lease = await this.#readLease(node)
    if (!lease.ok) return failed(lease.reason)
    const namespace = await this.#options.namespace()
    if (!namespace.ok) return failed(namespace.reason)
    if (signal.aborted) return failed('called off')
    const raised = await this.#options.raise(namespace.value, signal)
    if (!raised.ok) return failed(raised.reason)
    const latestMs = clock.now() + lease.value.offer.leaseMs + LEASE_MARGIN_MS
    const hasExpired = await this.#expiresEarly(node, lease.value, raised.value, signal)
    if (!hasExpired) await sleep(clock, Math.max(0, latestMs - clock.now()), signal)
    if (signal.aborted) return failed('called off')
    const cause = `epoch ${raised.value.epoch} keeps it from writing, and its lease has expired, so it is frozen or down`
    return { ok: true, cause, output: '', timedOut: false }
  }

  async #readLease({ namenodeId }: NodeRef): Promise<Result<FoundLease>> {
    const { readLease, quorumName } = this.#options
    const lease = await readLease(namenodeId)
    if (!lease.ok || lease.value.offer.quorum === quorumName) return lease
    return fail(
      `its lease names other JournalNodes (${lease.value.offer.quorum}) than this host uses (${quorumName})`,
    )
  }

  /**
   * Waits for the rest of the lease, and resolves to true if the host is silent at its end. Resolves
   * to false at once if the old controller is not known to have been silent.
   */
  async #expiresEarly(
    node: NodeRef,
    { offer, zxid }: FoundLease,
    { probeAgesMs }: ProbeAges,
    signal: AbortSignal,
  ): Promise<boolean> {
    const { clock, firstSeenMs } = this.#options
    const nowMs = clock.now()
    const renewalAgeMs = nowMs - (firstSeenMs(node.namenodeId, zxid) ?? nowMs)
    const waitMs = remainingLeaseMs({ ...offer, renewalAgeMs, probeAgesMs })
    if (waitMs >= offer.leaseMs + LEASE_MARGIN_MS) return false
    const expiryMs = nowMs + waitMs
    await sleep(clock, Math.max(0, waitMs - SILENCE_CHECK_MS), signal)
    if (signal.aborted || !(await this.#isHostSilent(node, signal))) return false
    await sleep(clock, Math.max(0, expiryMs - clock.now()), signal)
    return !signal.aborted
  }

  async #isHostSilent(node: NodeRef, signal: AbortSignal): Promise<boolean> {
    const { clock, isHostSilent } = this.#options
    const known = this.#silent
    if (known?.host === node.host && clock.now() - known.atMs < SILENCE_CHECK_MS) return true
    if (!(await isHostSilent(node, signal))) return false
    this.#silent = { host: node.host, atMs: clock.now() }
    return true
  }
}

function failed(cause: string): MethodVerdict {
  return { ok: false, cause, output: '', timedOut: false }
}
