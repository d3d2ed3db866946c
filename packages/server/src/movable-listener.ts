/**
 * A port of this server that a changed list of servers may move while it serves: it is open at the new place
 * before it is closed at the old one, and connections that were accepted live on.
 */
import { NetworkError, oneByOne } from '@baton/runtime'
import type { Listener } from '@baton/runtime'

/** This machine does not have that address, now or later: it is of the list that somebody typed. */
export function isElsewhere(error: unknown): error is NetworkError {
  return error instanceof NetworkError && error.code !== 'EADDRINUSE'
}

interface Open<Place> {
  readonly place: Place
  readonly listeners: readonly Listener[]
}

export class MovableListener<Place> {
  /** Opens all of a place, or nothing. */
  readonly #openAt: (place: Place) => Promise<readonly Listener[]>
  #open: Open<Place> | undefined
  readonly #inOrder = oneByOne()
  #stopped = false

  constructor(openAt: (place: Place) => Promise<readonly Listener[]>) {
    this.#openAt = openAt
  }

  /** One after the other. Rejects with a `NetworkError` where the place cannot be had: it stays at the old one. */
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
    // Perhaps by this server: one port cannot be open at one address and at all of them.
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
