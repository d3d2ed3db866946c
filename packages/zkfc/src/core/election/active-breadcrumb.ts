import { decodeActiveNodeInfo, encodeActiveNodeInfo, ProtocolError } from '@baton/hadoop'
import type { ActiveNodeInfo } from '@baton/hadoop'
import { fail, sameBytes, succeed } from '@baton/runtime'
import type { Result } from '@baton/runtime'
import type { NodeRef } from '../inputs-and-effects.ts'
import type { NodeName } from '../events.ts'

/*
 * Decides from the breadcrumb which NameNodes to fence (Java: ActiveStandbyElector.fenceOldActive
 * and DFSZKFailoverController.dataToTarget).
 *
 * | the breadcrumb names                         | verdict                                      |
 * | our NameNode at its address (any zkfcPort)   | own: no fencing is needed                    |
 * | our NameNode at another address              | fence only the stored address                |
 * | another NameNode at its configured address   | fence that address                           |
 * | another NameNode at a different address      | fence the stored address, then the new one   |
 * | another nameservice or an unknown NameNode,  | refuse: fence nothing and report the reason  |
 * |   or it cannot be decoded                    |                                              |
 *
 * Hadoop's controller never gets past a different address ("Mismatched address stored in ZK").
 * Baton identifies a NameNode by its ids. After a move, an old process may still run at the old
 * address and a new process at the new address, so both are fenced.
 *
 * A breadcrumb normally names one NameNode. If an operator activated a NameNode by hand while the
 * previous active was unreachable, it names the new active, and lists the previous one in the field
 * `unfenced`, which Hadoop ignores. The previous active is fenced first, so that the new active
 * keeps serving if that fails.
 */
export type BreadcrumbVerdict =
  | { readonly kind: 'own' }
  | {
      readonly kind: 'fence'
      readonly nodes: readonly NodeRef[]
      readonly names: NodeName
      /** True if the breadcrumb also names our own NameNode. */
      readonly namesOwn: boolean
    }
  | { readonly kind: 'refuse'; readonly reason: string }

export function judgeBreadcrumb(
  data: Uint8Array,
  own: Uint8Array,
  local: NodeRef,
  others: readonly NodeRef[],
): BreadcrumbVerdict {
  if (sameBytes(data, own)) return { kind: 'own' }
  const decoded = decodeBreadcrumb(data)
  if (!decoded.ok)
    return { kind: 'refuse', reason: `it is not an ActiveNodeInfo (${decoded.reason})` }
  const named = decoded.value
  const nodes: NodeRef[] = []
  const isKnown = (target: NodeRef): boolean => nodes.some(node => isSameAddress(node, target))
  const [active, ...unfenced] = named
  for (const stored of [...unfenced, active]) {
    const configured = configuredAs(stored, [local, ...others])
    if (configured === undefined) return { kind: 'refuse', reason: whyUnknown(stored, local) }
    for (const target of addressesToFence(stored, configured, local)) {
      if (!isKnown(target)) nodes.push(target)
    }
  }
  const names = named.find(isKnown)
  if (names === undefined) return { kind: 'own' }
  const namesOwn = named.some(node => isSameAddress(node, local))
  return { kind: 'fence', nodes, names: nodeName(names), namesOwn }
}

/** Finds the configured NameNode with the same ids as `stored`. Its address may differ. */
export function configuredAs(stored: NodeRef, nodes: readonly NodeRef[]): NodeRef | undefined {
  return nodes.find(
    node => node.nameserviceId === stored.nameserviceId && node.namenodeId === stored.namenodeId,
  )
}

function whyUnknown(stored: NodeRef, local: NodeRef): string {
  const said = `${stored.nameserviceId}/${stored.namenodeId} at ${stored.host}:${stored.port}`
  return stored.nameserviceId === local.nameserviceId
    ? `it names ${said}, which dfs.ha.namenodes.${local.nameserviceId} does not list. If it was added after this controller started, just restart the controller`
    : `it names ${said}, a NameNode of another nameservice (ours is ${local.nameserviceId})`
}

function addressesToFence(stored: NodeRef, configured: NodeRef, local: NodeRef): NodeRef[] {
  const hasMoved = !isSameAddress(stored, configured)
  if (configured === local) return hasMoved ? [stored] : []
  return hasMoved ? [stored, configured] : [stored]
}

/**
 * Encodes the data of the lock and the breadcrumb for `node`, byte for byte as Hadoop does.
 * `unfenced` is only for the breadcrumb: it lists other NameNodes that may still be active.
 */
export function znodeData(node: NodeRef, unfenced: readonly NodeRef[] = []): Uint8Array {
  return encodeActiveNodeInfo({
    ...toActiveNodeInfo(node),
    unfenced: unfenced.map(toActiveNodeInfo),
  })
}

function toActiveNodeInfo({
  host,
  nameserviceId,
  namenodeId,
  port,
  zkfcPort,
}: NodeRef): ActiveNodeInfo {
  return { nameserviceId, namenodeId, hostname: host, port, zkfcPort }
}

function toNodeRef({
  hostname,
  nameserviceId,
  namenodeId,
  port,
  zkfcPort,
}: ActiveNodeInfo): NodeRef {
  return { nameserviceId, namenodeId, host: hostname, port, zkfcPort }
}

/** Decodes every NameNode in a lock or breadcrumb, the last active first. */
export function decodeBreadcrumb(data: Uint8Array): Result<readonly [NodeRef, ...NodeRef[]]> {
  try {
    const info = decodeActiveNodeInfo(data)
    return succeed([toNodeRef(info), ...(info.unfenced ?? []).map(toNodeRef)])
  } catch (error) {
    if (error instanceof ProtocolError) return fail(error.message)
    throw error
  }
}

/** Like `decodeBreadcrumb`, but returns an empty list for invalid data. */
export function namedIn(data: Uint8Array): readonly NodeRef[] {
  const decoded = decodeBreadcrumb(data)
  return decoded.ok ? decoded.value : []
}

/** Returns the name of the NameNode in a lock or breadcrumb, or undefined for invalid data. */
export function nameOf(data: Uint8Array | undefined): NodeName | undefined {
  const [node] = data === undefined ? [] : namedIn(data)
  return node && nodeName(node)
}

export function nodeName(node: NodeRef): NodeName {
  return { namenodeId: node.namenodeId, address: `${node.host}:${node.port}` }
}

export function isSameAddress(a: NodeRef, b: NodeRef): boolean {
  return a.namenodeId === b.namenodeId && a.host === b.host && a.port === b.port
}
