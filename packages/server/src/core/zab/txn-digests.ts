/**
 * Decides from the digests in a Java leader's txns whether a learner's tree differs.
 *
 * One digest proves nothing. The leader computes it in advance, from the digest of the previous
 * outstanding txn, and gets it wrong if a client writes `/` while a top-level znode is created. All
 * later txns inherit the error, until a txn finds no other one outstanding and starts again from the
 * real tree (ZooKeeper 3.9 `PrepRequestProcessor.getCurrentTreeDigest`).
 *
 * So only a txn after a pause counts. Such a txn can still be wrong by itself, but by a random amount.
 * If the trees differ, all txns are off by the same amount, until one changes a differing znode.
 */

/** The leader has applied a txn this long after its commit. */
const PAUSE_MS = 50

export class TxnDigests {
  #lastTxnWallMs = Number.NEGATIVE_INFINITY
  #lastZxid = 0
  /** Since when no txn has been outstanding, or undefined if one is. */
  #idleSinceMs: number | undefined = Number.NEGATIVE_INFINITY
  #afterPauseZxid: number | undefined
  /** The difference that the last txn after a pause has shown. */
  #difference = 0n
  #isInDoubt = false
  #differs = false

  /** True if the last digest was not this server's, so that the next ones should be compared too. */
  get isInDoubt(): boolean {
    return this.#isInDoubt
  }

  onProposal(
    { zxid, time }: { readonly zxid: number; readonly time: number },
    nowMs: number,
  ): void {
    // Both clocks must show the pause. An observer does not see which txns are outstanding, and the
    // leader's times do not show a slow commit.
    const wasIdle = nowMs - (this.#idleSinceMs ?? nowMs) >= PAUSE_MS
    if (wasIdle && time - this.#lastTxnWallMs >= PAUSE_MS) this.#afterPauseZxid = zxid
    this.#lastTxnWallMs = time
    this.#lastZxid = zxid
    this.#idleSinceMs = undefined
  }

  onCommit(zxid: number, nowMs: number): void {
    if (zxid === this.#lastZxid) this.#idleSinceMs = nowMs
  }

  /** True if the txn follows a pause, and has not been compared yet. */
  counts(zxid: number): boolean {
    return zxid === this.#afterPauseZxid
  }

  /** Takes this server's digest minus that of a txn. Returns true if the trees are known to differ. */
  onCompared(zxid: number, difference: bigint): boolean {
    this.#isInDoubt = difference !== 0n
    if (difference === 0n) {
      this.#differs = false
      this.#difference = 0n
    } else if (this.counts(zxid)) {
      this.#differs ||= difference === this.#difference
      this.#difference = difference
      this.#afterPauseZxid = undefined
    }
    return this.#differs
  }
}
