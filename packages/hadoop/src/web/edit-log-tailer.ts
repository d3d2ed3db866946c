/** Reads how a standby loads edits. Hadoop caches the metrics here for a period that the site chooses, but not the txid and the file count. */
import { maxOf } from '@baton/runtime'
import { nameNodeAttribute, readBean } from './jmx.ts'
import type { Bean, WebEndpoint } from './jmx.ts'
import { fetchNumber, fetchTxid, FILE_COUNT } from './name-node-beans.ts'

export interface TailerSample {
  /** The standby's txid. It advances only at the end of a segment. */
  readonly txid: number
  readonly fileCount: number
  /** How many attempts to load edits have ended, with or without success. */
  readonly attemptCount: number
  /**
   * True during an attempt. None begins while a checkpoint is being written (Hadoop 3.4.3
   * `EditLogTailerThread.doWork`).
   */
  readonly isAttempting: boolean
  /** The ms since edits were last loaded. It changes whenever the standby renews its cached metrics. */
  readonly cacheStamp: number
  /** Another NameNode has written at least up to this txid. It is 0 if that is unknown. */
  readonly writtenTxid: number
  /** Likewise, for the finalized segments. */
  readonly finalizedTxid: number
  /** The speed of the latest attempts, if they have loaded enough edits to tell. */
  readonly txnsPerSecond?: number | undefined
}

/** Loading fewer edits takes little more time than finding and opening their segment. */
export const NOTABLE_LOAD_TXNS = 5_000

const ACTIVITY = { name: 'Hadoop:service=NameNode,name=NameNodeActivity' }
const CACHE_STAMP = nameNodeAttribute('FSNamesystem', 'MillisSinceLastLoadedEdits')
const WRITTEN_TXID = nameNodeAttribute('FSNamesystem', 'LastWrittenTransactionId')
const OPEN_TXNS = nameNodeAttribute('FSNamesystem', 'TransactionsSinceLastLogRoll')

/** Resolves to undefined if the standby does not answer, or is too old to have these metrics. */
export async function fetchTailerSample(
  standby: WebEndpoint,
  others: readonly WebEndpoint[],
  withinMs: number,
): Promise<TailerSample | undefined> {
  const cacheStamp = await fetchMsSinceLoad(standby, withinMs)
  if (cacheStamp === undefined) return undefined
  const { bean = {} } = await readBean(standby, ACTIVITY, withinMs)
  const { EditLogTailIntervalNumOps: begunCount, EditLogTailTimeNumOps: attemptCount } = bean
  if (typeof begunCount !== 'number' || typeof attemptCount !== 'number') return undefined
  const logs = await Promise.all(others.map(web => fetchEndOfLog(web, withinMs)))
  const [txid, fileCount] = await Promise.all([
    fetchTxid(standby, withinMs),
    fetchNumber(standby, FILE_COUNT, withinMs),
  ])
  if (txid === undefined || fileCount === undefined) return undefined
  return {
    txid,
    fileCount,
    attemptCount,
    isAttempting: begunCount > attemptCount,
    cacheStamp,
    writtenTxid: maxOf(logs.map(({ writtenTxid }) => writtenTxid)),
    finalizedTxid: maxOf(logs.map(({ finalizedTxid }) => finalizedTxid)),
    txnsPerSecond: loadSpeedIn(bean),
  }
}

export function fetchMsSinceLoad(web: WebEndpoint, withinMs: number): Promise<number | undefined> {
  return fetchNumber(web, CACHE_STAMP, withinMs)
}

/** Fetches only `txnsPerSecond` of a `TailerSample`. */
export async function fetchLoadSpeed(
  web: WebEndpoint,
  withinMs: number,
): Promise<number | undefined> {
  return loadSpeedIn((await readBean(web, ACTIVITY, withinMs)).bean ?? {})
}

/** Both averages cover the same attempts: those of the last period of the cache that had any. */
function loadSpeedIn(bean: Bean): number | undefined {
  const txns = Number(bean['NumEditLogLoadedAvgCount'])
  const durationMs = Number(bean['EditLogTailTimeAvgTime'])
  return txns >= NOTABLE_LOAD_TXNS && durationMs > 0
    ? Math.ceil((1000 * txns) / durationMs)
    : undefined
}

async function fetchEndOfLog(web: WebEndpoint, withinMs: number) {
  // In this order, neither an edit nor a roll between the two requests makes the result too high.
  const writtenTxid = (await fetchNumber(web, WRITTEN_TXID, withinMs)) ?? 0
  const openTxns = writtenTxid > 0 ? await fetchNumber(web, OPEN_TXNS, withinMs) : undefined
  return { writtenTxid, finalizedTxid: openTxns === undefined ? 0 : writtenTxid - openTxns }
}
