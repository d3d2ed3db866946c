import { NetworkError, type Address, type Clock } from '@baton/runtime'
import { IpcError, isTooBusy, RemoteException } from '../ipc/index.ts'
import type { IpcClient, IpcConnection } from '../ipc/index.ts'
import { ClientProtocol } from '../protocol/index.ts'
import { STALL_MS, type Evidence } from './evidence.ts'

/** It also limits the wait for a KDC, so neither a firewall nor a KDC can look like a stall. */
const CONNECT_MS = 2_000
/** After this time a new connection is tried, in case a firewall has dropped the old one. */
const CALL_MS = 60_000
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
  wait: Evidence['call']

  constructor(ipc: IpcClient, clock: Clock, address: Address) {
    this.#ipc = ipc
    this.#clock = clock
    this.#address = address
  }

  async call(): Promise<void> {
    const { signal } = this.#abort
    while (this.#clock.now() >= this.#retryAtMs && !signal.aborted) {
      const sentMs = this.#clock.now()
      const { sinceMs } = (this.wait ??= { sinceMs: sentMs, isRejected: false })
      try {
        const limits = { connectTimeoutMs: CONNECT_MS, rpcTimeoutMs: CALL_MS, signal }
        this.#connection ??= await this.#ipc.open(this.#address, ClientProtocol.name, limits)
        await this.#connection.call(ClientProtocol.getServerDefaults, {}, limits)
      } catch (error) {
        return this.#onFailure(error)
      }
      // A stall ends only with a prompt answer. Otherwise a long queue would be many short stalls.
      const nowMs = this.#clock.now()
      if (nowMs - sinceMs < STALL_MS || nowMs - sentMs < STALL_MS / 2) break
    }
    this.wait = undefined
  }

  /** Withdraws the call. The probe can be used again. */
  reset(): void {
    if (this.wait === undefined && this.#connection === undefined) return
    this.#abort.abort()
    this.#abort = new AbortController()
    this.#disconnect()
    this.wait = undefined
  }

  #onFailure(error: unknown): void {
    if (!(error instanceof IpcError || error instanceof RemoteException)) {
      this.reset()
      throw error
    }
    const code = error instanceof IpcError ? error.code : 'remote'
    // A full queue blocks the server's readers, which then answer no Kerberos login either.
    const isLoginSlow = code === 'connectTimeout' && !(error.cause instanceof NetworkError)
    if (error instanceof IpcError || error.fatal) this.#disconnect()
    if (isTooBusy(error)) this.wait &&= { ...this.wait, isRejected: true }
    else if (code !== 'timeout' && !isLoginSlow) {
      this.wait = undefined
      const isRefusal = code === 'login' || (code === 'remote' && this.#connection === undefined)
      if (isRefusal) this.#retryAtMs = this.#clock.now() + AFTER_REFUSAL_MS
    }
  }

  #disconnect(): void {
    this.#connection?.close()
    this.#connection = undefined
  }
}
