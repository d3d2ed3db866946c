/**
 * Represents protobuf messages as plain objects with Java's field names. Integer fields become
 * signed numbers, like Java's `long` and `int`, even if the wire type is unsigned. Values such as
 * -12345 and -67 therefore keep their sign. A field that is not set is absent from the object.
 */
import { isFieldSet, ScalarType } from '@bufbuild/protobuf'
import type { DescField, DescMessage, MessageShape } from '@bufbuild/protobuf'
import { decodeMessage, ProtocolError } from './message-codec.ts'
import type { Shape } from './method.ts'
import { quickCodec } from './quick-codec.ts'
import type { Fields } from './quick-codec.ts'

/**
 * Creates the codec for a protobuf schema. The type `Value` must have the same field names as the
 * schema. The compiler cannot check this, so tests do.
 */
export function javaShape<Value extends object>(schema: DescMessage): Shape<Value> {
  const { encode, decode } = quickCodec<Value>(schema)
  return {
    encode,
    decode: bytes => decode(bytes) ?? (fromMessage(schema, decodeMessage(schema, bytes)) as Value),
  }
}

function fromMessage(schema: DescMessage, message: MessageShape<DescMessage>): Fields {
  const value: Record<string, unknown> = {}
  for (const field of schema.fields) {
    if (!isFieldSet(message, field) && field.fieldKind !== 'list') continue
    const given = (message as unknown as Fields)[field.localName]
    value[field.localName] = fromWire(field, given)
  }
  return value
}

function fromWire(field: DescField, given: unknown): unknown {
  if (field.fieldKind === 'message') {
    return fromMessage(field.message, given as MessageShape<DescMessage>)
  }
  if (field.fieldKind === 'list' && field.listKind === 'message') {
    const all = given as readonly MessageShape<DescMessage>[]
    return all.map(one => fromMessage(field.message, one))
  }
  if (field.scalar === ScalarType.UINT32) return (given as number) | 0
  return typeof given === 'bigint' ? toJavaLong(field.localName, given) : given
}

/** Interprets a 64-bit value as Java's signed `long`. Throws if it is not a safe integer. */
function toJavaLong(name: string, wire: bigint): number {
  const value = Number(BigInt.asIntN(64, wire))
  if (Number.isSafeInteger(value)) return value
  throw new ProtocolError(`${name} is ${wire}, but only numbers up to 2^53 are supported`)
}
