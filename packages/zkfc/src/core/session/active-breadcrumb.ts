import { decodeActiveNodeInfo, encodeActiveNodeInfo, ProtocolError } from '@baton/hadoop'
import type { ActiveNodeInfo } from '@baton/hadoop'
import { fail, succeed } from '@baton/runtime'
import type { Result } from '@baton/runtime'
import type { ElectionOwner, NodeRef } from '../inputs-and-effects.ts'
import type { NodeName } from '../events.ts'
import type { FailoverSettings } from '../settings.ts'
import type { Failure } from './retry-backoff.ts'

/*
 * Decides from the breadcrumb which NameNodes to fence (Java: ActiveStandbyElector.fenceOldActive
 * and DFSZKFailoverController.dataToTarget).
 *
 * | the breadcrumb names                         | verdict                                      |
 * | our NameNode at its address (any zkfcPort)   | own: no fencing is needed                    |
 * | our NameNode at another address              | fence only the stored address                |
 * | another NameNode at its configured address   | fence that address                           |
 * | another NameNode at a different address      | fence the stored address, then the new one   |
 * | a NameNode that is unknown or foreign, or it | refuse: fence nothing and report the reason  |
 * |   cannot be decoded                          |                                              |
 *
 * `election-owner.ts` tells a NameNode that has moved from a foreign one. After a move, an old
 * process may still run at the old address and a new one at the new address, so both are fenced.
 *
 * A breadcrumb normally names one NameNode. If an operator activated a NameNode by hand while the
 * previous active was unreachable, it names the new active, and lists the previous one in the field
 * `unfenced`, which Hadoop ignores. The previous active is fenced first, so that the new active
 * keeps serving if that fails.
 */
export function nodesToFence(
  [active, ...unfenced]: readonly NodeRef[],
  { local, others }: FailoverSettings,
): readonly NodeRef[] {
  const stored = active === undefined ? [] : [...unfenced, active]
  const all = stored.flatMap(node => [node, configuredAs(node, others) ?? node])
  return distinct(all).filter(node => !isSameAddress(node, local))
}

/** Returns the reason if the controller must neither act on this breadcrumb nor overwrite it. */
export function judgeBreadcrumb(
  data: Uint8Array | undefined,
  settings: FailoverSettings,
  { members, foreign }: ElectionOwner,
): Failure | undefined {
  const decoded = data === undefined ? succeed(foreign ? [foreign] : []) : decodeBreadcrumb(data)
  const reason = decoded.ok
    ? decoded.value.map(node => whyUnknown(node, settings, members)).find(why => why !== undefined)
    : `it is not an ActiveNodeInfo (${decoded.reason})`
  if (reason === undefined) return undefined
  const text =
    `refusing to become active, and not fencing any NameNode: ${settings.parentPath}/ActiveBreadCrumb ` +
    `cannot be used: ${reason}. If you are sure that the NameNode it names is stopped, ` +
    'delete that znode or run zkfc -formatZK'
  return { text, failure: 'unusableBreadcrumb' }
}

/** Finds the configured NameNode with the same ids as `stored`. Its address may differ. */
export function configuredAs(stored: NodeRef, nodes: readonly NodeRef[]): NodeRef | undefined {
  return nodes.find(
    node => node.nameserviceId === stored.nameserviceId && node.namenodeId === stored.namenodeId,
  )
}

function whyUnknown(
  stored: NodeRef,
  { local, others }: FailoverSettings,
  members: readonly NodeRef[],
): string | undefined {
  const named = `it names ${stored.nameserviceId}/${stored.namenodeId} at ${stored.host}:${stored.port}`
  if (stored.nameserviceId !== local.nameserviceId) {
    return `${named}, a NameNode of another nameservice (ours is ${local.nameserviceId})`
  }
  if (configuredAs(stored, [local, ...others]) === undefined) {
    return `${named}, which dfs.ha.namenodes.${local.nameserviceId} does not list. If it was added after this controller started, just restart the controller`
  }
  return includes(members, stored) ? undefined : `${named}, which may belong to another cluster`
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

function toActiveNodeInfo({ host, ...rest }: NodeRef): ActiveNodeInfo {
  return { ...rest, hostname: host }
}

function toNodeRef(info: ActiveNodeInfo): NodeRef {
  const { hostname, nameserviceId, namenodeId, port, zkfcPort } = info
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

export function includes(nodes: readonly NodeRef[], node: NodeRef): boolean {
  return nodes.some(other => isSameAddress(other, node))
}

export function distinct(nodes: readonly NodeRef[]): readonly NodeRef[] {
  return nodes.filter((node, at) => !includes(nodes.slice(0, at), node))
}
