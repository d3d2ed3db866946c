/**
 * Keeps the long lists of children that were last encoded. When a list changes, all its watchers
 * read it again, and only the first of them should pay for the encoding.
 */
const LIST_BYTES_MIN = 4096
const BYTES_MAX = 16 * 1024 * 1024

export class ChildLists {
  /** The encoded lists by the id of their parent, oldest first. */
  readonly #lists = new Map<number, Uint8Array>()
  #bytes = 0

  get(parent: number): Uint8Array | undefined {
    return this.#lists.get(parent)
  }

  /** Keeps a copy of a list that `get` has not found, unless the list is short. */
  offer(parent: number, list: Uint8Array): void {
    if (list.length < LIST_BYTES_MIN || list.length > BYTES_MAX) return
    this.#lists.set(parent, Buffer.from(list))
    this.#bytes += list.length
    for (const oldest of this.#lists.keys()) {
      if (this.#bytes <= BYTES_MAX) return
      this.forget(oldest)
    }
  }

  /** Must be called whenever the znode gains or loses a child. */
  forget(parent: number): void {
    const list = this.#lists.get(parent)
    if (list === undefined) return
    this.#bytes -= list.length
    this.#lists.delete(parent)
  }
}
