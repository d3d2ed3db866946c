/** Helper functions for sleeping, polling, waiting with a time limit, and running tasks in order. */
import type { Clock } from './clock.ts'
import { Fifo } from '../values/fifo.ts'

/** Resolves after `delayMs`, or as soon as `signal` has aborted. */
export function sleep(
  clock: Pick<Clock, 'after'>,
  delayMs: number,
  signal?: AbortSignal,
): Promise<void> {
  return new Promise(resolve => {
    if (signal?.aborted === true) return resolve()
    const wake = (): void => {
      cancel()
      signal?.removeEventListener('abort', wake)
      resolve()
    }
    const cancel = clock.after(delayMs, wake)
    signal?.addEventListener('abort', wake)
  })
}

/**
 * Waits for `work` for at most `limitMs`. On timeout, returns undefined and lets the work continue.
 * `work` must not reject, because the rejection would be unhandled and end the process.
 */
export function within<T>(
  clock: Pick<Clock, 'after'>,
  limitMs: number,
  work: Promise<T>,
): Promise<T | undefined> {
  return new Promise(resolve => {
    const cancel = clock.after(limitMs, () => resolve(undefined))
    void work.then(value => {
      cancel()
      resolve(value)
    })
  })
}

interface Pace {
  readonly now: () => number
  /** Waits between two reads. */
  readonly pause: () => Promise<void>
  /** If it has aborted by the end of a pause, no further read begins. */
  readonly signal?: AbortSignal | undefined
}

export interface Polling<T> extends Pace {
  readonly limitMs: number
  readonly isDone: (result: T) => boolean
  /** A result that the caller has just read. It replaces the first read. */
  readonly first?: T
  /** Gets each result that is followed by a pause. */
  readonly onWait?: (result: T) => void
}

/** Repeats `read` until its result is done or the limit has passed, and returns the last result. */
export async function poll<T>(
  read: () => Promise<T> | T,
  { now, pause, signal, limitMs, isDone, first, onWait }: Polling<T>,
): Promise<T> {
  const endMs = now() + limitMs
  let result = first ?? (await read())
  while (!isDone(result) && now() < endMs) {
    onWait?.(result)
    await pause()
    if (signal?.aborted) break
    result = await read()
  }
  return result
}

/** Returns the pace for `poll` that pauses for `intervalMs` on a clock. */
export function every(
  clock: Pick<Clock, 'now' | 'after'>,
  intervalMs: number,
  signal?: AbortSignal,
): Pace {
  return { now: () => clock.now(), pause: () => sleep(clock, intervalMs, signal), signal }
}

/** Returns a function that runs tasks one at a time in call order, even if some of them fail. */
export function oneByOne(): <T>(task: () => Promise<T>) => Promise<T> {
  let last: Promise<unknown> = Promise.resolve()
  return task => {
    const result = last.then(task)
    last = result.catch(() => {})
    return result
  }
}

/** Runs a task now or later, and returns its result. */
export type Admit = <T>(task: () => Promise<T>) => Promise<T>

/** Returns a function that runs at most `count` tasks at a time, and starts them in call order. */
export function atMost(count: number): Admit {
  const waiting = new Fifo<() => void>()
  let freeCount = count
  return async task => {
    if (freeCount > 0) freeCount -= 1
    else await new Promise<void>(resolve => waiting.push(resolve))
    try {
      return await task()
    } finally {
      const next = waiting.shift()
      if (next === undefined) freeCount += 1
      else next()
    }
  }
}

/** `inSlices` visits this many items in one turn of the event loop. */
const SLICE_LENGTH = 2_048

/**
 * Calls `visit` for each item, and lets the event loop handle I/O after every few thousand. The list
 * must not change meanwhile.
 */
export async function inSlices<T>(
  clock: Pick<Clock, 'afterTurn'>,
  items: readonly T[],
  visit: (item: T) => void,
): Promise<void> {
  for (let at = 0; at < items.length; at += SLICE_LENGTH) {
    if (at > 0) await new Promise<void>(resolve => clock.afterTurn(resolve))
    for (const item of items.slice(at, at + SLICE_LENGTH)) visit(item)
  }
}
