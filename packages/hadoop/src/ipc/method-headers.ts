import { sameBytes } from '@baton/runtime'
import type { RequestHeader } from '../protocol/gen/rpc_pb.ts'
import { decodeMethodHeader } from './rpc-messages.ts'

/** Longer than any that names a method there is; others are not kept. */
const KEPT_BYTES_MAX = 512

/**
 * The method headers of one connection. Its calls name the same method mostly, so bytes that equal
 * those before are not decoded again.
 */
export class MethodHeaders {
  #bytes = new Uint8Array(0)
  #header: RequestHeader | undefined

  /** Throws `ProtocolError`. */
  decode(bytes: Uint8Array): RequestHeader {
    if (this.#header !== undefined && sameBytes(bytes, this.#bytes)) return this.#header
    const header = decodeMethodHeader(bytes)
    if (bytes.length > KEPT_BYTES_MAX) return header
    // A copy: the frame around it may be large.
    this.#bytes = bytes.slice()
    this.#header = header
    return header
  }
}
