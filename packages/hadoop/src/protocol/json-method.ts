/**
 * Defines RPC methods that only Baton's programs use among themselves. The request and the response
 * are each a JSON text in one protobuf field (`google.protobuf.StringValue`). A newer release can
 * add JSON fields, and an older release simply ignores them.
 */
import { StringValueSchema } from '@bufbuild/protobuf/wkt'
import { ProtocolError } from './message-codec.ts'
import { defineMethod, messageShape, type Method, type Shape } from './method.ts'

/**
 * Defines an RPC method whose request and response are JSON objects. The decoder checks only that a
 * message is an object, so the receiver must validate the fields that it relies on.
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

/**
 * The name of the RPC protocol with which Baton extends the failover controller. The controller
 * serves it on the same port and with the same ACL as Hadoop's ZKFCProtocol.
 */
export const CONTROL_PROTOCOL = 'org.baton.zkfc.ControlProtocol'
