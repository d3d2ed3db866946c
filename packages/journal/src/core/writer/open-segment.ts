/**
 * The segment that is being written (Java `QuorumOutputStream`). Validates the next edits and
 * tracks those that a majority has not acknowledged yet.
 *
 * The first write to a segment must contain only `OP_START_LOG_SEGMENT`, and a majority must
 * acknowledge it before more edits follow. This rule has two consequences. First, a segment with
 * more than one op exists on a majority, so the next writer finds it. Second, recovery may treat
 * copies with the same last txid as identical, because the start op is the same for every writer.
 * If other first ops were allowed, one writer could leave its op on a single JournalNode, and the
 * next writer could write a different op with the same txid to the others.
 */
import { viewOf } from '@baton/runtime'
import { OP_BYTES_MIN, readOp } from '../edit-log/edit-log-ops.ts'
import { hasExpired } from './deadline.ts'
import type { Deadline } from './deadline.ts'

/** The opcode of the op with which every segment starts. That op has no body. */
export const OP_START_LOG_SEGMENT = 24

interface NextEdits {
  readonly firstTxid: number
  readonly count: number
  readonly records: Uint8Array
}

interface Waiting {
  readonly ticket: number
  readonly lastTxid: number
  readonly bytes: number
  readonly deadline: Deadline
}

export class OpenSegment {
  readonly firstTxid: number
  #lastTxid: number
  #waiting: Waiting[] = []
  #waitingBytes = 0

  constructor(firstTxid: number) {
    this.firstTxid = firstTxid
    this.#lastTxid = firstTxid - 1
  }

  /** The last txid that was written, whether or not it has been acknowledged. */
  get lastTxid(): number {
    return this.#lastTxid
  }

  /** The size of the edits that a majority has not acknowledged yet. */
  get waitingBytes(): number {
    return this.#waitingBytes
  }

  /** True if a majority has acknowledged everything that was written. */
  get isSafe(): boolean {
    return this.#waiting.length === 0
  }

  /** The deadline of the oldest unacknowledged write. */
  get dueMs(): number {
    return this.#waiting[0]?.deadline.dueMs ?? Infinity
  }

  /** Returns the reason why these edits may not be written now, or undefined if they may. */
  whyNotNext({ firstTxid, count, records }: NextEdits): string | undefined {
    const what = `${count} txns from ${firstTxid} (${records.length} bytes) cannot be written`
    const nextTxid = this.#lastTxid + 1
    if (firstTxid !== nextTxid || count < 1 || records.length === 0) {
      return `${what}: txid ${nextTxid} is next`
    }
    if (nextTxid === this.firstTxid) {
      if (count === 1 && isStartOp(records, nextTxid)) return undefined
      return `${what}: a segment begins with OP_START_LOG_SEGMENT, alone`
    }
    if (nextTxid > this.firstTxid + 1 || this.isSafe) return undefined
    const begin = `OP_START_LOG_SEGMENT of segment ${this.firstTxid}`
    return `${what}: wait until a majority has acknowledged ${begin}`
  }

  add(ticket: number, { count, records }: NextEdits, deadline: Deadline): void {
    this.#lastTxid += count
    this.#waiting.push({ ticket, lastTxid: this.#lastTxid, bytes: records.length, deadline })
    this.#waitingBytes += records.length
  }

  /**
   * Stops tracking the unacknowledged writes that end at or before `txid`, by default all of them.
   * Returns their request ids (tickets), so that the caller can complete those requests.
   */
  take(txid = Infinity): readonly number[] {
    const count = this.#waiting.findIndex(({ lastTxid }) => lastTxid > txid)
    const taken = this.#waiting.splice(0, count < 0 ? this.#waiting.length : count)
    for (const { bytes } of taken) this.#waitingBytes -= bytes
    return taken.map(({ ticket }) => ticket)
  }

  /** Returns the last txid of the oldest unacknowledged write if that write has timed out. */
  expired(now: number): number | undefined {
    const first = this.#waiting[0]
    return first !== undefined && hasExpired(first.deadline, now) ? first.lastTxid : undefined
  }
}

function isStartOp(records: Uint8Array, txid: number): boolean {
  if (records[0] !== OP_START_LOG_SEGMENT || records.length !== OP_BYTES_MIN) return false
  const op = readOp(viewOf(records), 0)
  return op.kind === 'op' && op.txid === txid
}
