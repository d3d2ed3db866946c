/**
 * Encodes and decodes protobuf (proto2) messages with the generated schemas, and adds the checks
 * that Java makes. A missing required field is rejected with Java's error text, and inconsistent
 * lengths are rejected too. Unknown fields are dropped, so Baton writes only the fields that its
 * own `.proto` files declare.
 */
import { messageOf } from '@baton/runtime'
import { create, fromBinary, isFieldSet, toBinary } from '@bufbuild/protobuf'
import type { DescMessage, MessageInitShape, MessageShape } from '@bufbuild/protobuf'
import { configureTextEncoding, getTextEncoding } from '@bufbuild/protobuf/wire'
import { FeatureSet_FieldPresence } from '@bufbuild/protobuf/wkt'
import { knownFields } from './known-fields.ts'

/**
 * This error is thrown if data from a peer or a znode is not a valid message of the expected type.
 */
export class ProtocolError extends Error {
  override readonly name: string = 'ProtocolError'
}

const DECODER = new TextDecoder('utf-8', { ignoreBOM: true })
/**
 * Makes the protobuf library keep a byte-order mark (U+FEFF) at the start of a string, as Java
 * does. The library's default decoder removes that character.
 */
configureTextEncoding({ ...getTextEncoding(), decodeUtf8: bytes => DECODER.decode(bytes) })

const WRITE_OPTIONS = { writeUnknownFields: false }

export function encodeMessage<Desc extends DescMessage>(
  schema: Desc,
  init: MessageInitShape<Desc>,
): Uint8Array {
  return toBinary(schema, create(schema, init), WRITE_OPTIONS)
}

/** Decodes a message. Throws `ProtocolError` if it is malformed or lacks a required field. */
export function decodeMessage<Desc extends DescMessage>(
  schema: Desc,
  bytes: Uint8Array,
): MessageShape<Desc> {
  let message: MessageShape<Desc>
  try {
    message = fromBinary(schema, knownFields(schema, bytes))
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
 * Returns the names of the required fields that `message` lacks, spelled as in Java's error text. A
 * field of a nested message is named by its path, such as `reqInfo.reqSource`.
 */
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
