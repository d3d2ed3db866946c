import { decodeActiveNodeInfo, encodeActiveNodeInfo, ProtocolError } from '@baton/hadoop'
import type { ActiveNodeInfo } from '@baton/hadoop'
import { sameBytes } from '@baton/runtime'
import type { NodeRef } from './inputs-and-effects.ts'
import type { NodeName } from '../events.ts'

/*
 * What the breadcrumb says about whom to fence (Java: ActiveStandbyElector.fenceOldActive and
 * DFSZKFailoverController.dataToTarget).
 *
 * | the bytes are                                           | verdict                             |
 * | equal to our own                                        | own: nobody to fence                |
 * | our ids and address (another zkfcPort)                  | own                                 |
 * | our ids, another address                                | fence the stored address only: at   |
 * |                                                         | the configured one is our own node  |
 * | a configured node at its configured address             | fence it                            |
 * | a configured node at another address                    | fence both: the stored, then the    |
 * |                                                         | configured                          |
 * | another nameservice, an unknown NameNode, or no message | refuse: fence nothing, say why      |
 *
 * Java refuses the fourth kind for ever ("Mismatched address stored in ZK"). A NameNode is known by
 * its ids; where it moved, an old process may still run at the old address and a new one at the
 * new, so both must be made safe.
 *
 * As a rule the breadcrumb names one NameNode. Where people made another one active by hand while the
 * first could not be asked, it names the new one and, in the field `unfenced`, which Java ignores, the
 * first. The first is fenced before the new one: if that fails, the new one continues to serve.
 */
export type BreadcrumbVerdict =
  | { readonly kind: 'own' }
  | {
      readonly kind: 'fence'
      readonly nodes: readonly NodeRef[]
      readonly names: NodeName
      /** The breadcrumb also names our own NameNode: the next controller will fence that, too. */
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
  const named = namedIn(data)
  if (typeof named === 'string') {
    return { kind: 'refuse', reason: `it is not an ActiveNodeInfo (${named})` }
  }
  const nodes: NodeRef[] = []
  const isKnown = (place: NodeRef): boolean => nodes.some(node => isSamePlace(node, place))
  const [active, ...unfenced] = named
  for (const stored of [...unfenced, active]) {
    const places = placesOf(stored, local, others)
    if (typeof places === 'string') return { kind: 'refuse', reason: places }
    nodes.push(...places.filter(place => !isKnown(place)))
  }
  const names = named.find(isKnown)
  if (names === undefined) return { kind: 'own' }
  const namesOwn = named.some(node => isSamePlace(node, local))
  return { kind: 'fence', nodes, names: nodeName(names), namesOwn }
}

/** Where `stored` may run and has to be fenced, or why that cannot be told. */
function placesOf(
  stored: NodeRef,
  local: NodeRef,
  others: readonly NodeRef[],
): readonly NodeRef[] | string {
  const said = `${stored.nameserviceId}/${stored.namenodeId} at ${stored.host}:${stored.port}`
  if (stored.nameserviceId !== local.nameserviceId) {
    return `it names ${said}, a NameNode of another nameservice (ours is ${local.nameserviceId})`
  }
  const configured = [local, ...others].find(node => node.namenodeId === stored.namenodeId)
  if (configured === undefined) {
    return `it names ${said}, which dfs.ha.namenodes.${local.nameserviceId} does not list`
  }
  const hasMoved = !isSamePlace(stored, configured)
  if (configured === local) return hasMoved ? [stored] : []
  return hasMoved ? [stored, configured] : [stored]
}

/**
 * What both znodes hold while `node` is active; byte for byte Java's. `unfenced`, of the breadcrumb
 * alone: others that may still be active and have to be fenced, too.
 */
export function znodeData(node: NodeRef, unfenced: readonly NodeRef[] = []): Uint8Array {
  return encodeActiveNodeInfo({ ...infoOf(node), unfenced: unfenced.map(infoOf) })
}

function infoOf({ host, nameserviceId, namenodeId, port, zkfcPort }: NodeRef): ActiveNodeInfo {
  return { nameserviceId, namenodeId, hostname: host, port, zkfcPort }
}

function nodeOf({ hostname, nameserviceId, namenodeId, port, zkfcPort }: ActiveNodeInfo): NodeRef {
  return { nameserviceId, namenodeId, host: hostname, port, zkfcPort }
}

/** The node a lock or breadcrumb names, or why its bytes name none. Takes any bytes. */
export function decodeBreadcrumb(data: Uint8Array): NodeRef | string {
  const named = namedIn(data)
  return typeof named === 'string' ? named : named[0]
}

/** All that a breadcrumb names: the one that was active last, and who may be active beside it. */
export function namedIn(data: Uint8Array): readonly [NodeRef, ...NodeRef[]] | string {
  try {
    const info = decodeActiveNodeInfo(data)
    return [nodeOf(info), ...(info.unfenced ?? []).map(nodeOf)]
  } catch (error) {
    if (error instanceof ProtocolError) return error.message
    throw error
  }
}

/** For events: whom a lock's or breadcrumb's bytes name; undefined where they name nobody. */
export function nameOf(data: Uint8Array | undefined): NodeName | undefined {
  if (data === undefined) return undefined
  const node = decodeBreadcrumb(data)
  return typeof node === 'string' ? undefined : nodeName(node)
}

export function nodeName(node: NodeRef): NodeName {
  return { namenodeId: node.namenodeId, address: `${node.host}:${node.port}` }
}

export function isSamePlace(a: NodeRef, b: NodeRef): boolean {
  return a.namenodeId === b.namenodeId && a.host === b.host && a.port === b.port
}
