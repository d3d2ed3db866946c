/**
 * Tracks the quotas of subtrees and their usage (ZooKeeper 3.9 `Quotas`, `StatsTrack`). A quota is
 * stored in the znode `/zookeeper/quota/<path>/zookeeper_limits`. Its sibling `zookeeper_stats`
 * shows the usage, which each server counts by itself, without txns.
 *
 * A znode counts toward every quota above it. ZooKeeper counts it only toward the nearest quota
 * while running, but toward all of them after a restart, so its servers can disagree
 * (ZOOKEEPER-2563).
 */
import type { Znode } from './znode.ts'

const ROOT = '/zookeeper/quota'
const LIMITS = '/zookeeper_limits'
const STATS = '/zookeeper_stats'
const NO_LIMIT = -1
const SLASH = 47

/** The size of a subtree, including its top znode. */
export interface Usage {
  count: number
  /** The total size of the znodes' data. */
  bytes: number
}

export interface Limit {
  readonly max: number
  /** Whether this is a hard limit. A soft limit only causes a warning. */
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
  /**
   * The distinct lengths of the paths that have a quota, in ascending order. To find the quotas
   * above a path, only its prefixes of these lengths have to be looked up.
   */
  #lengths: readonly number[] = []

  /** Reads the existing quotas from the tree and counts their usage. */
  constructor(get: Lookup) {
    this.#get = get
    walk(get(ROOT), node => this.#onQuotaNode(node.path, node))
  }

  /** Returns the quotas of the znode and of its ancestors. */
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

  /**
   * Records a change at `path` that added `count` znodes and `bytes` of data. `node` is the znode
   * after the change, or undefined if it was deleted.
   */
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
      this.#byPath.set(path, Object.assign(quota, parseLimits(node)))
    }
    const lengths = new Set([...this.#byPath.keys()].map(key => key.length))
    this.#lengths = [...lengths].sort((a, b) => a - b)
  }

  #count(path: string): Usage {
    const usage = { count: 0, bytes: 0 }
    walk(this.#get(path), ({ dataLength }) => grow(usage, 1, dataLength))
    return usage
  }

  /** Returns the path of each quota's `zookeeper_stats` znode. */
  statsPaths(): readonly string[] {
    return [...this.#byPath.keys()].map(path => `${ROOT}${path}${STATS}`)
  }

  /** Returns the current data for a `zookeeper_stats` znode, or undefined for any other path. */
  statsAt(quotaPath: string): Buffer | undefined {
    const path = limitedBy(quotaPath, STATS)
    const quota = path === undefined ? undefined : this.#byPath.get(path)
    if (quota === undefined) return undefined
    return Buffer.from(`count=${quota.count},bytes=${quota.bytes}`)
  }
}

/** Whether the path has the form of a quota's `zookeeper_stats` znode. */
export function isStatsPath(path: string): boolean {
  return path.startsWith(ROOT) && path.endsWith(STATS)
}

/**
 * False if `path` is a quota's znode that may not have this data, or may not exist at all (ZooKeeper
 * 3.9.6 `validateQuotaData`). Older releases of ZooKeeper crash at such a txn, also as followers.
 */
export function isValidQuotaWrite(path: string, data: Uint8Array | null): boolean {
  if (!path.startsWith(`${ROOT}/`) || !(path.endsWith(LIMITS) || path.endsWith(STATS))) return true
  if (data === null || path.lastIndexOf('/') === ROOT.length) return false
  const text = Buffer.from(data)
    .toString('utf8')
    .replace(/(?<![,;])[,;]+$/, '')
  return text === '' || text.split(/[,;]+/).every(isValidPair)
}

function isValidPair(pair: string): boolean {
  const [key, value] = pair.replace(/(?<!=)=+$/, '').split('=')
  if (!key || value === undefined) return false
  if (value === '') return true
  return /^[+-]?\d{1,19}$/.test(value) && BigInt.asIntN(64, BigInt(value)) === BigInt(value)
}

export function grow(usage: Usage, count: number, bytes: number): void {
  usage.count += count
  usage.bytes += bytes
}

/**
 * Returns the path whose quota is stored in the znode `quotaPath`. Returns undefined if `quotaPath`
 * does not end in `end`, or if it refers to the root, which cannot have a quota.
 */
function limitedBy(quotaPath: string, end: string): string | undefined {
  if (!quotaPath.endsWith(end)) return undefined
  return quotaPath.slice(ROOT.length, -end.length) || undefined
}

/**
 * Parses limits such as `count=5,bytes=-1=;byteHardLimit=9;countHardLimit=-1`. A negative or
 * malformed value means no limit.
 */
function parseLimits(node: Znode): Pick<Quota, 'countLimit' | 'bytesLimit'> {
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

/** Calls `visit` for the znode `top` and for each of its descendants. */
export function walk(top: Znode | undefined, visit: (node: Znode) => void): void {
  const pending = top === undefined ? [] : [top]
  for (let node = pending.pop(); node !== undefined; node = pending.pop()) {
    visit(node)
    for (const child of node.children()) pending.push(child)
  }
}
