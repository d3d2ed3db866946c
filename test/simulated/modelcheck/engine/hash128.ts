/*
 * MurmurHash3 x86 128 (Appleby) of a row of 32-bit numbers. The search keeps 96 bits. With n
 * states, the chance of a collision is about n^2 / 2^97, which is below 10^-11 for a billion
 * states. The last block is padded with zeros, and the length is mixed in at the end.
 */
export type Hash128 = Uint32Array

const C1 = 0x239b961b
const C2 = 0xab0e9789
const C3 = 0x38b34ae5
const C4 = 0xa1e38b93

function rotate(value: number, by: number): number {
  return (value << by) | (value >>> (32 - by))
}

function finalMix(value: number): number {
  let h = value ^ (value >>> 16)
  h = Math.imul(h, 0x85ebca6b)
  h ^= h >>> 13
  h = Math.imul(h, 0xc2b2ae35)
  return h ^ (h >>> 16)
}

/** Hashes the first `count` numbers of `row`, and writes the hash to `out` as four 32-bit words. */
export function hash128(row: Int32Array, count: number, out: Hash128): void {
  let a = 0
  let b = 0
  let c = 0
  let d = 0
  for (let at = 0; at < count; at += 4) {
    const second = at + 1 < count ? (row[at + 1] ?? 0) : 0
    const third = at + 2 < count ? (row[at + 2] ?? 0) : 0
    const fourth = at + 3 < count ? (row[at + 3] ?? 0) : 0
    a ^= Math.imul(rotate(Math.imul(row[at] ?? 0, C1), 15), C2)
    a = (Math.imul(rotate(a, 19) + b, 5) + 0x561ccd1b) | 0
    b ^= Math.imul(rotate(Math.imul(second, C2), 16), C3)
    b = (Math.imul(rotate(b, 17) + c, 5) + 0x0bcaa747) | 0
    c ^= Math.imul(rotate(Math.imul(third, C3), 17), C4)
    c = (Math.imul(rotate(c, 15) + d, 5) + 0x96cd1c35) | 0
    d ^= Math.imul(rotate(Math.imul(fourth, C4), 18), C1)
    d = (Math.imul(rotate(d, 13) + a, 5) + 0x32ac3b17) | 0
  }
  a = (a ^ count) + (b ^ count) + (c ^ count) + (d ^ count)
  b = finalMix((b ^ count) + a)
  c = finalMix((c ^ count) + a)
  d = finalMix((d ^ count) + a)
  a = finalMix(a) + b + c + d
  out[0] = a
  out[1] = b + a
  out[2] = c + a
  out[3] = d + a
}
