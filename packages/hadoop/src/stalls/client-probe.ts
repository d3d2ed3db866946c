import { NetworkError, within, type Address, type Clock } from '@baton/runtime'
import { IpcError, isTooBusy, RemoteException } from '../ipc/index.ts'
import type { IpcClient, IpcConnection } from '../ipc/index.ts'
import { ClientProtocol } from '../protocol/index.ts'
import { unlessOfPeer } from '../web/index.ts'
import { STALL_MS, type Evidence } from './evidence.ts'

/** It also limits the wait for a KDC, so neither a firewall nor a KDC can look like a stall. */
const CONNECT_MS = 2_000
/** After this time a second connection is tried, in case a firewall has dropped the first. */
const DOUBT_MS = 4_000
const CALL_MS = 60_000
const QUICK_MS = 100
/** The NameNode logs each refused login or request, so the next attempt waits for this long. */
export const AFTER_REFUSAL_MS = 60_000

export interface ClientProbeOptions {
  readonly ipc: IpcClient
  readonly clock: Clock
  readonly address: Address
  /** True on the NameNode's own host, where no network can fail between the two. */
  readonly isLocal: boolean
  /** A port with a full backlog drops new connections like a firewall. Other evidence must decide. */
  readonly isPortFull: () => Promise<boolean>
}

/**
 * Waits in the clients' call queue. Its call needs no lock and no groups, and is not audited, so it
 * never keeps a handler.
 */
export class ClientProbe {
  readonly #options: ClientProbeOptions
  readonly #clock: Clock
  #connection: IpcConnection | undefined
  #abort = new AbortController()
  #retryAtMs = -Infinity
  wait: Evidence['call']
  /** How many calls in a row were answered at once. */
  quickCount = 0

  constructor(options: ClientProbeOptions) {
    this.#options = options
    this.#clock = options.clock
  }

  get connection(): IpcConnection | undefined {
    return this.#connection
  }

  async call(): Promise<void> {
    const { signal } = this.#abort
    while (this.#clock.now() >= this.#retryAtMs && !signal.aborted) {
      const sentMs = this.#clock.now()
      const mayBeDropped = this.wait === undefined && this.#connection !== undefined
      const { sinceMs } = (this.wait ??= { sinceMs: sentMs, isRejected: false })
      try {
        this.#connection ??= await this.#open(signal)
        const calledMs = this.#clock.now()
        // Each call that is given up stays in the backlog. No network can lose a local call, so its
        // limit grows with the wait.
        const limitMs = Math.max(CALL_MS, this.#options.isLocal ? calledMs - sinceMs : 0)
        const answer = ask(this.#connection, signal, limitMs)
        const isInDoubt =
          mayBeDropped && !(await within(this.#clock, DOUBT_MS, Promise.allSettled([answer])))
        await (isInDoubt ? this.#askTwice(answer, signal) : answer)
        this.quickCount = this.#clock.now() - calledMs < QUICK_MS ? this.quickCount + 1 : 0
      } catch (error) {
        return this.#onFailure(error)
      }
      // A stall ends only with a prompt answer. Otherwise a long queue would be many short stalls.
      const nowMs = this.#clock.now()
      if (nowMs - sinceMs < STALL_MS || nowMs - sentMs < STALL_MS / 2) break
    }
    this.wait = undefined
  }

  /**
   * Withdraws the call. The probe can be used again. The NameNode logs a `destroy`, but if it is
   * frozen, a `close` stays unread, and its controller takes that for a client that has given up.
   */
  reset(how: 'close' | 'destroy'): void {
    if (this.wait === undefined && this.#connection === undefined) return
    this.#abort.abort()
    this.#abort = new AbortController()
    this.#disconnect(this.wait ? 'destroy' : how)
    this.wait = undefined
  }

  #open(signal: AbortSignal): Promise<IpcConnection> {
    const { ipc, address } = this.#options
    return ipc.open(address, ClientProtocol.name, { connectTimeoutMs: CONNECT_MS, signal })
  }

  /** The `first` call keeps its place in the queue. The connection that answers first is kept. */
  async #askTwice(first: Promise<unknown>, signal: AbortSignal): Promise<void> {
    let spare = await this.#open(signal).catch((error: unknown) => {
      if (isUnreached(error) && !this.#options.isLocal) throw error
      return unlessOfPeer(error)
    })
    try {
      const second = spare ? [ask(spare, signal).then(() => true)] : []
      const isDropped = await Promise.race([first.then(() => false), ...second])
      if (isDropped) [this.#connection, spare] = [spare, this.#connection]
    } finally {
      spare?.destroy()
    }
  }

  async #onFailure(error: unknown): Promise<void> {
    if (!(error instanceof IpcError || error instanceof RemoteException)) {
      this.reset('destroy')
      throw error
    }
    const code = error instanceof IpcError ? error.code : 'remote'
    if (error instanceof IpcError || error.fatal) this.#disconnect('close')
    if (isTooBusy(error)) this.wait &&= { ...this.wait, isRejected: true }
    else if (code === 'connectTimeout') {
      // A full queue blocks the server's readers, which then answer no Kerberos login either.
      if (isUnreached(error) && !(await this.#options.isPortFull())) this.wait = undefined
    } else if (code !== 'timeout') {
      this.wait = undefined
      const isRefusal = code === 'login' || (code === 'remote' && this.#connection === undefined)
      if (isRefusal) this.#retryAtMs = this.#clock.now() + AFTER_REFUSAL_MS
    }
  }

  #disconnect(how: 'close' | 'destroy'): void {
    this.#connection?.[how]()
    this.#connection = undefined
  }
}

function ask(
  connection: IpcConnection,
  signal: AbortSignal,
  rpcTimeoutMs = CALL_MS,
): Promise<unknown> {
  return connection.call(ClientProtocol.getServerDefaults, {}, { rpcTimeoutMs, signal })
}

function isUnreached(error: unknown): boolean {
  return error instanceof IpcError && error.cause instanceof NetworkError
}
