/** The methods `acquire` and `run`, as all locks and the semaphore have them. */
import type { CallOptions } from '@baton/client'
import type { Lease } from './lease.ts'
import { checkListener } from './report.ts'
import { continueInScopes, runInScopes } from './scope.ts'
import type { Scope } from './scope.ts'

export type LockMethod = 'acquire' | 'run'

type Held = Pick<Lease, 'release' | 'lostPath'>

/** The function of `run` has returned, but another program may have had the lock meanwhile. */
export class LockLostError extends Error {
  override readonly name = 'LockLostError'
  /** The function has run to its end. Check its effects before you repeat it. */
  readonly mayHaveHappened = true
  /** The znode of the lost lease. */
  readonly path: string
  readonly #result: unknown

  /** @internal */
  constructor(path: string, result: unknown) {
    super(
      `the lock ${path} may have been lost before the function of run ended. The work may have ` +
        'happened while another program held the lock, so check its effects before you repeat it',
    )
    this.path = path
    this.#result = result
  }

  /** The value that the function has returned. A log of the error does not show it. */
  get result(): unknown {
    return this.#result
  }
}

/** One call of a lock. Its scopes open when `grant` has got the lease. */
export interface LockRequest<L = Lease> {
  readonly scopes: readonly Scope[]
  /** True if the call is nested in another one, from which it gets the lock. */
  readonly isInner: boolean
  grant(options: CallOptions): Promise<L>
}

/** Returns the request for a lock that is not re-entrant. */
export function plainRequest(lock: { acquire: LockRequest['grant'] }): LockRequest {
  return { scopes: [], isInner: false, grant: options => lock.acquire(options) }
}

/** Carries out `acquire`. Inside `run`, the calls that follow it count as nested in it. */
export async function acquireFor<L>(request: LockRequest<L>, options: CallOptions): Promise<L> {
  if (request.isInner) continueInScopes(request.scopes)
  return grant(request, options)
}

/** Carries out `run`. If `work` throws, its error outranks the loss of the lock. */
export async function runFor<L extends Held, T>(
  request: LockRequest<L>,
  work: (lease: L) => Promise<T> | T,
  options: CallOptions,
): Promise<T> {
  checkListener(work, 'the first argument of run')
  const lease = await grant(request, options)
  let result: T
  try {
    result = await runInScopes(request.scopes, () => work(lease))
  } finally {
    await lease.release()
  }
  if (lease.lostPath !== undefined) throw new LockLostError(lease.lostPath, result)
  return result
}

async function grant<L>(request: LockRequest<L>, options: CallOptions): Promise<L> {
  try {
    return await request.grant(options)
  } finally {
    for (const scope of request.scopes) scope.isPending = false
  }
}
