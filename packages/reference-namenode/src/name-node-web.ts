import { jmxText } from '@baton/journal'
import type { HttpAnswer } from '@baton/runtime'

/** The attributes of Hadoop's JMX beans that the reference NameNode reports, by bean. */
export interface NameNodeBeans {
  readonly NameNodeInfo: {
    /** The release of Baton. */
    readonly Version: string
    /** The reason for safe mode, or an empty string if safe mode is off. */
    readonly Safemode: string
    /** A JSON text with the field `LastAppliedOrWrittenTxId`. */
    readonly JournalTransactionInfo: string
    /** A JSON text whose field `stream` says which JournalNodes are out of sync. */
    readonly NameJournalStatus: string
    /** A JSON text with the field `lastContact` for each DataNode. */
    readonly LiveNodes: string
    readonly DeadNodes: string
  }
  readonly FSNamesystem: {
    readonly PendingDataNodeMessageCount: number
    readonly MillisSinceLastLoadedEdits: number
  }
  readonly FSNamesystemState: {
    readonly NumLiveDataNodes: number
    readonly NumDeadDataNodes: number
    readonly NumDecomDeadDataNodes: number
  }
}

/**
 * Answers a GET request for `/jmx`. The query `qry=BEAN` returns a whole bean, and
 * `get=BEAN::ATTRIBUTE` returns one attribute. `/conf?name=KEY` returns one of `keys`. `target` is
 * the path and query of the request.
 */
export function answerWeb(
  all: NameNodeBeans,
  keys: ReadonlyMap<string, string>,
  target: string,
): HttpAnswer {
  const base = 'http://namenode'
  const url = URL.canParse(target, base) ? new URL(target, base) : undefined
  const key = url?.pathname === '/conf' ? (url.searchParams.get('name') ?? '') : ''
  if (keys.has(key)) return json({ property: { key, value: keys.get(key) } }, 200)
  if (url?.pathname !== '/jmx') return json({ message: 'not found: only /jmx is available' }, 404)
  const query = url.searchParams.get('get') ?? url.searchParams.get('qry')
  const [asked, attribute] = query?.split('::') ?? []
  const beans = Object.entries(all).flatMap(([bean, values]: [string, object]) => {
    const name = `Hadoop:service=NameNode,name=${bean}`
    const entries = Object.entries(values).filter(([key]) => key === (attribute ?? key))
    return name === (asked ?? name) ? [{ name, ...Object.fromEntries(entries) }] : []
  })
  return json({ beans }, 200)
}

function json(value: object, status: number): HttpAnswer {
  const body = new TextEncoder().encode(jmxText(value))
  const type = 'application/json; charset=utf8'
  return { status, headers: { 'Content-Type': type, 'Content-Length': String(body.length) }, body }
}
