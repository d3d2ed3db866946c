import { sameBytes } from '@baton/runtime'
import type { RequestHeader } from '../protocol/gen/rpc_pb.ts'
import { decodeMethodHeader } from './rpc-messages.ts'

/**
 * A method header (the part of a request that names the protocol and the method) is cached only up
 * to this size. The headers of all existing RPC methods are smaller.
 */
const KEPT_BYTES_MAX = 512

/**
 * Decodes the method headers of one connection and caches the last header, because consecutive
 * calls usually name the same method.
 */
export class MethodHeaders {
  #bytes = new Uint8Array(0)
  #header: RequestHeader | undefined

  /** Decodes a method header. Throws `ProtocolError` if it is malformed. */
  decode(bytes: Uint8Array): RequestHeader {
    if (this.#header !== undefined && sameBytes(bytes, this.#bytes)) return this.#header
    const header = decodeMethodHeader(bytes)
    if (bytes.length > KEPT_BYTES_MAX) return header
    // Copy the bytes, because a view would keep the whole frame in memory.
    this.#bytes = bytes.slice()
    this.#header = header
    return header
  }
}
