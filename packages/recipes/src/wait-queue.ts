/**
 * The queue in which locks and elections wait (Curator's `LockInternals`). Each waiter has an
 * ephemeral znode with a number, and watches one other znode alone, so that a release wakes one
 * waiter and not all.
 */
import { orAbsent } from '@baton/client'
import type { CreateMode, Data, ZooKeeper } from '@baton/client'
import { waitForChange } from './changes.ts'
import { childrenOf } from './keep-trying.ts'
import { Hold, Lease, removeOwn } from './lease.ts'
import { createOwn, join } from './own-znode.ts'
import type { OwnZnode } from './own-znode.ts'
import { orAbort } from './call-options.ts'
import { report } from './report.ts'

export interface WaitQueue {
  readonly directory: string
  /** What stands in front of the number: `lock-`, for instance. */
  readonly name: string
  readonly data: Data
  readonly mode?: typeof CreateMode.ephemeral
  /** The names in the order of the queue. */
  sorted(children: readonly string[]): readonly string[]
  /** Of the sorted names, the one that the waiter `at` has to wait for; undefined: it has the lock. */
  predecessor(names: readonly string[], at: number): string | undefined
}

/** A queue in which each waiter follows the one with the next smaller number. */
export function fifoQueue(directory: string, name: string, data: Data): WaitQueue {
  const sorted = (children: readonly string[]): string[] => sortByNumber([name], children)
  return { directory, name, data, sorted, predecessor: (names, at) => names[at - 1] }
}

/** The names by what follows `name` in them; whatever is foreign stands by its whole name. */
export function sortByNumber(names: readonly string[], children: readonly string[]): string[] {
  const key = (child: string): string => {
    for (const name of names) {
      const at = child.lastIndexOf(name)
      if (at >= 0) return child.slice(at + name.length)
    }
    return child
  }
  return children
    .map(child => [key(child), child] as const)
    .toSorted(([a], [b]) => (a < b ? -1 : a > b ? 1 : 0))
    .map(([, child]) => child)
}

/** Resolves once we have the lock. When the signal aborts, our znode is deleted and this rejects. */
export async function acquireInQueue(
  zk: ZooKeeper,
  queue: WaitQueue,
  signal: AbortSignal,
): Promise<Lease> {
  for (;;) {
    const leave = (own: OwnZnode): void => deleteInBackground(zk, own)
    const creating = createOwn(zk, queue)
    // Asked right behind it, so that both are answered at once.
    const first = zk.getChildren(queue.directory, { signal }).catch(() => undefined)
    const own = await orAbort(signal, creating, leave)
    try {
      if (await waitForPredecessors(zk, queue, own, signal, (await first)?.children ?? []))
        return new Lease(new Hold(zk, own))
      leave(own)
    } catch (error) {
      leave(own)
      throw error
    }
  }
}

/** False: our znode is gone, with its session or by somebody's hand, and we need a new one. */
async function waitForPredecessors(
  zk: ZooKeeper,
  queue: WaitQueue,
  own: OwnZnode,
  signal: AbortSignal,
  first: readonly string[],
): Promise<boolean> {
  const { directory } = queue
  const isIn = (found: readonly string[]): boolean => found.includes(own.name)
  const list = (): Promise<readonly string[]> => childrenOf(zk, directory, { signal })
  for (let found = isIn(first) ? first : await list(); isIn(found); found = await list()) {
    if (!isOfThisSession(zk, own)) return false
    const names = queue.sorted(found)
    const at = names.indexOf(own.name)
    const predecessor = queue.predecessor(names, at)
    if (predecessor === undefined) return true
    // Then list again: somebody may have deleted our znode meanwhile, and the next waiter has the lock.
    await waitForChange(zk, {
      ...{ path: join(directory, predecessor), signal },
      read: options => orAbsent(zk.getData(join(directory, predecessor), options)),
      isDone: data => data === undefined,
    })
  }
  return false
}

/** A znode of a session that has expired is as good as gone, also where it can still be seen. */
export function isOfThisSession(zk: ZooKeeper, { stat }: OwnZnode): boolean {
  return stat.ephemeralOwner === zk.session?.id
}

/** Nobody waits for it, so a failure has nobody to tell but the log. */
export function deleteInBackground(zk: ZooKeeper, { path }: { readonly path: string }): void {
  removeOwn(zk, path).catch((error: unknown) => report(zk, `deleting ${path}`, error))
}

/** Gives back what nobody will use; in an outage that is not waited for. */
export function releaseInBackground(zk: ZooKeeper, lease: Lease): void {
  lease.release().catch((error: unknown) => report(zk, `deleting ${lease.path}`, error))
}
