import fc from 'fast-check'
import { expect, test } from 'vitest'
import { encodeHeader } from './edit-log-ops.ts'
import { EditLogError, EditLogReader } from './edit-log-reader.ts'
import type { EditsChunk } from './edit-log-reader.ts'
import { op, ops } from '../../../test/journal-world.ts'

const padding = new Uint8Array(64).fill(0xff)

function file(...parts: readonly Uint8Array[]): Uint8Array {
  return Buffer.concat([encodeHeader(-67), ...parts])
}

function readAll(
  bytes: Uint8Array,
  range: readonly [number, number],
  pieceBytes = 7,
): readonly EditsChunk[] {
  const reader = new EditLogReader(...range)
  const chunks: EditsChunk[] = []
  for (let at = 0; at < bytes.length; at += pieceBytes) {
    const chunk = reader.push(bytes.slice(at, at + pieceBytes))
    if (chunk !== undefined) chunks.push(chunk)
  }
  return chunks
}

const joined = (chunks: readonly EditsChunk[]): Uint8Array =>
  Buffer.concat(chunks.map(({ records }) => records))

test('the edit log reader returns each op of a txid range exactly once, however the file is split', () => {
  const size = fc.integer({ min: 1, max: 200 })
  fc.assert(
    fc.property(size, fc.integer({ min: 1, max: 9 }), fc.nat(9), (pieceBytes, from, more) => {
      const to = Math.min(9, from + more)
      const bytes = file(ops(1, 9), padding)
      const chunks = readAll(bytes, [from, to], pieceBytes)
      expect(joined(chunks)).toEqual(ops(from, to - from + 1))
      expect(chunks[0]?.firstTxid).toBe(from)
      expect(chunks.at(-1)?.lastTxid).toBe(to)
      for (const [at, { firstTxid }] of chunks.slice(1).entries()) {
        expect(firstTxid).toBe((chunks[at]?.lastTxid ?? 0) + 1)
      }
    }),
  )
})

test('the edit log reader reassembles an op that arrives in many pieces', () => {
  const large = op(2, new Uint8Array(100_000).fill(7))
  const chunks = readAll(file(op(1), large, op(3)), [1, 3], 1_000)
  expect(Buffer.concat([op(1), large, op(3)]).equals(joined(chunks))).toBe(true)
})

test('the edit log reader rejects an op above the size limit and names the configuration key', () => {
  const bytes = file(op(1), op(2, new Uint8Array(200)))
  const read = (pieceBytes: number, opBytesMax: number): unknown => {
    const reader = new EditLogReader(1, 2, opBytesMax)
    for (let at = 0; at < bytes.length; at += pieceBytes) {
      reader.push(bytes.slice(at, at + pieceBytes))
    }
    return reader.lastTxid
  }
  for (const pieceBytes of [50, 1_000]) {
    expect(read(pieceBytes, 217)).toBe(2)
    const text = 'an op of 217 bytes, dfs.namenode.max.op.size allows 216'
    expect(() => read(pieceBytes, 216)).toThrow(text)
  }
})

test('the edit log reader stops at the padding and ignores any bytes after it', () => {
  const reader = new EditLogReader(1, 9)
  expect(reader.push(file(ops(1, 2), padding, ops(3, 2)))?.lastTxid).toBe(2)
  expect(reader.isAtEnd).toBe(true)
  expect(reader.push(ops(3, 2))).toBeUndefined()
})

const flipped = (): Uint8Array => {
  const bytes = Buffer.from(ops(1, 3))
  bytes[33] = (bytes[33] ?? 0) ^ 1
  return bytes
}

test.each([
  { what: 'a wrong checksum', bytes: file(flipped()), text: 'wrong checksum at txid 2' },
  {
    what: 'a gap in the txids',
    bytes: file(ops(1, 2), op(4)),
    text: 'has txid 4 where 3 was expected',
  },
  { what: 'a repeated txid', bytes: file(op(1), op(1)), text: 'has txid 1 where 2 was expected' },
  {
    what: 'a start after the requested txid',
    bytes: file(op(5)),
    text: 'begins with txid 5, after the requested txid 1',
  },
  {
    what: 'an op with a huge length',
    bytes: file(new Uint8Array(20).fill(0x7f)),
    text: 'an op of',
  },
  { what: 'an old layout version', bytes: encodeHeader(-40), text: 'it has layout -40' },
  {
    what: 'a header with layout flags',
    bytes: Uint8Array.of(255, 255, 255, 189, 0, 0, 0, 1),
    text: 'it has 1 layout flags',
  },
])('the edit log reader rejects $what with a descriptive error', ({ bytes, text }) => {
  const read = (): unknown => readAll(bytes, [1, 9], 1_000)
  expect(read).toThrow(EditLogError)
  expect(read).toThrow(text)
})

test('given random bytes, the edit log reader either returns no edits or throws an EditLogError', () => {
  fc.assert(
    fc.property(fc.uint8Array({ maxLength: 300 }), bytes => {
      try {
        readAll(bytes, [1, 9])
      } catch (error) {
        expect(error).toBeInstanceOf(EditLogError)
      }
    }),
  )
})
