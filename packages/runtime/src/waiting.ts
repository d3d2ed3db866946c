/** Helper functions for sleeping, waiting with a time limit, and running tasks one at a time. */
import type { Clock } from './clock.ts'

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

/** Returns a function that runs tasks one at a time in call order, even if some of them fail. */
export function oneByOne(): <T>(task: () => Promise<T>) => Promise<T> {
  let last: Promise<unknown> = Promise.resolve()
  return task => {
    const result = last.then(task)
    last = result.catch(() => {})
    return result
  }
}
