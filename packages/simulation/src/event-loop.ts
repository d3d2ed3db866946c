/**
 * Resolves when the microtask queue is empty, so that all pending promise callbacks have run, even
 * those at the end of a long chain. The function waits for a `process.nextTick` callback, which
 * Node runs only after it has emptied the microtask queue.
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
