import { expect, test } from 'vitest'
import { checkOps, encodeHeader } from '../core/edit-log/edit-log-ops.ts'
import { SegmentScanner } from './segment-scanner.ts'
import { op, ops } from '../../test/journal-world.ts'

const PADDING = Buffer.alloc(300, 0xff)

function scan(bytes, chunkBytes) {
  const scanner = new SegmentScanner(1)
  for (let at = 0; at < bytes.length; at += chunkBytes) {
    scanner.push(bytes.subarray(at, at + chunkBytes))
  }
  return scanner.finish()
}

test('the segment scanner accepts a very large op, and rejects it if it is damaged', () => {
  const large = op(2, new Uint8Array(60 * 1024 * 1024).fill(7))
  expect(checkOps(large, 2, 1)).toBeUndefined()
  const bytes = Buffer.concat([encodeHeader(-67), ops(1, 1), large, op(3), PADDING])
  const found = { lastTxid: 3, isTailClean: true, endBytes: bytes.length - PADDING.length }
  for (const chunkBytes of [1e9, 1024 * 1024, 17 * 1024 * 1024 + 1]) {
    expect(scan(bytes, chunkBytes)).toMatchObject(found)
  }
  bytes.writeUInt8(8, 50 * 1024 * 1024)
  const why = 'has a wrong checksum at txid 2'
  expect(scan(bytes, 1024 * 1024)).toMatchObject({ lastTxid: 1, isTailClean: false, why })
  const torn = bytes.subarray(0, 40 * 1024 * 1024)
  expect(scan(torn, 1024 * 1024)).toMatchObject({ lastTxid: 1, why: 'ends within an op' })
})
