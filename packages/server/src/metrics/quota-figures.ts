/**
 * Computes the quota metrics per namespace (ZooKeeper 3.9 `QuotaMetricsUtils`). Several quotas in
 * one namespace are added up.
 */
import type { DataTree } from '../core/tree/data-tree.ts'
import type { Limit } from '../core/tree/quotas.ts'

type ByNamespace = ReadonlyMap<string, number>

export interface QuotaFigures {
  readonly countLimits: ByNamespace
  readonly bytesLimits: ByNamespace
  readonly counts: ByNamespace
  readonly bytes: ByNamespace
}

const NO_LIMIT = -1
const STATS = /^\/zookeeper\/quota(\/.+)\/zookeeper_stats$/

export function quotaFigures({ quotas }: Pick<DataTree, 'quotas'>): QuotaFigures {
  const found = {
    countLimits: new Map<string, number>(),
    bytesLimits: new Map<string, number>(),
    counts: new Map<string, number>(),
    bytes: new Map<string, number>(),
  }
  for (const statsPath of quotas.statsPaths()) {
    const path = STATS.exec(statsPath)?.[1] ?? ''
    const own = quotas.above(path).find(quota => quota.path === path)
    if (own === undefined) continue
    const name = namespaceOfPath(path)
    addLimit(found.countLimits, name, own.countLimit)
    addLimit(found.bytesLimits, name, own.bytesLimit)
    found.counts.set(name, (found.counts.get(name) ?? 0) + own.count)
    found.bytes.set(name, (found.bytes.get(name) ?? 0) + own.bytes)
  }
  return found
}

/** Returns the first component of a path, which ZooKeeper's metrics call its namespace. */
export function namespaceOfPath(path: string): string {
  const end = path.indexOf('/', 1)
  return end < 0 ? path.slice(1) : path.slice(1, end)
}

function addLimit(limits: Map<string, number>, name: string, limit: Limit | undefined): void {
  const known = limits.get(name) ?? NO_LIMIT
  if (limit === undefined) limits.set(name, known)
  else limits.set(name, (known === NO_LIMIT ? 0 : known) + limit.max)
}
