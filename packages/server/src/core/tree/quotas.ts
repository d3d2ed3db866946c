/**
 * What znodes may hold with all below them, and what they hold (ZooKeeper 3.9 `Quotas`,
 * `StatsTrack`). A quota is a znode, `/zookeeper/quota/<path>/zookeeper_limits`; beside it the server
 * shows in `zookeeper_stats` what there is. That is no txn's doing: each server counts by itself.
 *
 * A znode counts for every quota above it. Java counts it for the nearest one, and for all of them
 * when it starts again, so that its servers differ (ZOOKEEPER-2563).
 */
import type { Znode } from './znode.ts'

const ROOT = '/zookeeper/quota'
const LIMITS = '/zookeeper_limits'
const STATS = '/zookeeper_stats'
const NO_LIMIT = -1
const SLASH = 47

/** What a part of the tree holds, itself included. */
export interface Usage {
  count: number
  /** Of data. */
  bytes: number
}

export interface Limit {
  readonly max: number
  /** Else it is only told of. */
  readonly isHard: boolean
}

export interface Quota extends Usage {
  readonly path: string
  countLimit: Limit | undefined
  bytesLimit: Limit | undefined
}

const NONE: readonly Quota[] = []

type Lookup = (path: string) => Znode | undefined

export class Quotas {
  readonly #get: Lookup
  readonly #byPath = new Map<string, Quota>()
  /** Of their paths, each once, the shortest first: only there a path needs to be cut. */
  #lengths: readonly number[] = []

  /** Counts what there is. */
  constructor(get: Lookup) {
    this.#get = get
    walk(get(ROOT), node => this.#onQuotaNode(node.path, node))
  }

  /** Those of the znode itself and of all above it. */
  above(path: string): readonly Quota[] {
    if (this.#lengths.length === 0) return NONE
    const found: Quota[] = []
    for (const length of this.#lengths) {
      if (path.length < length) break
      if (path.length > length && path.charCodeAt(length) !== SLASH) continue
      const quota = this.#byPath.get(path.length === length ? path : path.slice(0, length))
      if (quota !== undefined) found.push(quota)
    }
    return found
  }

  /** `node`: as it is now; undefined: it is gone. The tree holds so much more than before. */
  onChanged(path: string, node: Znode | undefined, count: number, bytes: number): void {
    if (count !== 0 || bytes !== 0) {
      for (const quota of this.above(path)) grow(quota, count, bytes)
    }
    if (path.startsWith(ROOT)) this.#onQuotaNode(path, node)
  }

  #onQuotaNode(quotaPath: string, node: Znode | undefined): void {
    const path = limitedBy(quotaPath, LIMITS)
    if (path === undefined) return
    if (node === undefined) this.#byPath.delete(path)
    else {
      const quota = this.#byPath.get(path) ?? { path, ...this.#count(path) }
      this.#byPath.set(path, Object.assign(quota, limitsOf(node)))
    }
    const lengths = new Set([...this.#byPath.keys()].map(key => key.length))
    this.#lengths = [...lengths].sort((a, b) => a - b)
  }

  #count(path: string): Usage {
    const usage = { count: 0, bytes: 0 }
    walk(this.#get(path), ({ dataLength }) => grow(usage, 1, dataLength))
    return usage
  }

  /** Where each quota shows what there is. */
  statsPaths(): readonly string[] {
    return [...this.#byPath.keys()].map(path => `${ROOT}${path}${STATS}`)
  }

  /** The data of such a znode; undefined: this is none. */
  statsAt(quotaPath: string): Buffer | undefined {
    const path = limitedBy(quotaPath, STATS)
    const quota = path === undefined ? undefined : this.#byPath.get(path)
    if (quota === undefined) return undefined
    return Buffer.from(`count=${quota.count},bytes=${quota.bytes}`)
  }
}

/** Whether the znode may show what a quota has. */
export function isStatsPath(path: string): boolean {
  return path.startsWith(ROOT) && path.endsWith(STATS)
}

export function grow(usage: Usage, count: number, bytes: number): void {
  usage.count += count
  usage.bytes += bytes
}

/** The znode that a quota is of; the root has none. */
function limitedBy(quotaPath: string, end: string): string | undefined {
  if (!quotaPath.endsWith(end)) return undefined
  return quotaPath.slice(ROOT.length, -end.length) || undefined
}

/** `count=5,bytes=-1=;byteHardLimit=9;countHardLimit=-1`; what is no number limits nothing. */
function limitsOf(node: Znode): Pick<Quota, 'countLimit' | 'bytesLimit'> {
  const text = Buffer.from(node.data ?? []).toString('utf8')
  const values = new Map(
    text.split(/[,;]+/).map(pair => {
      const [key = '', value = ''] = pair.split('=')
      return [key, /^\d+$/.test(value) ? Number(value) : NO_LIMIT]
    }),
  )
  const limit = (soft: string, hard: string): Limit | undefined => {
    const isHard = (values.get(hard) ?? NO_LIMIT) !== NO_LIMIT
    const max = values.get(isHard ? hard : soft) ?? NO_LIMIT
    return max === NO_LIMIT ? undefined : { max, isHard }
  }
  return {
    countLimit: limit('count', 'countHardLimit'),
    bytesLimit: limit('bytes', 'byteHardLimit'),
  }
}

/** The znode and all below it. */
export function walk(top: Znode | undefined, visit: (node: Znode) => void): void {
  const pending = top === undefined ? [] : [top]
  for (let node = pending.pop(); node !== undefined; node = pending.pop()) {
    visit(node)
    for (const child of node.children()) pending.push(child)
  }
}
