import { firstIndex } from '@baton/runtime'

/** Finds items by their NameNode and their time, without scanning a history of many thousands. */
export class Timeline<T> {
  readonly #byNameNode = new Map<string | undefined, { readonly at: number; readonly item: T }[]>()

  /** Adds an item. The items of one NameNode must be added in the order of their times. */
  add(namenodeId: string, at: number, item: T): void {
    const entries = this.#byNameNode.get(namenodeId) ?? []
    this.#byNameNode.set(namenodeId, entries)
    entries.push({ at, item })
  }

  /** Returns the NameNode's first item whose time `isReached` accepts, as it does all later times. */
  findFirst(namenodeId: string | undefined, isReached: (at: number) => boolean): T | undefined {
    const entries = this.#byNameNode.get(namenodeId) ?? []
    return entries[firstIndex(entries, ({ at }) => isReached(at))]?.item
  }

  /** Returns the NameNode's last item at or before `untilAt`. */
  findLast(namenodeId: string | undefined, untilAt: number): T | undefined {
    const entries = this.#byNameNode.get(namenodeId) ?? []
    return entries[firstIndex(entries, ({ at }) => at > untilAt) - 1]?.item
  }
}
