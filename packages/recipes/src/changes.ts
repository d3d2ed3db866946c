/** Waiting for a znode to change, without losing a change and without leaving a watch behind. */
import { onAbort } from '@baton/client'
import type { ReadOptions, WatchedEvent, ZooKeeper } from '@baton/client'
import type { Cancel } from '@baton/runtime'
import { keepTrying } from './keep-trying.ts'

export interface Waiting<T> {
  readonly path: string
  readonly signal: AbortSignal
  read(options: ReadOptions): Promise<T>
  isDone(value: T): boolean
  /** The event alone tells that it is done, without another look. */
  isDoneBy?(event: WatchedEvent): boolean
}

/**
 * Reads with a watch and, unless `isDone`, waits until the watch fires. True: it is done. False:
 * something has changed, or the session is gone, so read again.
 */
export async function waitForChange<T>(zk: ZooKeeper, waiting: Waiting<T>): Promise<boolean> {
  const { path, signal, read, isDone } = waiting
  let wake = (_event?: WatchedEvent): void => {}
  const change = new Promise<WatchedEvent | undefined>(resolve => (wake = resolve))
  const watch = (event: WatchedEvent): void => wake(event)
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
    zk.unwatch(path, watch)
  }
}

/** As `waitForChange`. True: there is no such znode. */
export function waitForAbsence(zk: ZooKeeper, path: string, signal: AbortSignal): Promise<boolean> {
  const read = (options: ReadOptions): Promise<unknown> => zk.exists(path, options)
  return waitForChange(zk, { path, signal, read, isDone: stat => stat === undefined })
}
