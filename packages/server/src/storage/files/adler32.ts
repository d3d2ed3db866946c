/**
 * Adler-32 (RFC 1950), the checksum of log records and snapshots. The sum is one unsigned number,
 * so it can be continued over several chunks: `adler32(adler32(ADLER32_START, a), b)`.
 *
 * Every logged byte passes through here, so the loop is unrolled and uses 32-bit integers. That
 * halves its time.
 */
const MODULUS = 65_521
/** The most bytes that can be summed before the 32-bit sums could overflow. */
const BLOCK_BYTES = 5552
const UNROLLED = 8

export const ADLER32_START = 1

export function adler32(sum: number, bytes: Uint8Array, start = 0, end = bytes.length): number {
  let low = sum & 0xffff
  let high = sum >>> 16
  for (let at = start; at < end;) {
    const blockEnd = Math.min(at + BLOCK_BYTES, end)
    for (const last = blockEnd - UNROLLED; at <= last; at += UNROLLED) {
      low = (low + (bytes[at] as number)) | 0
      high = (high + low) | 0
      low = (low + (bytes[at + 1] as number)) | 0
      high = (high + low) | 0
      low = (low + (bytes[at + 2] as number)) | 0
      high = (high + low) | 0
      low = (low + (bytes[at + 3] as number)) | 0
      high = (high + low) | 0
      low = (low + (bytes[at + 4] as number)) | 0
      high = (high + low) | 0
      low = (low + (bytes[at + 5] as number)) | 0
      high = (high + low) | 0
      low = (low + (bytes[at + 6] as number)) | 0
      high = (high + low) | 0
      low = (low + (bytes[at + 7] as number)) | 0
      high = (high + low) | 0
    }
    for (; at < blockEnd; at++) {
      low = (low + (bytes[at] as number)) | 0
      high = (high + low) | 0
    }
    low %= MODULUS
    high = (high >>> 0) % MODULUS
  }
  return high * 0x1_0000 + low
}
