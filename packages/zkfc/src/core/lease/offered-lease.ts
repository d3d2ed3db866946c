import type { ZkSession } from '../session/zk-session.ts'
import { NO_BREADCRUMB } from '../session/zk-session.ts'
import type { BreadcrumbWrite, ZkResult } from '../inputs-and-effects.ts'
import type { StepContext } from '../step-context.ts'
import type { LeaseWriteResult } from './lease-messages.ts'

/*
 * Owns our lease znode. No other component writes or deletes it, and every write of the breadcrumb
 * under the lock passes through here, because it voids the lease or carries a new one.
 *
 * `isOffered` becomes true *before* a lease is written. It becomes false only in `#void`, when no
 * successor can rely on the lease:
 *
 * - The znode was deleted, and after that no other controller held the lock or the breadcrumb.
 * - We have written the breadcrumb without a lease.
 * - ZooKeeper has refused the only write that was sent.
 * - The breadcrumb has been replaced, and our NameNode has stepped down or has no lease to keep.
 */
interface OfferedLeaseState {
  /** `unknown`: an earlier run of this controller may have left a valid znode, but no lease file. */
  offer: Offer
  /** The pending write of the lease znode or of the breadcrumb. A newer write supersedes it. */
  pending: PendingWrite | null
  /** When the last successful renewal was sent. -Infinity if the znode may be out of date. */
  renewedMs: number
  /** The earliest time of the next write. */
  nextMs: number
  /** A write of the breadcrumb that waits until the lease can be written with it. */
  held: {
    readonly id: number
    readonly operation: BreadcrumbWrite
    readonly sinceMs: number
  } | null
}

type Offer = 'none' | 'unknown' | 'offered'

interface PendingWrite {
  readonly id: number
  readonly sentMs: number
  readonly isOffered: boolean
  readonly before: Offer
}

/** After this time, the breadcrumb is written alone, and the lease follows when it is ready. */
const HOLD_MS_MAX = 1000
/** The lease znode is written at least this often, which restores it if somebody has deleted it. */
const RENEWAL_INTERVAL_MS = 30_000
/** The pause between two attempts to delete the znode if the lease is turned off. */
const RETRY_MS = 1000

type Session = Pick<ZkSession, 'handle' | 'isConnected' | 'reserveRequest' | 'awaits'>

export class OfferedLease {
  private readonly state: OfferedLeaseState = {
    offer: 'unknown',
    pending: null,
    renewedMs: -Infinity,
    nextMs: -Infinity,
    held: null,
  }
  readonly #leaseMs: number
  readonly #context: StepContext
  readonly #session: Session

  constructor(leaseMs: number, context: StepContext, session: Session) {
    this.#leaseMs = leaseMs
    this.#context = context
    this.#session = session
  }

  /** True if a successor may rely on a lease that this run has written or restored. */
  get isOffered(): boolean {
    return this.state.offer === 'offered'
  }

  get mayBeValid(): boolean {
    return this.state.offer !== 'none'
  }

  onRestored(): void {
    this.state.offer = 'offered'
  }

  /** Called when it is proven that the successor has not relied on the lease. */
  onUnused(): void {
    this.#void()
    this.onOutdated()
  }

  #void(): void {
    this.state.offer = 'none'
  }

  /** Called when the znode must be written or deleted at once. */
  onOutdated(): void {
    Object.assign(this.state, { pending: null, renewedMs: -Infinity, nextMs: -Infinity })
  }

  // The lease znode

  /** When the next write is due, if the caller needs one at `neededMs`. */
  dueMs(neededMs: number): number {
    const { nextMs, renewedMs } = this.state
    if (!this.#session.isConnected) return Infinity
    return Math.max(nextMs, Math.min(neededMs, renewedMs + RENEWAL_INTERVAL_MS))
  }

  /** Writes the lease znode, or deletes it if `isOffered` is false. */
  write(isOffered: boolean): void {
    const id = this.#context.nextId()
    this.#begin(id, isOffered)
    // A busy ZooKeeper may answer late. No second write is sent until an answer to the first would
    // be too late to extend the lease.
    this.state.nextMs = this.#context.now + ((this.#leaseMs * 7) / 8 || Infinity)
    this.#context.emit({ kind: 'writeLease', id, isOffered })
  }

  #begin(id: number, isOffered: boolean): void {
    const s = this.state
    s.pending = { id, sentMs: this.#context.now, isOffered, before: s.offer }
    if (isOffered) s.offer = 'offered'
  }

  /** Handles the result of `write`. Returns that write, or undefined if it was superseded. */
  onWritten(id: number, { outcome }: LeaseWriteResult): PendingWrite | undefined {
    const s = this.state
    const { pending } = s
    if (pending?.id !== id) return undefined
    s.pending = null
    s.nextMs =
      outcome === 'confirmed' ? -Infinity : pending.sentMs + (this.#leaseMs / 4 || RETRY_MS)
    if (outcome === 'confirmed' && pending.isOffered) s.renewedMs = pending.sentMs
    if (outcome === 'confirmed' && !pending.isOffered) this.#void()
    if (outcome === 'refused' && pending.before !== 'offered') this.#void()
    return pending
  }

  // The breadcrumb

  /** Writes the breadcrumb, provided that it still has the `version` that was read. */
  writeBreadcrumb(data: Uint8Array, version: number): void {
    const operation: BreadcrumbWrite =
      version === NO_BREADCRUMB
        ? { op: 'create', path: 'crumb', data }
        : { op: 'setData', path: 'crumb', data, version }
    this.state.held = { id: this.#session.reserveRequest(), operation, sinceMs: this.#context.now }
  }

  /** Since when a write of the breadcrumb has been waiting for `sendBreadcrumb`, or Infinity. */
  get heldSinceMs(): number {
    return this.state.held?.sinceMs ?? Infinity
  }

  get heldUntilMs(): number {
    return this.heldSinceMs + HOLD_MS_MAX
  }

  /**
   * Sends the write of the breadcrumb, with a lease in the same `multi` if `isOffered` is true. The
   * next controller can then rely on the lease even if this host fails during the activation.
   */
  sendBreadcrumb(isOffered: boolean): void {
    const { held } = this.state
    this.state.held = null
    if (held === null || !this.#session.awaits(held.id)) return
    this.onOutdated()
    this.#begin(held.id, isOffered)
    const request = { handle: this.#session.handle, id: held.id, operation: held.operation }
    if (isOffered) this.#context.emit({ kind: 'writeBreadcrumbAndLease', ...request })
    else this.#context.emit({ kind: 'zk', ...request })
  }

  /** Handles the reply to a write of the breadcrumb. Ignores other replies. */
  onZkReply(id: number, result: ZkResult): void {
    if (this.state.pending?.id !== id) return
    this.state.pending = null
    if (result.ok && result.hasLease !== true) this.#void()
  }
}
