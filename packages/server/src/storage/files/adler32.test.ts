import { deflateSync } from 'node:zlib'
import fc from 'fast-check'
import { expect, test } from 'vitest'
import { ADLER32_START, adler32 } from './adler32.ts'

/** A zlib stream ends with the Adler-32 of its input. */
function reference(input: Uint8Array): number {
  return deflateSync(input).subarray(-4).readUInt32BE(0)
}

test('the Adler-32 checksum equals that of zlib, whether computed at once or in chunks', () => {
  fc.assert(
    fc.property(fc.uint8Array({ maxLength: 300 }), fc.nat(), (input, at) => {
      const cut = at % (input.length + 1)
      expect(adler32(ADLER32_START, input)).toBe(reference(input))
      const first = adler32(ADLER32_START, input, 0, cut)
      expect(adler32(first, input, cut)).toBe(reference(input))
    }),
  )
  const large = Buffer.alloc(100_000, 0xff)
  expect(adler32(ADLER32_START, large)).toBe(reference(large))
})
