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

interface Open<Binding> {
  readonly binding: Binding
  readonly listeners: readonly Listener[]
}

export class MovableListener<Binding> {
  /** Opens the listeners for all addresses of `binding`. If one fails, none stays open. */
  readonly #openAt: (binding: Binding) => Promise<readonly Listener[]>
  #open: Open<Binding> | undefined
  readonly #inOrder = oneByOne()
  #stopped = false

  constructor(openAt: (binding: Binding) => Promise<readonly Listener[]>) {
    this.#openAt = openAt
  }

  /**
   * Moves the port. Calls run one at a time. If the new address is unavailable, rejects with a
   * `NetworkError` and keeps the old one.
   */
  move(binding: Binding): Promise<void> {
    return this.#inOrder(() => this.#move(binding))
  }

  async #move(binding: Binding): Promise<void> {
    if (this.#stopped) return
    const old = this.#open
    this.#open = { binding, listeners: await this.#openInPlaceOf(old, binding) }
    await closeAll(old)
  }

  async #openInPlaceOf(
    old: Open<Binding> | undefined,
    binding: Binding,
  ): Promise<readonly Listener[]> {
    try {
      return await this.#openAt(binding)
    } catch (error) {
      const isTaken = error instanceof NetworkError && error.code === 'EADDRINUSE'
      if (old === undefined || !isTaken) throw error
    }
    // Close the old listeners and try again. They may be what blocks the new address, because a
    // wildcard address conflicts with a specific address on the same port.
    await closeAll(old)
    try {
      return await this.#openAt(binding)
    } catch (error) {
      this.#open = { binding: old.binding, listeners: await this.#openAt(old.binding) }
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
