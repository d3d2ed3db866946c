/**
 * Interprets the first seven bytes of a connection like Java's `Server`:
 *
 * - "hrpc", version 9, service class, authentication protocol: 0x00 selects simple authentication,
 *   and 0xdf (-33) selects SASL.
 * - "GET ": an HTTP client has connected to the wrong port, and gets a fixed response.
 * - Anything else gets a version mismatch error, in the response format of the client's version.
 *
 * The fifth byte is read as the version even if the first four bytes are not "hrpc".
 */
import { sameBytes } from '@baton/runtime'
import {
  AUTH_NONE,
  AUTH_SASL,
  CLASS_IPC,
  CLASS_VERSION_MISMATCH,
  FATAL_UNAUTHORIZED,
  FATAL_VERSION_MISMATCH,
  HTTP_ANSWER,
  IPC_VERSION,
  MAGIC,
} from './rpc-constants.ts'
import type { ErrorAnswer } from './rpc-messages.ts'

export type HeaderVerdict =
  | { readonly kind: 'simple' }
  | { readonly kind: 'sasl' }
  /** The server must send the bytes in `answer`, if there are any, and close the connection. */
  | { readonly kind: 'raw'; readonly answer: Uint8Array; readonly reason: string }
  /** The server must send a FATAL response and close the connection. */
  | { readonly kind: 'fatal'; readonly error: ErrorAnswer }

const HTTP_GET = new Uint8Array([0x47, 0x45, 0x54, 0x20])
/** The first IPC version in which a FATAL response is encoded as a protobuf response header. */
const PROTOBUF_ANSWERS_SINCE = 9
const FRAMED_ANSWERS_SINCE = 3
/**
 * The oldest IPC version, that of Hadoop 0.18, for which the server can encode a version mismatch
 * error. An older client is disconnected without a response.
 */
const OLDEST_ANSWERED = 2

const text = new TextEncoder()

/** Decides how to continue after a connection header. `bytes` must be exactly its seven bytes. */
export function judgeConnectionHeader(bytes: Uint8Array): HeaderVerdict {
  const magic = bytes.subarray(0, MAGIC.length)
  if (sameBytes(magic, HTTP_GET)) {
    const reason = 'an HTTP request on the RPC port'
    return { kind: 'raw', answer: text.encode(HTTP_ANSWER), reason }
  }
  const version = ((bytes[4] ?? 0) << 24) >> 24 // a Java byte is signed
  if (!sameBytes(magic, MAGIC) || version !== IPC_VERSION) return badVersion(version)
  const auth = bytes[6] ?? 0
  if (auth === AUTH_NONE) return { kind: 'simple' }
  if (auth === AUTH_SASL) return { kind: 'sasl' }
  const signed = (auth << 24) >> 24
  const message = `Unknown auth protocol:${signed}`
  return { kind: 'fatal', error: { className: CLASS_IPC, message, detail: FATAL_UNAUTHORIZED } }
}

function badVersion(version: number): HeaderVerdict {
  const ours = `Server IPC version ${IPC_VERSION}`
  const message = `${ours} cannot communicate with client version ${version}`
  if (version >= PROTOBUF_ANSWERS_SINCE) {
    const className = CLASS_VERSION_MISMATCH
    return { kind: 'fatal', error: { className, message, detail: FATAL_VERSION_MISMATCH } }
  }
  return { kind: 'raw', answer: encodeOldVersionRefusal(version, message), reason: message }
}

/**
 * Encodes a version mismatch for a client older than version 9: call ID, status, exception class
 * and message. In versions 3 to 8, the call ID and status are both -1. In version 2, the call ID is
 * 0 and the status is a single byte.
 */
function encodeOldVersionRefusal(version: number, message: string): Uint8Array {
  if (version < OLDEST_ANSWERED) return new Uint8Array(0)
  const framed = version >= FRAMED_ANSWERS_SINCE
  const head = framed
    ? [0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff]
    : [0x00, 0x00, 0x00, 0x00, 0x01]
  const parts = [CLASS_VERSION_MISMATCH, message].map(part => text.encode(part))
  const answer: number[] = [...head]
  for (const part of parts) {
    answer.push(part.length >>> 24, (part.length >>> 16) & 0xff, (part.length >>> 8) & 0xff)
    answer.push(part.length & 0xff)
    for (const byte of part) answer.push(byte)
  }
  return new Uint8Array(answer)
}
