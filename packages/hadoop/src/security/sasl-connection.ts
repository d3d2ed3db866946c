/**
 * Wraps an RPC connection whose SASL login negotiated signing (`integrity`) or encryption
 * (`privacy`). The caller passes whole RPC frames, including their length prefixes, to `send`. The
 * data of each `send` call becomes one signed or encrypted SASL token. Received tokens are verified
 * or decrypted.
 */
import { messageOf } from '@baton/runtime'
import type { Address, CloseCause, Connection } from '@baton/runtime'
import type { RpcSasl } from '../protocol/gen/rpc_pb.ts'
import {
  decodeSaslAnswer,
  decodeSaslRequest,
  encodeSaslMessage,
  encodeWrappedAnswer,
} from '../ipc/rpc-messages.ts'
import { FrameCutter, FrameLengthError } from '../ipc/frame-cutter.ts'
import { REQUEST_LIMIT_KEY, RESPONSE_LIMIT_KEY, SASL_WRAP } from '../ipc/rpc-constants.ts'
import type { SecurityContext } from '@baton/security'

/** Describes how the client or the server frames the tokens that it sends and receives. */
interface Side {
  readonly encode: (token: Uint8Array) => Uint8Array
  readonly decode: (frame: Uint8Array) => RpcSasl | undefined
  /** The name of the peer in error messages. */
  readonly other: string
  /** Hadoop's key for the size limit of received frames. */
  readonly limitKey: string
}

export const CLIENT_SIDE: Side = {
  encode: token => encodeSaslMessage({ state: SASL_WRAP, token }),
  decode: decodeSaslAnswer,
  other: 'Server',
  limitKey: RESPONSE_LIMIT_KEY,
}
export const SERVER_SIDE: Side = {
  encode: encodeWrappedAnswer,
  decode: decodeSaslRequest,
  other: 'Client',
  limitKey: REQUEST_LIMIT_KEY,
}

interface SaslConnectionOptions {
  readonly side: Side
  readonly encrypted: boolean
  readonly frameBytesMax: number
}

export class SaslConnection implements Connection {
  readonly #link: Connection
  readonly #context: SecurityContext
  readonly #side: Side
  readonly #encrypted: boolean
  readonly #frames: FrameCutter
  #isClosed = false
  onData: (bytes: Uint8Array) => void = () => {}
  onDrain: () => void = () => {}
  onClose: (cause: CloseCause) => void = () => {}

  /** Takes ownership of the security `context`, and releases it when the connection closes. */
  constructor(link: Connection, context: SecurityContext, options: SaslConnectionOptions) {
    this.#link = link
    this.#context = context
    this.#side = options.side
    this.#encrypted = options.encrypted
    this.#frames = new FrameCutter(options)
    link.onData = bytes => this.#onData(bytes)
    link.onDrain = () => this.onDrain()
    link.onClose = cause => {
      this.#isClosed = true
      context.release()
      this.onClose(cause)
    }
  }

  get remote(): Address {
    return this.#link.remote
  }

  get local(): Address {
    return this.#link.local
  }

  get queuedBytes(): number {
    return this.#link.queuedBytes
  }

  get writtenBytes(): number {
    return this.#link.writtenBytes
  }

  send(bytes: Uint8Array): boolean {
    if (this.#isClosed) return false
    const token = this.#context.wrap(bytes, { encrypted: this.#encrypted })
    return this.#link.send(this.#side.encode(token))
  }

  pause(): void {
    this.#link.pause()
  }

  resume(): void {
    this.#link.resume()
  }

  close(reason?: string): void {
    this.#link.close(reason)
  }

  destroy(reason?: string): void {
    this.#link.destroy(reason)
  }

  #onData(bytes: Uint8Array): void {
    this.#frames.push(bytes)
    for (let inner = this.#next(); inner !== undefined; inner = this.#next()) this.onData(inner)
  }

  #next(): Uint8Array | undefined {
    if (this.#isClosed) return undefined
    try {
      const frame = this.#frames.next()
      return frame && this.#unwrap(frame)
    } catch (cause) {
      const limit = cause instanceof FrameLengthError ? ` (${this.#side.limitKey})` : ''
      this.#link.destroy(`${messageOf(cause)}${limit}`)
      return undefined
    }
  }

  /**
   * Verifies or decrypts a frame and returns its content. A frame that is neither signed nor
   * encrypted could be forged, so it is rejected even if it is an error response.
   */
  #unwrap(frame: Uint8Array): Uint8Array {
    const message = this.#side.decode(frame)
    const { other } = this.#side
    if (message?.state !== SASL_WRAP) throw new RangeError(`${other} sent non-wrapped response`)
    const { bytes, encrypted } = this.#context.unwrap(message.token)
    if (this.#encrypted && !encrypted) throw new RangeError(`${other} did not encrypt`)
    return bytes
  }
}
