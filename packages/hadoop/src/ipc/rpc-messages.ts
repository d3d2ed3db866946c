/**
 * Encodes and decodes the frames of Hadoop RPC in both directions. The client's and the server's
 * functions are in one file so that they are changed together.
 */
import type { DescField, MessageInitShape } from '@bufbuild/protobuf'
import { WireType } from '@bufbuild/protobuf/wire'
import { decodeMessage, encodeMessage } from '../protocol/message-codec.ts'
import {
  IpcConnectionContextSchema,
  RequestHeaderSchema,
  RpcRequestHeaderSchema,
  RpcResponseHeaderSchema,
  RpcSaslSchema,
  type IpcConnectionContext,
  type RequestHeader,
  type RpcCallerContext,
  type RpcRequestHeader,
  type RpcSasl,
} from '../protocol/gen/rpc_pb.ts'
import { quickCodec } from '../protocol/quick-codec.ts'
import { putVarint } from '../protocol/wire.ts'
import {
  allocateFrame,
  DelimitedReader,
  encodeFrame,
  LENGTH_BYTES,
  varintBytes,
} from './delimited.ts'
import { remoteException, type AnswerHeader } from './ipc-error.ts'
import {
  AUTH_NONE,
  CALL_CONNECTION_CONTEXT,
  CALL_PING,
  CALL_SASL,
  IPC_VERSION,
  MAGIC,
  PROTOCOL_VERSION,
  RETRY_INVALID,
  RPC_KIND_PROTOBUF,
  RPC_OP_FINAL,
  SASL_SUCCESS,
  SASL_WRAP,
  STATUS_SUCCESS,
} from './rpc-constants.ts'

export interface CallIdentity {
  readonly callId: number
  readonly clientId: Uint8Array
  readonly retryCount: number
}

interface RequestParts extends CallIdentity {
  readonly callerContext: string | undefined
}

/**
 * The header of an RPC call. An optional protobuf field can have a default value even if the client
 * did not send it. Use `Object.hasOwn` to test whether the client sent a field.
 */
export type CallHeader = Pick<
  RpcRequestHeader,
  'rpcKind' | 'rpcOp' | 'callId' | 'clientId' | 'retryCount'
> & { readonly callerContext?: Pick<RpcCallerContext, 'context'> | undefined }

const requestHeaders = quickCodec<CallHeader>(RpcRequestHeaderSchema)

function requestHeader(parts: RequestParts): Uint8Array {
  const { callId, clientId, retryCount, callerContext } = parts
  return requestHeaders.encode({
    rpcKind: RPC_KIND_PROTOBUF,
    rpcOp: RPC_OP_FINAL,
    callId,
    clientId,
    retryCount,
    ...(callerContext === undefined ? {} : { callerContext: { context: callerContext } }),
  })
}

/** Encodes the 7-byte header with which every connection starts. */
export function encodeConnectionHeader(auth = AUTH_NONE): Uint8Array {
  return new Uint8Array([...MAGIC, IPC_VERSION, 0, auth])
}

export type SaslMessage = MessageInitShape<typeof RpcSaslSchema>

/** Encodes a client's SASL frame, which carries either a login step or signed or encrypted data. */
export function encodeSaslMessage(message: SaslMessage, callerContext?: string): Uint8Array {
  const call = { callId: CALL_SASL, clientId: new Uint8Array(0), retryCount: RETRY_INVALID }
  return encodeFrame(
    requestHeader({ ...call, callerContext }),
    encodeMessage(RpcSaslSchema, message),
  )
}

/**
 * Decodes a server's SASL frame. Returns undefined if the frame is not a SASL response, and throws
 * `RemoteException` if it is an error response.
 */
export function decodeSaslAnswer(frame: Uint8Array): RpcSasl | undefined {
  const reader = new DelimitedReader(frame)
  const header = decodeResponseHeader(reader.next('response header'))
  if (header.status !== STATUS_SUCCESS) throw remoteException(header)
  if ((header.callId | 0) !== CALL_SASL) return undefined
  const message = decodeSasl(reader.next('SASL message'))
  if (!reader.atEnd) throw new RangeError('unexpected bytes follow the SASL message')
  return message
}

export function encodeConnectionContext(options: {
  readonly clientId: Uint8Array
  readonly user: string
  readonly protocol: string
  readonly callerContext: string | undefined
}): Uint8Array {
  const { clientId, user, protocol, callerContext } = options
  const context = { userInfo: { effectiveUser: user }, protocol }
  const call = { callId: CALL_CONNECTION_CONTEXT, clientId, retryCount: RETRY_INVALID }
  return encodeFrame(
    requestHeader({ ...call, callerContext }),
    encodeMessage(IpcConnectionContextSchema, context),
  )
}

export function encodeCall(
  parts: RequestParts & {
    readonly protocol: string
    readonly methodName: string
    readonly request: Uint8Array
  },
): Uint8Array {
  return encodeFrame(requestHeader(parts), methodHeader(parts), parts.request)
}

/**
 * A cache of the encoded header that names the protocol and method of a call. The cache needs no
 * size limit, because there are only a few dozen methods.
 */
const METHOD_HEADERS = new Map<string, Uint8Array>()

function methodHeader(of: { readonly protocol: string; readonly methodName: string }): Uint8Array {
  const key = `${of.protocol} ${of.methodName}`
  const known = METHOD_HEADERS.get(key)
  if (known !== undefined) return known
  const header = encodeMessage(RequestHeaderSchema, {
    methodName: of.methodName,
    declaringClassProtocolName: of.protocol,
    clientProtocolVersion: BigInt(PROTOCOL_VERSION),
  })
  METHOD_HEADERS.set(key, header)
  return header
}

/** Encodes a ping, which is a frame with only a header. The server does not answer it. */
export function encodePing(clientId: Uint8Array): Uint8Array {
  const parts = { callId: CALL_PING, clientId, retryCount: RETRY_INVALID, callerContext: undefined }
  return encodeFrame(requestHeader(parts))
}

function responseHeader(identity: CallIdentity, status: number, error: ErrorAnswer): Uint8Array {
  return encodeMessage(RpcResponseHeaderSchema, {
    callId: identity.callId >>> 0,
    status,
    serverIpcVersionNum: IPC_VERSION,
    exceptionClassName: error.className,
    errorMsg: error.message,
    errorDetail: error.detail,
    clientId: identity.clientId,
    retryCount: identity.retryCount,
  })
}

export interface ErrorAnswer {
  readonly className: string
  readonly message: string
  readonly detail: number
}

const FIELD = RpcResponseHeaderSchema.field
const tagOf = (field: DescField, type: WireType): number => (field.number << 3) | type
/** The protobuf tags of the response header's fields. Each tag fits into one byte. */
const CALL_ID = tagOf(FIELD.callId, WireType.Varint)
const STATUS = tagOf(FIELD.status, WireType.Varint)
const VERSION = tagOf(FIELD.serverIpcVersionNum, WireType.Varint)
const CLIENT_ID = tagOf(FIELD.clientId, WireType.LengthDelimited)
const RETRY_COUNT = tagOf(FIELD.retryCount, WireType.Varint)

/**
 * Encodes a successful response. This is the hot path, so the header is written directly into the
 * frame, which is ten times faster than using the protobuf library. If `response` is only the
 * beginning, the caller must send the remaining `laterBytes` after the result.
 */
export function encodeSuccess(
  identity: CallIdentity,
  response: Uint8Array,
  laterBytes = 0,
): Uint8Array {
  const responseBytes = response.length + laterBytes
  const { clientId } = identity
  const callId = identity.callId >>> 0
  // The retry count has the protobuf type `sint32`, which is written in ZigZag encoding.
  const retryCount = ((identity.retryCount << 1) ^ (identity.retryCount >> 31)) >>> 0
  const numbersBytes = varintBytes(callId) + varintBytes(clientId.length) + varintBytes(retryCount)
  const headerBytes = 7 + numbersBytes + clientId.length
  const frame = allocateFrame(
    varintBytes(headerBytes) + headerBytes + varintBytes(responseBytes) + response.length,
    laterBytes,
  )
  let at = putVarint(frame, LENGTH_BYTES, headerBytes)
  frame[at++] = CALL_ID
  at = putVarint(frame, at, callId)
  frame[at++] = STATUS
  frame[at++] = STATUS_SUCCESS
  frame[at++] = VERSION
  frame[at++] = IPC_VERSION
  frame[at++] = CLIENT_ID
  at = putVarint(frame, at, clientId.length)
  frame.set(clientId, at)
  at += clientId.length
  frame[at++] = RETRY_COUNT
  at = putVarint(frame, putVarint(frame, at, retryCount), responseBytes)
  frame.set(response, at)
  return frame
}

/** Encodes an error response, which has only a header. `status` is ERROR or FATAL. */
export function encodeError(
  identity: CallIdentity,
  status: number,
  error: ErrorAnswer,
): Uint8Array {
  return encodeFrame(responseHeader(identity, status, error))
}

/**
 * Encodes the SASL SUCCESS with which a server without Kerberos tells the client to continue with
 * simple authentication.
 */
export function encodeSaslSuccess(): Uint8Array {
  return encodeSaslAnswer({ state: SASL_SUCCESS })
}

export function encodeSaslAnswer(message: SaslMessage): Uint8Array {
  const identity = { callId: CALL_SASL, clientId: new Uint8Array(0), retryCount: RETRY_INVALID }
  return encodeSuccess(identity, encodeMessage(RpcSaslSchema, message))
}

/** Encodes a signed or encrypted response, with the same short header that Java uses. */
export function encodeWrappedAnswer(token: Uint8Array): Uint8Array {
  const header = { callId: CALL_SASL >>> 0, status: STATUS_SUCCESS }
  return encodeFrame(
    encodeMessage(RpcResponseHeaderSchema, header),
    encodeMessage(RpcSaslSchema, { state: SASL_WRAP, token }),
  )
}

/** Decodes a client's SASL frame. Returns undefined if the frame is another kind of request. */
export function decodeSaslRequest(frame: Uint8Array): RpcSasl | undefined {
  const reader = new DelimitedReader(frame)
  const header = decodeRequestHeader(reader.next('RPC header'))
  return header.callId === CALL_SASL ? decodeSasl(reader.next('SASL message')) : undefined
}

export function decodeRequestHeader(bytes: Uint8Array): CallHeader {
  const found = requestHeaders.decode(bytes)
  // Baton's fast protobuf decoder does not fill in default values. If the client omitted
  // `retryCount`, or if the fast decoder failed, decode the header with the protobuf library
  // instead.
  return found?.retryCount === undefined ? decodeMessage(RpcRequestHeaderSchema, bytes) : found
}

export function decodeMethodHeader(bytes: Uint8Array): RequestHeader {
  return decodeMessage(RequestHeaderSchema, bytes)
}

export function decodeConnectionContext(bytes: Uint8Array): IpcConnectionContext {
  return decodeMessage(IpcConnectionContextSchema, bytes)
}

export function decodeSasl(bytes: Uint8Array): RpcSasl {
  return decodeMessage(RpcSaslSchema, bytes)
}

const answerHeaders = quickCodec<AnswerHeader>(RpcResponseHeaderSchema)

export function decodeResponseHeader(bytes: Uint8Array): AnswerHeader {
  const found = answerHeaders.decode(bytes)
  // Baton's fast protobuf decoder does not fill in default values, so its result is used only for a
  // successful response that has a client ID. The protobuf library decodes all other headers.
  const isPlain = found?.status === STATUS_SUCCESS && found.clientId !== undefined
  return isPlain ? found : decodeMessage(RpcResponseHeaderSchema, bytes)
}
