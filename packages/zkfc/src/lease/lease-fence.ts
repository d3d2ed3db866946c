import type { NamespaceInfo } from '@baton/hadoop'
import { sleep } from '@baton/runtime'
import type { Clock } from '@baton/runtime'
import { LEASE_MARGIN_MS } from '../core/lease/lease-keeper.ts'
import type { FenceRequest, MethodVerdict } from '../core/fencing/fence-results.ts'

/*
 * Fences a NameNode whose host does not answer, by waiting for its controller's lease to expire
 * (`core/lease-keeper.ts`). That controller keeps asking for evidence that its NameNode has not
 * been replaced. If it gets none for the lease time, it freezes its NameNode with SIGSTOP.
 *
 * This runs while the local controller holds the lock, after the request to step down has failed:
 * 1. Check that the lease belongs to the current breadcrumb and names the same JournalNodes, and
 *    that the local NameNode is ready to take over.
 * 2. Raise the epoch at a majority of the JournalNodes. From then on, the old controller cannot get
 *    new evidence.
 * 3. Wait for the lease time plus a margin. The old NameNode now counts as fenced.
 *
 * As after any fence, the core reads the lock again before it activates the local NameNode. If the
 * fence is aborted after step 2, the old NameNode can no longer write, and the next attempt starts
 * from step 1. The package's README has the safety argument and the remaining limits.
 */
export interface LeaseFenceOptions {
  readonly clock: Pick<Clock, 'now' | 'after'>
  /** Reads a NameNode's lease. Resolves with the reason if it has no valid lease. */
  readonly readLease: (
    namenodeId: string,
  ) => Promise<{ readonly leaseMs: number; readonly quorum: string } | string>
  /** Gets the namespace from the local NameNode, or the reason why it cannot take over. */
  readonly namespace: () => Promise<NamespaceInfo | string>
  /** Identifies the JournalNodes in this host's configuration. */
  readonly quorumName: string
  /**
   * Raises the promised epoch on the JournalNodes and resolves with the new epoch. Rejects with the
   * reason if no majority accepts it.
   */
  readonly raise: (namespace: NamespaceInfo, signal: AbortSignal) => Promise<number>
}

export class LeaseFence {
  readonly #options: LeaseFenceOptions

  constructor(options: LeaseFenceOptions) {
    this.#options = options
  }

  /**
   * Fences the target NameNode by waiting until the lease of its controller has expired. Never
   * rejects: a failure is reported in the result.
   */
  async tryFence({ target, signal }: FenceRequest): Promise<MethodVerdict> {
    const { readLease, quorumName } = this.#options
    const lease = await readLease(target.namenodeId)
    if (typeof lease === 'string') return failed(lease)
    if (lease.quorum !== quorumName) {
      return failed(
        `its lease names other JournalNodes (${lease.quorum}) than this host uses (${quorumName})`,
      )
    }
    const namespace = await this.#options.namespace()
    if (typeof namespace === 'string') return failed(namespace)
    if (signal.aborted) return failed('called off')
    const epoch = await this.#raise(namespace, signal)
    if (typeof epoch === 'string') return failed(epoch)
    await sleep(this.#options.clock, lease.leaseMs + LEASE_MARGIN_MS, signal)
    if (signal.aborted) return failed('called off')
    const cause = `epoch ${epoch} keeps it from writing, and its lease has expired, so it is frozen or down`
    return { ok: true, cause, output: '', timedOut: false }
  }

  async #raise(namespace: NamespaceInfo, signal: AbortSignal): Promise<number | string> {
    try {
      return await this.#options.raise(namespace, signal)
    } catch (error) {
      if (error instanceof Error) return error.message
      throw error
    }
  }
}

function failed(cause: string): MethodVerdict {
  return { ok: false, cause, output: '', timedOut: false }
}
