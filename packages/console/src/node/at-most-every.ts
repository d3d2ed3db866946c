import type { Clock } from '@baton/runtime'

/** Wraps an expensive function so that its result is reused for `everyMs`. */
export function atMostEvery<T>(clock: Pick<Clock, 'now'>, everyMs: number, find: () => T): () => T {
  let last: { readonly found: T; readonly atMs: number } | undefined
  return () => {
    const atMs = clock.now()
    if (last === undefined || atMs - last.atMs >= everyMs) last = { found: find(), atMs }
    return last.found
  }
}
