import { onAbort } from '@baton/client'
import type { ZooKeeper } from '@baton/client'

/**
 * Waits for `delayMs` and resolves with true. Resolves with false as soon as the signal aborts or
 * the client ends, so that no timer outlives a recipe or its client.
 */
export function pause(zk: ZooKeeper, delayMs: number, signal?: AbortSignal): Promise<boolean> {
  if (zk.isOver || signal?.aborted === true) return Promise.resolve(false)
  return new Promise(resolve => {
    const end = (hasWaited: boolean): void => {
      for (const cancel of cancels) cancel?.()
      resolve(hasWaited)
    }
    const cancels = [
      zk.runtime.clock.after(delayMs, () => end(true)),
      zk.onState(() => zk.isOver && end(false)),
      signal && onAbort(signal, () => end(false)),
    ]
  })
}
