import { httpFetch, QuorumError, QuorumJournal } from '@baton/journal'
import { opsIn } from './journal-ops.ts'
import { LOOK_BACK_TXNS, TIMEOUTS } from './journal-writer.ts'
import { JOURNAL_ID, NAMESPACE } from './journal-world.ts'

/*
 * Simulates a standby NameNode that tails the journal while writers write to it. It reads only
 * durable edits, including those in a segment that is still in progress.
 */
const DURABLE = { inProgressOk: true, onlyDurable: true }
const PAUSE_MS_MAX = 600
/** After this many reads, the reader starts over like a restarted standby. */
const READS_MAX = 8

export class JournalReader {
  #runtime
  #options
  #quorum
  #nextTxid = 1

  constructor(runtime, options) {
    this.#runtime = runtime
    this.#options = options
    this.#quorum = new QuorumJournal({
      runtime,
      journalNodes: options.addresses,
      journalId: JOURNAL_ID,
      namespace: NAMESPACE,
      user: 'hdfs',
      transfer: httpFetch(runtime),
      timeouts: TIMEOUTS,
    })
  }

  close() {
    this.#quorum.close()
  }

  async tail() {
    const { checker, random, isOver } = this.#options
    const lookBack = random.int(LOOK_BACK_TXNS)
    this.#nextTxid = Math.max(1, checker.lastTxid - lookBack)
    for (let at = 0; at < READS_MAX && !isOver(); at += 1) {
      await this.#readOn()
      const pauseMs = random.between(0, PAUSE_MS_MAX)
      await new Promise(done => void this.#runtime.clock.after(pauseMs, done))
    }
  }

  /**
   * Reads the edits that follow the last txid that this reader has seen. If the read fails, it is
   * retried later, as on a standby NameNode.
   */
  async #readOn() {
    try {
      await this.#quorum.readEdits(this.#nextTxid, DURABLE, chunk => this.#take(chunk))
    } catch (error) {
      if (!(error instanceof QuorumError)) throw error
      this.#options.count(`tailing failed: ${error.kind}`)
    }
  }

  #take({ records }) {
    const { checker, name, count } = this.#options
    const ops = opsIn(records)
    checker.tailed(name, this.#nextTxid, ops)
    this.#nextTxid += ops.length
    count('tailed', ops.length)
  }
}
