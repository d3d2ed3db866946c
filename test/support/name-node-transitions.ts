import type { Child } from './child.ts'
import { until } from './child.ts'

/*
 * Finds out from a real NameNode which transitions it was asked for. There are two sources:
 *
 * - The bean RpcDetailedActivity in `/jmx` counts every RPC, even one that changed nothing because
 *   the NameNode was already in that state.
 * - The log shows the transitions that changed the state.
 *
 * `/jmx` reads from a cache that the NameNode refreshes about every ten seconds. Only a reading
 * that differs from the previous one is known to be newer than that one.
 */

/** The number of calls since the NameNode started, by RPC name. */
export type RpcCounts = ReadonlyMap<string, number>

const TRANSITIONS = ['TransitionToActive', 'TransitionToStandby', 'TransitionToObserver'] as const
const LOG_LINES = /(Starting|Stopping) services (required|started) for (active|standby) state/g

export interface Transitions {
  /** The number of calls of each transition RPC. */
  readonly calls: Readonly<Record<string, number>>
  /** The NameNode's log lines that report entering or leaving an HA state, the oldest first. */
  readonly logged: readonly string[]
}

interface Bean {
  readonly name?: string
  readonly [attribute: string]: unknown
}

/** Returns the RPC counts from the NameNode's metrics cache, which may be out of date. */
async function cachedCounts(ports: { rpc: number; http: number }): Promise<RpcCounts> {
  const bean = `Hadoop:service=NameNode,name=RpcDetailedActivityForPort${ports.rpc}`
  const url = `http://127.0.0.1:${ports.http}/jmx?qry=${bean}`
  const answer = await fetch(url, { signal: AbortSignal.timeout(10_000) })
  const { beans } = (await answer.json()) as { readonly beans: readonly Bean[] }
  const [found] = beans
  if (found === undefined) throw new Error(`${url} has no such bean`)
  const counts = Object.entries(found).flatMap(([attribute, value]) => {
    const name = /^(.+)NumOps$/.exec(attribute)?.[1]
    return name === undefined ? [] : [[name, Number(value)] as const]
  })
  return new Map(counts)
}

/**
 * Waits until the NameNode's metrics cache is refreshed, and returns RPC counts that include every
 * call answered so far. A refresh is visible only as a change of the counts, so the NameNode must
 * be receiving calls.
 */
async function freshCounts(ports: { rpc: number; http: number }): Promise<RpcCounts> {
  const text = (counts: RpcCounts): string => JSON.stringify([...counts])
  const stale = text(await cachedCounts(ports))
  return until(
    `new metrics of the NameNode on port ${ports.rpc}`,
    async () => {
      const counts = await cachedCounts(ports)
      return text(counts) !== stale && counts
    },
    { everyMs: 250 },
  )
}

/**
 * Returns the NameNode's transitions so far. A controller must be checking the NameNode's health,
 * because fresh RPC counts can be recognized only while calls arrive.
 */
export async function transitionsOf(
  nameNode: Child,
  ports: { rpc: number; http: number },
): Promise<Transitions> {
  const counts = await freshCounts(ports)
  if (!counts.has('MonitorHealth')) throw new Error('a NameNode whose health nobody checks')
  const calls = TRANSITIONS.map(name => [name, counts.get(name) ?? 0] as const)
  return { calls: Object.fromEntries(calls), logged: nameNode.log.match(LOG_LINES) ?? [] }
}
