/**
 * Tells whether the current code follows a certain promise: it has awaited that promise, or such
 * code has started it. `AsyncLocalStorage` cannot tell this. Its `enterWith` also marks the caller
 * of the awaiting function, and so every parallel task that this caller starts next.
 *
 * The hook slows every `await` of the process, so it is enabled only while a promise is followed.
 */
import { createHook, executionAsyncId, executionAsyncResource } from 'node:async_hooks'

/** Gives its `values` to the code that follows a promise. */
interface Trail<V> {
  values: readonly V[]
  /** The async IDs of the promise, and of those that `then` and `await` have chained to it. */
  readonly chain: Set<number>
}

export class Followers<V> {
  readonly #trails = new Set<Trail<V>>()
  readonly #trailOfPromise = new Map<number, Trail<V>>()
  readonly #trailsOfResource = new WeakMap<object, readonly Trail<V>[]>()
  #newestId = 0

  readonly #hook = createHook({
    init: (id, type, triggerId, resource) => {
      this.#newestId = id
      const trails = this.#currentTrails()
      // Only a chained promise has another trigger than the running code.
      const isChained = type === 'PROMISE' && triggerId !== executionAsyncId()
      const trail = isChained ? this.#trailOfPromise.get(triggerId) : undefined
      if (trail !== undefined) {
        this.#extend(trail, id)
        trails.push(trail)
      }
      if (trails.length > 0) this.#trailsOfResource.set(resource, trails)
    },
  })

  /** The values of all promises that the current code follows. */
  get current(): readonly V[] {
    return this.#trails.size === 0 ? [] : this.#currentTrails().flatMap(trail => trail.values)
  }

  /**
   * Like `promise.then`. The code that follows the returned promise has the `values` of `onValue`,
   * until `stop` is called.
   */
  follow<T, R>(
    promise: Promise<T>,
    onValue: (value: T, stop: () => void) => { readonly result: R; readonly values: readonly V[] },
  ): Promise<R> {
    const trail: Trail<V> = { values: [], chain: new Set() }
    const stop = (): void => {
      this.#trails.delete(trail)
      for (const id of trail.chain) this.#trailOfPromise.delete(id)
      if (this.#trails.size === 0) this.#hook.disable()
    }
    this.#trails.add(trail)
    this.#hook.enable()
    const followed = promise.then(
      value => {
        const { result, values } = onValue(value, stop)
        trail.values = values
        return result
      },
      (error: unknown) => {
        stop()
        throw error
      },
    )
    this.#extend(trail, this.#newestId)
    return followed
  }

  #extend(trail: Trail<V>, id: number): void {
    trail.chain.add(id)
    this.#trailOfPromise.set(id, trail)
  }

  #currentTrails(): Trail<V>[] {
    const trails = this.#trailsOfResource.get(executionAsyncResource()) ?? []
    return trails.filter(trail => this.#trails.has(trail))
  }
}
