/** An RPC frame consists of protobuf messages, each preceded by its length as a varint. */
import { ProtocolError } from '../protocol/message-codec.ts'
import { putVarint, WireReader } from '../protocol/wire.ts'

export const LENGTH_BYTES = 4

/** Encodes a frame: a 4-byte length, followed by each message with its varint length prefix. */
export function encodeFrame(...messages: readonly Uint8Array[]): Uint8Array {
  let bodyBytes = 0
  for (const { length } of messages) bodyBytes += varintBytes(length) + length
  const frame = allocateFrame(bodyBytes)
  let at = LENGTH_BYTES
  for (const message of messages) {
    at = putVarint(frame, at, message.length)
    frame.set(message, at)
    at += message.length
  }
  return frame
}

/**
 * Allocates a frame for a body of `bodyBytes`, and fills in its 4-byte length. The caller must write
 * every byte of the body. The frame comes from Node's pool, because a socket would first have to move
 * a small `Uint8Array` out of the heap. Its length also counts `laterBytes`, which are sent separately.
 */
export function allocateFrame(bodyBytes: number, laterBytes = 0): Uint8Array {
  const frame = Buffer.allocUnsafe(LENGTH_BYTES + bodyBytes)
  const length = bodyBytes + laterBytes
  for (let at = 0; at < LENGTH_BYTES; at += 1) frame[at] = length >>> (24 - 8 * at)
  return frame
}

export function varintBytes(value: number): number {
  let count = 1
  for (let left = value >>> 7; left > 0; left >>>= 7) count += 1
  return count
}

/** Reads the messages of one frame in order. */
export class DelimitedReader {
  readonly #reader: WireReader

  constructor(frame: Uint8Array) {
    this.#reader = new WireReader(frame)
  }

  get atEnd(): boolean {
    return this.#reader.atEnd
  }

  /** Returns the next message. Throws `ProtocolError` if it is missing or truncated. */
  next(what: string): Uint8Array {
    try {
      return this.#reader.bytes()
    } catch (cause) {
      throw new ProtocolError(`the ${what} is missing or truncated`, { cause })
    }
  }
}
