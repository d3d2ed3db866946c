import type { DescMessage, MessageInitShape, MessageShape } from '@bufbuild/protobuf'
import { decodeMessage, encodeMessage } from './message-codec.ts'

/** One RPC method: its protocol, its name, and the codecs for its request and response. */
export interface Method<Request, Response> {
  readonly protocol: string
  readonly name: string
  /** The protocol of the connection that carries the call, if that is not `protocol`. */
  readonly connectionProtocol?: string
  encodeRequest(request: Request): Uint8Array
  /** Decodes the method's request. Throws `ProtocolError` if the request is malformed. */
  decodeRequest(bytes: Uint8Array): Request
  encodeResponse(response: Response): Uint8Array
  /** Decodes the method's response. Throws `ProtocolError` if the response is malformed. */
  decodeResponse(bytes: Uint8Array): Response
}

/** A codec that converts between a value and its encoded protobuf message. */
export interface Shape<Value> {
  readonly encode: (value: Value) => Uint8Array
  /** Decodes a protobuf message. Throws `ProtocolError` if the message is malformed. */
  readonly decode: (bytes: Uint8Array) => Value
}

/** Creates a codec that converts values through the protobuf library's message objects. */
export function messageShape<Value, Desc extends DescMessage>(
  schema: Desc,
  toMessage: (value: Value) => MessageInitShape<Desc>,
  fromMessage: (message: MessageShape<Desc>) => Value,
): Shape<Value> {
  return {
    encode: value => encodeMessage(schema, toMessage(value)),
    decode: bytes => fromMessage(decodeMessage(schema, bytes)),
  }
}

/** A message without fields, represented as `{}`. */
export type Empty = Readonly<Record<never, never>>

const NO_BYTES = new Uint8Array(0)

export function emptyShape(schema: DescMessage): Shape<Empty> {
  return {
    encode: () => NO_BYTES,
    decode: bytes => {
      if (bytes.length > 0) decodeMessage(schema, bytes)
      return {}
    },
  }
}

export function defineMethod<Request, Response>(
  protocol: string,
  name: string,
  request: Shape<Request>,
  response: Shape<Response>,
): Method<Request, Response> {
  return {
    protocol,
    name,
    encodeRequest: request.encode,
    decodeRequest: request.decode,
    encodeResponse: response.encode,
    decodeResponse: response.decode,
  }
}
