import { CONTROL_PROTOCOL, defineJsonMethod, type Empty } from '@baton/hadoop'
import type { EventsPage, EventsRequest } from '../history/event-page.ts'
import type { ControllerReport } from '../report.ts'
import type { PauseRequest, ResumeRequest } from './pause-requests.ts'

/**
 * What Baton's controllers answer on their RPC port beside ZKFCProtocol. A field that is new in a
 * later release must have a meaning when it is absent. Java's controller knows nothing of it.
 */
export const ControlProtocol = {
  name: CONTROL_PROTOCOL,
  /** Moves nothing, and is answered to everybody who may connect; `getEvents` likewise. */
  getControllerStatus: defineJsonMethod<Empty, ControllerReport>(
    CONTROL_PROTOCOL,
    'getControllerStatus',
  ),
  getEvents: defineJsonMethod<EventsRequest, EventsPage>(CONTROL_PROTOCOL, 'getEvents'),
  /** For administrators alone, as `gracefulFailover` is; so are the next three. */
  pause: defineJsonMethod<PauseRequest, ControllerReport>(CONTROL_PROTOCOL, 'pause'),
  resume: defineJsonMethod<ResumeRequest, ControllerReport>(CONTROL_PROTOCOL, 'resume'),
  retry: defineJsonMethod<Empty, ControllerReport>(CONTROL_PROTOCOL, 'retry'),
  /** Sent to the controller of the active NameNode, before and after `baton switchover` moves the role. */
  announceSwitchover: defineJsonMethod<{ readonly isExpected: boolean }, Empty>(
    CONTROL_PROTOCOL,
    'announceSwitchover',
  ),
} as const
