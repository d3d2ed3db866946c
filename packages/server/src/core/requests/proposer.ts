/**
 * The role of a leader or a standalone server. It turns the requests of its own clients and of its
 * learners' clients into one sequence of txns. `ReplicatedLog` logs them, and delivers them to the
 * tree when they are committed.
 *
 * Each term as leader has its own object. Its zxids start at the leader's epoch. When the zxids of
 * the epoch are used up, nothing more is prepared until a new election. A request without a txn,
 * such as sync, waits here until every earlier proposal is applied.
 *
 * When a client resumes its session on a new connection, that connection "claims" the session. The
 * leader logs the claim as a createSession txn for the existing session, which a Java server treats
 * as a no-op, and confirms it when the txn is committed. This gives two guarantees that ZooKeeper
 * lacks:
 * - A request on the old connection is ordered before the claim, or it is refused.
 * - The next leader and the server with the old connection both learn of the claim from the
 *   history. A leader's in-memory record of session owners would be lost with that leader.
 *
 * While one leader is in office, it decides claims alone. For this, the REVALIDATE packet of a held
 * connection has one extra byte and LEADERINFO has five, which Java servers skip. The cost is that
 * a client that reconnects to another server waits for one commit.
 */
import { decodeIfValid, OpCode } from '@baton/jute'
import type { CreateSessionTxn } from '@baton/jute'
import { HERE } from '../tree/session-tracker.ts'
import type { Session, SessionTracker } from '../tree/session-tracker.ts'
import { COUNTER_MAX, epochOf, zxidOf } from '../tree/zxid.ts'
import type { ForwardedRequest } from './learner-proposer.ts'
import { operationOf } from './operations.ts'
import type { PrepRequestProcessor } from './prep-request-processor.ts'
import { Request, type LogEntry } from './request.ts'
import type { Deliveries, KeptClaims, ServingRole } from './serving-role.ts'

/** A client's request that a learner has forwarded. */
export interface RemoteRequest extends ForwardedRequest {
  /**
   * An object that identifies the learner when it is recorded as the owner of a session. The same
   * object is used for as long as the learner stays connected.
   */
  readonly learner: object
}

export interface ProposerOptions {
  readonly name: 'standalone' | 'leader'
  /**
   * The stage that turns write requests into txns. Each `Proposer` gets a new one. On a leader, its
   * zxids start at counter 0 of the new epoch.
   */
  readonly prep: PrepRequestProcessor
  /**
   * Set for a leader, which logs a txn (a "claim") whenever a session moves to a new connection. A
   * standalone server needs no such txn, because it has all connections itself.
   */
  readonly claims: KeptClaims | undefined
  readonly reportLagMs?: ServingRole['reportLagMs']
  readonly sessions: SessionTracker
  readonly deliveries: Deliveries
  /**
   * Is called for each prepared request in zxid order, with the request's `header` and `txn` set.
   * The callback must log and propose the txn.
   */
  readonly onPrepared: (request: Request) => void
  /** Is called once when the epoch has no zxid left, so that a new election is needed. */
  readonly onZxidsUsedUp: () => void
  /** Returns the time by which sessions expire: the monotonic clock, minus process pauses. */
  readonly now: () => number
  readonly wallTime: () => number
  /**
   * Is called when a session's client has reconnected to a learner. The session's old connection
   * to this server may write no more.
   */
  readonly onMoved: (session: Session) => void
}

export class Proposer implements ServingRole {
  readonly name: 'standalone' | 'leader'
  readonly claims: KeptClaims | undefined
  readonly reportLagMs: ServingRole['reportLagMs']
  readonly #options: ProposerOptions
  #usedUp = false
  readonly #epochEndsAt: number
  #appliedZxid: number
  /** The actions that wait for a txn to be applied, oldest first. */
  readonly #waiting: { readonly afterZxid: number; readonly run: () => void }[] = []

  constructor(options: ProposerOptions) {
    const { name, claims, prep } = options
    this.#options = options
    this.name = name
    this.claims = claims
    this.reportLagMs = options.reportLagMs
    this.#appliedZxid = prep.lastZxid
    // A leader must stop when the 32-bit zxid counter of its epoch is used up. A standalone server
    // has no such limit: as in ZooKeeper, its counter overflows into the next epoch.
    const isLed = claims !== undefined
    this.#epochEndsAt = isLed ? zxidOf(epochOf(prep.lastZxid), COUNTER_MAX) : Infinity
  }

  /** Proposes a txn that changes nothing. It records in the log that this epoch had a leader. */
  proposeNoOp(): void {
    this.#prepareNew(0n, OpCode.error, undefined)
  }

  submit(request: Request): void {
    const { deliveries } = this.#options
    if (request.type !== OpCode.sync) this.#prepare(request)
    else this.whenApplied(() => void deliveries.deliverSync(request))
  }

  /**
   * Prepares a write that a learner has forwarded. Even an invalid request produces an error txn,
   * because a learner forwards whatever its clients send and waits for each result.
   */
  submitRemote(remote: RemoteRequest): void {
    const { sessionId, type, learner } = remote
    const body = operationOf(type)?.body
    const record: unknown = body === undefined ? undefined : decodeIfValid(body, remote.body)
    if (type === OpCode.createSession && record !== undefined) {
      const { sessions, now } = this.#options
      // Record the learner that forwarded the createSession request as the session's owner.
      sessions.track(sessionId, (record as CreateSessionTxn).timeOut, now()).owner = learner
    }
    this.#prepareNew(sessionId, type, record, remote)
  }

  /** Prepares a request that comes from a learner or from this server itself. */
  #prepareNew(sessionId: bigint, type: number, record: unknown, remote?: RemoteRequest): void {
    this.#prepare(
      new Request({
        cnxn: undefined,
        owner: remote?.learner,
        ids: remote?.ids,
        sessionId,
        xid: remote?.cxid ?? 0,
        type,
        record,
        receivedMs: this.#options.now(),
        wallTimeMs: this.#options.wallTime(),
      }),
    )
  }

  #prepare(request: Request): void {
    const { prep, onPrepared, onZxidsUsedUp } = this.#options
    if (this.#usedUp) return
    prep.prepare(request)
    onPrepared(request)
    if (prep.lastZxid !== this.#epochEndsAt) return
    this.#usedUp = true
    onZxidsUsedUp()
  }

  /** Applies the next committed txn. The commit has already been sent to the learners. */
  deliver({ header, txn, request }: LogEntry): void {
    const { deliveries, prep } = this.#options
    const { zxid } = header
    deliveries.deliver(header, txn, request)
    prep.applied(zxid)
    this.#appliedZxid = zxid
    for (let next = this.#waiting[0]; next !== undefined; next = this.#waiting[0]) {
      if (next.afterZxid > zxid) return
      this.#waiting.shift()
      next.run()
    }
  }

  /**
   * Calls `run` when all txns that were proposed so far have been applied. Callbacks run in the
   * order in which they were passed to this method.
   */
  whenApplied(run: () => void): void {
    const { lastZxid } = this.#options.prep
    if (this.#appliedZxid === lastZxid && this.#waiting.length === 0) run()
    else this.#waiting.push({ afterZxid: lastZxid, run })
  }

  /** The number of syncs and session revalidations that wait for a txn to be applied. */
  get waitingCount(): number {
    return this.#waiting.length
  }

  /** Revalidates the session of a client of this server. See `ServingRole.revalidate`. */
  revalidate(sessionId: bigint, timeoutMs: number, keeps = false): void {
    const { deliveries } = this.#options
    const answer = (valid: boolean): void => deliveries.onRevalidated(sessionId, valid, keeps)
    const session = this.#liveSession(sessionId)
    if (session === undefined || this.claims === undefined) return answer(session !== undefined)
    const { owner, cnxn } = session
    const present = owner !== undefined && owner === cnxn ? cnxn : undefined
    if (keeps) return answer(owner === undefined || present !== undefined)
    this.#claim(session, timeoutMs, present ?? HERE, () => answer(true))
  }

  /** Revalidates the session of a learner's client. On success, the learner owns the session. */
  revalidateRemote(
    learner: object,
    sessionId: bigint,
    { timeoutMs, keeps }: { readonly timeoutMs: number; readonly keeps: boolean },
    answer: (valid: boolean) => void,
  ): void {
    const session = this.#liveSession(sessionId)
    if (session === undefined) return answer(false)
    if (keeps && (session.owner ?? learner) !== learner) return answer(false)
    if (keeps) this.touch(sessionId, timeoutMs)
    else this.#claim(session, timeoutMs, learner, () => answer(true))
    session.owner = learner
    if (session.cnxn !== undefined) this.#options.onMoved(session)
    if (keeps) answer(true)
  }

  #liveSession(sessionId: bigint): Session | undefined {
    const session = this.#options.sessions.get(sessionId)
    return session === undefined || session.closing ? undefined : session
  }

  /**
   * Makes `claimant` the owner of a session, and logs the transfer as a txn. Requests from the
   * previous owner are refused from now on. `confirm` is called when all outstanding txns are
   * applied. If `claimant` already owns the session, no txn is logged, but `confirm` waits all the
   * same, because the txn of the original transfer may still be outstanding.
   */
  #claim(session: Session, timeoutMs: number, claimant: object, confirm: () => void): void {
    this.touch(session.id, timeoutMs)
    if (session.owner !== claimant) {
      session.owner = claimant
      this.#prepareNew(session.id, OpCode.createSession, { timeOut: timeoutMs })
    }
    this.whenApplied(confirm)
  }

  /** Extends a session whose client was active, here or on a learner. */
  touch(sessionId: bigint, timeoutMs: number): void {
    const { sessions, now } = this.#options
    const session = sessions.get(sessionId)
    if (session === undefined) return
    session.timeoutMs = timeoutMs
    sessions.touch(session, now())
  }
}
