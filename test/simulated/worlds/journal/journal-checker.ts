/*
 * Checks the journal's safety. An acknowledged edit stays in the log forever, unchanged and at the
 * same txid. The log has no gaps and no forks. Epochs only increase, and a write that an old writer
 * starts after a newer writer obtained its epoch is never acknowledged.
 */

export class JournalChecker {
  #acknowledged = new Map()
  #read = new Map()
  #tailed = new Map()
  #epochs = new Map()
  #fail
  /** The highest txid that was acknowledged to a writer or delivered to a tailing reader. */
  lastTxid = 0
  /** The highest epoch that any writer has obtained. */
  newestEpoch = 0

  constructor(fail) {
    this.#fail = fail
  }

  get acknowledgedCount() {
    return this.#acknowledged.size
  }

  /** Reports a violation. */
  broken(text) {
    this.#fail(text)
  }

  /** Records edits that were acknowledged to a writer. */
  acknowledged(by, ops, { epoch, newestBefore }) {
    if (newestBefore > epoch) {
      const what = `txid ${ops[0]?.txid} is acknowledged to ${by} of epoch ${epoch}`
      this.#fail(`${what}, asked for when another writer had epoch ${newestBefore}`)
    }
    for (const { txid, text } of ops) {
      const other = this.#acknowledged.get(txid)
      if (other !== undefined && other.text !== text) {
        this.#fail(`txid ${txid} is acknowledged twice: ${other.text} to ${other.by}, ${text}`)
      }
      const seen = this.#read.get(txid)
      if (seen !== undefined && seen !== text) {
        this.#fail(`txid ${txid} was read as ${seen}, and ${text} is acknowledged to ${by}`)
      }
      this.#mustBeAsTailed(txid, `${text} is acknowledged to ${by}`, text)
      this.#acknowledged.set(txid, { text, by })
      this.lastTxid = Math.max(this.lastTxid, txid)
    }
  }

  /**
   * Checks an epoch that a writer has just obtained. It must be greater than `newestBefore`, which
   * is the highest epoch that any writer had when this writer asked for its own.
   */
  epoch(by, { epoch, newestBefore }) {
    if (epoch <= newestBefore) {
      this.#fail(`epoch ${epoch} was given to ${by} after epoch ${newestBefore}`)
    }
    this.newestEpoch = Math.max(this.newestEpoch, epoch)
    for (const [other, known] of this.#epochs) {
      if (known === epoch) this.#fail(`epoch ${epoch} was given to ${other} and to ${by}`)
    }
    this.#epochs.set(by, epoch)
  }

  /**
   * Checks the edits that a writer reads after it has recovered the journal. They must include
   * every edit that was acknowledged before this writer started. The edits are also recorded,
   * because all later writers must find them too.
   */
  recovered(by, sinceTxid, ops, acknowledgedBefore) {
    ops.forEach(({ txid }, at) => {
      const due = sinceTxid + at
      if (txid !== due) this.#fail(`${by} finds txid ${txid} where ${due} is due`)
    })
    for (const { txid, text } of ops) {
      const known = this.#acknowledged.get(txid)
      if (known !== undefined && known.text !== text) {
        this.#fail(`${by} finds ${text} at txid ${txid}, ${known.text} was acknowledged`)
      }
      const seen = this.#read.get(txid)
      if (seen !== undefined && seen !== text) {
        this.#fail(`${by} finds ${text} at txid ${txid}, ${seen} was found before`)
      }
      this.#mustBeAsTailed(txid, `${by} finds ${text}`, text)
      this.#read.set(txid, text)
    }
    const lastTxid = sinceTxid + ops.length - 1
    if (lastTxid >= acknowledgedBefore) return
    const lost = this.#acknowledged.get(lastTxid + 1) ?? this.#tailed.get(lastTxid + 1)
    this.#fail(
      `${by} finds txns up to ${lastTxid}, ${acknowledgedBefore} were acknowledged or tailed:` +
        ` ${lost?.text} of ${lost?.by} is lost`,
    )
  }

  /** Records edits that a tailing reader received as durable. All later reads must find them. */
  tailed(by, sinceTxid, ops) {
    ops.forEach(({ txid, text }, at) => {
      const due = sinceTxid + at
      if (txid !== due) this.#fail(`${by} tails txid ${txid} where ${due} is due`)
      const known = this.#acknowledged.get(txid)?.text ?? this.#read.get(txid)
      if (known !== undefined && known !== text) {
        this.#fail(`${by} tails ${text} at txid ${txid}, which is ${known}`)
      }
      this.#mustBeAsTailed(txid, `${by} tails ${text}`, text)
      this.#tailed.set(txid, { text, by })
      this.lastTxid = Math.max(this.lastTxid, txid)
    })
  }

  #mustBeAsTailed(txid, what, text) {
    const tailed = this.#tailed.get(txid)
    if (tailed === undefined || tailed.text === text) return
    this.#fail(`${what} at txid ${txid}, ${tailed.by} tailed ${tailed.text} there before`)
  }
}
