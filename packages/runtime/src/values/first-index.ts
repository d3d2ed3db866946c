/**
 * Searches a sorted list by halving it. `isReached` must be false for the items up to some index,
 * and true from there on. Returns that index, or the list's length if it is never true.
 */
export function firstIndex<T>(list: readonly T[], isReached: (item: T) => boolean): number {
  let low = 0
  let high = list.length
  while (low < high) {
    const middle = (low + high) >>> 1
    if (isReached(list[middle] as T)) high = middle
    else low = middle + 1
  }
  return low
}
