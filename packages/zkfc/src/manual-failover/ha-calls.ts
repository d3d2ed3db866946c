import {
  FRAME_KEYS,
  HAADMIN_KEYS,
  HAServiceProtocol,
  IpcClient,
  RemoteException,
  type Configuration,
  type HaTarget,
  type LogIn,
  type RequestSource,
  type ServiceState,
  type ServiceStatus,
} from '@baton/hadoop'
import type { Runtime } from '@baton/runtime'
import { ControlClient, type ControllerAnswer } from '../control/control-client.ts'
import type { Pause } from '../core/pause-requests.ts'

export const SERVICE_FAILED = 'org.apache.hadoop.ha.ServiceFailedException'
export const HEALTH_CHECK_FAILED = 'org.apache.hadoop.ha.HealthCheckFailedException'

export type Transition = 'transitionToActive' | 'transitionToStandby' | 'transitionToObserver'

/** The HA state that a NameNode should report after each kind of transition request. */
export const END_STATE: Readonly<Record<Transition, ServiceState>> = {
  transitionToActive: 'active',
  transitionToStandby: 'standby',
  transitionToObserver: 'observer',
}

const PAUSES_WITHIN_MS = 1_000

interface Limit {
  /** The timeout of one RPC call. The value 0 means no timeout. */
  readonly rpcTimeoutMs: number
  readonly connectRetriesOnTimeouts?: number
}

interface Identity {
  readonly user: string
  /** The Kerberos login. If it is set, `user` is ignored. */
  readonly logIn?: LogIn
}

/**
 * Sends the RPC calls of haadmin, using the timeouts from Hadoop's configuration keys. If a
 * connection is refused, the error is reported immediately. Hadoop retries after a second in that
 * case, which only delays the error.
 */
export class HaCalls {
  readonly #client: IpcClient
  readonly #checkTimeoutMs: number
  readonly gracefulFenceTimeoutMs: number
  readonly gracefulFenceRetries: number
  readonly newActiveTimeoutMs: number

  /** Throws `ConfigurationError` if a timeout is not a number. */
  constructor(conf: Configuration, runtime: Runtime, who: Identity) {
    const { hasPings, pingIntervalMs, ...limits } = conf.readAll(HAADMIN_KEYS)
    this.#checkTimeoutMs = limits.checkTimeoutMs
    this.gracefulFenceRetries = limits.gracefulFenceRetries
    this.gracefulFenceTimeoutMs = limits.gracefulFenceTimeoutMs
    this.newActiveTimeoutMs = limits.newActiveTimeoutMs
    this.#client = new IpcClient(runtime, {
      ...who,
      callerContext: 'CLI',
      connectTimeoutMs: limits.connectTimeoutMs,
      pingIntervalMs: hasPings ? pingIntervalMs : 0,
      ...conf.readAll(FRAME_KEYS),
    })
  }

  getStatus(target: HaTarget, rpcTimeoutMs = this.#checkTimeoutMs): Promise<ServiceStatus> {
    const limit = { rpcTimeoutMs }
    return this.#client.call(target.address, HAServiceProtocol.getServiceStatus, {}, limit)
  }

  async monitorHealth(target: HaTarget, rpcTimeoutMs = this.#checkTimeoutMs): Promise<void> {
    await this.#client.call(target.address, HAServiceProtocol.monitorHealth, {}, { rpcTimeoutMs })
  }

  async transition(
    target: HaTarget,
    transition: Transition,
    source: RequestSource,
    limit: Limit = { rpcTimeoutMs: 0 },
  ): Promise<void> {
    await this.#client.call(target.address, HAServiceProtocol[transition], { source }, limit)
  }

  gracefulFailover({ zkfcAddress }: HaTarget): Promise<ControllerAnswer<unknown>> {
    const limits = { rpcTimeoutMs: this.newActiveTimeoutMs }
    return new ControlClient(this.#client, limits).gracefulFailover(zkfcAddress)
  }

  /**
   * Asks the controller of the target NameNode whether an operator has paused automatic failover
   * (`baton pause`). Returns the pauses that are in effect, or an empty list if the controller does
   * not answer in time.
   */
  async getPauses(target: HaTarget): Promise<readonly Pause[]> {
    const limits = { rpcTimeoutMs: PAUSES_WITHIN_MS, connectTimeoutMs: PAUSES_WITHIN_MS }
    const control = new ControlClient(this.#client, limits)
    const answer = await control.getControllerStatus(target.zkfcAddress)
    return answer.kind === 'answered' ? answer.value.pauses : []
  }

  close(): void {
    this.#client.close()
  }
}

export function isRemote(error: unknown, className: string): error is RemoteException {
  return error instanceof RemoteException && error.className === className
}
