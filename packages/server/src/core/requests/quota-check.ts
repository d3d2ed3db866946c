/**
 * Checks writes against quotas (ZooKeeper 3.9 `ZooKeeperServer.checkQuota`). Txns that are proposed
 * but not yet applied count too. ZooKeeper ignores them, so there a burst of writes can exceed a
 * limit.
 */
import type { DataTree } from '../tree/data-tree.ts'
import { grow, type Limit, type Quota, type Usage } from '../tree/quotas.ts'

export interface QuotaRules {
  /**
   * If true, a write that exceeds a hard quota is refused. If false, it only causes a warning, as
   * for a soft quota.
   */
  readonly enforceQuota: boolean
  readonly onQuotaExceeded: (excess: QuotaExcess) => void
}

/** A write that would exceed a quota. */
export interface QuotaExcess {
  /** The znode that has the quota. */
  readonly path: string
  readonly unit: 'znodes' | 'bytes'
  readonly wanted: number
  readonly max: number
  readonly isRefused: boolean
}

interface Growth extends Usage {
  readonly zxid: number
  readonly quotas: readonly Quota[]
}

export class QuotaCheck {
  readonly #tree: DataTree
  readonly #rules: QuotaRules
  /** The usage that the outstanding txns will add to each quota. */
  readonly #planned = new Map<Quota, Usage>()
  /** The changes of usage by outstanding txns, oldest first. */
  readonly #growths: Growth[] = []

  constructor(tree: DataTree, rules: QuotaRules) {
    this.#tree = tree
    this.#rules = rules
  }

  /**
   * Whether all quotas allow `count` more znodes and `bytes` more data at `path`. As in ZooKeeper,
   * data may shrink only if that brings the total within the limit. Deletions are not checked.
   */
  hasRoom(path: string, count: number, bytes: number): boolean {
    for (const quota of this.#tree.quotas.above(path)) {
      const planned = this.#planned.get(quota)
      const countWanted = quota.count + (planned?.count ?? 0) + count
      const bytesWanted = quota.bytes + (planned?.bytes ?? 0) + bytes
      if (count > 0 && !this.#fits(quota, 'znodes', quota.countLimit, countWanted)) return false
      if (bytes !== 0 && !this.#fits(quota, 'bytes', quota.bytesLimit, bytesWanted)) return false
    }
    return true
  }

  #fits(
    { path }: Quota,
    unit: QuotaExcess['unit'],
    limit: Limit | undefined,
    wanted: number,
  ): boolean {
    if (limit === undefined || wanted <= limit.max) return true
    const isRefused = limit.isHard && this.#rules.enforceQuota
    this.#rules.onQuotaExceeded({ path, unit, wanted, max: limit.max, isRefused })
    return !isRefused
  }

  /** Records the znodes and bytes that the txn `zxid` will add at `path`. */
  plan(zxid: number, path: string, count: number, bytes: number): void {
    if (count === 0 && bytes === 0) return
    const quotas = this.#tree.quotas.above(path)
    if (quotas.length === 0) return
    this.#growths.push({ zxid, quotas, count, bytes })
    for (const quota of quotas) {
      const planned = this.#planned.get(quota)
      if (planned === undefined) this.#planned.set(quota, { count, bytes })
      else grow(planned, count, bytes)
    }
  }

  /** Forgets the usage of the newest txn, which is rolled back. */
  rollback(zxid: number): void {
    while (this.#growths.at(-1)?.zxid === zxid) this.#forget(this.#growths.pop())
  }

  /**
   * Forgets the planned quota usage of the txns up to `zxid`. These txns are now applied, so the
   * tree's own usage figures include them.
   */
  applied(zxid: number): void {
    while ((this.#growths[0]?.zxid ?? Infinity) <= zxid) this.#forget(this.#growths.shift())
  }

  #forget(growth: Growth | undefined): void {
    if (growth === undefined) return
    for (const quota of growth.quotas) {
      const planned = this.#planned.get(quota)
      if (planned !== undefined) grow(planned, -growth.count, -growth.bytes)
    }
    // Clear the map when no txn is outstanding. This also frees the entries of deleted quotas.
    if (this.#growths.length === 0) this.#planned.clear()
  }
}
