/**
 * One client connection of Hadoop RPC (Java `Client.Connection`).
 *
 * Nothing is sent before the first call. The connection header, the context and the first call are
 * then sent in one write. The socket is always being read, so a disconnect is noticed immediately:
 * every pending call fails and then `onClose` runs, all in the same turn of the event loop.
 * Responses can arrive in any order. A timeout fails only that call, and its late response is
 * dropped. The connection stays open, because its owner decides how to react to a timeout.
 */
import { assert, joinBytes, messageOf, sameBytes } from '@baton/runtime'
import type { Address, Cancel, Clock, CloseCause, Connection } from '@baton/runtime'
import type { Method } from '../protocol/method.ts'
import { DelimitedReader, LENGTH_BYTES } from './delimited.ts'
import { FrameCutter, FrameLengthError } from './frame-cutter.ts'
import { ipcError, remoteException, type AnswerHeader } from './ipc-error.ts'
import {
  REQUEST_LIMIT_KEY,
  RESPONSE_LIMIT_KEY,
  STATUS_ERROR,
  STATUS_FATAL,
  STATUS_SUCCESS,
} from './rpc-constants.ts'
import {
  decodeResponseHeader,
  encodeCall,
  encodeConnectionContext,
  encodeConnectionHeader,
  encodePing,
} from './rpc-messages.ts'

/** The maximum number of unanswered calls on one connection. */
const CALLS_PENDING_MAX = 10_000
/** The calls with which controllers and commands watch a NameNode. They change nothing. */
const QUERIES: ReadonlySet<string> = new Set([
  'getEditsFromTxid',
  'getServerDefaults',
  'getServiceStatus',
  'monitorHealth',
  'versionRequest',
])

export interface ConnectionCallOptions {
  /** The timeout, measured from when the call is sent. 0 means no timeout. */
  readonly rpcTimeoutMs: number
  readonly callerContext?: string | undefined
  /**
   * When this signal aborts, the call rejects with the code `aborted`. If the call was already
   * sent, the server may still execute it.
   */
  readonly signal?: AbortSignal | undefined
  /** The number of earlier attempts of the same call at other servers. */
  readonly retryCount?: number
}

/** A connection to one server for one protocol. */
export interface IpcConnection {
  readonly remote: Address
  readonly local: Address
  /** The server's fatal error or violation of the protocol, if that has ended the connection. */
  readonly failure: Error | undefined
  call<Request, Response>(
    method: Method<Request, Response>,
    request: Request,
    options: ConnectionCallOptions,
  ): Promise<Response>
  /**
   * Called once when the connection has closed, even if no call is pending. A handler that is set
   * after the connection has closed is called immediately.
   */
  onClose: (cause: CloseCause) => void
  close(): void
  /** Resets the connection, so that the server's kernel forgets it even if the server is frozen. */
  destroy(): void
}

export interface ClientConnectionOptions {
  readonly clock: Clock
  readonly clientId: Uint8Array
  readonly user: string
  /**
   * True if the connection header was already sent during a SASL login. If false, the header is
   * sent together with the first call.
   */
  readonly isLoggedIn: boolean
  readonly protocol: string
  readonly callerContext: string | undefined
  /**
   * While a call is pending, the client sends a ping if it has received no data for this long. The
   * value 0 disables pings.
   */
  readonly pingIntervalMs: number
  readonly responseBytesMax: number
  /**
   * The size limit for a request. A larger request fails without being sent, because the server
   * would close the connection on receiving it.
   */
  readonly requestBytesMax: number
  /** Returns the next call ID. All connections of a client share one counter. */
  readonly nextCallId: () => number
  /** Is called whenever the server has sent something. */
  readonly onAnswer?: () => void
}

type MethodName = Pick<Method<unknown, unknown>, 'protocol' | 'name'>

interface PendingCall {
  readonly accept: (body: Uint8Array) => void
  readonly reject: (error: Error) => void
}

export class ClientConnection implements IpcConnection {
  readonly #link: Connection
  readonly #options: ClientConnectionOptions
  readonly #frames: FrameCutter
  readonly #pending = new Map<number, PendingCall>()
  /** The IDs of calls that timed out or were aborted. Their responses are dropped. */
  readonly #abandoned = new Set<number>()
  /** The IDs of the unanswered calls that are not `QUERIES`. */
  readonly #commands = new Set<number>()
  /**
   * A callback for the `IpcClient` that owns this connection. It is called when the connection has
   * closed, before the `onClose` callback.
   */
  onEnded: () => void = () => {}
  #greeted = false
  #lastHeardMs: number
  #cancelPing: Cancel | undefined
  #ended: CloseCause | undefined
  #failure: Error | undefined
  #closeHandler: ((cause: CloseCause) => void) | undefined

  constructor(link: Connection, options: ClientConnectionOptions) {
    this.#link = link
    this.#options = options
    this.#frames = new FrameCutter({ frameBytesMax: options.responseBytesMax })
    this.#lastHeardMs = options.clock.now()
    link.onClose = cause => this.#onLinkClose(cause)
    link.onData = bytes => this.#onData(bytes)
  }

  get remote(): Address {
    return this.#link.remote
  }

  get local(): Address {
    return this.#link.local
  }

  get ended(): boolean {
    return this.#ended !== undefined || this.#failure !== undefined
  }

  get failure(): Error | undefined {
    return this.#failure
  }

  get pendingCount(): number {
    return this.#pending.size
  }

  get onClose(): (cause: CloseCause) => void {
    return this.#closeHandler ?? (() => {})
  }

  set onClose(run: (cause: CloseCause) => void) {
    const late = this.#closeHandler === undefined && this.#ended !== undefined
    this.#closeHandler = run
    if (late && this.#ended !== undefined) run(this.#ended)
  }

  async call<Request, Response>(
    method: Method<Request, Response>,
    request: Request,
    options: ConnectionCallOptions,
  ): Promise<Response> {
    if (this.ended) throw this.#failure ?? this.#closedError('the connection is closed')
    if (options.signal?.aborted === true) throw this.#error('aborted', 'the call was aborted')
    if (this.#pending.size + this.#abandoned.size >= CALLS_PENDING_MAX) {
      throw this.#error('protocol', `too many pending calls: the limit is ${CALLS_PENDING_MAX}`)
    }
    const callId = this.#options.nextCallId()
    const body = await this.#exchange(callId, method, method.encodeRequest(request), options)
    try {
      return method.decodeResponse(body)
    } catch (cause) {
      const reason = messageOf(cause)
      throw ipcError(
        'protocol',
        this.remote,
        `the answer to ${method.name} is malformed: ${reason}`,
      )
    }
  }

  /**
   * A connection with unanswered queries is reset, so that the server's kernel forgets it. After a
   * normal close, the controller of a frozen NameNode would take them for a client's abandoned calls.
   */
  close(): void {
    const isReset = this.#commands.size === 0 && this.#pending.size + this.#abandoned.size > 0
    if (isReset) this.destroy()
    else this.#link.close('closed by the client')
  }

  destroy(): void {
    this.#link.destroy('closed by the client')
  }

  #exchange(
    callId: number,
    method: MethodName,
    request: Uint8Array,
    options: ConnectionCallOptions,
  ): Promise<Uint8Array> {
    return new Promise((resolve, reject) => {
      const giveUp = (code: 'timeout' | 'aborted', what: string): void => {
        this.#abandoned.add(callId)
        this.#settle(callId)?.reject(this.#error(code, what))
      }
      const { rpcTimeoutMs, signal } = options
      const onAbort = (): void => giveUp('aborted', `the call ${method.name} was aborted`)
      const cancelTimer =
        rpcTimeoutMs > 0
          ? this.#options.clock.after(rpcTimeoutMs, () =>
              giveUp('timeout', `no answer to ${method.name} within ${rpcTimeoutMs} ms`),
            )
          : undefined
      const release = (): void => {
        cancelTimer?.()
        signal?.removeEventListener('abort', onAbort)
      }
      signal?.addEventListener('abort', onAbort, { once: true })
      this.#pending.set(callId, {
        accept: body => {
          release()
          resolve(body)
        },
        reject: error => {
          release()
          reject(error)
        },
      })
      this.#send(callId, method, request, options)
    })
  }

  #send(
    callId: number,
    method: MethodName,
    request: Uint8Array,
    options: ConnectionCallOptions,
  ): void {
    const { clientId } = this.#options
    const callerContext = options.callerContext ?? this.#options.callerContext
    const retryCount = options.retryCount ?? 0
    const { protocol, name: methodName } = method
    const parts = { callId, clientId, retryCount, callerContext, protocol, methodName, request }
    const call = encodeCall(parts)
    const { requestBytesMax } = this.#options
    if (call.length > LENGTH_BYTES + requestBytesMax) {
      const what = `the request ${methodName} has ${call.length - LENGTH_BYTES} bytes`
      const allowed = `${REQUEST_LIMIT_KEY} allows ${requestBytesMax}`
      return this.#settle(callId)?.reject(this.#error('tooLarge', `${what}, and ${allowed}`))
    }
    if (this.#greeted) this.#link.send(call)
    else this.#link.send(this.#withGreeting(call, callerContext))
    this.#greeted = true
    if (!QUERIES.has(methodName)) this.#commands.add(callId)
    if (this.#pending.size === 1) this.#lastHeardMs = this.#options.clock.now()
    if (this.#cancelPing === undefined) this.#armPing(this.#options.pingIntervalMs)
  }

  #withGreeting(call: Uint8Array, callerContext: string | undefined): Uint8Array {
    const { clientId, user, isLoggedIn, protocol } = this.#options
    const header = isLoggedIn ? new Uint8Array(0) : encodeConnectionHeader()
    const context = encodeConnectionContext({ clientId, user, protocol, callerContext })
    return joinBytes([header, context, call])
  }

  /** The timer outlasts the call, which is cheaper than a new timer for each call. */
  #armPing(delayMs: number): void {
    if (this.#options.pingIntervalMs <= 0) return
    this.#cancelPing = this.#options.clock.after(delayMs, () => this.#onPingDue())
  }

  #onPingDue(): void {
    this.#cancelPing = undefined
    if (this.ended || this.#pending.size === 0) return
    const { clock, pingIntervalMs, clientId } = this.#options
    const silentMs = clock.now() - this.#lastHeardMs
    if (silentMs < pingIntervalMs) return this.#armPing(pingIntervalMs - silentMs)
    this.#link.send(encodePing(clientId))
    this.#lastHeardMs = clock.now()
    this.#armPing(pingIntervalMs)
  }

  #onData(bytes: Uint8Array): void {
    if (this.ended) return
    this.#lastHeardMs = this.#options.clock.now()
    this.#options.onAnswer?.()
    this.#frames.push(bytes)
    try {
      for (let frame = this.#frames.next(); frame !== undefined; frame = this.#frames.next()) {
        this.#onFrame(frame)
        if (this.ended) return
      }
    } catch (cause) {
      this.#fail(this.#brokenStream(cause))
    }
  }

  #brokenStream(cause: unknown): Error {
    const reason = messageOf(cause)
    if (cause instanceof FrameLengthError && cause.length > 0) {
      const allowed = `${RESPONSE_LIMIT_KEY} allows ${this.#options.responseBytesMax}`
      return this.#error('tooLarge', `the answer has ${cause.length} bytes, and ${allowed}`)
    }
    return this.#error('protocol', `the server does not speak Hadoop RPC version 9: ${reason}`)
  }

  /**
   * Handles one frame from the server. Throws if the frame is malformed, or if it does not answer a
   * call that was made on this connection.
   */
  #onFrame(frame: Uint8Array): void {
    const reader = new DelimitedReader(frame)
    const header = decodeResponseHeader(reader.next('response header'))
    this.#checkClientId(header)
    const callId = header.callId | 0
    const success = header.status === STATUS_SUCCESS
    const body = success ? reader.next('response') : undefined
    if (!reader.atEnd) throw new RangeError(`unexpected bytes follow the answer to call ${callId}`)
    if (header.status === STATUS_FATAL) return this.#fail(remoteException(header))
    if (!success && header.status !== STATUS_ERROR) {
      throw new RangeError(`the answer to call ${callId} has the unknown status ${header.status}`)
    }
    this.#commands.delete(callId)
    if (this.#abandoned.delete(callId)) return
    const call = this.#settle(callId)
    if (call === undefined) throw new RangeError(`received an answer to the unknown call ${callId}`)
    if (body === undefined) call.reject(remoteException(header))
    else call.accept(body)
  }

  /**
   * Checks that a response carries this client's ID. An empty ID is accepted too, because a server
   * may omit the ID, or may have failed before reading it from the request.
   */
  #checkClientId({ clientId }: AnswerHeader): void {
    if (clientId.length === 0 || sameBytes(clientId, this.#options.clientId)) return
    throw new RangeError('the answer carries the client id of another client')
  }

  #settle(callId: number): PendingCall | undefined {
    const call = this.#pending.get(callId)
    this.#pending.delete(callId)
    return call
  }

  /** Closes the connection from this side, and rejects every pending call with `error`. */
  #fail(error: Error): void {
    assert(!this.ended, 'a connection must not fail after it has ended')
    this.#failure = error
    this.#rejectAll(error)
    this.#link.destroy(error.message)
  }

  #onLinkClose(cause: CloseCause): void {
    this.#ended = cause
    this.#cancelPing?.()
    this.#rejectAll(this.#failure ?? this.#closedError(closeText(cause), cause))
    this.onEnded()
    this.#closeHandler?.(cause)
  }

  #rejectAll(error: Error): void {
    for (const callId of [...this.#pending.keys()]) this.#settle(callId)?.reject(error)
    this.#abandoned.clear()
  }

  #closedError(what: string, cause?: CloseCause): Error {
    return this.#error(cause?.kind === 'reset' ? 'reset' : 'closed', what)
  }

  #error(code: Parameters<typeof ipcError>[0], what: string): Error {
    return ipcError(code, this.remote, what)
  }
}

function closeText(cause: CloseCause): string {
  const texts: Readonly<Record<CloseCause['kind'], string>> = {
    end: 'the server closed the connection',
    reset: 'the connection broke',
    local: 'the connection was closed on this side',
  }
  const reason = cause.reason === undefined ? '' : `: ${cause.reason}`
  return `${texts[cause.kind]}${reason}`
}
