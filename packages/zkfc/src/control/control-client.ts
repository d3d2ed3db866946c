import {
  CONTROL_PROTOCOL,
  IpcError,
  isUnknownProtocol,
  RemoteException,
  ZKFCProtocol,
} from '@baton/hadoop'
import type { CallOptions, CedeActiveRequest, Empty, IpcClient, Method } from '@baton/hadoop'
import { formatAddress } from '@baton/runtime'
import type { Address } from '@baton/runtime'
import type { EventsPage, EventsRequest } from '../history/event-page.ts'
import type { ControllerReport } from '../reports/report.ts'
import type { PauseRequest, ResumeRequest } from '../core/pause-requests.ts'
import { ControlProtocol } from './control-protocol.ts'
import type { OutputRequest, StatusReply, StatusRequest } from './control-protocol.ts'

/**
 * The result of a request to a controller. After a failure, `why` is a message for the operator.
 */
export type ControllerAnswer<T> =
  | { readonly kind: 'answered'; readonly value: T }
  /** The controller answered with an error. */
  | { readonly kind: 'refused'; readonly why: string; readonly error: RemoteException }
  /** The controller does not know the request. It is Hadoop's own. */
  | { readonly kind: 'foreign'; readonly why: string; readonly error: RemoteException }
  /** The call failed: there was no connection, no login, or no answer in time. */
  | { readonly kind: 'silent'; readonly why: string; readonly error: IpcError }

/**
 * The client for all requests to a controller. A failed request resolves with a result that
 * describes the failure, and does not reject.
 */
export class ControlClient {
  readonly #ipc: IpcClient
  readonly #options: CallOptions

  constructor(ipc: IpcClient, options: CallOptions) {
    this.#ipc = ipc
    this.#options = options
  }

  getControllerStatus(
    address: Address,
    request: StatusRequest = {},
  ): Promise<ControllerAnswer<StatusReply>> {
    return this.#ask(address, ControlProtocol.getControllerStatus, request)
  }

  /**
   * Reads a page of the controller's events. By default this is the newest page. To get only later
   * events, pass the `next` position of an earlier page in the request.
   */
  getEvents(
    address: Address,
    request: EventsRequest & OutputRequest = {},
  ): Promise<ControllerAnswer<EventsPage>> {
    return this.#ask(address, ControlProtocol.getEvents, request)
  }

  pause(address: Address, request: PauseRequest): Promise<ControllerAnswer<ControllerReport>> {
    return this.#ask(address, ControlProtocol.pause, request)
  }

  resume(
    address: Address,
    request: ResumeRequest = {},
  ): Promise<ControllerAnswer<ControllerReport>> {
    return this.#ask(address, ControlProtocol.resume, request)
  }

  /**
   * Asks a controller that is waiting after a failed attempt to try again at once. The controller
   * refuses if it has nothing to retry.
   */
  retry(address: Address): Promise<ControllerAnswer<ControllerReport>> {
    return this.#ask(address, ControlProtocol.retry, {})
  }

  /**
   * Tells the controller that the next cedeActive request belongs to `baton switchover`. The
   * controller then waits for a slow transition to standby, so that its NameNode is not fenced.
   * `isExpected: false` withdraws the announcement.
   */
  announceSwitchover(address: Address, isExpected: boolean): Promise<ControllerAnswer<Empty>> {
    return this.#ask(address, ControlProtocol.announceSwitchover, { isExpected })
  }

  /**
   * Asks the controller to make its NameNode active. Hadoop's controller supports this call too.
   */
  gracefulFailover(address: Address): Promise<ControllerAnswer<Empty>> {
    return this.#ask(address, ZKFCProtocol.gracefulFailover, {})
  }

  /** Asks the controller to send its NameNode to standby and to leave the election for a period. */
  cedeActive(address: Address, request: CedeActiveRequest): Promise<ControllerAnswer<Empty>> {
    return this.#ask(address, ZKFCProtocol.cedeActive, request)
  }

  async #ask<Request, Reply>(
    address: Address,
    method: Method<Request, Reply>,
    request: Request,
  ): Promise<ControllerAnswer<Reply>> {
    try {
      const value = await this.#ipc.call(address, method, request, this.#options)
      return { kind: 'answered', value }
    } catch (error) {
      if (error instanceof IpcError) return { kind: 'silent', why: error.message, error }
      if (!(error instanceof RemoteException)) throw error
      const isUnknown = UNKNOWN.has(error.className) || isUnknownProtocol(error)
      if (method.protocol !== CONTROL_PROTOCOL || !isUnknown) {
        return { kind: 'refused', why: error.shortMessage, error }
      }
      const why = `the controller at ${formatAddress(address)} is Hadoop's own`
      return { kind: 'foreign', why, error }
    }
  }
}

const UNKNOWN: ReadonlySet<string> = new Set([
  'org.apache.hadoop.ipc.RpcNoSuchProtocolException',
  'org.apache.hadoop.ipc.RpcNoSuchMethodException',
])
