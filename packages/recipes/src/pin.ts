/**
 * Keeps the servers from deleting a znode that a recipe needs.
 *
 * A lock's own znode is a container, and so are its ancestors if Curator has created them. The
 * servers delete a container together with its data once its last child is gone. A client can
 * neither see that a znode is a container nor change its mode. So before a recipe writes to a blank
 * znode, it gives that znode a persistent child, the pin.
 */
import { CreateMode, isCode } from '@baton/client'
import type { Stat, ZooKeeper } from '@baton/client'
import { orAbort } from './call-options.ts'
import { ifThere, keepTrying } from './keep-trying.ts'
import { join, NO_DATA } from './own-znode.ts'

/** Curator sorts this name after all waiters of a lock and all items of a queue. */
export const PIN = 'zz-baton-pin'

/** True if the znode is empty and was never written, like one that was created as a parent. */
export function isBlank({ version, dataLength }: Stat): boolean {
  return version === 0 && dataLength === 0
}

/**
 * Pins the znode that `stat` describes if that is blank, and returns its Stat. That may belong to a
 * newer znode than the caller has seen. Returns undefined if there is none.
 */
export async function pinIfBlank(
  zk: ZooKeeper,
  path: string,
  stat: Stat | undefined,
  signal?: AbortSignal,
): Promise<Stat | undefined> {
  return stat !== undefined && isBlank(stat) ? pin(zk, path, signal) : stat
}

/** Like `pinIfBlank`, for a znode that is known to need the pin. */
export async function pin(
  zk: ZooKeeper,
  path: string,
  signal: AbortSignal = new AbortController().signal,
): Promise<Stat | undefined> {
  const create = (): Promise<string> =>
    zk.create(join(path, PIN), NO_DATA, { signal, mode: CreateMode.persistent })
  try {
    await orAbort(signal, keepTrying(zk, create))
  } catch (error) {
    if (isCode(error, 'noNode')) return undefined
    // An ACL or a quota that forbids the pin is an operator's, and must not stop the recipe. The
    // consumers of a full queue, for example, are the only ones who can make room.
    const isForbidden = isCode(error, 'noAuth', 'quotaExceeded', 'noChildrenForEphemerals')
    if (!isForbidden && !isCode(error, 'nodeExists')) throw error
  }
  return statOf(zk, path, signal)
}

/** Reads a znode's Stat. An abort does not count as a write that may have happened. */
export function statOf(
  zk: ZooKeeper,
  path: string,
  signal: AbortSignal = new AbortController().signal,
): Promise<Stat | undefined> {
  return orAbort(
    signal,
    keepTrying(zk, () => zk.exists(path, { signal })),
  )
}

/**
 * Deletes a znode with `remove`, and together with its pin if that is its only child. If it has
 * other children, the pin stays, and the call rejects with `notEmpty`.
 */
export async function removePinned(
  zk: ZooKeeper,
  path: string,
  remove: () => Promise<unknown>,
  signal?: AbortSignal,
): Promise<void> {
  try {
    await remove()
  } catch (error) {
    if (!isCode(error, 'notEmpty')) throw error
    const both = zk.transaction().delete(join(path, PIN)).delete(path)
    // Without a pin, the znode has gone meanwhile, or another child is in the way.
    if (!(await ifThere(zk, () => both.commit({ signal })))) await remove()
  }
}
