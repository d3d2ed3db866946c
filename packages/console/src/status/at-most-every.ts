import type { Clock } from '@baton/runtime'

/** For what takes long to find out: until `everyMs` have passed, who asks gets what was found last. */
export function atMostEvery<T>(clock: Pick<Clock, 'now'>, everyMs: number, find: () => T): () => T {
  let last: { readonly found: T; readonly atMs: number } | undefined
  return () => {
    const atMs = clock.now()
    if (last === undefined || atMs - last.atMs >= everyMs) last = { found: find(), atMs }
    return last.found
  }
}
