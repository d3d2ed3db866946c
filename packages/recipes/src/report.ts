/**
 * Calls the user's listeners. An error in a listener is logged and does not affect other listeners.
 */
import type { ZooKeeper } from '@baton/client'

export type Listener<T extends readonly unknown[]> = (...args: T) => unknown

export class Listeners<T extends readonly unknown[]> {
  readonly #zk: ZooKeeper
  readonly #name: string
  readonly #all = new Set<{ readonly run: Listener<T> }>()

  /**
   * Creates a set of listeners. `name` identifies the recipe in error messages, as in `TreeCache
   * /app`.
   */
  constructor(zk: ZooKeeper, name: string, ...first: readonly (Listener<T> | undefined)[]) {
    this.#zk = zk
    this.#name = name
    for (const run of first) if (run !== undefined) this.add(run)
  }

  /** Adds a listener and returns a function that removes it. */
  add(run: Listener<T>): () => void {
    checkListener(run)
    const entry = { run }
    this.#all.add(entry)
    return () => void this.#all.delete(entry)
  }

  tell(...args: T): void {
    for (const entry of [...this.#all]) {
      // An earlier listener may have removed this one, or closed the recipe.
      if (!this.#all.has(entry)) continue
      const { run } = entry
      // Call the listener inside a promise, so that one `catch` handles both an exception that it
      // throws and the rejection of a promise that it returns.
      new Promise(resolve => resolve(run(...args))).catch((error: unknown) => {
        report(this.#zk, `a listener of ${this.#name}`, error)
      })
    }
  }

  clear(): void {
    this.#all.clear()
  }
}

/**
 * Throws `RangeError` if `run` is not a function. This catches a caller that passes an options
 * object where a listener is expected.
 */
export function checkListener(run: unknown): void {
  if (typeof run === 'function') return
  throw new RangeError(`a listener is of type ${typeof run}; expected a function`)
}

/**
 * Logs an error with the client's logger. If the client was created without a logger, the error is
 * emitted as a Node process warning.
 */
export function report(zk: ZooKeeper, what: string, error: unknown): void {
  zk.runtime.logger.error({ error }, `${what} failed: ${describe(error)}`)
}

/**
 * True if the program itself has closed the client. Errors that occur after that are expected, so
 * the recipes do not report them.
 */
export function wasClosed(zk: ZooKeeper): boolean {
  return zk.isOver && zk.state !== 'expired' && zk.state !== 'authFailed'
}

function describe(error: unknown): string {
  return error instanceof Error ? (error.stack ?? error.message) : String(error)
}
