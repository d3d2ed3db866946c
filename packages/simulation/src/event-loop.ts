/**
 * Resolves when the microtask queue is empty, however long the chain of promises is. This works
 * because Node runs a `nextTick` callback only after draining that queue.
 */
export function microtasksEnd(): Promise<void> {
  return new Promise(atNextTick)
}

/** Yields to the real event loop for one iteration. */
export function yieldToEventLoop(): Promise<void> {
  return new Promise(resolve => {
    setImmediate(resolve)
  })
}

/** Calls `run` for each unhandled promise rejection. Returns a function that stops watching. */
export function watchRejections(run: (error: unknown) => void): () => void {
  process.on('unhandledRejection', run)
  return () => process.off('unhandledRejection', run)
}

function atNextTick(resolve: () => void): void {
  process.nextTick(resolve)
}
