import { httpFetch, QUORUM_TIMEOUTS, QuorumError, QuorumJournal } from '@baton/journal'
import { opOf, opsIn, START_TEXT, startOf } from './journal-ops.ts'
import { JOURNAL_ID, NAMESPACE } from './journal-world.ts'

const LAYOUT_VERSION = -67
/**
 * How long a writer waits for a majority of the JournalNodes to answer. If the writer's process is
 * paused, the wait is extended.
 */
export const TIMEOUT_MS = 3_000
export const TIMEOUTS = Object.fromEntries(
  Object.keys(QUORUM_TIMEOUTS).map(name => [name, TIMEOUT_MS]),
)
export const LOOK_BACK_TXNS = 60
/** The probability that a writer first tries to start a segment incorrectly. */
const WRONG_BEGIN_CHANCE = 0.1

/**
 * Simulates an active NameNode. It recovers the journal and reads it. Then it writes edits and
 * rolls segments until another writer fences it or its time is up.
 */
export class JournalWriter {
  #runtime
  #options
  #quorum
  #firstTxid = 1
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
      updateCommittedTxid: options.updateCommittedTxid,
    })
  }

  async format() {
    await this.#quorum.format(true)
  }

  close() {
    this.#quorum.close()
  }

  get #epoch() {
    return this.#quorum.epoch ?? 0
  }

  async reign(reignMs) {
    const { clock } = this.#runtime
    // Read only the recent edits, like a standby taking over. The whole log is read at the end.
    await this.recover(Math.max(1, this.#options.checker.lastTxid - LOOK_BACK_TXNS))
    const endMs = clock.now() + reignMs
    while (clock.now() < endMs && !this.#options.isOver()) await this.#writeSegment(endMs)
  }

  /**
   * Recovers the journal, then reads it from `sinceTxid` on and passes the edits to the checker.
   */
  async recover(sinceTxid) {
    const { checker, name, count } = this.#options
    const acknowledgedBefore = checker.lastTxid
    const { newestEpoch: newestBefore } = checker
    await this.#quorum.recoverUnfinalizedSegments()
    checker.epoch(name, { epoch: this.#epoch, newestBefore })
    const ops = []
    const options = { inProgressOk: false, onlyDurable: false }
    await this.#quorum.readEdits(
      sinceTxid,
      options,
      ({ records }) => void ops.push(...opsIn(records)),
    )
    checker.recovered(name, sinceTxid, ops, acknowledgedBefore)
    this.#nextTxid = sinceTxid + ops.length
    count('recovered')
  }

  async #writeSegment(endMs) {
    const { random } = this.#options
    await this.begin(random.chance(WRONG_BEGIN_CHANCE))
    const batches = 1 + random.int(12)
    for (let at = 0; at < batches && this.#runtime.clock.now() < endMs; at += 1) {
      await this.#writeSome(random.chance(0.2) ? 3 : 1)
      if (random.chance(0.7)) await this.sleep(random.between(0, 300))
    }
    await this.finalize()
  }

  /**
   * Starts an edit log segment. If `triesWrongly` is true, it also tries invalid first writes, and
   * checks that they are refused. `whenOpen` is called before the segment's first operation is
   * sent.
   */
  async begin(triesWrongly = false, whenOpen = () => {}) {
    const { checker, name, count } = this.#options
    this.#firstTxid = this.#nextTxid
    await this.#quorum.startLogSegment(this.#firstTxid, LAYOUT_VERSION)
    count('segment started')
    whenOpen()
    if (triesWrongly) await this.#mustBeRefused(this.#firstTxid)
    const first = { txid: this.#firstTxid, text: START_TEXT }
    this.#nextTxid += 1
    const { newestEpoch: newestBefore } = checker
    const begun = this.#quorum.journal(first.txid, 1, startOf(first.txid))
    if (triesWrongly) await this.#mustBeRefused(this.#nextTxid)
    await begun
    checker.acknowledged(name, [first], { epoch: this.#epoch, newestBefore })
    count('acknowledged')
  }

  /**
   * Tries a write before a majority of the JournalNodes has the segment's first operation, and
   * checks that the write is refused.
   */
  async #mustBeRefused(txid) {
    const { name, count, checker } = this.#options
    try {
      await this.#quorum.journal(txid, 1, opOf(txid, `${name} begins wrongly`))
    } catch (error) {
      if (!(error instanceof QuorumError)) throw error
      if (error.kind === 'misuse') return count('wrong begin refused')
      if (error.kind === 'ended') return
      throw error
    }
    checker.broken(`${name} was let write txid ${txid} before its segment was begun`)
  }

  async finalize() {
    await this.#quorum.finalizeLogSegment(this.#firstTxid, this.#nextTxid - 1)
    this.#options.count('segment finalized')
  }

  /** Writes several batches concurrently, as the threads of a NameNode do. */
  async #writeSome(batchCount) {
    const { random } = this.#options
    const sizes = Array.from({ length: batchCount }, () => 1 + random.int(4))
    await Promise.all(sizes.map(size => this.write(size)))
  }

  /** Writes one batch and waits for its acknowledgement. */
  async write(txns) {
    const { checker, name, count } = this.#options
    const ops = Array.from({ length: txns }, () => this.#op())
    const records = Buffer.concat(ops.map(({ txid, text }) => opOf(txid, text)))
    const { newestEpoch: newestBefore } = checker
    await this.#quorum.journal(ops[0]?.txid ?? 0, ops.length, records)
    checker.acknowledged(name, ops, { epoch: this.#epoch, newestBefore })
    count('acknowledged', ops.length)
  }

  #op() {
    const txid = this.#nextTxid
    this.#nextTxid += 1
    return { txid, text: `${this.#options.name} writes ${txid}` }
  }

  sleep(ms) {
    return new Promise(done => void this.#runtime.clock.after(ms, done))
  }
}
