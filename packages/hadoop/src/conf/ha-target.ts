import type { Address } from '@baton/runtime'
import type { Configuration } from './configuration.ts'
import { lifelineRpcAddress, serviceRpcAddress, zkfcAddress, type Identity } from './ha-util.ts'
import { promoteKeys } from './promote-keys.ts'

/** The configured addresses of one NameNode and its controller (Java `NNHAServiceTarget`). */
export interface HaTarget extends Identity {
  /** The NameNode's RPC address for state transitions, such as `transitionToActive`. */
  readonly address: Address
  /**
   * The address for health checks: the lifeline server if one is configured, otherwise `address`.
   * Hadoop also uses this address to name the NameNode in its messages.
   */
  readonly healthAddress: Address
  readonly zkfcAddress: Address
  /**
   * The configuration for this NameNode, in which `key.<nameservice>.<namenode>` overrides `key`.
   */
  readonly conf: Configuration
}

/**
 * Looks up the addresses of a NameNode. Throws `ConfigurationError` if one is missing or invalid.
 */
export function readHaTarget(
  conf: Configuration,
  { nameserviceId, namenodeId }: Identity,
): HaTarget {
  const address = serviceRpcAddress(conf, nameserviceId, namenodeId)
  return {
    nameserviceId,
    namenodeId,
    address,
    healthAddress: lifelineRpcAddress(conf, nameserviceId, namenodeId) ?? address,
    zkfcAddress: zkfcAddress(conf, nameserviceId, namenodeId),
    conf: promoteKeys(conf, nameserviceId, namenodeId),
  }
}
