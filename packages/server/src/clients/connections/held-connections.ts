/**
 * Keeps client connections open during a leader election. In a short election, a client should keep
 * its session and, if that is safe, its connection.
 *
 * From `begin` to `end`, every connection is held: the server answers nothing, not even pings, and
 * buffers requests as raw bytes. A connection may wait for `holdMs` or a third of its session
 * timeout, whichever is less, counted from its first unanswered request. The buffered requests and
 * bytes of all connections together are limited too. A connection that exceeds a limit is closed.
 *
 * When the server has a role again:
 * - A connection with a write or sync whose outcome is unknown is closed. Submitting the write
 *   again could apply it twice.
 * - Any other connection with pending work resumes after the new role has confirmed its session.
 * - An idle connection stays held until it has work.
 *
 * A client may have abandoned a connection without this server noticing, and TCP may still deliver
 * old requests on it. So a connection must not write if another connection has claimed its
 * session. The current role detects claims made during its own term. Earlier claims are txns in the
 * history (see `Proposer`), and applying such a txn marks the older connection. This works only if
 * the server has applied every txn since it last served, and every leader since then has logged
 * claims. So all connections are closed after a snapshot transfer, if the previous or the current
 * leader is a Java server, or if this server may have missed a leader in between.
 *
 * Standard watches fire for every change in a DIFF. After a SNAP, they fire as they would for
 * `setWatches`. A connection with a persistent watch is closed after a SNAP, because the individual
 * changes are unknown. A connection that has seen a zxid beyond the new state is closed too.
 * `zookeeper-server-election.test.ts` tests each case.
 */
import type { Cancel, Clock } from '@baton/runtime'
import type { ServerCnxn } from './server-cnxn.ts'
import type { RequestPipeline } from '../../core/requests/request-pipeline.ts'
import type { KeptClaims } from '../../core/requests/serving-role.ts'

export interface HoldOptions {
  readonly clock: Pick<Clock, 'after'>
  readonly limits: {
    readonly holdMs: number
    readonly holdRequestsMax: number
    readonly holdBytesMax: number
    /** The session timeout to assume for a connection that has no session yet. */
    readonly minSessionTimeoutMs: number
  }
  readonly connections: () => Iterable<ServerCnxn>
  /**
   * The request pipeline. This class asks `pipeline.role` to confirm that a session is alive and
   * has not moved to another connection.
   */
  readonly pipeline: RequestPipeline
}

interface Entry {
  cancel: Cancel | undefined
  requestCount: number
  bytes: number
}

export class HeldConnections {
  readonly #options: HoldOptions
  readonly #entries = new Map<ServerCnxn, Entry>()
  /** The connections that wait for the leader to confirm their session, by session id. */
  readonly #revalidating = new Map<bigint, ServerCnxn>()
  #requestCount = 0
  #bytes = 0
  #serving = false
  /**
   * The epochs in which the previous leader logged "claims". A claim is a txn that records that a
   * session has moved to another connection. Undefined if that leader did not log claims.
   */
  #claims: KeptClaims | undefined
  #isReplaced = false

  constructor(options: HoldOptions) {
    this.#options = options
  }

  /** Starts the timeouts that limit how long connections are held after the leader is lost. */
  begin(): void {
    this.#serving = false
    this.#revalidating.clear()
    for (const cnxn of this.#options.connections()) {
      const isWaiting = cnxn.phase === 'connecting' || (cnxn.queue?.length ?? 0) > 0
      if (isWaiting || cnxn.hasPending) this.#startTimeout(cnxn)
    }
  }

  /** Handles new input or output on a connection that is held (paused) because of an election. */
  onActivity(cnxn: ServerCnxn): void {
    if (this.#serving) return this.#confirm(cnxn)
    const entry = this.#startTimeout(cnxn)
    const requestCount = cnxn.countPendingRequests()
    this.#requestCount += requestCount - entry.requestCount
    this.#bytes += cnxn.pendingBytes - entry.bytes
    entry.requestCount = requestCount
    entry.bytes = cnxn.pendingBytes
    const { limits, pipeline } = this.#options
    const { holdRequestsMax, holdBytesMax } = limits
    if (this.#bytes > holdBytesMax) {
      cnxn.reject(`more than ${holdBytesMax} bytes of requests are waiting for a leader`)
    } else if (this.#requestCount + pipeline.commit.outstandingCount > holdRequestsMax) {
      cnxn.reject(`more than ${holdRequestsMax} requests are waiting for a leader`)
    }
  }

  /**
   * Returns the connections that are held (paused for an election) and have unanswered requests.
   * This server does not know whether those requests were committed. Call this method before the
   * sessions' request queues are cleared, because it reads the queues.
   */
  inDoubt(): readonly ServerCnxn[] {
    return [...this.#options.connections()].filter(
      cnxn => cnxn.isHeld && (cnxn.queue?.length ?? 0) > 0,
    )
  }

  /** Records that the data tree was replaced, by a leader's snapshot or by a reload from disk. */
  onReplaced(): void {
    this.#isReplaced = true
  }

  /**
   * Resumes or closes the held connections after an election. `inDoubt` lists the connections that
   * had unanswered requests, as returned by `inDoubt()`.
   */
  end(inDoubt: readonly ServerCnxn[], claims: KeptClaims | undefined): void {
    this.#serving = true
    this.#revalidating.clear()
    const doubt = this.#knowsClaims(claims) ? undefined : UNKNOWN_CLAIMS
    this.#claims = claims
    this.#isReplaced = false
    const doubted = new Set(inDoubt)
    for (const cnxn of [...this.#options.connections()]) {
      // Stop if the server is no longer serving. A connection that this loop has just resumed may
      // have sent a request that made the server give up its new role.
      if (!this.#serving) return
      if (!cnxn.isHeld) continue
      const isInDoubt = doubted.has(cnxn)
      if (cnxn.phase !== 'established' && !isInDoubt) this.#release(cnxn)
      else this.#resumeOrClose(cnxn, isInDoubt ? IN_DOUBT : doubt)
    }
  }

  #knowsClaims(claims: KeptClaims | undefined): boolean {
    if (this.#isReplaced || this.#claims === undefined || claims === undefined) return false
    return claims.historyEpoch <= this.#claims.epoch
  }

  /**
   * Resumes or closes a connection that was held (paused) during an election. If `doubt` is set, it
   * is the reason for closing the connection.
   */
  #resumeOrClose(cnxn: ServerCnxn, doubt: string | undefined): void {
    this.#forget(cnxn)
    const { session } = cnxn
    if (session?.closing !== false) return cnxn.close('its session has ended')
    if (doubt === IN_DOUBT || (doubt !== undefined && !session.isLocal)) {
      return cnxn.closeAnswered(doubt)
    }
    if (cnxn.hasPending) this.#confirm(cnxn)
  }

  #confirm(cnxn: ServerCnxn): void {
    const { session } = cnxn
    if (session === undefined) return this.#release(cnxn)
    if (session.closing) return cnxn.close('its session has ended')
    // A connection whose session has moved cannot write, and must not become its owner again.
    if (session.isLocal || cnxn.hasMoved) return this.#release(cnxn)
    this.#startTimeout(cnxn)
    if (this.#revalidating.get(session.id) === cnxn) return
    this.#revalidating.set(session.id, cnxn)
    this.#options.pipeline.role?.revalidate(session.id, session.timeoutMs, true)
  }

  /**
   * Handles the leader's answer to whether the session of a connection that was paused during an
   * election is still valid.
   */
  onRevalidated(sessionId: bigint, valid: boolean): void {
    const cnxn = this.#revalidating.get(sessionId)
    if (cnxn === undefined) return
    this.#revalidating.delete(sessionId)
    const { session } = cnxn
    // If the session is not valid, just close the connection. The client learns whether its session
    // has expired when it reconnects.
    if (!valid || session === undefined)
      return cnxn.close('its session has ended or has moved to another connection')
    session.owner = cnxn
    this.#release(cnxn)
  }

  onClosed(cnxn: ServerCnxn): void {
    this.#forget(cnxn)
    const id = cnxn.session?.id
    if (id !== undefined && this.#revalidating.get(id) === cnxn) this.#revalidating.delete(id)
  }

  #release(cnxn: ServerCnxn): void {
    this.#forget(cnxn)
    cnxn.release()
  }

  #forget(cnxn: ServerCnxn): void {
    const entry = this.#entries.get(cnxn)
    if (entry === undefined) return
    entry.cancel?.()
    this.#requestCount -= entry.requestCount
    this.#bytes -= entry.bytes
    this.#entries.delete(cnxn)
  }

  /**
   * Starts the timer that closes this connection if an election keeps it paused for too long. If
   * the timer is already running, it is not restarted.
   */
  #startTimeout(cnxn: ServerCnxn): Entry {
    const known = this.#entries.get(cnxn)
    if (known !== undefined) return known
    const { clock, limits } = this.#options
    const { holdMs, minSessionTimeoutMs } = limits
    const timeoutMs = cnxn.session?.timeoutMs ?? minSessionTimeoutMs
    const cancel = clock.after(Math.min(holdMs, timeoutMs / 3), () => {
      cnxn.reject('no leader was elected in time')
    })
    const entry: Entry = { cancel, requestCount: 0, bytes: 0 }
    this.#entries.set(cnxn, entry)
    return entry
  }
}

const IN_DOUBT = 'the outcome of its last write or sync is unknown after the election'
const UNKNOWN_CLAIMS = 'its session may have moved to another server during the election'
