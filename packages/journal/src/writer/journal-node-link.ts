/**
 * The writer's connection to one JournalNode. It is opened on demand. All calls that change the
 * journal use this one connection, so that they arrive in order. Read-only calls do not use it.
 */
import { IpcError, RemoteException } from '@baton/hadoop'
import { QJournalProtocol } from '@baton/hadoop'
import type { IpcClient, IpcConnection, Method } from '@baton/hadoop'
import { formatAddress } from '@baton/runtime'
import type { Address, Clock } from '@baton/runtime'
import type { NodeFailure } from '../core/writer/quorum-error.ts'
import type { NodeOutcome } from '../core/writer/quorum-call.ts'
import type { NodeCall, NodeMethod, RequestTo, ResponseOf } from '../core/writer/writer-options.ts'

/** The default of Hadoop's `ipc.client.connect.timeout`. */
const CONNECT_TIMEOUT_MS = 20_000
/**
 * A firewall may forget an idle connection, so one that was idle for this long is replaced. It is
 * the default of Hadoop's `ipc.client.connection.maxidletime`.
 */
const IDLE_MS_MAX = 10_000

export class JournalNodeLink {
  readonly address: Address
  readonly #client: IpcClient
  readonly #clock: Pick<Clock, 'now'>
  #usedMs = -Infinity
  #connection: IpcConnection | undefined
  #connecting: AbortController | undefined
  #whyAbandoned: string | undefined

  constructor(address: Address, client: IpcClient, clock: Pick<Clock, 'now'>) {
    this.#clock = clock
    this.address = address
    this.#client = client
  }

  /** Sends one of the writer's calls. The previous call must have completed. */
  async call({ method, request, timeoutMs }: NodeCall): Promise<NodeOutcome> {
    this.#whyAbandoned = undefined
    if (this.#clock.now() - this.#usedMs > IDLE_MS_MAX) this.close()
    let isSent = false
    try {
      const connection = await this.#connected(timeoutMs)
      isSent = true
      // The RPC timeout is disabled here. `LoggerChannel` enforces its own, which is
      // extended if this process was paused.
      const response = await connection.call(lookUpMethod(method), request, { rpcTimeoutMs: 0 })
      return { kind: 'ok', response }
    } catch (error) {
      return { kind: 'failed', failure: this.#classifyError(error, isSent) }
    } finally {
      this.#usedMs = this.#clock.now()
    }
  }

  /** Aborts the outstanding call by closing the connection. The call fails with `why`. */
  abandon(why: string): void {
    this.#whyAbandoned = why
    this.#connecting?.abort()
    this.close()
  }

  /**
   * Sends a read-only call at once, without waiting for the outstanding call that changes the
   * journal. Rejects with the same errors as `IpcClient.call`.
   */
  read<M extends NodeMethod>(
    method: M,
    request: RequestTo<M>,
    options: { readonly timeoutMs: number; readonly signal?: AbortSignal },
  ): Promise<ResponseOf<M>> {
    const { timeoutMs, signal } = options
    const connectTimeoutMs = Math.min(timeoutMs, CONNECT_TIMEOUT_MS)
    const limits = { rpcTimeoutMs: timeoutMs, connectTimeoutMs, signal }
    return this.#client.call(this.address, lookUpMethod<M>(method), request, limits)
  }

  close(): void {
    this.#connection?.close()
    this.#connection = undefined
  }

  /** The JournalNode's address, for error messages. */
  get name(): string {
    return formatAddress(this.address)
  }

  async #connected(timeoutMs: number): Promise<IpcConnection> {
    if (this.#connection !== undefined) return this.#connection
    const connecting = new AbortController()
    this.#connecting = connecting
    try {
      const { signal } = connecting
      const connectTimeoutMs = Math.min(timeoutMs, CONNECT_TIMEOUT_MS)
      const options = { connectTimeoutMs, signal }
      const connection = await this.#client.open(this.address, QJournalProtocol.name, options)
      this.#connection = connection
      connection.onClose = () => {
        if (this.#connection === connection) this.#connection = undefined
      }
      return connection
    } finally {
      this.#connecting = undefined
    }
  }

  #classifyError(error: unknown, isSent: boolean): NodeFailure {
    const reason = isSent ? 'unknown' : 'unreachable'
    if (this.#whyAbandoned !== undefined) return { reason, message: this.#whyAbandoned }
    return toNodeFailure(error, reason)
  }
}

/** Converts an RPC error to a `NodeFailure` and rethrows any other error. */
export function toNodeFailure(error: unknown, reason: 'unknown' | 'unreachable'): NodeFailure {
  if (error instanceof RemoteException) {
    const { className, shortMessage: message } = error
    return { reason: 'remote', className, message }
  }
  if (error instanceof IpcError) return { reason, message: error.message }
  throw error
}

function lookUpMethod<M extends NodeMethod>(name: M): Method<RequestTo<M>, ResponseOf<M>> {
  return QJournalProtocol[name] as unknown as Method<RequestTo<M>, ResponseOf<M>>
}
