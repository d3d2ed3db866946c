import CRC32 from 'crc-32'
import { viewOf } from '@baton/runtime'
import { expect, test } from 'vitest'
import { crc32 } from './crc32.ts'

const BYTES = Uint8Array.from({ length: 20_000 }, (_, at) => (at * at) % 65_521).subarray(3)

test('the checksum equals that of a library for every short range and for a long one', () => {
  const view = viewOf(BYTES)
  const ends = [...Array.from({ length: 40 }, (_, at) => 8 + at), BYTES.length]
  for (let start = 0; start <= 8; start += 1) {
    const expected = ends.map(end => CRC32.buf(BYTES.subarray(start, end)))
    expect(ends.map(end => crc32(view, start, end))).toEqual(expected)
  }
})

test('a checksum can be continued', () => {
  const view = viewOf(BYTES)
  expect(crc32(view, 13, BYTES.length, crc32(view, 0, 13))).toBe(CRC32.buf(BYTES))
})
