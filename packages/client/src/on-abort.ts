import type { Cancel } from '@baton/runtime'

const waiting = new WeakMap<AbortSignal, Set<() => void>>()

/**
 * Calls `run` when the signal aborts, or at once if it has already aborted. Only one listener is
 * added to each signal, and all callers share it. Many calls may use the same signal, and Node
 * prints a warning if a signal has more than ten listeners.
 */
export function onAbort(signal: AbortSignal, run: () => void): Cancel {
  if (signal.aborted) {
    run()
    return () => {}
  }
  const entry = (): void => run()
  const known = waiting.get(signal)
  const all = known ?? new Set<() => void>()
  all.add(entry)
  if (known === undefined) {
    waiting.set(signal, all)
    const tell = (): void => {
      for (const each of all) each()
    }
    signal.addEventListener('abort', tell, { once: true })
  }
  return () => void all.delete(entry)
}
