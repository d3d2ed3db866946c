/** Waits for a znode to change, without missing a change and without leaking a watch. */
import { onAbort } from '@baton/client'
import type { ReadOptions, Watch, WatchedEvent, ZooKeeper } from '@baton/client'
import type { Cancel } from '@baton/runtime'
import { keepTrying } from './keep-trying.ts'

export interface Waiting<T> {
  readonly path: string
  readonly signal: AbortSignal
  read(options: ReadOptions): Promise<T>
  isDone(value: T): boolean
  /**
   * Returns true if this watch event proves that the awaited condition was met. The wait then ends
   * without another read of the znode.
   */
  isDoneBy?(event: WatchedEvent): boolean
}

/**
 * Waits once for a znode to meet a condition. The function reads the znode with a watch, and
 * returns true immediately if `isDone` returns true for the result. Otherwise it waits until the
 * watch fires or the session is lost. It then returns true if `isDoneBy` returns true for the watch
 * event. In all other cases it returns false, and the caller should call it again.
 */
export async function waitForChange<T>(zk: ZooKeeper, waiting: Waiting<T>): Promise<boolean> {
  const { path, signal, read, isDone } = waiting
  let wake = (_event?: WatchedEvent): void => {}
  const change = new Promise<WatchedEvent | undefined>(resolve => (wake = resolve))
  let hasFired = false
  const watch = (event: WatchedEvent): void => {
    hasFired = true
    wake(event)
  }
  const forget = onAbort(signal, () => wake())
  const stop: Cancel = zk.onState(state => {
    if (state !== 'connected' && state !== 'disconnected') wake()
  })
  try {
    if (isDone(await keepTrying(zk, () => read({ watch, signal })))) return true
    const event = await change
    signal.throwIfAborted()
    return event !== undefined && waiting.isDoneBy?.(event) === true
  } finally {
    stop()
    forget()
    if (!hasFired) void stopWatching(zk, [path], watch)
  }
}

/** The client compares each such request with all unanswered ones, so fewer at a time cost less. */
const PRUNES_MAX = 64

/** Removes a watch from the client at once, and then from the server. Never rejects. */
export async function stopWatching(
  zk: ZooKeeper,
  paths: readonly string[],
  watch: Watch,
): Promise<void> {
  for (const path of paths) zk.unwatch(path, watch)
  await zk.budget.each(paths, path => zk.pruneWatches(path), { runningMax: PRUNES_MAX })
}

/**
 * Returns true if the znode does not exist. Otherwise it waits until the znode changes or the
 * session is lost, and returns false so that the caller checks again.
 */
export function waitForAbsence(zk: ZooKeeper, path: string, signal: AbortSignal): Promise<boolean> {
  const read = (options: ReadOptions): Promise<unknown> => zk.exists(path, options)
  return waitForChange(zk, { path, signal, read, isDone: stat => stat === undefined })
}
