/**
 * Calls the user's listeners. An error in a listener is logged and does not affect other listeners.
 */
import type { ZooKeeper } from '@baton/client'

export type Listener<T extends readonly unknown[]> = (...args: T) => unknown

export class Listeners<T extends readonly unknown[]> {
  readonly #zk: ZooKeeper
  readonly #name: string
  readonly #all = new Set<{ readonly run: Listener<T> }>()

  /** `name` identifies the recipe in error messages, such as `TreeCache /app`. */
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
    for (const { run } of [...this.#all]) {
      // This also catches the rejection of a promise that the listener returns.
      new Promise(resolve => resolve(run(...args))).catch((error: unknown) => {
        report(this.#zk, `a listener of ${this.#name}`, error)
      })
    }
  }

  clear(): void {
    this.#all.clear()
  }
}

/** Throws `RangeError` unless `run` is a function, for example if options were passed instead. */
export function checkListener(run: unknown): void {
  if (typeof run === 'function') return
  throw new RangeError(`a listener is of type ${typeof run}; expected a function`)
}

/** Logs an error to the client's logger. Without a logger, it becomes a Node process warning. */
export function report(zk: ZooKeeper, what: string, error: unknown): void {
  zk.runtime.logger.error({ error }, `${what} failed: ${describe(error)}`)
}

/** True if the program has closed the client, so that later failures need not be reported. */
export function wasClosed(zk: ZooKeeper): boolean {
  return zk.isOver && zk.state !== 'expired' && zk.state !== 'authFailed'
}

function describe(error: unknown): string {
  return error instanceof Error ? (error.stack ?? error.message) : String(error)
}
