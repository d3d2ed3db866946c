/**
 * The largest and the smallest number of a list of any length. `Math.max(...list)` puts the whole
 * list on the stack, and throws a `RangeError` from about 120,000 numbers on.
 */

/** Returns the largest number, or `-Infinity` for an empty list. */
export function maxOf(numbers: readonly number[]): number {
  return numbers.reduce((most, one) => Math.max(most, one), -Infinity)
}

/** Returns the smallest number, or `Infinity` for an empty list. */
export function minOf(numbers: readonly number[]): number {
  return numbers.reduce((least, one) => Math.min(least, one), Infinity)
}
