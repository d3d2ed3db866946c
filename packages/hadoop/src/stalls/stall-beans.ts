/** Reads the beans that show a stall. None of them needs the namespace lock. */
import { COMMON_KEYS, type Configuration } from '../conf/index.ts'
import { fetchKeys } from '../web/running-settings.ts'
import { nameNodeAttribute, readBean, type WebEndpoint } from '../web/jmx.ts'
import { fetchConfirmedTxid, fetchNumber, fetchText, fetchTxid } from '../web/name-node-beans.ts'
import { WAITING_COUNT } from '../web/held-lock.ts'
import type { Evidence, NamespaceReading, UserCalls } from './evidence.ts'

/** A request keeps a thread of the web server even after its timeout, so the timeout is long. */
const READ_MS = 60_000
const COLLECTORS = { name: 'java.lang:type=GarbageCollector,*', attribute: 'CollectionTime' }
const POOLS = { name: 'java.lang:type=MemoryPool,*' }
const TOP_USERS = nameNodeAttribute('FSNamesystemState', 'TopUserOpCounts')
const USERS_MAX = 3
const NAME_LENGTH_MAX = 100

/** Without `syncsEveryEdit`, an edit such as a new access time may stay unsynced in good health. */
export async function fetchNamespaceReading(
  web: WebEndpoint,
  syncsEveryEdit: boolean,
  last: NamespaceReading | undefined,
): Promise<Omit<NamespaceReading, 'atMs'> | undefined> {
  const txid = await fetchTxid(web, READ_MS)
  if (txid === undefined) return undefined
  const waitingCount = (await fetchNumber(web, WAITING_COUNT, READ_MS)) ?? 0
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

/** Reads NNTop. The users come from its shortest window, and the count from its longest. */
export async function fetchTop(
  web: WebEndpoint,
): Promise<{ readonly callCount: number; readonly users: readonly UserCalls[] } | undefined> {
  const text = await fetchText(web, TOP_USERS, READ_MS)
  if (text === undefined) return undefined
  const totals = (JSON.parse(text) as { windows: TopWindow[] }).windows
    .sort((a, b) => a.windowLenMs - b.windowLenMs)
    .map(({ ops }) => ops.find(({ opType }) => opType === '*'))
  const { topUsers = [], totalCount = 0 } = totals[0] ?? {}
  const users = topUsers
    .toSorted((a, b) => b.count - a.count)
    .slice(0, USERS_MAX)
    .map(({ user, count }) => ({ user: user.slice(0, NAME_LENGTH_MAX), share: count / totalCount }))
  return { callCount: totals.at(-1)?.totalCount ?? 0, users }
}

export async function fetchRpcMetrics(
  web: WebEndpoint,
  port: number,
  withinMs = READ_MS,
): Promise<NonNullable<Evidence['metrics']>> {
  const name = `Hadoop:service=NameNode,name=RpcActivityForPort${port}`
  const { bean = {} } = await readBean(web, { name }, withinMs)
  const { CallQueueLength = 0, NumInProcessHandler = 0 } = bean
  return { queueLength: Number(CallQueueLength), busyCount: Number(NumInProcessHandler) }
}
