import fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { decode, encode, Id, MultiRequest, MultiResponse, OpCode } from './index.ts'
import { errorName, ErrorResponse, long, Reader, record, Stat } from './index.ts'
import { vector, Writer } from './index.ts'
import type { AnyType, RecordType } from './index.ts'
import { allRecords, multiRequests, multiResponses, valuesOf } from '../test/arbitrary.ts'

test('the package exports at least 50 record types, so the tests of each record are not vacuous', () => {
  expect(allRecords.length).toBeGreaterThanOrEqual(50)
})

describe.each(allRecords.map(type => [type.name, type] as const))('%s', (_name, type) => {
  test('decoding an encoded value returns the same value and consumes every byte', () => {
    fc.assert(
      fc.property(valuesOf(type), value => {
        const bytes = encode(type, value)
        const reader = new Reader(bytes)
        expect(type.read(reader)).toEqual(value)
        expect(reader.remaining).toBe(0)
      }),
    )
  })

  test('a hand-written codec matches the generic codec for the same fields', () => {
    const row = record(type.name, (type as RecordType<Record<string, AnyType>>).fields)
    fc.assert(
      fc.property(valuesOf(type), value => {
        const bytes = encode(row, value as Record<string, unknown>)
        expect(encode(type, value).equals(bytes)).toBe(true)
        expect(decode(type, bytes)).toEqual(decode(row, bytes))
      }),
    )
  })
})

describe('multi', () => {
  test('multi requests and responses with every kind of operation are unchanged after encoding and decoding', () => {
    const check = (type: AnyType) => (ops: unknown) => {
      expect(decode(type, encode(type, ops))).toEqual(ops)
    }
    fc.assert(fc.property(multiRequests, check(MultiRequest)))
    fc.assert(fc.property(multiResponses, check(MultiResponse)))
  })

  test('a multi request without operations is encoded as only the header that marks the end of the list', () => {
    expect(encode(MultiRequest, []).toString('hex')).toBe('ffffffff01ffffffff')
  })

  test('a multi response has the error code of a failed operation in both the header and the body of its result', () => {
    const bytes = encode(MultiResponse, [{ type: OpCode.error, body: { err: -103 } }])
    expect(bytes.toString('hex')).toBe('ffffffff00ffffff99ffffff99ffffffff01ffffffff')
  })

  test('the multi codec rejects an operation type that is not allowed inside a multi request', () => {
    const bytes = Buffer.from('0000000b00ffffffff', 'hex')
    expect(() => decode(MultiRequest, bytes)).toThrow(
      'MultiRequest: operation type 11 is not allowed in a multi',
    )
  })
})

test('a vector whose element count exceeds the remaining bytes is rejected before memory is allocated', () => {
  const bytes = Buffer.from('7fffffff', 'hex')
  expect(() => decode(vector(ErrorResponse), bytes)).toThrow(
    'vector<ErrorResponse>: invalid element count',
  )
})

test('the error for truncated input gives the expected and remaining byte counts', () => {
  expect(() => decode(Stat, Buffer.alloc(3))).toThrow('long: 8 bytes expected, 3 left')
})

test('a long above 2^53 is rejected, because a number cannot represent it exactly', () => {
  expect(() => decode(long, Buffer.from('0020000000000001', 'hex'))).toThrow(
    'long: the value exceeds 2^53',
  )
})

test('a negative long keeps its sign when it is encoded and decoded', () => {
  for (const value of [-1, -(2 ** 32), -(2 ** 32) - 1, 2 ** 32 - 1, Number.MIN_SAFE_INTEGER]) {
    const writer = new Writer(1)
    writer.long(value)
    expect(writer.finish().readBigInt64BE()).toBe(BigInt(value))
  }
})

test('errorName formats an unknown error code as a number', () => {
  expect(errorName(-999)).toBe('error -999')
})

test("a null in the id field of an ACL's Id record is decoded as an empty string", () => {
  const auth = { scheme: 'auth', id: '' }
  const bytes = encode(Id, auth)
  bytes.writeInt32BE(-1, bytes.length - 4)
  expect(decode(Id, bytes)).toEqual(auth)
})
