import {
  clientRpcAddress,
  getNameNodeIds,
  readHaTarget,
  nameNodeHostName,
  resolveJavaAddressText,
  webUrl,
} from '@baton/hadoop'
import type { Configuration, HaTarget, Identity } from '@baton/hadoop'
import type { Address, Network } from '@baton/runtime'
import { isSameAddress } from '../core/session/active-breadcrumb.ts'
import type { NodeRef } from '../core/inputs-and-effects.ts'

/** An `HaTarget` with its resolved host names. */
export interface HaServiceTarget extends HaTarget {
  /** The NameNode as the lock and the breadcrumb name it. */
  readonly ref: NodeRef
  /** The NameNode as Hadoop prints it: `NameNode at host/ip:port`. */
  readonly name: string
  /** The URL of the web port, as `scheme://host:port`. */
  readonly web: string
}

/** The NameNodes of the nameservice. */
export interface Targets {
  readonly local: HaServiceTarget
  readonly others: readonly HaServiceTarget[]
}

/**
 * Returns the address at which to call the NameNode `node`. If it is one of the configured
 * `targets`, that is the configured address. Otherwise it is the host and port in `node`.
 */
export function addressOf(node: NodeRef, targets: readonly HaServiceTarget[]): Address {
  const same = targets.find(({ ref }) => isSameAddress(ref, node))
  return same?.address ?? { host: node.host, port: node.port }
}

/** The ports at which the controller calls the NameNode, and by which it finds the process. */
export function rpcPorts({ address, healthAddress }: HaServiceTarget): readonly number[] {
  return [...new Set([address.port, healthAddress.port])]
}

/** The addresses at which the controller calls `target`. It uses only its own NameNode's client port. */
export function rpcAddresses(target: HaServiceTarget, { local }: Targets): readonly Address[] {
  const { address, healthAddress, conf } = target
  if (target !== local) return [address, healthAddress]
  return [address, healthAddress, clientRpcAddress(conf, target) ?? address]
}

export async function createTarget(
  conf: Configuration,
  identity: Identity,
  network: Pick<Network, 'resolve' | 'reverse'>,
): Promise<HaServiceTarget> {
  const { nameserviceId, namenodeId } = identity
  const target = readHaTarget(conf, identity)
  const { address, healthAddress, zkfcAddress } = target
  const host = await nameNodeHostName(conf, address, network)
  return {
    ...target,
    ref: { nameserviceId, namenodeId, host, port: address.port, zkfcPort: zkfcAddress.port },
    name: `NameNode at ${await resolveJavaAddressText(healthAddress, network, { named: true })}`,
    web: webUrl(conf, nameserviceId, namenodeId),
  }
}

/** Every other NameNode of the nameservice, in configured order. */
export async function createOtherTargets(
  conf: Configuration,
  identity: Identity,
  network: Pick<Network, 'resolve' | 'reverse'>,
): Promise<readonly HaServiceTarget[]> {
  const { nameserviceId } = identity
  const ids = getNameNodeIds(conf, nameserviceId).filter(id => id !== identity.namenodeId)
  return Promise.all(
    ids.map(namenodeId => createTarget(conf, { nameserviceId, namenodeId }, network)),
  )
}
