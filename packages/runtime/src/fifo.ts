const COMPACT_AT = 1024

/** First in, first out, without moving what is left on each take. */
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
    // What was taken is not kept alive from here.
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

  /** Takes the newest back, if it is the one. */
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

  /** Takes one out of the middle, which costs a pass over all, or off the front. */
  remove(item: T): void {
    if (this.peek() === item) return void this.shift()
    this.#items = this.#items.slice(this.#head).filter(other => other !== item)
    this.#head = 0
  }

  /** Everything, oldest first; nothing is left. */
  takeAll(): readonly T[] {
    const items = this.#items.slice(this.#head) as T[]
    this.#items = []
    this.#head = 0
    return items
  }
}
