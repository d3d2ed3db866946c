import { CONTROL_PROTOCOL, defineJsonMethod, type Empty } from '@baton/hadoop'
import type { EventsPage, EventsRequest } from '../history/event-page.ts'
import type { ControllerReport } from '../reports/report.ts'
import type { PauseRequest, ResumeRequest } from '../core/pause-requests.ts'
import type { TakeoverVerdict } from '../core/readiness/takeover.ts'

export interface OutputRequest {
  /** Asks for the output of scripts too, which only administrators get. */
  readonly wantsOutput?: boolean
}

export interface StatusRequest extends OutputRequest {
  /** Asks the controller to check whether its NameNode can take over. */
  readonly checksTakeover?: boolean
  /** Adds `core/readiness/preconditions.ts` to that check. Only commands set this. */
  readonly checksPreconditions?: boolean
}

export interface StatusReply extends ControllerReport {
  readonly takeover?: TakeoverVerdict
  /** The controller's release. */
  readonly version: string
}

/**
 * Baton's own protocol, served on the controller's RPC port next to ZKFCProtocol. Hadoop's
 * controller does not support it. A field that is added in a later release must be optional.
 */
export const ControlProtocol = {
  name: CONTROL_PROTOCOL,
  /** `getControllerStatus` and `getEvents` are read-only, so any client may call them. */
  getControllerStatus: defineJsonMethod<StatusRequest, StatusReply>(
    CONTROL_PROTOCOL,
    'getControllerStatus',
  ),
  getEvents: defineJsonMethod<EventsRequest & OutputRequest, EventsPage>(
    CONTROL_PROTOCOL,
    'getEvents',
  ),
  /** Only administrators may call `pause`, `resume`, `retry` and `announceSwitchover`. */
  pause: defineJsonMethod<PauseRequest, ControllerReport>(CONTROL_PROTOCOL, 'pause'),
  resume: defineJsonMethod<ResumeRequest, ControllerReport>(CONTROL_PROTOCOL, 'resume'),
  retry: defineJsonMethod<Empty, ControllerReport>(CONTROL_PROTOCOL, 'retry'),
  /**
   * `baton switchover` sends this to the active NameNode's controller before and after it moves the
   * active role.
   */
  announceSwitchover: defineJsonMethod<{ readonly isExpected: boolean }, Empty>(
    CONTROL_PROTOCOL,
    'announceSwitchover',
  ),
} as const
