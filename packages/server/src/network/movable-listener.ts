/**
 * A listening port that a reconfiguration can move while the server runs. The new address is opened
 * before the old one is closed, and accepted connections stay open.
 */
import { NetworkError, oneByOne } from '@baton/runtime'
import type { Listener } from '@baton/runtime'

/**
 * Returns true if a listen error means that this machine cannot use the address at all. Returns
 * false if the address is merely in use (EADDRINUSE).
 */
export function isAddressUnusable(error: unknown): error is NetworkError {
  return error instanceof NetworkError && error.code !== 'EADDRINUSE'
}

interface Open<Place> {
  readonly place: Place
  readonly listeners: readonly Listener[]
}

export class MovableListener<Place> {
  /** Opens the listeners for all addresses of `place`. If one fails, none stays open. */
  readonly #openAt: (place: Place) => Promise<readonly Listener[]>
  #open: Open<Place> | undefined
  readonly #inOrder = oneByOne()
  #stopped = false

  constructor(openAt: (place: Place) => Promise<readonly Listener[]>) {
    this.#openAt = openAt
  }

  /**
   * Moves the port. Calls run one at a time. If the new address is unavailable, rejects with a
   * `NetworkError` and keeps the old one.
   */
  move(place: Place): Promise<void> {
    return this.#inOrder(() => this.#move(place))
  }

  async #move(place: Place): Promise<void> {
    if (this.#stopped) return
    const old = this.#open
    this.#open = { place, listeners: await this.#openInPlaceOf(old, place) }
    await closeAll(old)
  }

  async #openInPlaceOf(old: Open<Place> | undefined, place: Place): Promise<readonly Listener[]> {
    try {
      return await this.#openAt(place)
    } catch (error) {
      const isTaken = error instanceof NetworkError && error.code === 'EADDRINUSE'
      if (old === undefined || !isTaken) throw error
    }
    // Close the old listeners and try again. They may be what blocks the new address, because a
    // wildcard address conflicts with a specific address on the same port.
    await closeAll(old)
    try {
      return await this.#openAt(place)
    } catch (error) {
      this.#open = { place: old.place, listeners: await this.#openAt(old.place) }
      throw error
    }
  }

  async stop(): Promise<void> {
    this.#stopped = true
    await this.#inOrder(() => closeAll(this.#open))
  }
}

async function closeAll(open: Open<unknown> | undefined): Promise<void> {
  await Promise.all((open?.listeners ?? []).map(listener => listener.close()))
}
