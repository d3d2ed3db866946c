/**
 * Defines version 1 of Hadoop's HAServiceProtocol, which checks the health of a NameNode and reads
 * or changes its HA state.
 */
import { defineMethod, emptyShape, messageShape } from './method.ts'
import { ProtocolError } from './message-codec.ts'
import {
  GetServiceStatusRequestSchema,
  GetServiceStatusResponseSchema,
  MonitorHealthRequestSchema,
  MonitorHealthResponseSchema,
  TransitionRequestSchema,
  TransitionResponseSchema,
} from './gen/ha_pb.ts'

/**
 * The values of Java's `HAServiceState`. The array index of a state is its protobuf enum number.
 */
export const SERVICE_STATES = ['initializing', 'active', 'standby', 'observer'] as const
export type ServiceState = (typeof SERVICE_STATES)[number]

/**
 * The values of Java's `HAServiceProtocol.RequestSource`. The array index of a value is its
 * protobuf enum number.
 */
export const REQUEST_SOURCES = ['user', 'userForced', 'zkfc'] as const
export type RequestSource = (typeof REQUEST_SOURCES)[number]

export interface ServiceStatus {
  readonly state: ServiceState
  readonly readyToBecomeActive: boolean
  /** The NameNode's explanation of why it cannot become active. Absent if it is ready. */
  readonly notReadyReason?: string
}

export interface TransitionRequest {
  readonly source: RequestSource
}

const NAME = 'org.apache.hadoop.ha.HAServiceProtocol'

const transition = messageShape(
  TransitionRequestSchema,
  ({ source }: TransitionRequest) => ({
    reqInfo: { reqSource: REQUEST_SOURCES.indexOf(source) },
  }),
  ({ reqInfo }) => {
    const source = REQUEST_SOURCES[reqInfo?.reqSource ?? -1]
    // Java's protobuf parser drops an unknown enum value and then reports the required field as
    // missing. Report an unknown request source with the same message.
    if (source === undefined) {
      throw new ProtocolError('Message missing required fields: reqInfo.reqSource')
    }
    return { source }
  },
)

const status = messageShape(
  GetServiceStatusResponseSchema,
  ({ state, readyToBecomeActive, notReadyReason }: ServiceStatus) => ({
    state: SERVICE_STATES.indexOf(state),
    readyToBecomeActive,
    ...(notReadyReason === undefined ? {} : { notReadyReason }),
  }),
  (message): ServiceStatus => {
    const state = SERVICE_STATES[message.state]
    if (state === undefined) throw new ProtocolError('Message missing required fields: state')
    const common = { state, readyToBecomeActive: message.readyToBecomeActive }
    return message.notReadyReason === ''
      ? common
      : { ...common, notReadyReason: message.notReadyReason }
  },
)

function transitionMethod(name: string) {
  return defineMethod(NAME, name, transition, emptyShape(TransitionResponseSchema))
}

/** The methods of `org.apache.hadoop.ha.HAServiceProtocol`. */
export const HAServiceProtocol = {
  name: NAME,
  monitorHealth: defineMethod(
    NAME,
    'monitorHealth',
    emptyShape(MonitorHealthRequestSchema),
    emptyShape(MonitorHealthResponseSchema),
  ),
  getServiceStatus: defineMethod(
    NAME,
    'getServiceStatus',
    emptyShape(GetServiceStatusRequestSchema),
    status,
  ),
  transitionToActive: transitionMethod('transitionToActive'),
  transitionToStandby: transitionMethod('transitionToStandby'),
  transitionToObserver: transitionMethod('transitionToObserver'),
} as const
