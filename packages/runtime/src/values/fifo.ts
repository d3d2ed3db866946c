const COMPACT_AT = 1024

/** A first-in, first-out queue whose `shift` takes amortized constant time. */
export class Fifo<T> {
  #items: (T | undefined)[] = []
  #head = 0

  get length(): number {
    return this.#items.length - this.#head
  }

  push(item: T): void {
    this.#items.push(item)
  }

  peek(): T | undefined {
    return this.#items[this.#head]
  }

  shift(): T | undefined {
    const item = this.#items[this.#head]
    if (item === undefined) return undefined
    // Clear the slot so that the item can be garbage collected.
    this.#items[this.#head++] = undefined
    if (this.#head === this.#items.length) {
      this.#items = []
      this.#head = 0
    } else if (this.#head >= COMPACT_AT && this.#head * 2 >= this.#items.length) {
      this.#items = this.#items.slice(this.#head)
      this.#head = 0
    }
    return item
  }

  /** Removes and returns the newest item if it matches the predicate. */
  popIf(isIt: (item: T) => boolean): T | undefined {
    const item = this.#items.at(-1)
    return item !== undefined && isIt(item) ? this.#items.pop() : undefined
  }

  find(isIt: (item: T) => boolean): T | undefined {
    for (let at = this.#head; at < this.#items.length; at++) {
      const item = this.#items[at] as T
      if (isIt(item)) return item
    }
    return undefined
  }

  /** Removes an item. This takes linear time unless the item is at the front. */
  remove(item: T): void {
    if (this.peek() === item) return void this.shift()
    this.#items = this.#items.slice(this.#head).filter(other => other !== item)
    this.#head = 0
  }

  /** Removes and returns all items, oldest first. */
  takeAll(): readonly T[] {
    const items = this.#items.slice(this.#head) as T[]
    this.#items = []
    this.#head = 0
    return items
  }
}
