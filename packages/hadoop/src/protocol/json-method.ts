/**
 * RPC methods between Baton's own programs. The request and the response are each a JSON text in
 * one protobuf field (`google.protobuf.StringValue`), so that an older release can ignore fields
 * that a newer release adds.
 */
import { StringValueSchema } from '@bufbuild/protobuf/wkt'
import { ProtocolError } from './message-codec.ts'
import { defineMethod, messageShape, type Method, type Shape } from './method.ts'

/**
 * Defines a JSON method. Decoding only checks that the value is an object, so the receiver must
 * validate the fields that it relies on.
 */
export function defineJsonMethod<Request extends object, Response extends object>(
  protocol: string,
  name: string,
): Method<Request, Response> {
  return defineMethod(protocol, name, jsonShape<Request>(), jsonShape<Response>())
}

function jsonShape<Value extends object>(): Shape<Value> {
  return messageShape(
    StringValueSchema,
    value => ({ value: JSON.stringify(value) }),
    ({ value }) => parseObject(value) as Value,
  )
}

function parseObject(text: string): object {
  let parsed: unknown
  try {
    parsed = JSON.parse(text)
  } catch (cause) {
    throw new ProtocolError('not valid JSON', { cause })
  }
  if (typeof parsed === 'object' && parsed !== null && !Array.isArray(parsed)) return parsed
  throw new ProtocolError('expected a JSON object')
}

/** Baton's own controller protocol. It uses the same port and the same ACL as ZKFCProtocol. */
export const CONTROL_PROTOCOL = 'org.baton.zkfc.ControlProtocol'
