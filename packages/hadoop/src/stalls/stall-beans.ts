/** Reads the beans that show a stall. None of them needs the namespace lock. */
import { maxOf } from '@baton/runtime'
import { COMMON_KEYS, type Configuration } from '../conf/index.ts'
import { fetchKeys } from '../web/running-settings.ts'
import { nameNodeAttribute, readBean, type WebEndpoint } from '../web/jmx.ts'
import {
  CPU_NANOS,
  fetchConfirmedTxid,
  fetchNumber,
  fetchText,
  fetchTxid,
} from '../web/name-node-beans.ts'
import { WAITING_COUNT } from '../web/held-lock.ts'
import { STALL_MS } from './evidence.ts'
import type { FairQueueReading, NamespaceReading, ResourceUse, Rise } from './evidence.ts'

/** A request keeps a thread of the web server even after its timeout, so the timeout is long. */
const READ_MS = 60_000
const COLLECTORS = { name: 'java.lang:type=GarbageCollector,*', attribute: 'CollectionTime' }
const POOLS = { name: 'java.lang:type=MemoryPool,*' }
const TOP_USERS = nameNodeAttribute('FSNamesystemState', 'TopUserOpCounts')
/** A user with fewer calls in NNTop's shortest window may be a daemon, such as the standby. */
const CALLS_MIN = 5
/** A load has risen if its recent rate is this many times its rate in NNTop's longest window. */
const RISE_FACTOR = 2
/** The units that `rpc.metrics.timeunit` can give the waits in FairCallQueue. */
const UNITS_MS: Readonly<Record<string, number>> = {
  NANOSECONDS: 1e-6,
  MICROSECONDS: 1e-3,
  SECONDS: 1e3,
}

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
  const rises = short.ops.flatMap(({ opType: operation, topUsers }) => {
    const [{ user, count } = { user: '', count: 0 }] = topUsers.toSorted(
      (a, b) => b.count - a.count,
    )
    const all = opIn(long, operation)?.topUsers.find(one => one.user === user)?.count ?? count
    const hasRisen = count / short.windowLenMs > (RISE_FACTOR * all) / long.windowLenMs
    return hasRisen && count >= CALLS_MIN ? { operation, user } : []
  })
  // NNTop has Kerberos principals where FairCallQueue has short names.
  const callers = (opIn(short, '*')?.topUsers ?? []).flatMap(({ user, count }) =>
    count >= CALLS_MIN ? user.replace(/[/@].*/, '') : [],
  )
  return { callCount: opIn(long, '*')?.totalCount ?? 0, callers, rises }
}

/** Reads how long the priority levels of FairCallQueue wait. Returns undefined if the port has none. */
export async function fetchFairQueue(
  web: WebEndpoint,
  port: number,
  conf: Configuration,
): Promise<FairQueueReading | undefined> {
  const { beans = [] } = await readBean(web, { name: `Hadoop:service=ipc.${port},*` }, READ_MS)
  const read = (attribute: string) => beans.find(bean => attribute in bean)?.[attribute]
  const [sizes, sums] = [read('QueueSizes'), read('AverageResponseTime')] as (
    | number[]
    | undefined
  )[]
  if (sizes === undefined || sums === undefined) return undefined
  // Despite its name, the attribute adds each period's average to the decayed sum of the earlier
  // ones (Hadoop `DecayRpcScheduler`). It outlasts a wait, so calls must still be queued.
  const decay = Number(conf.get(`ipc.${port}.decay-scheduler.decay-factor`)) || 0.5
  const unitMs = UNITS_MS[conf.get('rpc.metrics.timeunit') ?? ''] ?? 1
  const waitsMs = sums.map((sum, level) =>
    sizes.slice(level).some(Boolean) ? sum * unitMs * (1 - decay) : 0,
  )
  const waitMs = maxOf([0, ...waitsMs])
  if (waitMs < STALL_MS / 2) return { waitMs, lateUsers: [] }
  // The summary is a sentence instead of JSON while the scheduler has no decisions.
  const summary = String(read('SchedulingDecisionSummary'))
  const levels = Object.entries(summary.startsWith('{') ? (JSON.parse(summary) as object) : {})
  const lateUsers = levels.flatMap(([user, level]) =>
    (waitsMs[level] ?? 0) >= STALL_MS ? user : [],
  )
  return { waitMs, lateUsers, callers: (await fetchTop(web))?.callers }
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
  const name = `Hadoop:service=NameNode,name=RpcActivityForPort${port}`
  return (await fetchNumber(web, { name, attribute: 'CallQueueLength' }, withinMs)) ?? 0
}
