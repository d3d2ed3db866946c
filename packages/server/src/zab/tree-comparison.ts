/**
 * Detects servers whose trees differ, by comparing tree digests (`core/tree/digest.ts`).
 * `tree-repair.ts` says what happens then.
 *
 * A PING reaches a learner after all earlier COMMITs. Both trees are then at the same txn, so the
 * digest in the PING must equal the learner's. Java learners ignore that digest. A Java leader
 * sends none, but each of its txns carries the digest of the resulting tree, which is less reliable
 * (`core/zab/txn-digests.ts`).
 *
 * Maintaining the digest costs a CRC for almost every write, so it is maintained only for ten
 * seconds of each minute, at times that the leader chooses. A period also begins when a learner has
 * joined, because that learner may come from another history. Each period starts by updating the
 * digest for the znodes that have changed, in small batches.
 */
import { decodeIfValid, encode, long, record, TxnDigest } from '@baton/jute'
import type { Clock, Logger } from '@baton/runtime'
import type { DataTree } from '../core/tree/data-tree.ts'
import { DIGEST_VERSION } from '../core/tree/digest.ts'
import { decodeTxn } from '../core/tree/txn.ts'
import { formatZxid } from '../core/tree/zxid.ts'
import type { FileTxnSnapLog } from '../storage/file-txn-snap-log.ts'
import type { CommittedLog } from '../core/zab/committed-log.ts'
import type { TxnDigests } from '../core/zab/txn-digests.ts'

/** The payload of a leader's PING. */
const TreeAt = record('TreeAt', { zxid: long, digest: TxnDigest })

const PIECE_COUNT = 500
const EACH_MS = 60_000
const KEPT_MS = 10_000

export interface TreeComparisonOptions {
  readonly clock: Pick<Clock, 'afterTurn' | 'now'>
  readonly logger: Logger
  readonly store: Pick<FileTxnSnapLog, 'isSnapshotting' | 'snapshotCount'>
  readonly tree: () => DataTree
  readonly recent: CommittedLog
}

/** The result of a learner's comparison. */
export interface Compared {
  readonly differs: boolean
  /** The zxid and the digest of the learner's tree, as text. */
  readonly tree: string
}

/** The tree whose digest is currently kept up to date for comparisons. */
interface Kept {
  readonly tree: DataTree
  /**
   * The store's count of snapshots when the digest updates were turned on. Each snapshot turns the
   * updates off when it ends, so they must be turned on again if the count has changed.
   */
  readonly snapshotCount: number
  isWhole: boolean
}

export class TreeComparison {
  /** The number of comparisons at which this server's tree differed from the leader's. */
  mismatchCount = 0
  readonly #options: TreeComparisonOptions
  #kept: Kept | undefined
  #differs = false
  #beganMs: number | undefined

  constructor(options: TreeComparisonOptions) {
    this.#options = options
  }

  /** True if the trees differed at the last comparison. */
  get differs(): boolean {
    return this.#differs
  }

  /** Makes a leader's next PINGs carry its digest, or a learner compare a Java leader's next txns. */
  beginPeriod(): void {
    this.#beganMs = this.#options.clock.now()
  }

  /** Returns the payload for the leader's next PING, or null if no digest is available now. */
  tell(): Buffer | null {
    const tree = this.#isTime ? this.#maintain() : this.#stopMaintaining()
    if (tree === undefined) return null
    const digest = { version: DIGEST_VERSION, treeDigest: tree.digest.toBigInt() }
    return encode(TreeAt, { zxid: tree.lastProcessedZxid, digest })
  }

  /** Compares this server's tree with the digest in a PING. Returns undefined if it cannot tell. */
  compareWithPing(data: Uint8Array | null): Compared | undefined {
    const tree = data === null ? this.#stopMaintaining() : this.#maintain()
    if (tree === undefined) return undefined
    const { lastProcessedZxid: zxid } = tree
    const reported = decodeIfValid(TreeAt, data)
    if (reported?.zxid !== zxid || reported.digest.version !== DIGEST_VERSION) return undefined
    return this.#conclude(tree, reported.digest.treeDigest !== tree.digest.toBigInt())
  }

  /** Like `compareWithPing`, with the digest that a Java leader has put into the last applied txn. */
  compareWithTxn(digests: TxnDigests): Compared | undefined {
    const tree = this.#isTime || digests.isInDoubt ? this.#maintain() : this.#stopMaintaining()
    if (tree === undefined) return undefined
    const { lastProcessedZxid: zxid } = tree
    const [txn] = this.#options.recent.range(zxid - 1, zxid)
    const digest = txn && decodeTxn(txn.bytes).digest
    if (digest?.version !== DIGEST_VERSION) return undefined
    const difference = tree.digest.toBigInt() - digest.treeDigest
    const differs = digests.onCompared(zxid, difference)
    return differs || difference === 0n ? this.#conclude(tree, differs) : undefined
  }

  #conclude(tree: DataTree, differs: boolean): Compared {
    const { logger } = this.#options
    const zxid = formatZxid(tree.lastProcessedZxid)
    if (differs) this.mismatchCount++
    if (differs && !this.#differs) logger.error({ zxid }, DIFFERS)
    if (!differs && this.#differs) logger.info({ zxid }, MATCHES_AGAIN)
    this.#differs = differs
    return { differs, tree: `${zxid} ${tree.digest.toBigInt()}` }
  }

  get #isTime(): boolean {
    const nowMs = this.#options.clock.now()
    this.#beganMs ??= nowMs
    return (nowMs - this.#beganMs) % EACH_MS < KEPT_MS
  }

  #stopMaintaining(): undefined {
    const kept = this.#kept
    this.#kept = undefined
    // Do not stop the digest updates while a snapshot is being written, because the snapshot needs
    // them. The snapshot stops them itself when it ends.
    if (kept !== undefined && !this.#options.store.isSnapshotting) kept.tree.followDigest(false)
  }

  /** Starts or continues to maintain the digest. Returns the tree once its digest is complete. */
  #maintain(): DataTree | undefined {
    const { store } = this.#options
    const tree = this.#options.tree()
    if (!tree.digestEnabled || store.isSnapshotting) return undefined
    const { snapshotCount } = store
    if (this.#kept?.tree !== tree || this.#kept.snapshotCount !== snapshotCount) {
      this.#kept = { tree, snapshotCount, isWhole: false }
      tree.followDigest(true)
      this.#settle(this.#kept, nodesOf(tree))
    }
    return this.#kept.isWhole ? tree : undefined
  }

  #settle(kept: Kept, nodes: ReturnType<typeof nodesOf>): void {
    for (let count = 0; count < PIECE_COUNT; count++) {
      const next = nodes.next()
      if (next.done === true) {
        kept.isWhole = true
        return
      }
      kept.tree.settleDigest(next.value)
    }
    this.#options.clock.afterTurn(() => {
      if (kept === this.#kept) this.#settle(kept, nodes)
    })
  }
}

const nodesOf = (tree: DataTree) => tree.nodes()[Symbol.iterator]()

const MATCHES_AGAIN = "the tree of this server matches the leader's again"
const DIFFERS =
  "the tree of this server is not the leader's, although both have applied the same txns: " +
  'one of them has lost or changed data. `baton snapshot compare` shows which znodes differ'
