/**
 * Protobuf (proto2) through the generated schemas, with habits of the Java side added: a message
 * without a required field is refused in Java's words, and so is one whose parts do not fit into each
 * other. Unknown fields are dropped, so that what we write holds only what our own `.proto` files name.
 */
import { messageOf } from '@baton/runtime'
import { create, fromBinary, isFieldSet, ScalarType, toBinary } from '@bufbuild/protobuf'
import type { DescField, DescMessage, MessageInitShape, MessageShape } from '@bufbuild/protobuf'
import {
  BinaryReader,
  configureTextEncoding,
  getTextEncoding,
  WireType,
} from '@bufbuild/protobuf/wire'
import { FeatureSet_FieldPresence } from '@bufbuild/protobuf/wkt'

/** Bytes of a peer or of a znode that are not the message they should be. */
export class ProtocolError extends Error {
  override readonly name: string = 'ProtocolError'
}

const DECODER = new TextDecoder('utf-8', { ignoreBOM: true })
/** U+FEFF at the begin of a text belongs to it, as for Java; the library's own takes it away. */
configureTextEncoding({ ...getTextEncoding(), decodeUtf8: bytes => DECODER.decode(bytes) })

const READ_OPTIONS = { readUnknownFields: false }
const WRITE_OPTIONS = { writeUnknownFields: false }

export function encodeMessage<Desc extends DescMessage>(
  schema: Desc,
  init: MessageInitShape<Desc>,
): Uint8Array {
  return toBinary(schema, create(schema, init), WRITE_OPTIONS)
}

/** Throws `ProtocolError` on broken bytes and on a missing required field. */
export function decodeMessage<Desc extends DescMessage>(
  schema: Desc,
  bytes: Uint8Array,
): MessageShape<Desc> {
  let message: MessageShape<Desc>
  try {
    message = fromBinary(schema, bytes, READ_OPTIONS)
    checkParts(schema, new BinaryReader(bytes), bytes.length)
  } catch (cause) {
    const reason = messageOf(cause)
    throw new ProtocolError(`not a valid ${schema.name} message: ${reason}`, { cause })
  }
  const missing = missingFields(schema, message)
  if (missing.length > 0) {
    throw new ProtocolError(`Message missing required fields: ${missing.join(', ')}`)
  }
  return message
}

/**
 * The library reads a field as its schema has it, whatever the tag in front of it says, and reads on
 * where a message ends within a field. So bytes that are none would come out as numbers.
 */
function checkParts({ name, fields }: DescMessage, reader: BinaryReader, end: number): void {
  while (reader.pos < end) {
    const [number, wireType] = reader.tag()
    const field = fields.find(one => one.number === number)
    if (field !== undefined && wireType !== wireTypeOf(field)) {
      throw new RangeError(`${field.localName} is of wire type ${wireType}`)
    }
    if (field?.message === undefined) reader.skip(wireType, number)
    else {
      const length = reader.uint32()
      checkParts(field.message, reader, reader.pos + length)
    }
  }
  if (reader.pos > end) throw new RangeError(`${name} ends in the middle of a field`)
}

/** Of the kinds that our messages have. */
function wireTypeOf({ message, scalar }: DescField): WireType {
  const isText = scalar === ScalarType.STRING || scalar === ScalarType.BYTES
  return isText || message !== undefined ? WireType.LengthDelimited : WireType.Varint
}

/** Paths of unset required fields, nested ones with a dot, in Java's names. */
function missingFields(schema: DescMessage, message: MessageShape<DescMessage>): readonly string[] {
  return schema.fields.flatMap(field => {
    const name = field.localName
    if (!isFieldSet(message, field)) {
      return field.presence === FeatureSet_FieldPresence.LEGACY_REQUIRED ? [name] : []
    }
    const { message: inner } = field
    if (inner === undefined) return []
    const value = (message as unknown as Record<string, unknown>)[name]
    const within = (one: unknown, path: string): readonly string[] =>
      missingFields(inner, one as MessageShape<DescMessage>).map(missing => `${path}.${missing}`)
    if (field.fieldKind !== 'list') return within(value, name)
    return (value as readonly unknown[]).flatMap((one, at) => within(one, `${name}[${at}]`))
  })
}
