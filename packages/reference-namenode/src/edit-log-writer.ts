/**
 * Writes edits to the journal during one writer epoch. Ops that arrive while a `journal()` call is
 * in progress are batched into the next call. They are acknowledged when a majority of the
 * JournalNodes has them.
 *
 * The first op of a segment is sent alone, and must be acknowledged before more ops follow. This
 * ensures that the segment exists on a majority, so that the next writer finds it during recovery
 * (see `@baton/journal`). The segment is rolled when it gets long. It is also rolled when a
 * JournalNode that missed edits returns, because that JournalNode can rejoin only in a new segment.
 *
 * The writer stops at its first failure, because the journal's content is then unknown until it has
 * been recovered.
 */
import type { QuorumJournal } from '@baton/journal'
import { ServiceException } from '@baton/hadoop'
import { assert, joinBytes } from '@baton/runtime'
import type { Logger } from '@baton/runtime'
import { encodeEditLogOp, LAYOUT_VERSION, type EditLogOp } from './core/edit-log-op.ts'

export interface EditLogWriterOptions {
  /**
   * The client for the JournalNodes. The caller must already have recovered the previous writer's
   * segment with it. From then on, the writer is responsible for closing this client.
   */
  readonly journal: QuorumJournal
  readonly logger: Logger
  /** A segment is rolled when it reaches this number of txns. */
  readonly segmentTxnsMax: number
  /**
   * The size limit for one batch of edits that is sent to the JournalNodes. All queued edits are
   * sent in one batch, so the writer refuses new edits when its queue has reached this size.
   */
  readonly batchBytesMax: number
  /**
   * Called once, when a write to the journal first fails. The writer acknowledges no edits after
   * that.
   */
  readonly onFailure: (error: Error) => void
}

/** The queued ops of one client request. */
interface Waiting {
  readonly kind: 'edit'
  readonly firstTxid: number
  readonly count: number
  readonly records: Uint8Array
  readonly resolve: () => void
  readonly reject: (error: Error) => void
}

/**
 * A queued request to finalize the current segment at `endTxid`. If `kind` is 'roll', the writer
 * then starts a new segment.
 */
interface SegmentEnd {
  readonly kind: 'roll' | 'close'
  readonly endTxid: number
}

/** Waits for everything that was queued before it. */
interface Mark extends Pick<Waiting, 'resolve' | 'reject'> {
  readonly kind: 'mark'
}

/**
 * The result of queuing an edit for the journal. The promise `safe` resolves when a majority of the
 * JournalNodes has stored the edit.
 */
export interface Logged {
  /** The txid of the edit's last op. */
  readonly txid: number
  readonly safe: Promise<void>
}

const WAITING_COUNT_MAX = 10_000

export class EditLogWriter {
  readonly #options: EditLogWriterOptions
  readonly #journal: QuorumJournal
  #queue: (Waiting | SegmentEnd | Mark)[] = []
  #waitingBytes = 0
  #round: Promise<void> | undefined
  #failure: Error | undefined
  /** The most recently logged edit. */
  #last: Logged = { txid: 0, safe: Promise.resolve() }
  /** The txid for the next op. */
  #nextTxid = 0
  /** The first txid of the segment to which the next op will belong. */
  #nextSegmentTxid = 0
  /** The first txid of the segment that is currently open on the JournalNodes. */
  #segmentTxid = 0
  #isClosing = false

  private constructor(options: EditLogWriterOptions) {
    this.#options = options
    this.#journal = options.journal
  }

  /** Creates a writer and starts a segment at `firstTxid`. Rejects with `QuorumError`. */
  static async open(options: EditLogWriterOptions, firstTxid: number): Promise<EditLogWriter> {
    const writer = new EditLogWriter(options)
    writer.#nextTxid = firstTxid + 1
    writer.#nextSegmentTxid = firstTxid
    writer.#last = { txid: firstTxid, safe: Promise.resolve() }
    await writer.#begin(firstTxid)
    void options.journal.whenEnded.then(error => {
      if (!writer.#isClosing) writer.#fail(error)
    })
    return writer
  }

  get epoch(): number {
    const { epoch } = this.#journal
    assert(epoch !== undefined, 'a recovered journal must have an epoch')
    return epoch
  }

  /** The txid of the last logged op, which may not have been acknowledged yet. */
  get lastTxid(): number {
    return this.#nextTxid - 1
  }

  /** Says how far each JournalNode has written, in the words of Hadoop's `QuorumOutputStream`. */
  get report(): string {
    const nodes = this.#journal.progress.map(({ name, ackedTxid, isOutOfSync }) => {
      const state = isOutOfSync ? ' (will try to re-sync on next segment)' : ''
      return `${name} (Written txid ${ackedTxid}${state})`
    })
    return `Writing segment beginning at txid ${this.#segmentTxid}. \n${nodes.join(', ')}`
  }

  /** Throws a retriable `ServiceException` if the queue has no room for another edit. */
  admit(): void {
    const { batchBytesMax } = this.#options
    if (this.#queue.length < WAITING_COUNT_MAX && this.#waitingBytes < batchBytesMax) return
    const message = `${this.#queue.length} edits are already waiting for the JournalNodes; retry later`
    throw new ServiceException('org.apache.hadoop.ipc.RetriableException', message)
  }

  /**
   * Assigns txids to `ops` and queues them for the JournalNodes, behind the ops of earlier calls.
   * If `ops` is empty, the method returns the txid and promise of the previous edit, so that the
   * caller still waits until all earlier edits are stored.
   */
  log(ops: readonly EditLogOp[]): Logged {
    if (this.#failure !== undefined) {
      return { txid: this.lastTxid, safe: Promise.reject(this.#failure) }
    }
    assert(!this.#isClosing, 'an edit must not be logged after the writer has started to close')
    if (ops.length === 0) return this.#last
    const firstTxid = this.#nextTxid
    this.#nextTxid += ops.length
    const records = joined(ops.map((op, at) => encodeEditLogOp(op, firstTxid + at)))
    this.#waitingBytes += records.length
    const safe = new Promise<void>((resolve, reject) => {
      this.#add({ kind: 'edit', firstTxid, count: ops.length, records, resolve, reject })
    })
    this.#last = { txid: this.lastTxid, safe }
    const { segmentTxnsMax } = this.#options
    if (this.#nextTxid - this.#nextSegmentTxid >= segmentTxnsMax) this.roll()
    return this.#last
  }

  /** Ends the segment after the ops that are already queued, and starts a new segment. */
  roll(): void {
    const isOver = this.#isClosing || this.#failure !== undefined
    if (isOver || this.#queue.some(({ kind }) => kind === 'roll')) return
    const endTxid = this.#nextTxid
    this.#nextSegmentTxid = endTxid + 1
    this.#nextTxid = endTxid + 2
    this.#add({ kind: 'roll', endTxid })
  }

  /** Like `roll`, but resolves only when the new segment has begun, as Hadoop's `rollEditLog` does. */
  async rollAndWait(): Promise<void> {
    if (this.#failure !== undefined) throw this.#failure
    if (this.#isClosing) throw new Error('the edit log is being closed')
    this.roll()
    await new Promise<void>((resolve, reject) => this.#add({ kind: 'mark', resolve, reject }))
  }

  /**
   * Waits until all queued edits are stored on the JournalNodes, and then finalizes the segment.
   * Rejects if one of these steps fails.
   */
  async close(): Promise<void> {
    assert(!this.#isClosing, 'a writer must be closed only once')
    this.#isClosing = true
    if (this.#failure === undefined) {
      const endTxid = this.#nextTxid
      this.#nextTxid += 1
      this.#add({ kind: 'close', endTxid })
    }
    while (this.#round !== undefined) await this.#round
    this.#journal.close()
    if (this.#failure !== undefined) throw this.#failure
  }

  /**
   * Stops the writer immediately and fails the pending edits. The segment stays in progress until
   * the next active NameNode recovers it.
   */
  abandon(): void {
    this.#isClosing = true
    this.#failure ??= new Error('the NameNode has ended')
    this.#rejectQueue(this.#failure)
    this.#journal.close()
  }

  #add(step: Waiting | SegmentEnd | Mark): void {
    this.#queue.push(step)
    this.#round ??= this.#rounds()
  }

  async #rounds(): Promise<void> {
    // Wait one microtask, so that edits logged at the same time share the first batch.
    await Promise.resolve()
    while (this.#queue.length > 0 && this.#failure === undefined) {
      const [first] = this.#queue
      if (first?.kind === 'mark') {
        this.#queue.shift()
        first.resolve()
        continue
      }
      const batch = this.#takeEdits()
      try {
        if (batch.length > 0) await this.#makeSafe(batch)
        else await this.#endSegment()
      } catch (error) {
        this.#fail(error, batch)
        break
      }
      for (const { resolve } of batch) resolve()
    }
    this.#round = undefined
  }

  /**
   * Removes and returns the edits at the front of the queue. It stops at a queued request to end
   * the segment, because later edits belong to the next segment.
   */
  #takeEdits(): readonly Waiting[] {
    const end = this.#queue.findIndex(({ kind }) => kind !== 'edit')
    const count = end === -1 ? this.#queue.length : end
    const edits = this.#queue.splice(0, count) as Waiting[]
    for (const { records } of edits) this.#waitingBytes -= records.length
    return edits
  }

  async #makeSafe(batch: readonly Waiting[]): Promise<void> {
    const records = joined(batch.map(edit => edit.records))
    const firstTxid = batch[0]?.firstTxid ?? 0
    const count = batch.reduce((sum, edit) => sum + edit.count, 0)
    await this.#journal.journal(firstTxid, count, records)
  }

  async #endSegment(): Promise<void> {
    const step = this.#queue.shift()
    assert(
      step?.kind === 'roll' || step?.kind === 'close',
      'the next queued step must be the end of a segment',
    )
    const { kind, endTxid } = step
    await this.#journal.journal(endTxid, 1, encodeEditLogOp({ kind: 'endLogSegment' }, endTxid))
    await this.#journal.finalizeLogSegment(this.#segmentTxid, endTxid)
    if (kind === 'roll') await this.#begin(endTxid + 1)
  }

  async #begin(txid: number): Promise<void> {
    this.#segmentTxid = txid
    await this.#journal.startLogSegment(txid, LAYOUT_VERSION)
    await this.#journal.journal(txid, 1, encodeEditLogOp({ kind: 'startLogSegment' }, txid))
    this.#options.logger.info({ txid, writerEpoch: this.epoch }, 'edit log segment begun')
  }

  #fail(cause: unknown, batch: readonly Waiting[] = []): void {
    const error = cause instanceof Error ? cause : new Error(String(cause))
    const isFirst = this.#failure === undefined
    this.#failure ??= error
    for (const { reject } of batch) reject(error)
    this.#rejectQueue(error)
    if (isFirst) this.#options.onFailure(error)
  }

  #rejectQueue(error: Error): void {
    for (const step of this.#queue) if ('reject' in step) step.reject(error)
    this.#queue = []
    this.#waitingBytes = 0
  }
}

function joined(parts: readonly Uint8Array[]): Uint8Array {
  return joinBytes(
    parts,
    parts.reduce((sum, { length }) => sum + length, 0),
  )
}
