/** How drivers wait: for some time, for work within a limit, for each other. */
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

/** undefined: `work` takes longer, and goes on. It must not reject: that would end the process. */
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

/** Runs one task at a time, in the order of the calls. A failure is told to its caller alone. */
export function oneByOne(): <T>(task: () => Promise<T>) => Promise<T> {
  let last: Promise<unknown> = Promise.resolve()
  return task => {
    const result = last.then(task)
    last = result.catch(() => {})
    return result
  }
}
