/*
 * Runs two writers that both believe they are active. Each takes over the journal, writes until it
 * is fenced, and takes over again. The results are recorded and checked afterwards.
 */
import { randomInt } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import { QuorumError } from '@baton/journal'
import type { QuorumJournal } from '@baton/journal'
import type { Address } from '@baton/runtime'
import { expect } from 'vitest'
import { editOp, startOp } from './edit-ops.ts'
import { journalWriter, LAYOUT_VERSION } from './journal-node-process.ts'

/** An edit that a majority of the JournalNodes acknowledged. */
interface Acknowledged {
  readonly txid: number
  readonly epoch: number
  readonly words: string
  readonly askedMs: number
}

/** The error with which a writer was refused. */
interface Refusal {
  readonly epoch: number
  readonly kind: string
  readonly text: string
}

const PAUSE_MS_MAX = 300
const ACKNOWLEDGED_MIN = 200
const EDITS_PER_SEGMENT = 40
const EDITS_PER_BATCH_MAX = 4
/** The number of bytes before an operation's body. */
const OP_HEAD_BYTES = 13
const OP_TAIL_BYTES = 4

export class SplitBrain {
  readonly #journalNodes: readonly Address[]
  readonly #journalId: string
  readonly acknowledged: Acknowledged[] = []
  readonly refusals: Refusal[] = []
  /** Maps each writer epoch to the time at which that writer finished taking over the journal. */
  readonly taken = new Map<number, number>()
  #endMs = 0
  #takeoversCount = 0

  constructor(journalNodes: readonly Address[], journalId: string) {
    this.#journalNodes = journalNodes
    this.#journalId = journalId
  }

  /**
   * Lets the two writers compete for the journal. The run lasts at least `forMs`, and continues
   * until there have been `takeoversCount` takeovers and enough acknowledged edits to check.
   */
  async run(forMs: number, takeoversCount: number): Promise<void> {
    this.#takeoversCount = takeoversCount
    const first = journalWriter(this.#journalNodes, this.#journalId)
    await first.format(false)
    first.close()
    this.#endMs = performance.now() + forMs
    await Promise.all(['left', 'right'].map(name => this.#contend(name)))
  }

  get #isOver(): boolean {
    const isEnough =
      this.taken.size > this.#takeoversCount && this.acknowledged.length > ACKNOWLEDGED_MIN
    return isEnough && performance.now() > this.#endMs
  }

  async #contend(name: string): Promise<void> {
    let knownTxid = 0
    while (!this.#isOver) {
      const journal = journalWriter(this.#journalNodes, this.#journalId)
      try {
        await journal.recoverUnfinalizedSegments()
        this.taken.set(journal.epoch ?? 0, performance.now())
        const options = { inProgressOk: false, onlyDurable: false }
        const next = Math.max(1, knownTxid)
        knownTxid = Math.max(knownTxid, await journal.readEdits(next, options, () => {}))
        await this.#write(name, journal, knownTxid + 1)
      } catch (error) {
        if (!(error instanceof QuorumError)) throw error
        this.refusals.push({ epoch: journal.epoch ?? 0, kind: error.kind, text: error.message })
      } finally {
        journal.close()
      }
      await sleep(randomInt(PAUSE_MS_MAX))
    }
  }

  /** Writes until the writer is refused or the run is over. */
  async #write(name: string, journal: QuorumJournal, firstTxid: number): Promise<void> {
    let txid = firstTxid
    while (!this.#isOver) {
      const begin = txid
      await journal.startLogSegment(begin, LAYOUT_VERSION)
      await this.#append(journal, begin, [`${name} begins`], startOp(begin))
      txid += 1
      while (txid - begin < EDITS_PER_SEGMENT && !this.#isOver) {
        const count = 1 + randomInt(EDITS_PER_BATCH_MAX)
        const words = Array.from(
          { length: count },
          (_, at) => `${name} ${txid + at} ${randomInt(1e9)}`,
        )
        const ops = words.map((text, at) => editOp(txid + at, Buffer.from(text)))
        await this.#append(journal, txid, words, Buffer.concat(ops))
        txid += count
        await sleep(randomInt(10))
      }
      await journal.finalizeLogSegment(begin, txid - 1)
    }
  }

  async #append(
    journal: QuorumJournal,
    txid: number,
    all: readonly string[],
    records: Uint8Array,
  ): Promise<void> {
    const askedMs = performance.now()
    await journal.journal(txid, all.length, records)
    const epoch = journal.epoch ?? 0
    for (const [at, words] of all.entries()) {
      this.acknowledged.push({ txid: txid + at, epoch, words, askedMs })
    }
  }

  /**
   * Checks that only one writer at a time could write. Once a newer writer has taken over the
   * journal, no edit that an older writer sends afterwards may be acknowledged.
   */
  expectOneAtATime(): void {
    const epochs = [...this.taken].sort(([a], [b]) => a - b)
    for (const { txid, epoch, askedMs } of this.acknowledged) {
      const newer = epochs.find(([other, atMs]) => other > epoch && atMs < askedMs)
      expect(newer, `txid ${txid} of epoch ${epoch} was acknowledged after`).toBeUndefined()
    }
    const byEpoch = this.acknowledged.toSorted((a, b) => a.epoch - b.epoch || a.txid - b.txid)
    for (const [at, { txid }] of byEpoch.slice(1).entries()) {
      // The txids of acknowledged edits must increase, but they may have gaps. A recovery can keep
      // edits that were never acknowledged, and those edits use up txids.
      expect(txid, 'an epoch goes on behind the one before').toBeGreaterThan(byEpoch[at]?.txid ?? 0)
    }
  }

  /** Checks that each error with which an old writer was refused names the newer epoch. */
  expectToldWhy(): void {
    expect(this.refusals.length).toBeGreaterThan(3)
    for (const { epoch, kind, text } of this.refusals) {
      // A JournalNode that is fetching a segment may refuse the old writer before it has promised
      // the new epoch. The writer then reports `noQuorum` or `fenced`.
      const isEarly = text.includes('came ; journal id')
      expect(isEarly ? ['fenced', 'noQuorum'] : ['fenced'], text).toContain(kind)
      const named = [...text.matchAll(/epoch (\d+)|promise (\d+)/g)].map(([, a, b]) =>
        Number(a ?? b),
      )
      expect(Math.max(...named), text).toBeGreaterThan(epoch)
    }
  }

  /** Checks that the edit log contains every acknowledged edit at its txid. */
  async expectAllThere(): Promise<void> {
    const journal = journalWriter(this.#journalNodes, this.#journalId)
    try {
      await journal.recoverUnfinalizedSegments()
      const found = new Map<number, string>()
      const options = { inProgressOk: false, onlyDurable: false }
      await journal.readEdits(1, options, ({ firstTxid, records }) => {
        for (const [at, body] of bodiesOf(Buffer.from(records)).entries()) {
          found.set(firstTxid + at, body)
        }
      })
      const missing = this.acknowledged.filter(({ txid, words }) => {
        const isBegin = words.endsWith(' begins')
        return found.get(txid) !== (isBegin ? '' : words)
      })
      expect(missing).toEqual([])
    } finally {
      journal.close()
    }
  }
}

function bodiesOf(records: Buffer): readonly string[] {
  const bodies: string[] = []
  for (let at = 0; at < records.length;) {
    const end = at + 5 + records.readUInt32BE(at + 1)
    bodies.push(records.subarray(at + OP_HEAD_BYTES, end - OP_TAIL_BYTES).toString())
    at = end
  }
  return bodies
}
