/**
 * The CRC-32 of edit log ops (Java `java.util.zip.CRC32`), computed eight bytes at a time.
 *
 * Most ops have 100 to 400 bytes. `zlib.crc32` and the package `crc-32` need a new view for each op,
 * and take over twice as long for such sizes as this function, which reads a range of a given view.
 */
const POLYNOMIAL = 0xedb8_8320

/**
 * Returns the checksum of the bytes from `start` to just before `end`, as a signed number. To continue
 * a checksum, pass that of the earlier bytes as `previous`.
 */
export const crc32 = createCrc32()

/**
 * V8 omits the bounds checks of tables that are constants. These are in a closure, because the
 * bundler turns a module's constants into variables.
 */
function createCrc32(): (view: DataView, start: number, end: number, previous?: number) => number {
  const t0 = remainders(Int32Array.from({ length: 256 }, (_, byte) => byte))
  const t1 = remainders(t0)
  const t2 = remainders(t1)
  const t3 = remainders(t2)
  const t4 = remainders(t3)
  const t5 = remainders(t4)
  const t6 = remainders(t5)
  const t7 = remainders(t6)
  return (view, start, end, previous = 0) => {
    let crc = ~previous
    let at = start
    for (; at + 8 <= end; at += 8) {
      const first = crc ^ view.getInt32(at, true)
      const second = view.getInt32(at + 4, true)
      // The second word comes first, because its lookups need not wait for the previous round.
      crc =
        (t0[second >>> 24] as number) ^
        (t1[(second >>> 16) & 0xff] as number) ^
        (t2[(second >>> 8) & 0xff] as number) ^
        (t3[second & 0xff] as number) ^
        (t4[first >>> 24] as number) ^
        (t5[(first >>> 16) & 0xff] as number) ^
        (t6[(first >>> 8) & 0xff] as number) ^
        (t7[first & 0xff] as number)
    }
    for (; at < end; at += 1) crc = (crc >>> 8) ^ (t0[(crc ^ view.getUint8(at)) & 0xff] as number)
    return ~crc
  }
}

/** Returns what remains of each value after one more byte. Table `tN` is for a byte and N zero bytes. */
function remainders(values: Int32Array): Int32Array {
  return values.map(before => {
    let value = before
    for (let bit = 0; bit < 8; bit += 1) value = (value >>> 1) ^ (POLYNOMIAL & -(value & 1))
    return value
  })
}
