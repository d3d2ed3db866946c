/**
 * The client side of Hadoop RPC (Java `Client`). A client has one client ID and one call ID
 * counter. It pools one connection per address and protocol; `open` creates a dedicated connection.
 *
 * A refused connection is reported immediately. Java sleeps for one second and retries, which
 * accounts for most of the time that a failover takes in stock Hadoop.
 */
import { formatAddress, NetworkError, sleep } from '@baton/runtime'
import type { Address, Cancel, Connection, Runtime } from '@baton/runtime'
import type { Method } from '../protocol/method.ts'
import type { LoggedIn, LogIn, LogInOptions } from './log-in.ts'
import {
  ClientConnection,
  type ConnectionCallOptions,
  type IpcConnection,
} from './client-connection.ts'
import { IpcError, ipcError, RemoteException, type IpcErrorCode } from './ipc-error.ts'
import { isTooBusy, repeatWhileTooBusy, type Patience } from './too-busy.ts'

export interface IpcClientOptions {
  /** The user name that is sent with simple authentication. */
  readonly user: string
  /** Authenticates this client to each server. If it is set, `user` is ignored. */
  readonly logIn?: LogIn
  /** The caller context for calls that do not set their own. `haadmin` uses "CLI". */
  readonly callerContext?: string
  /** The timeout of a connection attempt. Default: 20,000 ms, like `ipc.client.connect.timeout`. */
  readonly connectTimeoutMs?: number
  /**
   * While a call is pending, the client sends a ping if it has received no data for this long.
   * Default: 60,000 ms, like `ipc.ping.interval`. 0 disables pings, like `ipc.client.ping=false`.
   */
  readonly pingIntervalMs?: number
  /**
   * A pooled connection is closed after it has been idle for this long. Default: 10,000 ms, like
   * `ipc.client.connection.maxidletime`.
   */
  readonly maxIdleMs?: number
  /** The size limit for a response. Default: 128 MiB, like `ipc.maximum.response.length`. */
  readonly responseBytesMax?: number
  /** The size limit for a request. Default: 128 MiB, like `ipc.maximum.data.length`. */
  readonly requestBytesMax?: number
  /** Is called whenever a server has answered, even with an error or after the call's timeout. */
  readonly onAnswer?: (address: Address) => void
}

export interface CallOptions extends ConnectionCallOptions, Patience {
  /** How many times to retry after a connection attempt has timed out. Default: 0. */
  readonly connectRetriesOnTimeouts?: number
  readonly connectTimeoutMs?: number
  /**
   * An urgent call does not share the connection attempt of an earlier call. A full backlog may have
   * dropped that attempt, and the kernel repeats it ever more rarely.
   */
  readonly isUrgent?: boolean
  /**
   * A dedicated connection of the same protocol, which is tried first if it leads to the same address.
   * A new connection would wait for the server's whole backlog. If this one ends before the answer, the
   * call is sent again, so it must be safe to repeat.
   */
  readonly via?: IpcConnection | undefined
}

type IpcRuntime = Pick<Runtime, 'clock' | 'random' | 'network' | 'logger'>

interface Limits {
  readonly connectTimeoutMs: number
  readonly requestLimitMs: number
}

interface Pooled {
  readonly connection: ClientConnection
  readonly openedMs: number
  /** The unanswered calls of `poll`, by method and request. */
  readonly polls: Map<
    string,
    { readonly answer: Promise<unknown>; readonly abort: AbortController }
  >
  /** When the connection is closed, unless it is used again. */
  idleUntilMs: number
  cancelIdle?: Cancel | undefined
}

interface Opening {
  readonly result: Promise<Pooled>
  readonly abort: AbortController
  readonly requestLimitMs: number
  waiterCount: number
}

const CONNECT_TIMEOUT_MS = 20_000
const PING_INTERVAL_MS = 60_000
const MAX_IDLE_MS = 10_000
const FRAME_BYTES_MAX = 128 * 1024 * 1024
/**
 * The delay between connection attempts. It equals Hadoop's default for
 * `ipc.client.connect.retry.interval`.
 */
const RETRY_INTERVAL_MS = 1_000
const CLIENT_ID_BYTES = 16
const CALL_ID_MASK = 0x7fff_ffff

export class IpcClient {
  readonly #runtime: IpcRuntime
  readonly #options: IpcClientOptions
  readonly #clientId: Uint8Array
  readonly #pool = new Map<string, Pooled>()
  readonly #opening = new Map<string, Opening>()
  readonly #dedicated = new Set<ClientConnection>()
  /**
   * One `AbortController` for each connection attempt that is running or waiting to retry. The
   * `close` method aborts them all.
   */
  readonly #running = new Set<AbortController>()
  #callCount = 0
  #closed = false

  constructor(runtime: IpcRuntime, options: IpcClientOptions) {
    this.#runtime = runtime
    this.#options = options
    this.#clientId = runtime.random.bytes(CLIENT_ID_BYTES)
  }

  /**
   * Makes a call over the pooled connection. Rejects with `RemoteException` if the server returns
   * an error, and with `IpcError` for any other failure. A call is sent again only if the server
   * says that it is too busy, or as `via` describes.
   */
  call<Request, Response>(
    address: Address,
    method: Method<Request, Response>,
    request: Request,
    options: CallOptions,
  ): Promise<Response> {
    const { via } = options
    if (via !== undefined && formatAddress(via.remote) === formatAddress(address)) {
      return this.#callVia(via, method, request, options)
    }
    return repeatWhileTooBusy(this.#runtime.clock, address, options, rpcTimeoutMs =>
      this.#callOnce(address, method, request, { ...options, rpcTimeoutMs }),
    )
  }

  async #callVia<Request, Response>(
    via: IpcConnection,
    method: Method<Request, Response>,
    request: Request,
    options: CallOptions,
  ): Promise<Response> {
    const { clock } = this.#runtime
    const endMs = clock.now() + options.rpcTimeoutMs
    try {
      return await via.call(method, request, options)
    } catch (error) {
      const hasEnded = error instanceof IpcError && ['closed', 'reset'].includes(error.code)
      if (!hasEnded && !isTooBusy(error)) throw error
      const rpcTimeoutMs = options.rpcTimeoutMs && Math.max(1, Math.round(endMs - clock.now()))
      return this.call(via.remote, method, request, { ...options, rpcTimeoutMs, via: undefined })
    }
  }

  async #callOnce<Request, Response>(
    address: Address,
    method: Method<Request, Response>,
    request: Request,
    options: CallOptions,
  ): Promise<Response> {
    const protocol = method.connectionProtocol ?? method.protocol
    const key = poolKey(address, protocol)
    const pooled = await this.#pooled(key, address, protocol, options)
    try {
      return await pooled.connection.call(method, request, options)
    } catch (error) {
      // After a timeout, remove the connection from the pool, so that new calls open a new one.
      // Calls that are already pending keep waiting on the old connection.
      const silent = error instanceof IpcError && error.code === 'timeout'
      if (silent && this.#pool.get(key) === pooled) this.#pool.delete(key)
      if (silent) for (const { abort } of pooled.polls.values()) abort.abort()
      throw error
    } finally {
      this.#closeWhenIdle(key, pooled)
    }
  }

  /**
   * Like `call`, for a question that is repeated although it may block in the server. A call keeps
   * one of the server's few handlers even after its timeout, so repeated calls would occupy them
   * all. This method instead waits for an equal call that is still unanswered. That call is given
   * up only when the connection ends, or when an ordinary call on it times out.
   */
  poll<Request, Response>(
    address: Address,
    method: Method<Request, Response>,
    request: Request,
    options: Pick<CallOptions, 'rpcTimeoutMs' | 'connectTimeoutMs'>,
  ): Promise<Response> {
    return repeatWhileTooBusy(this.#runtime.clock, address, options, rpcTimeoutMs =>
      this.#pollOnce(address, method, request, { ...options, rpcTimeoutMs }),
    )
  }

  async #pollOnce<Request, Response>(
    address: Address,
    method: Method<Request, Response>,
    request: Request,
    options: Pick<CallOptions, 'rpcTimeoutMs' | 'connectTimeoutMs'>,
  ): Promise<Response> {
    const key = poolKey(address, method.protocol)
    const pooled = await this.#pooled(key, address, method.protocol, options)
    const question = `${method.name} ${JSON.stringify(request)}`
    let pending = pooled.polls.get(question)
    if (pending === undefined) {
      const abort = new AbortController()
      const answer = pooled.connection
        .call(method, request, { rpcTimeoutMs: 0, signal: abort.signal })
        .finally(() => {
          pooled.polls.delete(question)
          this.#closeWhenIdle(key, pooled)
        })
      pending = { answer, abort }
      pooled.polls.set(question, pending)
    }
    const { answer, abort } = pending
    const { rpcTimeoutMs } = options
    const late = (): IpcError =>
      ipcError('timeout', address, `no answer to ${method.name} within ${rpcTimeoutMs} ms`)
    return new Promise((resolve, reject) => {
      const cancel = this.#runtime.clock.after(rpcTimeoutMs, () => reject(late()))
      void (answer as Promise<Response>)
        .then(resolve, (error: unknown) => reject(abort.signal.aborted ? late() : error))
        .finally(cancel)
    })
  }

  /** Returns when the pooled connection was opened, or Infinity if there is none. */
  connectedSinceMs(address: Address, protocol: string): number {
    return this.#pool.get(poolKey(address, protocol))?.openedMs ?? Infinity
  }

  /** Opens a dedicated connection, which is not pooled and is never closed for being idle. */
  async open(
    address: Address,
    protocol: string,
    options: { readonly connectTimeoutMs: number; readonly signal?: AbortSignal },
  ): Promise<IpcConnection> {
    const running = this.#track(options.signal)
    try {
      const { connectTimeoutMs } = options
      const limits = { connectTimeoutMs, requestLimitMs: connectTimeoutMs }
      const connection = await this.#connect(address, protocol, limits, running.signal)
      this.#dedicated.add(connection)
      connection.onEnded = () => this.#dedicated.delete(connection)
      return connection
    } finally {
      running.release()
    }
  }

  /**
   * Closes all connections. Pending calls fail with the error code `closed`, and connection
   * attempts in progress fail with the error code `aborted`.
   */
  close(): void {
    this.#closed = true
    for (const controller of [...this.#running]) controller.abort()
    for (const pooled of [...this.#pool.values()]) this.#end(pooled)
    this.#pool.clear()
    for (const connection of [...this.#dedicated]) connection.close()
  }

  #pooled(key: string, address: Address, protocol: string, options: CallOptions): Promise<Pooled> {
    if (options.signal?.aborted === true) return Promise.reject(aborted(address))
    const pooled = this.#pool.get(key)
    if (pooled !== undefined && !pooled.connection.ended) return Promise.resolve(pooled)
    const shared = options.isUrgent ? undefined : this.#opening.get(key)
    const opening = shared ?? this.#startOpening(key, address, protocol, options)
    this.#opening.set(key, opening)
    const result = this.#waitFor(opening, address, options.signal)
    const { requestLimitMs } = this.#limitsOf(options)
    if (this.#options.logIn === undefined || requestLimitMs <= opening.requestLimitMs) return result
    // The shared login waits for a new ticket, or for the server, only as long as the call that
    // began it can.
    const { clock } = this.#runtime
    const endMs = clock.now() + requestLimitMs
    return result.catch((error: unknown) => {
      const rpcTimeoutMs = Math.round(endMs - clock.now())
      const isLate = error instanceof IpcError && error.code === 'timeout'
      if (!(error instanceof RemoteException || isLate) || rpcTimeoutMs <= 0) throw error
      return this.#pooled(key, address, protocol, { ...options, rpcTimeoutMs })
    })
  }

  #limitsOf(options: CallOptions): Limits {
    const connectTimeoutMs =
      options.connectTimeoutMs ?? this.#options.connectTimeoutMs ?? CONNECT_TIMEOUT_MS
    return { connectTimeoutMs, requestLimitMs: options.rpcTimeoutMs || connectTimeoutMs }
  }

  #startOpening(key: string, address: Address, protocol: string, options: CallOptions): Opening {
    const abort = new AbortController()
    const { signal, release } = this.#track(abort.signal)
    const result = this.#connectWithRetries(address, protocol, options, signal)
      .then(connection => this.#enterPool(key, connection))
      .finally(() => {
        release()
        if (this.#opening.get(key)?.abort === abort) this.#opening.delete(key)
      })
    return { result, abort, requestLimitMs: this.#limitsOf(options).requestLimitMs, waiterCount: 0 }
  }

  #enterPool(key: string, connection: ClientConnection): Pooled {
    const faster = this.#pool.get(key)
    if (faster !== undefined && !faster.connection.ended) {
      connection.close()
      return faster
    }
    const openedMs = this.#runtime.clock.now()
    const pooled: Pooled = { connection, openedMs, polls: new Map(), idleUntilMs: Infinity }
    this.#pool.set(key, pooled)
    connection.onEnded = () => {
      pooled.cancelIdle?.()
      if (this.#pool.get(key) === pooled) this.#pool.delete(key)
    }
    // Start the new connection's idle timer now. Normally the timer starts when a call ends. But if
    // the call was aborted during the connection attempt, no call uses the connection, and it would
    // stay open forever.
    this.#closeWhenIdle(key, pooled)
    return pooled
  }

  /**
   * Waits for a connection attempt that several calls can share. The attempt is aborted when all of
   * those calls have been aborted.
   */
  async #waitFor(
    opening: Opening,
    address: Address,
    signal: AbortSignal | undefined,
  ): Promise<Pooled> {
    opening.waiterCount += 1
    let onAbort = (): void => {}
    const givenUp = new Promise<never>((_, reject) => {
      onAbort = () => reject(aborted(address))
    })
    signal?.addEventListener('abort', onAbort, { once: true })
    try {
      return await Promise.race([opening.result, givenUp])
    } finally {
      signal?.removeEventListener('abort', onAbort)
      opening.waiterCount -= 1
      if (opening.waiterCount === 0) opening.abort.abort()
    }
  }

  async #connectWithRetries(
    address: Address,
    protocol: string,
    options: CallOptions,
    signal: AbortSignal,
  ): Promise<ClientConnection> {
    const limits = this.#limitsOf(options)
    for (let triesLeft = options.connectRetriesOnTimeouts ?? 0; ; triesLeft--) {
      try {
        return await this.#connect(address, protocol, limits, signal)
      } catch (error) {
        const isTimeout = error instanceof IpcError && error.code === 'connectTimeout'
        if (!isTimeout || triesLeft <= 0) throw error
      }
      await sleep(this.#runtime.clock, RETRY_INTERVAL_MS, signal)
      if (signal.aborted) throw aborted(address)
    }
  }

  async #connect(
    address: Address,
    protocol: string,
    { connectTimeoutMs: timeoutMs, requestLimitMs }: Limits,
    signal: AbortSignal,
  ): Promise<ClientConnection> {
    if (this.#closed) throw ipcError('closed', address, 'the client is closed')
    const { clock } = this.#runtime
    const link = await this.#dial(address, timeoutMs, signal)
    const reconnect = (limitMs: number): Promise<Connection> =>
      this.#dial(address, Math.min(limitMs, timeoutMs), signal)
    const known = await this.#logIn(link, { protocol, requestLimitMs, reconnect, signal })
    return new ClientConnection(known.link, {
      clock,
      clientId: this.#clientId,
      user: known.user,
      isLoggedIn: this.#options.logIn !== undefined,
      protocol,
      callerContext: this.#options.callerContext,
      pingIntervalMs: this.#options.pingIntervalMs ?? PING_INTERVAL_MS,
      responseBytesMax: this.#responseBytesMax,
      requestBytesMax: this.#options.requestBytesMax ?? FRAME_BYTES_MAX,
      nextCallId: () => this.#callCount++ & CALL_ID_MASK,
      onAnswer: () => this.#options.onAnswer?.(address),
    })
  }

  async #dial(address: Address, timeoutMs: number, signal: AbortSignal): Promise<Connection> {
    const { network } = this.#runtime
    const sourceAddress = this.#options.logIn?.sourceAddress
    const localAddress = sourceAddress && (await sourceAddress())
    const options = { timeoutMs, signal, localAddress, keepAlive: true }
    const link = await network.connect(address, options).catch((cause: unknown) => {
      throw connectError(cause, address)
    })
    if (signal.aborted) {
      link.destroy('aborted while connecting')
      throw aborted(address)
    }
    return link
  }

  async #logIn(
    link: Connection,
    options: Omit<LogInOptions, 'callerContext' | 'frameBytesMax'>,
  ): Promise<LoggedIn> {
    const { logIn, user, callerContext } = this.#options
    if (logIn === undefined) return { link, user }
    const frameBytesMax = this.#responseBytesMax
    return logIn(link, { ...options, callerContext, frameBytesMax })
  }

  get #responseBytesMax(): number {
    return this.#options.responseBytesMax ?? FRAME_BYTES_MAX
  }

  /**
   * Returns an abort signal that fires when the signal `from` fires or when this client is closed.
   * Call the returned `release` function when the operation has ended, to stop watching for both
   * events.
   */
  #track(from: AbortSignal | undefined): { signal: AbortSignal; release: () => void } {
    const controller = new AbortController()
    const onAbort = (): void => controller.abort()
    if (from?.aborted === true) onAbort()
    from?.addEventListener('abort', onAbort, { once: true })
    this.#running.add(controller)
    const release = (): void => {
      this.#running.delete(controller)
      from?.removeEventListener('abort', onAbort)
    }
    return { signal: controller.signal, release }
  }

  /**
   * Closes a connection if it has no pending calls. A connection that is still in the pool is
   * closed after the idle timeout, and any other connection is closed immediately.
   */
  #closeWhenIdle(key: string, pooled: Pooled): void {
    const { connection } = pooled
    if (connection.pendingCount > 0 || connection.ended) return
    if (this.#pool.get(key) !== pooled) return this.#end(pooled)
    pooled.idleUntilMs = this.#runtime.clock.now() + (this.#options.maxIdleMs ?? MAX_IDLE_MS)
    this.#watchIdle(key, pooled)
  }

  /** A running timer is kept, which is cheaper than a new timer for each call. */
  #watchIdle(key: string, pooled: Pooled): void {
    const { clock } = this.#runtime
    const dueMs = pooled.idleUntilMs
    pooled.cancelIdle ??= clock.after(Math.max(0, dueMs - clock.now()), () => {
      pooled.cancelIdle = undefined
      if (pooled.connection.pendingCount > 0) return
      if (pooled.idleUntilMs > dueMs) return this.#watchIdle(key, pooled)
      if (this.#pool.get(key) === pooled) this.#pool.delete(key)
      this.#end(pooled)
    })
  }

  #end(pooled: Pooled): void {
    pooled.cancelIdle?.()
    pooled.connection.close()
  }
}

function poolKey({ host, port }: Address, protocol: string): string {
  return `${host}\n${port}\n${protocol}`
}

const CONNECT_ERRORS: Readonly<Record<string, IpcErrorCode>> = {
  ECONNREFUSED: 'refused',
  ECONNRESET: 'reset',
  ETIMEDOUT: 'connectTimeout',
  ENOTFOUND: 'unknownHost',
  ABORTED: 'aborted',
}

function connectError(cause: unknown, address: Address): Error {
  if (!(cause instanceof NetworkError)) return cause as Error
  const code = CONNECT_ERRORS[cause.code] ?? 'unreachable'
  return new IpcError(code, address, cause.message, { cause })
}

function aborted(address: Address): IpcError {
  return ipcError('aborted', address, 'the call was aborted')
}
