import { jmxText } from '@baton/journal'
import type { HttpAnswer } from '@baton/runtime'

/** Two attributes of Hadoop's JMX bean `NameNodeInfo`. */
export interface NameNodeInfo {
  /** The reason for safe mode, or an empty string if safe mode is off. */
  readonly Safemode: string
  /** A JSON text with the field `LastAppliedOrWrittenTxId`. */
  readonly JournalTransactionInfo: string
}

const BEAN = 'Hadoop:service=NameNode,name=NameNodeInfo'

/**
 * Answers a GET request for `/jmx`. The only JMX bean is `NameNodeInfo`. The query `qry=BEAN`
 * returns the whole bean, and `get=BEAN::ATTRIBUTE` returns one attribute. `target` is the path and
 * query of the request.
 */
export function answerWeb(info: NameNodeInfo, target: string): HttpAnswer {
  const base = 'http://namenode'
  const url = URL.canParse(target, base) ? new URL(target, base) : undefined
  if (url?.pathname !== '/jmx') return json({ message: 'not found: only /jmx is available' }, 404)
  const [name, attribute] = url.searchParams.get('get')?.split('::') ?? []
  const isAsked = [name, url.searchParams.get('qry') ?? BEAN].includes(BEAN)
  const entries = Object.entries(info).filter(
    ([key]) => attribute === undefined || key === attribute,
  )
  const beans = isAsked ? [{ name: BEAN, ...Object.fromEntries(entries) }] : []
  return json({ beans }, 200)
}

function json(value: object, status: number): HttpAnswer {
  const body = new TextEncoder().encode(jmxText(value))
  const type = 'application/json; charset=utf8'
  return { status, headers: { 'Content-Type': type, 'Content-Length': String(body.length) }, body }
}
