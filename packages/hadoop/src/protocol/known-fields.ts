/**
 * Prepares an encoded message for the protobuf library. The library does not check wire types, and
 * it can read past the end of a nested message, so it would return wrong values for a corrupt
 * message. It also allocates memory for each field that it skips, which takes seconds for millions.
 */
import { ScalarType } from '@bufbuild/protobuf'
import type { DescField, DescMessage } from '@bufbuild/protobuf'
import { BinaryReader, WireType } from '@bufbuild/protobuf/wire'
import { joinBytes } from '@baton/runtime'
import { WireWriter } from './wire.ts'

/**
 * A message may have this many values of known fields that are not lists. No schema has that many
 * fields, and no encoder writes a field twice.
 */
const SINGLE_VALUES_MAX = 64
/** Java has the same limit. */
const GROUP_DEPTH_MAX = 100

/** Checks the wire type and length of every field, and returns the message without unknown fields. */
export function knownFields(schema: DescMessage, bytes: Uint8Array): Uint8Array {
  return withoutUnknown(schema, bytes, new BinaryReader(bytes), bytes.length) ?? bytes
}

/** Reads the message that ends at `end`. Returns undefined if it has no unknown field. */
function withoutUnknown(
  { name, fields }: DescMessage,
  bytes: Uint8Array,
  reader: BinaryReader,
  end: number,
): Uint8Array | undefined {
  const byNumber = indexFields(fields)
  const kept: Uint8Array[] = []
  const start = reader.pos
  let keptFrom = start
  let singleCount = 0
  while (reader.pos < end) {
    const fieldAt = reader.pos
    const tag = readTag(reader)
    const field = byNumber[tag >>> 3]
    if (field === undefined) {
      skipValue(reader, tag, 0)
      if (fieldAt > keptFrom) kept.push(bytes.subarray(keptFrom, fieldAt))
      keptFrom = reader.pos
      continue
    }
    const wireType: WireType = tag & 7
    if (wireType !== wireTypeOf(field)) {
      throw new RangeError(`${field.localName} has the unexpected wire type ${wireType}`)
    }
    if (field.fieldKind !== 'list' && ++singleCount > SINGLE_VALUES_MAX) {
      throw new RangeError(`${name} repeats its fields too often`)
    }
    if (field.message === undefined) {
      skipValue(reader, tag, 0)
      continue
    }
    const lengthAt = reader.pos
    const length = reader.uint32()
    const inner = withoutUnknown(field.message, bytes, reader, reader.pos + length)
    if (inner === undefined) continue
    kept.push(bytes.subarray(keptFrom, lengthAt), withLength(inner))
    keptFrom = reader.pos
  }
  if (reader.pos > end) throw new RangeError(`${name} ends in the middle of a field`)
  return keptFrom === start ? undefined : joinBytes([...kept, bytes.subarray(keptFrom, end)])
}

const INDEXES = new WeakMap<readonly DescField[], readonly (DescField | undefined)[]>()

/** Returns the fields by their number. */
function indexFields(fields: readonly DescField[]): readonly (DescField | undefined)[] {
  const known = INDEXES.get(fields)
  if (known !== undefined) return known
  const index: DescField[] = []
  for (const field of fields) index[field.number] = field
  INDEXES.set(fields, index)
  return index
}

/** Returns the wire type of a field. It covers only the field types that our messages use. */
function wireTypeOf({ message, scalar }: DescField): WireType {
  const isText = scalar === ScalarType.STRING || scalar === ScalarType.BYTES
  return isText || message !== undefined ? WireType.LengthDelimited : WireType.Varint
}

function withLength(message: Uint8Array): Uint8Array {
  const writer = new WireWriter()
  writer.bytes(message)
  return writer.finish()
}

/** Like `reader.tag`, but returns the field's number and its wire type (the last 3 bits) in one. */
function readTag(reader: BinaryReader): number {
  const tag = reader.uint32()
  if (tag >>> 3 > 0 && (tag & 7) <= WireType.Bit32) return tag
  throw new RangeError(`illegal tag: field no ${tag >>> 3} wire type ${tag & 7}`)
}

/** Like `reader.skip`, but allocates nothing. The reader may end up behind the end of its bytes. */
function skipValue(reader: BinaryReader, tag: number, depth: number): void {
  const wireType: WireType = tag & 7
  if (wireType === WireType.Varint) reader.uint32()
  else if (wireType === WireType.Bit32) reader.pos += 4
  else if (wireType === WireType.Bit64) reader.pos += 8
  else if (wireType === WireType.LengthDelimited) {
    const length = reader.uint32()
    reader.pos += length
  } else if (wireType === WireType.StartGroup) skipGroup(reader, tag >>> 3, depth + 1)
  else throw new RangeError(`the group ${tag >>> 3} ends, but has not begun`)
}

function skipGroup(reader: BinaryReader, groupNumber: number, depth: number): void {
  if (depth > GROUP_DEPTH_MAX) throw new RangeError('groups are nested too deeply')
  for (;;) {
    const tag = readTag(reader)
    if (tag >>> 3 === groupNumber && (tag & 7) === WireType.EndGroup) return
    skipValue(reader, tag, depth)
  }
}
