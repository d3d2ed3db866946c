/** Finds out from a NameNode's JMX beans how many DataNodes send it heartbeats. */
import { sleep } from '@baton/runtime'
import { DATANODE_KEYS } from '../conf/index.ts'
import type { Configuration } from '../conf/index.ts'
import { nameNodeAttribute } from './jmx.ts'
import type { Bean, WebEndpoint } from './jmx.ts'
import { fetchNumber, fetchText, LIVE_COUNT } from './name-node-beans.ts'

export interface DataNodeContact {
  /** The DataNodes that the NameNode has not declared dead. By default that takes 10.5 minutes. */
  readonly liveCount: number
  /** The live DataNodes that are not stale, because they have sent a heartbeat recently. */
  readonly heardCount: number
  /** The names of the DataNodes in `heardCount`, if the NameNode was asked to list them. */
  readonly heardNames?: readonly string[]
  /** How many of `heardNames` store data, but have not reported a block yet. Absent if none. */
  readonly unreportedCount?: number
  /** Set if no DataNode is heard: the DataNodes whose blocks the NameNode has lost by that fault. */
  readonly lostNames?: readonly string[]
}

/**
 * The attribute `LiveNodes` has about 700 bytes for each DataNode. Above this number of DataNodes,
 * it is read only to confirm that most of them are stale.
 */
const LISTED_COUNT_MAX = 200
/** Parsing a list of thousands at once would block a controller, so timers run after each piece. */
const PIECE_BYTES_MIN = 700 * LISTED_COUNT_MAX
/**
 * By default, a NameNode declares a silent DataNode dead after this time, and copies its blocks. So
 * a DataNode that fell silent this long before the last one is not needed any more.
 */
const DEAD_AFTER_MS = 630_000
/** A NameNode reports whole seconds, so last heartbeats that are this close count as simultaneous. */
const SPREAD_MS_MIN = 3000
/** In these states, other DataNodes have all blocks of a DataNode (`DatanodeInfo.AdminStates`). */
const RETIRED: ReadonlySet<unknown> = new Set(['Decommissioned', 'In Maintenance'])
/** The directories of a DataNode without blocks take up to 4 MiB on each of its disks. */
const EMPTY_BYTES_MAX = 256 * 1024 * 1024
const STALE_COUNT = nameNodeAttribute('FSNamesystemState', 'NumStaleDataNodes')

/** Returns the time without a heartbeat after which a NameNode counts a DataNode as stale. */
export function readStaleIntervalMs(conf: Configuration): number {
  const { staleIntervalMs, heartbeatIntervalMs } = DATANODE_KEYS
  // Hadoop's `DatanodeManager` also enforces a minimum of three heartbeats.
  return Math.max(conf.read(staleIntervalMs), 3 * conf.read(heartbeatIntervalMs))
}

/**
 * Resolves to undefined if the web port does not give the numbers. `NumStaleDataNodes` is cheap,
 * but the NameNode updates it only every five minutes, and not at all in startup safe mode
 * (`HeartbeatManager.heartbeatCheck`). `lastContact` in `LiveNodes` is always current. None of
 * these attributes needs the namespace lock. With `mustList`, `LiveNodes` is always read.
 */
export async function fetchDataNodeContact(
  web: WebEndpoint,
  staleIntervalMs: number,
  mustList = false,
): Promise<DataNodeContact | undefined> {
  const liveCount = await fetchNumber(web, LIVE_COUNT)
  if (liveCount === undefined) return undefined
  if (liveCount > LISTED_COUNT_MAX && !mustList) {
    const staleCount = await fetchNumber(web, STALE_COUNT)
    if (staleCount === undefined) return undefined
    if (staleCount <= liveCount / 2) return { liveCount, heardCount: liveCount - staleCount }
  }
  const live = liveCount === 0 ? [] : await fetchDataNodeList(web, 'LiveNodes')
  if (live === undefined) return undefined
  const heard = live.filter(one => one.silentMs <= staleIntervalMs)
  const heardNames = heard.map(({ name }) => name)
  const unreportedCount = heard.filter(one => one.isUnreported).length
  const contact = {
    liveCount: live.length,
    heardCount: heard.length,
    heardNames,
    ...(unreportedCount > 0 && { unreportedCount }),
  }
  const dead = heardNames.length === 0 ? await fetchDataNodeList(web, 'DeadNodes') : undefined
  if (dead === undefined) return contact
  return {
    ...contact,
    lostNames: findLost([...live, ...dead], staleIntervalMs).map(({ name }) => name),
  }
}

/**
 * A fault of the NameNode's network silences all DataNodes within a few heartbeats. Those that fell
 * silent earlier have died on their own, unless they are so many that the fault came in steps.
 */
function findLost(
  all: readonly ListedDataNode[],
  staleIntervalMs: number,
): readonly ListedDataNode[] {
  const lostMs = all.reduce((least, { silentMs }) => Math.min(least, silentMs), Infinity)
  const needed = all.filter(one => !one.isRetired && one.silentMs - lostMs <= DEAD_AFTER_MS)
  const spreadMs = Math.max(SPREAD_MS_MIN, staleIntervalMs / 2)
  const together = needed.filter(({ silentMs }) => silentMs - lostMs <= spreadMs)
  return together.length > needed.length / 2 ? together : needed
}

export interface ListedDataNode {
  readonly name: string
  readonly silentMs: number
  readonly isRetired: boolean
  /** True if its heartbeats show stored data, but the NameNode knows no block on it. */
  readonly isUnreported: boolean
  /** Hadoop's words, such as `In Service` or `Decommission In Progress`. */
  readonly adminState: string
  /** Undefined if the NameNode does not list racks, like those of Hadoop 2. */
  readonly rack: string | undefined
}

function toListed(name: string, node: Bean | null): ListedDataNode {
  const { lastContact, adminState = '', location, numBlocks, blockPoolUsed } = node ?? {}
  return {
    name,
    silentMs: Number(lastContact) * 1000,
    isRetired: RETIRED.has(adminState),
    isUnreported: numBlocks === 0 && Number(blockPoolUsed) > EMPTY_BYTES_MAX,
    adminState: String(adminState),
    rack: typeof location === 'string' ? location : undefined,
  }
}

export async function fetchDataNodeList(
  web: WebEndpoint,
  attribute: 'LiveNodes' | 'DeadNodes',
): Promise<readonly ListedDataNode[] | undefined> {
  const text = await fetchText(web, nameNodeAttribute('NameNodeInfo', attribute))
  const pieces = splitList(String(text))
  const all: ListedDataNode[] = []
  try {
    for (const piece of pieces) {
      if (pieces.length > 1) await sleep(web.access.clock, 0)
      const nodes = JSON.parse(piece) as Record<string, Bean | null> | null
      if (nodes === null) return undefined
      for (const [name, node] of Object.entries(nodes)) all.push(toListed(name, node))
    }
    return all
  } catch (error) {
    if (error instanceof SyntaxError) return undefined
    throw error
  }
}

/** Splits a JSON object into smaller ones, at the commas before keys of the form `HOST:PORT`. */
function splitList(text: string): readonly string[] {
  const comma = /,"[^"]+:\d+":\{/g
  const pieces: string[] = []
  for (let from = 0, brace = ''; ; brace = '{') {
    comma.lastIndex = from + PIECE_BYTES_MIN
    const end = comma.exec(text)?.index
    if (end === undefined) return [...pieces, `${brace}${text.slice(from)}`]
    pieces.push(`${brace}${text.slice(from, end)}}`)
    from = end + 1
  }
}
