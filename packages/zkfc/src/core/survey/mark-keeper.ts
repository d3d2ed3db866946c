/*
 * Keeps the mark (`edit-log/mark.ts`) near the end of the edit log. The active NameNode's controller
 * moves it, and any controller removes a mark that an active NameNode has left behind.
 */
import type { StoredMark } from '../edit-log/mark.ts'
import type { StepContext } from '../step-context.ts'
import { QUERY_MS } from './facts.ts'
import type { Facts } from './facts.ts'
import type { Surveys } from './surveys.ts'

const EVERY_MS = 5000
/** A roll writes `OP_END_LOG_SEGMENT` and `OP_START_LOG_SEGMENT`, also in an idle cluster. */
const ROLL_TXN_COUNT = 2

export class MarkKeeper {
  readonly #context: StepContext
  readonly #surveys: Pick<Surveys, 'ask' | 'hurry'>
  #hasBegun = false
  /** The committed txid in the last survey. Undefined before the first one after an activation. */
  #seenTxid: number | undefined
  /** The committed txid in the last survey that showed more than a roll. */
  #wantedTxid = 0
  #isFirst = true
  /** The mark in the last regular survey. */
  #earlierMark: StoredMark | undefined

  constructor(context: StepContext, surveys: Pick<Surveys, 'ask' | 'hurry'>) {
    this.#context = context
    this.#surveys = surveys
  }

  begin(): void {
    this.#hasBegun = true
  }

  /** Is called after every input. `isActive` is true if we hold the lock for an active NameNode. */
  advance(isActive: boolean): void {
    if (this.#hasBegun && isActive) {
      const wanted = { committed: QUERY_MS, mark: QUERY_MS }
      this.#surveys.ask('mark', wanted, this.#isFirst ? 0 : EVERY_MS)
    }
    this.#isFirst = !isActive
    if (!isActive) this.#seenTxid = undefined
  }

  /** No successor may follow a stop. The stop does not wait, so a slow answer leaves the mark as it is. */
  onStopIntended(): void {
    this.#surveys.hurry('mark')
  }

  onSurveyed({ committed, mark, history }: Facts, isActive: boolean): void {
    if (!isActive) return
    // This answer is newer than the txid, so a rollback of a later upgrade keeps that txid.
    if (history?.isRollingUpgrade === false && this.#seenTxid !== undefined) {
      const { namespace } = history
      this.#context.emit({ kind: 'storeMark', mark: { txid: this.#wantedTxid, namespace } })
    }
    if (committed === undefined) return
    const { txid, segmentTxid } = committed
    const riseCount = txid - (this.#seenTxid ?? -Infinity)
    const isIdle = riseCount === 0 || (riseCount === ROLL_TXN_COUNT && txid === segmentTxid)
    if (!isIdle) this.#wantedTxid = txid
    this.#seenTxid = txid
    if (mark === undefined || (mark !== 'none' && mark.txid === this.#wantedTxid)) return
    this.#surveys.ask('mark', { history: QUERY_MS })
  }

  /**
   * An operator or Hadoop's controller may have activated a NameNode without the marked edits. They
   * are then lost, and the mark would only hold back the next failover.
   */
  onReadiness({ nameNodes, mark }: Facts): void {
    const earlier = this.#earlierMark
    this.#earlierMark = mark
    if (nameNodes === undefined || typeof earlier !== 'object' || typeof mark !== 'object') return
    const active = [nameNodes.own, ...nameNodes.others].filter(
      ({ status }) => status?.state === 'active' && !status.isBusy,
    )
    // Only a mark that was read before the txid can prove that the txid is behind.
    const txid = Math.min(earlier.txid, mark.txid)
    if (active.length > 0 && active.every(({ lastTxid = Infinity }) => lastTxid < txid))
      this.#context.emit({ kind: 'storeMark', mark: 'none' })
  }
}
