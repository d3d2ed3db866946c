/**
 * Converts between a 64-bit BigInt and its two 32-bit halves. This code runs for the session ID of
 * every txn. `Buffer`'s own BigInt methods are too slow for that, because each call creates several
 * temporary BigInts.
 */
const view = new DataView(new ArrayBuffer(8))

export function joinToBigInt(high: number, low: number): bigint {
  view.setInt32(0, high)
  view.setInt32(4, low)
  return view.getBigInt64(0)
}

/** Returns the upper 32 bits as a signed integer. */
export function highHalf(value: bigint): number {
  view.setBigInt64(0, value)
  return view.getInt32(0)
}

/** Returns the lower 32 bits as a signed integer. */
export function lowHalf(value: bigint): number {
  view.setBigInt64(0, value)
  return view.getInt32(4)
}
