import fc from 'fast-check'
import { expect, test } from 'vitest'
import { encodeHeader, HEADER_BYTES } from '../core/edit-log/edit-log-ops.ts'
import { SegmentScanner } from './segment-scanner.ts'
import type { Scan } from './segment-scanner.ts'
import { op, ops, segmentOps } from '../../test/journal-world.ts'
import { JAVA_NAMES, javaFile } from '../../test/java-files.ts'
import { parseEditsName } from '../journal-node/storage/jn-files.ts'

const LAYOUT = -67
const PADDING = Buffer.alloc(300, 0xff)

function segment(firstTxid: number, count: number): Buffer {
  return Buffer.concat([encodeHeader(LAYOUT), ops(firstTxid, count)])
}

function scan(bytes: Uint8Array, firstTxid: number, chunkBytes = 1e9, lastTxidMax?: number): Scan {
  const scanner = new SegmentScanner(firstTxid, lastTxidMax)
  for (let at = 0; at < bytes.length; at += chunkBytes) {
    const chunk = new Uint8Array(bytes.subarray(at, at + chunkBytes))
    scanner.push(chunk)
    // A caller may reuse its buffer.
    chunk.fill(0)
  }
  return scanner.finish()
}

test('the segment scanner reads segments written by Hadoop to their last txid', () => {
  for (const name of JAVA_NAMES) {
    const file = parseEditsName(name)
    if (file === undefined) continue
    const bytes = javaFile(name)
    const found = scan(bytes, file.firstTxid)
    const wanted = file.kind === 'finalized' ? file.lastTxid : 26
    expect(found, name).toMatchObject({ lastTxid: wanted, isTailClean: true, why: undefined })
    expect(found.sizeBytes).toBe(bytes.length)
  }
})

test('the segment scanner finds the last valid op wherever the data is split, truncated or corrupted', () => {
  const cases = fc.record({
    count: fc.integer({ min: 0, max: 6 }),
    isPadded: fc.boolean(),
    cutAt: fc.nat(400),
    flipAt: fc.nat(400),
    isFlipped: fc.boolean(),
    chunkBytes: fc.integer({ min: 1, max: 90 }),
  })
  fc.assert(
    fc.property(cases, ({ count, isPadded, cutAt, flipAt, isFlipped, chunkBytes }) => {
      const whole = Buffer.concat([segment(5, count), ...(isPadded ? [PADDING] : [])])
      const bytes = Uint8Array.from(whole.subarray(0, Math.max(20, cutAt)))
      const at = flipAt % bytes.length
      if (isFlipped) bytes[at] = (bytes[at] ?? 0) ^ 0x10
      const found = scan(bytes, 5)
      expect(scan(bytes, 5, chunkBytes)).toEqual({ ...found, isHeadDamaged: expect.any(Boolean) })
      const opBytes = op(5).length
      const wholeOps = Math.floor((Math.min(bytes.length, whole.length) - HEADER_BYTES) / opBytes)
      const untouched = isFlipped ? Math.floor((at - HEADER_BYTES) / opBytes) : wholeOps
      const wanted = Math.min(count, wholeOps, untouched)
      // Corrupting the layout version in the header may produce another valid version, which the
      // scanner cannot detect.
      const isHeaderBroken = isFlipped && at >= 4 && at < HEADER_BYTES
      const isBodyWhole = !isFlipped || at < 4
      const last = isBodyWhole ? Math.min(count, wholeOps) : Math.max(0, wanted)
      expect(found.lastTxid).toBe(isHeaderBroken ? 4 : 4 + last)
    }),
  )
})

test('the segment scanner reports whether padding or damaged data follows the last valid op', () => {
  const torn = Buffer.concat([segment(1, 2), op(3).subarray(0, 9)])
  expect(scan(torn, 1)).toMatchObject({ lastTxid: 2, isTailClean: false, why: 'ends within an op' })
  const damaged = Buffer.concat([segment(1, 2), op(3).fill(7, 14, 16), PADDING])
  expect(scan(damaged, 1)).toMatchObject({
    lastTxid: 2,
    isTailClean: false,
    why: 'has a wrong checksum at txid 3',
    endBytes: segment(1, 2).length,
  })
  const jump = Buffer.concat([segment(1, 2), op(4), PADDING])
  expect(scan(jump, 1).why).toBe('has txid 4 where 3 was expected')
  const zeros = Buffer.concat([segment(1, 2), Buffer.alloc(50)])
  expect(scan(zeros, 1)).toMatchObject({ lastTxid: 2, isTailClean: false })
  const dirty = Buffer.concat([segment(1, 2), PADDING, Buffer.from([0])])
  expect(scan(dirty, 1)).toMatchObject({ lastTxid: 2, isTailClean: false })
  expect(scan(dirty, 1, 7)).toMatchObject({ lastTxid: 2, isTailClean: false })
})

test('the segment scanner detects valid ops after a first op with a corrupt length', () => {
  for (const byte of [1, 2, 3]) {
    const bytes = Buffer.concat([encodeHeader(LAYOUT), segmentOps(1, 3)])
    bytes[HEADER_BYTES + byte] = 0x40
    expect(scan(bytes, 1), String(byte)).toMatchObject({ lastTxid: 0, isHeadDamaged: true })
  }
})

test('the segment scanner treats ops after a given last txid as invalid trailing data', () => {
  const found = scan(Buffer.concat([segment(1, 5), PADDING]), 1, 64, 3)
  expect(found).toMatchObject({ lastTxid: 3, isTailClean: false, endBytes: segment(1, 3).length })
})

test('the segment scanner reports an invalid header as damage only if valid ops follow it', () => {
  const noHeader = Buffer.concat([Buffer.alloc(HEADER_BYTES), ops(1, 2)])
  expect(scan(noHeader, 1)).toMatchObject({ lastTxid: 0, endBytes: 0, isHeadDamaged: true })
  for (const bytes of [Buffer.alloc(100), PADDING, Buffer.alloc(5), Buffer.alloc(0)]) {
    expect(scan(bytes, 1)).toMatchObject({ lastTxid: 0, isHeadDamaged: false })
  }
  const old = Buffer.concat([encodeHeader(-50), ops(1, 1)])
  expect(scan(old, 1).why).toBe('has layout version -50 in its header')
})
