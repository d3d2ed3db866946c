/**
 * Wraps an RPC connection whose SASL login negotiated signing (`integrity`) or encryption
 * (`privacy`). The caller passes whole RPC frames, including their length prefixes, to `send`. The
 * data of each `send` call becomes one signed or encrypted SASL token. Received tokens are verified
 * or decrypted.
 *
 * A large token is processed on another thread, so that it does not delay other connections. Tokens
 * have sequence numbers and share one context, so all later tokens of this connection wait for it.
 */
import { Fifo, messageOf } from '@baton/runtime'
import type { Address, CloseCause, Connection } from '@baton/runtime'
import type { RpcSasl } from '../protocol/gen/rpc_pb.ts'
import {
  decodeSaslAnswer,
  decodeSaslRequest,
  encodeWrappedAnswerHead,
  encodeWrappedCallHead,
} from '../ipc/rpc-messages.ts'
import { FrameCutter, FrameLengthError } from '../ipc/frame-cutter.ts'
import { REQUEST_LIMIT_KEY, RESPONSE_LIMIT_KEY, SASL_WRAP } from '../ipc/rpc-constants.ts'
import type { SecurityContext, Unwrapped } from '@baton/security'

/** Kerberos needs about half a millisecond for a token of this size. */
export const LARGE_TOKEN_BYTES = 64 * 1024

/** Describes how the client or the server frames the tokens that it sends and receives. */
interface Side {
  readonly encodeHead: (tokenBytes: number) => Uint8Array
  readonly decode: (frame: Uint8Array) => RpcSasl | undefined
  /** The name of the peer in error messages. */
  readonly other: string
  /** Hadoop's key for the size limit of received frames. */
  readonly limitKey: string
}

export const CLIENT_SIDE: Side = {
  encodeHead: encodeWrappedCallHead,
  decode: decodeSaslAnswer,
  other: 'Server',
  limitKey: RESPONSE_LIMIT_KEY,
}
export const SERVER_SIDE: Side = {
  encodeHead: encodeWrappedAnswerHead,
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
  /** The data of `send` calls that waits for the context. */
  readonly #unsent = new Fifo<Uint8Array>()
  /** The size of `#unsent`, and of the data that is being wrapped. */
  #unsentBytes = 0
  #isOnThread = false
  #isPaused = false
  #hasLinkRoom = true
  #isDrainDue = false
  /** Set while `close` waits for the unsent data. */
  #closing: { readonly reason: string | undefined } | undefined
  /** Set while `onClose` waits for the data that the peer sent before the link closed. */
  #closeCause: CloseCause | undefined
  /** False once this side has closed the connection, or a token was invalid. */
  #isReceiving = true
  #isSending = true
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
    link.onDrain = () => {
      this.#hasLinkRoom = true
      this.#reportDrain()
    }
    link.onClose = cause => {
      this.#isSending = false
      this.#closeCause = cause
      this.#proceed()
    }
  }

  get remote(): Address {
    return this.#link.remote
  }

  get local(): Address {
    return this.#link.local
  }

  get queuedBytes(): number {
    return this.#unsentBytes + this.#link.queuedBytes
  }

  send(bytes: Uint8Array): boolean {
    if (!this.#isSending || this.#closing !== undefined) return false
    this.#unsent.push(bytes)
    this.#unsentBytes += bytes.length
    this.#wrapUnsent()
    const hasRoom = this.#hasRoom()
    this.#isDrainDue ||= !hasRoom
    return hasRoom
  }

  pause(): void {
    this.#isPaused = true
    this.#link.pause()
  }

  resume(): void {
    this.#isPaused = false
    if (!this.#isOnThread) this.#link.resume()
  }

  close(reason?: string): void {
    this.#isReceiving = false
    if (this.#unsentBytes === 0) this.#link.close(reason)
    else this.#closing = { reason }
  }

  destroy(reason?: string): void {
    this.#isReceiving = false
    this.#isSending = false
    this.#link.destroy(reason)
  }

  #onData(bytes: Uint8Array): void {
    if (!this.#isReceiving) return
    this.#frames.push(bytes)
    this.#proceed()
  }

  /** Does all work that does not have to wait for the other thread. */
  #proceed(): void {
    this.#wrapUnsent()
    this.#reportDrain()
    for (let inner = this.#next(); inner !== undefined; inner = this.#next()) this.onData(inner)
    if (this.#closing !== undefined && this.#unsentBytes === 0)
      this.#link.close(this.#closing.reason)
    const cause = this.#closeCause
    if (cause === undefined || (this.#isOnThread && this.#isReceiving)) return
    this.#closeCause = undefined
    this.#isReceiving = false
    this.#context.release()
    this.onClose(cause)
  }

  #hasRoom(): boolean {
    return this.#hasLinkRoom && this.#unsentBytes === 0
  }

  #reportDrain(): void {
    if (!this.#isDrainDue || !this.#isSending || !this.#hasRoom()) return
    this.#isDrainDue = false
    this.onDrain()
  }

  #wrapUnsent(): void {
    const options = { encrypted: this.#encrypted }
    while (this.#isSending && !this.#isOnThread) {
      const bytes = this.#unsent.shift()
      if (bytes === undefined) return
      const send = (token: Uint8Array): void => this.#sendToken(token, bytes.length)
      if (bytes.length < LARGE_TOKEN_BYTES) send(this.#context.wrap(bytes, options))
      else void this.#waitForThread(this.#context.wrapOnThread(bytes, options), send)
    }
  }

  #sendToken(token: Uint8Array, contentBytes: number): void {
    this.#unsentBytes -= contentBytes
    this.#link.send(this.#side.encodeHead(token.length))
    this.#hasLinkRoom = this.#link.send(token)
  }

  /** Returns the content of the next token, unless it is incomplete, invalid or large. */
  #next(): Uint8Array | undefined {
    if (!this.#isReceiving || this.#isOnThread) return undefined
    try {
      const frame = this.#frames.next()
      if (frame === undefined) return undefined
      const token = this.#tokenOf(frame)
      if (token.length < LARGE_TOKEN_BYTES) return this.#contentOf(this.#context.unwrap(token))
      const content = this.#context.unwrapOnThread(token).then(found => this.#contentOf(found))
      void this.#waitForThread(content, bytes => {
        if (this.#isReceiving) this.onData(bytes)
      })
    } catch (cause) {
      this.#fail(cause)
    }
    return undefined
  }

  /** Stops reading until `work` has ended, and passes its result to `use` before any later token. */
  async #waitForThread(work: Promise<Uint8Array>, use: (bytes: Uint8Array) => void): Promise<void> {
    this.#isOnThread = true
    this.#link.pause()
    const bytes = await work.catch((cause: unknown) => this.#fail(cause))
    if (bytes !== undefined) use(bytes)
    this.#isOnThread = false
    this.#proceed()
    if (!this.#isPaused) this.resume()
  }

  #fail(cause: unknown): undefined {
    const limit = cause instanceof FrameLengthError ? ` (${this.#side.limitKey})` : ''
    this.destroy(`${messageOf(cause)}${limit}`)
  }

  /**
   * Returns the token of a frame. A frame that is neither signed nor encrypted could be forged, so
   * it is rejected even if it is an error response.
   */
  #tokenOf(frame: Uint8Array): Uint8Array {
    const message = this.#side.decode(frame)
    if (message?.state === SASL_WRAP) return message.token
    throw new RangeError(`${this.#side.other} sent non-wrapped response`)
  }

  #contentOf({ bytes, encrypted }: Unwrapped): Uint8Array {
    if (this.#encrypted && !encrypted) throw new RangeError(`${this.#side.other} did not encrypt`)
    return bytes
  }
}
