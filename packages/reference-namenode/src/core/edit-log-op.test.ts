import CRC32 from 'crc-32'
import fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import {
  DamagedEditsError,
  decodeEditLogOps,
  encodeEditLogOp,
  type EditLogOp,
} from './edit-log-op.ts'

/** An `OP_MKDIR` that Hadoop 3.4.3 wrote, copied from the disk of a JournalNode. */
const JAVA_MKDIR = [
  '030000003f0000000000000002000000000000400200022f61000001a203f47a08000001a203f47a080468646673',
  '0a737570657267726f757001ed0000000000e8384fe2',
].join('')

const text = fc
  .tuple(fc.constantFrom('', '\ufeff'), fc.string({ unit: 'grapheme', maxLength: 200 }))
  .map(([begin, rest]) => begin + rest)
const inode = {
  inodeId: fc.integer({ min: 16_386, max: 2 ** 40 }),
  path: text,
  timeMs: fc.integer({ min: 0, max: 2 ** 42 }),
}
const op: fc.Arbitrary<EditLogOp> = fc.oneof(
  fc.record({ kind: fc.constantFrom('startLogSegment' as const, 'endLogSegment' as const) }),
  fc.record({
    kind: fc.constantFrom('mkdir' as const, 'add' as const, 'close' as const),
    ...inode,
  }),
  fc.record({
    kind: fc.constant('addEntry' as const),
    path: text,
    count: fc.integer({ min: 1, max: 2_000_000 }),
    entry: text,
  }),
)

function decoded(bytes: Uint8Array) {
  return [...decodeEditLogOps(bytes)]
}

describe('ops of the edit log', () => {
  test('OP_MKDIR is encoded into the same bytes as in Hadoop, and those bytes decode to the same op', () => {
    const timeMs = 0x1a2_03f4_7a08
    const made = { kind: 'mkdir', inodeId: 16_386, path: '/a', timeMs } as const
    const bytes = encodeEditLogOp(made, 2)
    expect(Buffer.from(bytes).toString('hex')).toBe(JAVA_MKDIR)
    expect(decoded(Buffer.from(JAVA_MKDIR, 'hex'))).toEqual([{ txid: 2, op: made }])
  })

  test('any edit log op is unchanged after it is encoded and decoded', () => {
    const check = (ops: readonly EditLogOp[]): void => {
      const bytes = Buffer.concat(ops.map((one, at) => encodeEditLogOp(one, at + 7)))
      expect(decoded(bytes)).toEqual(ops.map((one, at) => ({ txid: at + 7, op: one })))
    }
    fc.assert(fc.property(fc.array(op, { maxLength: 8 }), check))
  })

  test('decoding an op that only a real NameNode writes fails with an error that names the op', () => {
    const bytes = Uint8Array.from(Buffer.from('090000000c0000000000000005', 'hex'))
    expect(() => decoded(bytes)).toThrow(DamagedEditsError)
    const renamed = encodeEditLogOp({ kind: 'startLogSegment' }, 9)
    const forged = withOpcode(renamed, 1)
    expect(() => decoded(forged)).toThrow(/txid 9, OP_RENAME_OLD, is never written by a reference/)
  })

  test('an op with a truncated or malformed body is rejected', () => {
    const bytes = withOpcode(encodeEditLogOp({ kind: 'endLogSegment' }, 9), 3)
    expect(() => decoded(bytes)).toThrow(/OP_MKDIR, cannot be read: the op is 8 bytes too short/)
    const whole = encodeEditLogOp({ kind: 'addEntry', path: '/f', count: 1, entry: 'e' }, 9)
    expect(() => decoded(whole.subarray(0, -1))).toThrow(/is truncated/)
  })
})

/** Returns a copy of an op with a different opcode and a corrected checksum. */
function withOpcode(bytes: Uint8Array, opcode: number): Uint8Array {
  const forged = Uint8Array.from(bytes)
  forged[0] = opcode
  const end = forged.length - 4
  new DataView(forged.buffer).setInt32(end, CRC32.buf(forged.subarray(0, end), 0))
  return forged
}
