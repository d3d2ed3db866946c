/** Reads the znodes that show whose election this is. The controller and the commands share this. */
import { ZooKeeperError } from '@baton/client'
import type { ZooKeeper } from '@baton/client'
import { NetworkError } from '@baton/runtime'
import type { Runtime } from '@baton/runtime'
import { includes, namedIn } from '../core/session/active-breadcrumb.ts'
import { listMembers } from '../core/election/election-owner.ts'
import type { ClusterRecord } from '../core/election/election-owner.ts'
import type { ElectionOwner, NodeRef } from '../core/inputs-and-effects.ts'
import { decodeJson } from '../storage/stored-json.ts'
import { isOneHost, respell } from './znode-spelling.ts'

export const LOCK_NAME = 'ActiveStandbyElectorLock'
export const CRUMB_NAME = 'ActiveBreadCrumb'

const CONNECT_MS_MAX = 1000
const NO_DATA = new Uint8Array(0)

type Io = Pick<Runtime, 'clock' | 'network'>

export interface OwnerQuery {
  readonly parentPath: string
  readonly ours: ClusterRecord
  /** The znode whose NameNodes are judged. The default is the breadcrumb. */
  readonly znode?: string
  /** The result of the previous query. It stands in for a record if the other cluster writes none. */
  readonly previous?: FoundOwner | undefined
  readonly timeoutMs?: number
}

export interface FoundOwner extends ElectionOwner {
  /** The NameNodes in the znode. */
  readonly named: readonly NodeRef[]
  /** The `mzxid` of that znode. */
  readonly zxid: number | undefined
  readonly record: ClusterRecord | undefined
  /** The `ctime` of the parent znode, which -formatZK changes. After lost data, its `czxid` may repeat. */
  readonly formattedAt: number | undefined
}

/**
 * The breadcrumb is missing in the middle of a failover, and for as long as no standby takes over.
 * The election then belongs to the cluster that has used it last, as long as a part of it runs.
 * Rejects with `ZooKeeperError`.
 */
export async function findOwner(io: Io, client: ZooKeeper, query: OwnerQuery): Promise<FoundOwner> {
  const { parentPath, ours, znode = CRUMB_NAME, previous, timeoutMs } = query
  const [{ data, mzxid: zxid }, { data: parent, ctime: formattedAt }] = await Promise.all([
    readIfAllowed(client, `${parentPath}/${znode}`, timeoutMs),
    readIfAllowed(client, parentPath, timeoutMs),
  ])
  const stored = decodeRecord(parent)
  const [named, nameNodes] = await Promise.all([
    respell(io, namedIn(data), ours.nameNodes),
    respell(io, stored?.nameNodes ?? [], ours.nameNodes),
  ])
  const record = stored && { ...stored, nameNodes }
  const members = listMembers(ours, record)
  const isMember = (node: NodeRef): boolean => includes(members, node)
  const found = {
    named,
    zxid,
    record,
    formattedAt,
    members,
    foreign: named.find(node => !isMember(node)),
  }
  const seen = previous?.formattedAt === formattedAt ? previous?.foreign : undefined
  const last = record?.nameNodes ?? (seen === undefined ? [] : [seen])
  if (named.length > 0 || last.some(isMember)) return found
  // A cluster whose controller had the address of one of ours is this one, with other ports or ids.
  const isShared = last.flatMap(({ host, zkfcPort }) =>
    members.map(async node => node.zkfcPort === zkfcPort && isOneHost(io, node.host, host)),
  )
  if ((await Promise.all(isShared)).includes(true)) return found
  const running = await Promise.all(last.map(node => isRunning(io, node)))
  return { ...found, foreign: last[running.indexOf(true)] }
}

/** The data is empty if the znode is missing, or if its ACL denies the read. */
export async function readIfAllowed(
  client: ZooKeeper,
  path: string,
  timeoutMs?: number,
): Promise<{ readonly data: Uint8Array; readonly ctime?: number; readonly mzxid?: number }> {
  try {
    const { data, stat } = await client.getData(path, { timeoutMs })
    return { data: data ?? NO_DATA, ctime: stat.ctime, mzxid: stat.mzxid }
  } catch (error) {
    const code = error instanceof ZooKeeperError && error.codeName
    if (code === 'noNode' || code === 'noAuth') return { data: NO_DATA }
    throw error
  }
}

/** True if the NameNode or its controller accepts a connection. Nothing is sent on it. */
async function isRunning({ network }: Io, { host, port, zkfcPort }: NodeRef): Promise<boolean> {
  const accepts = [port, zkfcPort].map(async port => {
    try {
      const connection = await network.connect({ host, port }, { timeoutMs: CONNECT_MS_MAX })
      connection.close()
      return true
    } catch (error) {
      if (error instanceof NetworkError) return false
      throw error
    }
  })
  return (await Promise.all(accepts)).includes(true)
}

function decodeRecord(data: Uint8Array): ClusterRecord | undefined {
  const { nameNodes, sharedEdits } = decodeJson<ClusterRecord>(data) ?? {}
  if (!Array.isArray(nameNodes) || typeof sharedEdits !== 'string') return undefined
  const isPort = (port: unknown): boolean => port === (Number(port) & 0xffff)
  const isValid = (node: Partial<NodeRef> | null): boolean =>
    typeof node?.host === 'string' && isPort(node.port) && isPort(node.zkfcPort)
  return nameNodes.every(isValid) ? { nameNodes, sharedEdits } : undefined
}
