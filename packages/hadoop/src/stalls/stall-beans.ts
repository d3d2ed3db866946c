/** Reads the beans that show a stall. None of them needs the namespace lock. */
import { maxOf } from '@baton/runtime'
import { COMMON_KEYS, type Configuration } from '../conf/index.ts'
import { fetchKeys, nameNodeAttribute, readBean, type WebEndpoint } from '../web/index.ts'
import { CPU_NANOS, fetchConfirmedTxid, fetchNumber, fetchText, fetchTxid } from '../web/index.ts'
import { WAITING_COUNT } from '../web/held-lock.ts'
import { STALL_MS } from './evidence.ts'
import type { FairQueueReading, NamespaceReading, ResourceUse, Rise } from './evidence.ts'

/** A request keeps a thread of the web server even after its timeout, so the timeout is long. */
const READ_MS = 60_000
const COLLECTORS = { name: 'java.lang:type=GarbageCollector,*', attribute: 'CollectionTime' }
const POOLS = { name: 'java.lang:type=MemoryPool,*' }
const rpcBean = (port: number): string => `Hadoop:service=NameNode,name=RpcActivityForPort${port}`
const TOP_USERS = nameNodeAttribute('FSNamesystemState', 'TopUserOpCounts')
/** A user with fewer calls in NNTop's shortest window may be a daemon, such as the standby. */
const CALLS_MIN = 5
/** A load has risen if its recent rate is this many times its rate in each longer window of NNTop. */
const RISE_FACTOR = 2
/** The default period for which `DecayRpcScheduler` counts the completed calls. */
const DECAY_PERIOD_MS = 5_000
/** FairCallQueue is watched closely once one of its levels takes this long. */
export const SLOW_LEVEL_MS = 1_000

/** Without `syncsEveryEdit`, an edit such as a new access time may stay unsynced in good health. */
export async function fetchNamespaceReading(
  web: WebEndpoint,
  known: { last: NamespaceReading | undefined; syncsEveryEdit: boolean; isLockFree: boolean },
): Promise<Omit<NamespaceReading, 'atMs'> | undefined> {
  const { last, syncsEveryEdit, isLockFree } = known
  const txid = await fetchTxid(web, READ_MS)
  if (txid === undefined) return undefined
  const waitingCount = isLockFree ? 0 : ((await fetchNumber(web, WAITING_COUNT, READ_MS)) ?? 0)
  if (last?.confirmedTxid === txid) return { txid, waitingCount, confirmedTxid: txid }
  const confirmedTxid = syncsEveryEdit ? await fetchConfirmedTxid(web, READ_MS) : undefined
  return { txid, waitingCount, confirmedTxid }
}

/** The caller's files may lack the key, so they count only if the NameNode does not tell. */
export async function fetchIsEditLogAsync(web: WebEndpoint, conf: Configuration): Promise<boolean> {
  const keys = await fetchKeys(web)
  const running = keys.ok ? keys.value.get(COMMON_KEYS.isEditLogAsync.key) : undefined
  return running ? running.value.toLowerCase() !== 'false' : conf.read(COMMON_KEYS.isEditLogAsync)
}

/** The "cycles" of ZGC and Shenandoah run beside the application, so they are left out. */
export async function fetchPausedMs(web: WebEndpoint): Promise<number | undefined> {
  const { beans } = await readBean(web, COLLECTORS, READ_MS)
  return beans
    ?.filter(({ name }) => !/Cycles|name=ZGC,/.test(String(name)))
    .reduce((sum, bean) => sum + Number(bean[COLLECTORS.attribute]), 0)
}

/** Returns how full the old generation was after its last collection, unless it has shrunk since. */
export async function fetchHeapShare(web: WebEndpoint): Promise<number | undefined> {
  const { beans } = await readBean(web, POOLS, READ_MS)
  const old = beans?.find(({ name }) => /Old|Tenured|ZHeap|name=Shenandoah,/.test(String(name)))
  type Usage = Readonly<Record<'used' | 'max', number>> | undefined
  const [now, collected] = [old?.['Usage'] as Usage, old?.['CollectionUsage'] as Usage]
  return now && collected && now.max > 0 ? Math.min(now.used, collected.used) / now.max : undefined
}

interface TopWindow {
  readonly windowLenMs: number
  readonly ops: readonly {
    readonly opType: string
    readonly totalCount: number
    readonly topUsers: readonly { readonly user: string; readonly count: number }[]
  }[]
}

/** Reads NNTop. `callCount` comes from its longest window, and `callers` from its shortest. */
export async function fetchTop(
  web: WebEndpoint,
): Promise<{ callCount: number; callers: readonly string[]; rises: readonly Rise[] } | undefined> {
  const text = await fetchText(web, TOP_USERS, READ_MS)
  if (text === undefined) return undefined
  const { windows } = JSON.parse(text) as { windows: TopWindow[] }
  windows.sort((a, b) => a.windowLenMs - b.windowLenMs)
  const [short = { windowLenMs: 0, ops: [] }, long = short] = [windows[0], windows.at(-1)]
  const opIn = ({ ops }: TopWindow, type: string) => ops.find(({ opType }) => opType === type)
  const totalIn = (window: TopWindow): number => opIn(window, '*')?.totalCount ?? 0
  const rises = short.ops.flatMap(({ opType: operation, topUsers }) => {
    if (operation === '*') return []
    const [{ user, count } = { user: '', count: 0 }] = topUsers.toSorted(
      (a, b) => b.count - a.count,
    )
    const ownIn = (window: TopWindow, type: string): number | undefined =>
      opIn(window, type)?.topUsers.find(one => one.user === user)?.count
    const othersIn = (window: TopWindow): number => totalIn(window) - (ownIn(window, '*') ?? 0)
    const hasRisen = windows.slice(1).every(longer => {
      const all = ownIn(longer, operation) ?? count
      // The windows are empty after a failover. Other users' calls show how far they have filled
      // since. Without other users, the other operations show that.
      const filled =
        othersIn(longer) / othersIn(short) ||
        (totalIn(longer) - all) / (totalIn(short) - count) ||
        Infinity
      return count * Math.min(filled, longer.windowLenMs / short.windowLenMs) > RISE_FACTOR * all
    })
    return hasRisen && long !== short && count >= CALLS_MIN ? { operation, user } : []
  })
  // NNTop has Kerberos principals where FairCallQueue has short names.
  const callers = (opIn(short, '*')?.topUsers ?? []).flatMap(({ user, count }) =>
    count >= CALLS_MIN ? user.replace(/[/@].*/, '') : [],
  )
  return { callCount: totalIn(long), callers, rises }
}

/**
 * Estimates the users' waits in FairCallQueue from the length and the speed of each level's queue.
 * Hadoop's own averages show a wait only long after its end. Returns undefined if the port has none.
 */
export async function fetchFairQueue(
  web: WebEndpoint,
  port: number,
  conf: Configuration,
  countUnreadCalls?: () => Promise<number>,
): Promise<FairQueueReading | undefined> {
  const { beans = [] } = await readBean(web, { name: `Hadoop:service=ipc.${port},*` }, READ_MS)
  const read = (attribute: string) => beans.find(bean => attribute in bean)?.[attribute]
  const sizes = read('QueueSizes') as number[] | undefined
  const counts = read('ResponseTimeCountInLastWindow') as number[] | undefined
  if (sizes === undefined || counts === undefined) return undefined
  const periodMs = Number(conf.get(`ipc.${port}.decay-scheduler.period-ms`)) || DECAY_PERIOD_MS
  // A level that had few calls can still move as fast as any level with a lower priority.
  const waitMsAt = (level: number): number =>
    ((sizes[level] ?? 0) * periodMs) / maxOf([1, ...counts.slice(level)])
  // A slow lowest level may be full. The reader then blocks (`FairCallQueue.put`), and that level's
  // queue continues in the sockets. They take turns, so our own call does not wait behind those calls.
  const lowest = sizes.length - 1
  if (countUnreadCalls && waitMsAt(lowest) > SLOW_LEVEL_MS)
    sizes[lowest] = (sizes[lowest] ?? 0) + (await countUnreadCalls())
  // The summary is a sentence instead of JSON while the scheduler has no decisions.
  const summary = String(read('SchedulingDecisionSummary'))
  const levels = Object.entries(summary.startsWith('{') ? (JSON.parse(summary) as object) : {})
  const waitMs = maxOf([0, ...levels.map(([, level]) => waitMsAt(level))])
  const lateUsers = levels.flatMap(([user, level]) => (waitMsAt(level) >= STALL_MS ? user : []))
  const callers = waitMs < STALL_MS / 2 ? undefined : (await fetchTop(web))?.callers
  return { waitMs, periodMs, lateUsers, callers }
}

/** What a port has received since its start, and the average size of the most recent calls. */
export interface Traffic {
  readonly bytes: number
  readonly callCount: number
  readonly callBytes?: number
}

/** Hadoop caches both totals together, so their growth gives the size whatever the period is. */
export async function fetchTraffic(
  web: WebEndpoint,
  port: number,
  last: Traffic | undefined,
): Promise<Traffic | undefined> {
  const { beans: [rpc] = [] } = await readBean(web, { name: rpcBean(port) }, READ_MS)
  const [bytes, callCount] = [Number(rpc?.['ReceivedBytes']), Number(rpc?.['RpcQueueTimeNumOps'])]
  if (rpc === undefined || callCount === last?.callCount) return last
  const callBytes = last ? (bytes - last.bytes) / (callCount - last.callCount) : 0
  return { bytes, callCount, ...(callBytes > 0 && { callBytes }) }
}

export async function fetchResourceUse(web: WebEndpoint): Promise<ResourceUse | undefined> {
  const nanos = await fetchNumber(web, CPU_NANOS, READ_MS)
  return nanos === undefined || nanos < 0 ? undefined : { cpuMs: nanos / 1e6 }
}

/** Hadoop caches this number for a period that the site chooses. */
export async function fetchQueueLength(
  web: WebEndpoint,
  port: number,
  withinMs: number,
): Promise<number> {
  const length = { name: rpcBean(port), attribute: 'CallQueueLength' }
  return (await fetchNumber(web, length, withinMs)) ?? 0
}
