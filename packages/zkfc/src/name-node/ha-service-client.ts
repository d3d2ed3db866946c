import {
  HAServiceProtocol,
  IpcError,
  isLoopbackOrAny,
  isTooBusy,
  RemoteException,
} from '@baton/hadoop'
import type { CallOptions, IpcClient, IpcConnection } from '@baton/hadoop'
import type { Address, Network } from '@baton/runtime'
import type { Called, CallOutcome, HealthInput } from '../core/inputs-and-effects.ts'

const HEALTH_CHECK_FAILED = 'org.apache.hadoop.ha.HealthCheckFailedException'

/** The request source of a transition. For a controller it is always `zkfc`. */
const BY_CONTROLLER = { source: 'zkfc' } as const

/**
 * Calls HAServiceProtocol on the local NameNode. It uses one connection for the health monitor, one
 * that is opened in advance for `transitionToActive`, and a pooled connection for most other calls.
 */
export class HaServiceClient {
  readonly #ipc: IpcClient
  readonly #address: Address
  readonly #healthAddress: Address
  readonly #step: (input: HealthInput | Called) => void
  #health: IpcConnection | undefined
  #connecting: AbortController | undefined
  #active: IpcConnection | undefined
  #opening: AbortController | undefined
  /** Ends the repetitions of a rejected step-down, which must not overtake the next transition. */
  #steppingDown: AbortController | undefined

  constructor(
    ipc: IpcClient,
    addresses: { readonly address: Address; readonly healthAddress: Address },
    step: (input: HealthInput | Called) => void,
  ) {
    this.#ipc = ipc
    this.#address = addresses.address
    this.#healthAddress = addresses.healthAddress
    this.#step = step
  }

  connectHealth(id: number, limitMs: number): void {
    this.closeHealth()
    const connecting = new AbortController()
    this.#connecting = connecting
    const options = { connectTimeoutMs: limitMs, signal: connecting.signal }
    this.#ipc.open(this.#healthAddress, HAServiceProtocol.name, options).then(
      connection => this.#onHealthConnected(id, connecting, connection),
      (error: unknown) => {
        if (this.#connecting !== connecting) return
        const how = connectHow(error)
        this.#step({ kind: 'healthConnectFailed', id, how, text: describeError(error) })
      },
    )
  }

  #onHealthConnected(id: number, connecting: AbortController, connection: IpcConnection): void {
    if (this.#connecting !== connecting) return connection.close()
    this.#connecting = undefined
    this.#health = connection
    // Report the new connection before setting `onClose`. If the connection has already closed, the
    // handler runs at once, and the close would otherwise be reported before the connect.
    this.#step({ kind: 'healthConnected', id })
    connection.onClose = ({ kind }) => {
      if (this.#health !== connection) return
      // This end must not restart the health timeout, so a health call reports it as a rejection. If
      // only a step-down was rejected, the next health call gets the error from the ended connection.
      if (isTooBusy(connection.failure)) return
      this.#health = undefined
      this.#step({ kind: 'healthConnectionEnded', id, how: kind === 'local' ? 'other' : kind })
    }
  }

  /** The two ends of the health connection, while it is open. */
  get healthEnds(): Pick<IpcConnection, 'local' | 'remote'> | undefined {
    return this.#health
  }

  /** True if the health connection leads to an address of this host, so /proc shows the NameNode. */
  async sharesHost(network: Pick<Network, 'resolve' | 'isOwnAddress'>): Promise<boolean> {
    const connection = this.#health
    if (connection === undefined) return false
    const { local, remote } = connection
    if (local.host === remote.host || isLoopbackOrAny(local.host)) return true
    const ips = await network.resolve(remote.host).catch(() => [] as readonly string[])
    // If the NameNode has a secondary address of this host, Linux connects to it from the primary
    // address. The two ends then differ, so every address of this host must count.
    return ips.some(ip => ip === local.host || network.isOwnAddress(ip))
  }

  /**
   * Calls getServiceStatus without a timeout. The health monitor enforces the timeout instead,
   * because it knows when no answer can be expected, for example during a state transition.
   */
  askStatus(id: number): void {
    this.#health?.call(HAServiceProtocol.getServiceStatus, {}, NO_TIMEOUT).then(
      status => this.#step({ kind: 'statusReplied', id, status }),
      (error: unknown) => this.#onHealthCallFailed(id, error),
    )
  }

  checkHealth(id: number): void {
    this.#health?.call(HAServiceProtocol.monitorHealth, {}, NO_TIMEOUT).then(
      () => this.#step({ kind: 'healthReplied', id }),
      (error: unknown) => this.#onHealthCallFailed(id, error),
    )
  }

  #onHealthCallFailed(id: number, error: unknown): void {
    // Do not report a call that failed because the connection closed. The `onClose` handler reports
    // that once for all pending calls.
    if (error instanceof IpcError && ENDED.has(error.code)) return
    const how = isUnhealthy(error) ? 'unhealthy' : isTooBusy(error) ? 'busy' : 'error'
    this.#step({ kind: 'healthCallFailed', id, how, text: describeError(error) })
  }

  closeHealth(): void {
    const connection = this.#health
    this.#health = undefined
    this.#connecting?.abort()
    this.#connecting = undefined
    connection?.close()
  }

  call(
    id: number,
    call: 'transitionToStandby' | 'getServiceStatus',
    limitMs: number,
    callerContext: string | undefined,
  ): void {
    const connectLimit = limitMs === 0 ? {} : { connectTimeoutMs: limitMs }
    const options = { rpcTimeoutMs: limitMs, ...connectLimit, callerContext, isUrgent: true }
    const done =
      call === 'transitionToStandby'
        ? this.#stepDown(options)
        : this.#ipc
            .call(this.#address, HAServiceProtocol.getServiceStatus, {}, options)
            .then(({ state }) => ({ ok: true, state }) as const)
    this.#finish(id, done)
  }

  async #stepDown(limits: CallOptions): Promise<CallOutcome> {
    this.#steppingDown?.abort()
    this.#steppingDown = new AbortController()
    // After a long collection, the next one may begin before the NameNode has accepted a connection.
    // A step-down with a timeout could not afford its repetition if the health connection ended.
    const via = limits.rpcTimeoutMs === 0 ? this.#health : undefined
    const options = { ...limits, via, signal: this.#steppingDown.signal }
    await this.#ipc.call(
      this.#address,
      HAServiceProtocol.transitionToStandby,
      BY_CONTROLLER,
      options,
    )
    return { ok: true }
  }

  openForActive(id: number, limitMs: number): void {
    this.#steppingDown?.abort()
    this.closeForActive()
    const opening = new AbortController()
    this.#opening = opening
    const options = { connectTimeoutMs: limitMs, signal: opening.signal }
    const done = this.#ipc.open(this.#address, HAServiceProtocol.name, options).then(connection => {
      if (opening.signal.aborted) connection.close()
      else this.#active = connection
      return { ok: true } as const
    })
    this.#finish(id, done)
  }

  transitionToActive(id: number, limitMs: number): void {
    // The connection stays in `#active` during the call, so that `closeForActive` can abort a call
    // that has no timeout.
    const connection = this.#active
    if (connection === undefined) {
      const text = 'the connection to the NameNode was closed before the call was sent'
      return this.#finish(id, Promise.resolve({ ok: false, how: 'notConnected', text }))
    }
    const done = connection
      .call(HAServiceProtocol.transitionToActive, BY_CONTROLLER, { rpcTimeoutMs: limitMs })
      .then(() => ({ ok: true }) as const)
    this.#finish(
      id,
      done.finally(() => connection.close()),
    )
  }

  closeForActive(): void {
    this.#opening?.abort()
    this.#opening = undefined
    const connection = this.#active
    this.#active = undefined
    connection?.close()
  }

  #finish(id: number, done: Promise<CallOutcome>): void {
    void done.catch(classifyCallError).then(outcome => this.#step({ kind: 'called', id, outcome }))
  }
}

const NO_TIMEOUT = { rpcTimeoutMs: 0 } as const
const ENDED: ReadonlySet<string> = new Set(['closed', 'reset', 'aborted'])
const NOT_SENT: ReadonlySet<string> = new Set([
  'connectTimeout',
  'unreachable',
  'unknownHost',
  'login',
])

export function fetchState(
  ipc: IpcClient,
  address: Address,
  options: CallOptions,
): Promise<CallOutcome> {
  return ipc
    .call(address, HAServiceProtocol.getServiceStatus, {}, options)
    .then(({ state }) => ({ ok: true, state }), classifyCallError)
}

/**
 * Classifies a failed RPC by whether the server may have carried it out. Programming errors are
 * rethrown.
 */
export function classifyCallError(error: unknown): CallOutcome {
  const text = describeError(error)
  const failed = {
    ok: false,
    text,
    ...(isKdcSilent(error) && { lacksTickets: true }),
    ...(isRefusedAsManual(error) && { isManual: true }),
  } as const
  if (!(error instanceof IpcError)) return { ...failed, how: 'remote' }
  const how =
    error.code === 'refused' ? 'refused' : NOT_SENT.has(error.code) ? 'notConnected' : 'noAnswer'
  const isClosed = error.code === 'closed' || error.code === 'reset'
  return { ...failed, how, ...(isClosed && { isClosed }) }
}

/** A server that gets no ticket can only pass on the message of the Kerberos library. */
function isKdcSilent(error: unknown): boolean {
  if (error instanceof RemoteException) return error.shortMessage.includes('contact any KDC')
  return error instanceof IpcError && error.isKdcSilent
}

/** True for the error of `NameNode.checkHaStateChange`, whose text is the same since Hadoop 2.0. */
export function isRefusedAsManual(error: unknown): boolean {
  return (
    error instanceof RemoteException && error.shortMessage.includes('automatic HA is not enabled')
  )
}

/** True if the NameNode has answered a health check with a failure. */
export function isUnhealthy(error: unknown): boolean {
  return error instanceof RemoteException && error.className === HEALTH_CHECK_FAILED
}

type ConnectFailure = Extract<HealthInput, { kind: 'healthConnectFailed' }>['how']

const CONNECT_FAILURES: Readonly<Record<string, ConnectFailure>> = {
  refused: 'refused',
  reset: 'reset',
  connectTimeout: 'timeout',
  login: 'login',
}

function connectHow(error: unknown): ConnectFailure {
  // While connecting, the only error that a server sends is a failed login.
  if (error instanceof RemoteException) return 'login'
  if (!(error instanceof IpcError)) throw error
  return CONNECT_FAILURES[error.code] ?? 'other'
}

export function describeError(error: unknown): string {
  if (error instanceof RemoteException) return `${error.className}: ${error.shortMessage}`
  if (error instanceof IpcError) return error.message
  throw error
}
