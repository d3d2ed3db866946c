import type { NamespaceInfo } from '@baton/hadoop'
import { sleep } from '@baton/runtime'
import type { Clock } from '@baton/runtime'
import { LEASE_MARGIN_MS } from '../core/lease-keeper.ts'
import type { FenceRequest, MethodVerdict } from './fence-method.ts'

/*
 * Fences a NameNode whose host answers nobody, by the promise of its own controller
 * (`core/lease-keeper.ts`): that NameNode is frozen L after the youngest evidence that it had not been
 * replaced was asked for.
 *
 * | before                    | must hold                                                             |
 * | this begins               | the lock is ours, and the old active did not step down when asked      |
 * | the epoch is raised       | a promise stands that is bound to the present breadcrumb, over the     |
 * |                           | same JournalNodes; our own NameNode is ready to take over              |
 * | it counts as fenced       | L and a second have passed since a majority promised the new epoch:    |
 * |                           | whatever the old controller asked since then showed it                 |
 * | our NameNode is activated | the lock is read again, as after any fence                             |
 *
 * If this ends half-way, the old NameNode can write no more, and whoever comes next starts over.
 *
 * The package's README says why that suffices, and what is left.
 */
export interface LeaseFenceOptions {
  readonly clock: Pick<Clock, 'now' | 'after'>
  /** A text: why none stands. */
  readonly readPromise: (
    namenodeId: string,
  ) => Promise<{ readonly leaseMs: number; readonly quorum: string } | string>
  /** Whose journal it is, asked of our own NameNode; a text: why that could not take over. */
  readonly namespace: () => Promise<NamespaceInfo | string>
  /** Of our own JournalNodes. */
  readonly quorumName: string
  /** Rejects with an `Error` that says why there is no majority. */
  readonly raise: (namespace: NamespaceInfo, signal: AbortSignal) => Promise<number>
}

export class LeaseFence {
  readonly #options: LeaseFenceOptions

  constructor(options: LeaseFenceOptions) {
    this.#options = options
  }

  /** Never rejects. */
  async tryFence({ target, signal }: FenceRequest): Promise<MethodVerdict> {
    const { readPromise, quorumName } = this.#options
    const promise = await readPromise(target.namenodeId)
    if (typeof promise === 'string') return failed(promise)
    if (promise.quorum !== quorumName) {
      return failed(`it has other JournalNodes (${promise.quorum}) than this host (${quorumName})`)
    }
    const namespace = await this.#options.namespace()
    if (typeof namespace === 'string') return failed(namespace)
    if (signal.aborted) return failed('called off')
    const epoch = await this.#raise(namespace, signal)
    if (typeof epoch === 'string') return failed(epoch)
    await sleep(this.#options.clock, promise.leaseMs + LEASE_MARGIN_MS, signal)
    if (signal.aborted) return failed('called off')
    const cause =
      `epoch ${epoch} keeps it from writing, and its controller has frozen it by now, as it had ` +
      'promised, if it still runs'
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
