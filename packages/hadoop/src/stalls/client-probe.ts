import { NetworkError, type Address, type Clock } from '@baton/runtime'
import { IpcError, isTooBusy, RemoteException } from '../ipc/index.ts'
import type { IpcClient, IpcConnection } from '../ipc/index.ts'
import { ClientProtocol } from '../protocol/index.ts'
import { STALL_MS, type Evidence } from './evidence.ts'

/** It also limits the wait for a KDC, so neither a firewall nor a KDC can look like a stall. */
const CONNECT_MS = 2_000
/** After this time a new connection is tried, in case a firewall has dropped the old one. */
const CALL_MS = 60_000
const QUICK_MS = 100
/** The NameNode logs each refused login or request, so the next attempt waits for this long. */
export const AFTER_REFUSAL_MS = 60_000

/**
 * Waits in the clients' call queue, with one call at a time. That call needs no lock and no groups,
 * and is not audited, so it never keeps a handler.
 */
export class ClientProbe {
  readonly #ipc: IpcClient
  readonly #clock: Clock
  readonly #address: Address
  #connection: IpcConnection | undefined
  #abort = new AbortController()
  #retryAtMs = -Infinity
  /** True if the NameNode has left a call or a login of the present wait unanswered. */
  #wasReached = false
  wait: Evidence['call']
  /** How many calls in a row were answered at once. */
  quickCount = 0

  constructor(ipc: IpcClient, clock: Clock, address: Address) {
    this.#ipc = ipc
    this.#clock = clock
    this.#address = address
  }

  /** `isServing` is true if other evidence shows that calls complete. */
  async call(isServing: boolean): Promise<void> {
    const { signal } = this.#abort
    while (this.#clock.now() >= this.#retryAtMs && !signal.aborted) {
      const sentMs = this.#clock.now()
      if (this.wait === undefined || isServing) this.#wasReached = false
      const { sinceMs } = (this.wait ??= { sinceMs: sentMs, isRejected: false })
      try {
        const limits = { connectTimeoutMs: CONNECT_MS, rpcTimeoutMs: CALL_MS, signal }
        this.#connection ??= await this.#ipc.open(this.#address, ClientProtocol.name, limits)
        const calledMs = this.#clock.now()
        await this.#connection.call(ClientProtocol.getServerDefaults, {}, limits)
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
    this.#disconnect(how)
    this.wait = undefined
  }

  #onFailure(error: unknown): void {
    if (!(error instanceof IpcError || error instanceof RemoteException)) {
      this.reset('destroy')
      throw error
    }
    const code = error instanceof IpcError ? error.code : 'remote'
    // A full queue blocks the server's readers, which then answer no Kerberos login either.
    const isLoginSlow = code === 'connectTimeout' && !(error.cause instanceof NetworkError)
    if (error instanceof IpcError || error.fatal) this.#disconnect('close')
    if (isTooBusy(error)) this.wait &&= { ...this.wait, isRejected: true }
    else if (code === 'timeout' || isLoginSlow) this.#wasReached = true
    // In a long stall, new clients fill the port's backlog, and it then drops connections like a firewall.
    else if (code !== 'connectTimeout' || !this.#wasReached) {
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
