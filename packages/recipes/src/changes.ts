/** Waits for a znode to change, without missing a change and without leaking a watch. */
import { onAbort } from '@baton/client'
import type { ReadOptions, WatchedEvent, ZooKeeper } from '@baton/client'
import type { Cancel } from '@baton/runtime'
import { keepTrying } from './keep-trying.ts'

export interface Waiting<T> {
  readonly path: string
  readonly signal: AbortSignal
  read(options: ReadOptions): Promise<T>
  isDone(value: T): boolean
  /** Returns true if the watch event alone ends the wait, without reading the znode again. */
  isDoneBy?(event: WatchedEvent): boolean
}

/**
 * Reads with a watch, and waits for the watch to fire unless `isDone` accepts the value. Returns
 * true if the wait is over. Returns false if the znode changed or the session was lost; the caller
 * should then call it again.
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

/** Like `waitForChange`, but returns true if the znode does not exist. */
export function waitForAbsence(zk: ZooKeeper, path: string, signal: AbortSignal): Promise<boolean> {
  const read = (options: ReadOptions): Promise<unknown> => zk.exists(path, options)
  return waitForChange(zk, { path, signal, read, isDone: stat => stat === undefined })
}
