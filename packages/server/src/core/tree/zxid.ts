/**
 * A zxid has its leader's epoch in the high 32 bits and a counter in the low 32 bits. Baton stores
 * it as a double, which is exact for epochs below 2^21. That is four years of one election per
 * minute.
 */
const EPOCH_UNIT = 0x1_0000_0000

/** The highest counter. When a leader reaches it, it steps down, so that a new epoch starts. */
export const COUNTER_MAX = EPOCH_UNIT - 1

/** The highest epoch whose zxids a double represents exactly. */
export const EPOCH_MAX = 2 ** 21 - 1

/** The zxid of a packet or a watch event that does not belong to a txn. */
export const NO_ZXID = -1

export function epochOf(zxid: number): number {
  return Math.floor(zxid / EPOCH_UNIT)
}

export function counterOf(zxid: number): number {
  return zxid - epochOf(zxid) * EPOCH_UNIT
}

/** Whether the zxid has the counter 0, which marks the start of an epoch and is not a txn. */
export function isEpochStart(zxid: number): boolean {
  return counterOf(zxid) === 0
}

export function zxidOf(epoch: number, counter: number): number {
  return epoch * EPOCH_UNIT + counter
}

/** Formats a zxid as ZooKeeper's logs do, for example `0x500000003`. */
export function formatZxid(zxid: number): string {
  return zxid < 0 ? `-0x${(-zxid).toString(16)}` : `0x${zxid.toString(16)}`
}
