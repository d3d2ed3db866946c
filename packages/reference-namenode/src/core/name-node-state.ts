/**
 * Decides which requests a NameNode accepts in which state. These pure functions follow Hadoop
 * 3.4's `NameNode`, `HAState` and `NameNodeRpcServer`, and return the same exceptions. A transition
 * is checked in this order:
 *
 * 1. The request source: `user` is refused with automatic failover, and `zkfc` without it.
 * 2. The caller must be the superuser.
 * 3. The transition must be allowed from the current state, and safe mode must not forbid it.
 */
import { ServiceException, type RequestSource, type ServiceState } from '@baton/hadoop'

export type RoleState = Exclude<ServiceState, 'initializing'>

export interface StateFacts {
  readonly state: RoleState
  /** The reason for safe mode, or undefined if safe mode is off. */
  readonly safeModeTip: string | undefined
  /** The value of `dfs.ha.nn.not-become-active-in-safemode`. */
  readonly notActiveInSafeMode: boolean
  readonly automaticFailover: boolean
}

const ACCESS_CONTROL = 'org.apache.hadoop.security.AccessControlException'
const SERVICE_FAILED = 'org.apache.hadoop.ha.ServiceFailedException'
const HEALTH_CHECK_FAILED = 'org.apache.hadoop.ha.HealthCheckFailedException'
const STANDBY = 'org.apache.hadoop.ipc.StandbyException'
const SAFE_MODE = 'org.apache.hadoop.hdfs.server.namenode.SafeModeException'

export const MANUAL_SAFE_MODE_TIP =
  'It was turned on manually. Use "hdfs dfsadmin -safemode leave" to turn safe mode off.'

/**
 * Checks whether `source` (a user or the ZKFC) may request a state transition. Returns undefined if
 * so, and otherwise the exception to send to the caller. `remoteHost` is used only in the
 * exception's message.
 */
export function refuseSource(
  facts: StateFacts,
  source: RequestSource,
  remoteHost: string,
): ServiceException | undefined {
  if (source === 'user' && facts.automaticFailover) {
    const message =
      'Manual HA control for this NameNode is disallowed, because automatic HA is enabled.'
    return new ServiceException(ACCESS_CONTROL, message)
  }
  if (source === 'zkfc' && !facts.automaticFailover) {
    const message =
      `Request from ZK failover controller at ${remoteHost} denied` +
      ' since automatic HA is not enabled'
    return new ServiceException(ACCESS_CONTROL, message)
  }
  return undefined
}

export function refuseUser(user: string, operation: string): ServiceException {
  const message =
    `Access denied for user ${user}.` +
    ` Superuser privilege is required for operation ${operation}`
  return new ServiceException(ACCESS_CONTROL, message)
}

/**
 * Checks whether the NameNode may change from its current HA state to `target`. Returns undefined
 * if so, and otherwise the exception to send to the caller.
 */
export function refuseTransition(
  facts: StateFacts,
  target: RoleState,
): ServiceException | undefined {
  const { state, safeModeTip, notActiveInSafeMode } = facts
  const held = safeModeTip !== undefined && notActiveInSafeMode
  const notFromTo = new ServiceException(
    SERVICE_FAILED,
    `Cannot transition from '${state}' to '${target}'`,
  )
  const stillInSafeMode = new ServiceException(SERVICE_FAILED, 'NameNode still not leave safemode')
  switch (target) {
    case 'active':
      if (state === 'observer') return notFromTo
      return held ? stillInSafeMode : undefined
    case 'observer':
      if (held) return stillInSafeMode
      return state === 'active' ? notFromTo : undefined
    case 'standby':
      return undefined
  }
}

/** Returns the error for a failed health check, or undefined if the NameNode is healthy. */
export function refuseHealth(facts: StateFacts): ServiceException | undefined {
  if (!facts.notActiveInSafeMode || facts.safeModeTip === undefined) return undefined
  const message = 'The NameNode is configured to report UNHEALTHY to ZKFC in Safemode.'
  return new ServiceException(HEALTH_CHECK_FAILED, message)
}

/** Returns the reason why the NameNode cannot become active, or undefined if it is ready. */
export function notReadyReason(facts: StateFacts): string | undefined {
  if (facts.state === 'observer') return 'State is observer'
  if (facts.state === 'active' || facts.safeModeTip === undefined) return undefined
  return `The NameNode is in safemode. ${facts.safeModeTip}`
}

/**
 * Returns the exception to send if the NameNode may not serve a read or write in its current state.
 * An active NameNode serves both, an observer serves only reads, and a standby serves neither.
 */
export function refuseNamespaceCall(
  facts: StateFacts,
  category: 'READ' | 'WRITE',
): ServiceException | undefined {
  const { state } = facts
  if (state === 'standby' || (state === 'observer' && category === 'WRITE')) {
    const message =
      `Operation category ${category} is not supported in state ${state}.` +
      ' Visit https://s.apache.org/sbnn-error'
    return new ServiceException(STANDBY, message)
  }
  if (category === 'READ' || facts.safeModeTip === undefined) return undefined
  return new ServiceException(SAFE_MODE, `Name node is in safe mode.\n${facts.safeModeTip}`)
}
