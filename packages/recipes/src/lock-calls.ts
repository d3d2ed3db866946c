/** The code that `acquire` and `run` of all locks and of the semaphore share. */
import { ErrorCode, ZooKeeperError } from '@baton/client'
import type { CallOptions, ZooKeeper } from '@baton/client'
import type { Lease } from './lease.ts'
import { LockLostError } from './lock-lost-error.ts'
import { nameOf, parentOf } from './own-znode.ts'
import { checkListener } from './report.ts'
import { awaitingScopes, continueInScopes, currentScopes, runInScopes } from './scope.ts'
import type { Scope } from './scope.ts'
import type { Sequence } from './sequence-order.ts'

/** A lease, and the scopes in which a function runs with it. */
export interface Grant<L = Lease> {
  readonly lease: L
  readonly scopes: readonly Scope[]
}

interface Lock<L> {
  /** Gets a lease for a call that is nested in `enclosing`. */
  grant(enclosing: readonly Scope[], options: CallOptions): Promise<Grant<L>>
}

/** Carries out `acquire`, which must return this very promise. */
export function acquireFor<L>(lock: Lock<L>, options: CallOptions): Promise<L> {
  const enclosing = currentScopes()
  return continueInScopes(enclosing, lock.grant(enclosing, options))
}

/** Carries out `run`. If `work` throws, its error outranks the loss of the lock. */
export async function runFor<L extends Pick<Lease, 'release' | 'lostPath'>, T>(
  lock: Lock<L>,
  work: (lease: L) => Promise<T> | T,
  options: CallOptions,
): Promise<T> {
  checkListener(work, 'the first argument of run')
  const { lease, scopes } = await lock.grant(currentScopes(), options)
  let result: T
  try {
    result = await runInScopes(scopes, () => work(lease))
  } finally {
    await lease.release()
  }
  if (lease.lostPath !== undefined) throw new LockLostError(lease.lostPath, result)
  return result
}

/** Returns the names of the znodes in `sequence` that the calls of `enclosing` hold. */
export function heldBy(enclosing: readonly Scope[], zk: ZooKeeper, sequence: Sequence): string[] {
  return enclosing
    .filter(({ isOpen, lease }) => isOpen && lease.zk === zk)
    .filter(({ lease }) => parentOf(lease.path) === sequence.directory)
    .map(({ lease }) => nameOf(lease.path))
    .filter(name => sequence.markers.some(marker => name.includes(marker)))
}

/**
 * Rejects a call that `isBlockedBy` the scopes that await it. A call that they have only started
 * gets the lock after them.
 */
export async function refuseEndlessWait(
  zk: ZooKeeper,
  path: string,
  enclosing: readonly Scope[],
  isBlockedBy: (scopes: readonly Scope[]) => boolean,
): Promise<void> {
  if (!isBlockedBy(await awaitingScopes(zk, enclosing))) return
  const detail =
    'this call would wait for itself, because the run or multi-lock that awaits it holds this lock. ' +
    'Await the call only after that has ended, or pass timeoutMs'
  throw new ZooKeeperError(ErrorCode.badArguments, { operation: 'acquire', path, detail })
}
