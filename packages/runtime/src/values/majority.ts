/** Returns the smallest number that is more than half of `total`. */
export function majorityOf(total: number): number {
  return Math.floor(total / 2) + 1
}

/** True if `count` is more than half of `total`. */
export function isMajority(count: number, total: number): boolean {
  return count >= majorityOf(total)
}
