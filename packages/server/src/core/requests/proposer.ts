/**
 * The ordering stage of a server that orders by itself, a leader or one that stands alone: requests
 * of its own clients and of its learners' become txns of one order. They go into the log, and travel
 * on from there to the tree once they can be lost no more (`ReplicatedLog`).
 *
 * One object serves one leadership: it judges requests against the tree and what it proposed
 * itself, and its zxids begin at its epoch. After the last zxid of an epoch nothing is prepared any
 * more: only a new epoch helps. What is asked without a txn, a sync for one, waits here until all
 * that was proposed before it is applied.
 *
 * A claim is a connection's wish to have a session that another one had. It is put into the history
 * as a createSession of a session that is there, which says nothing new to a Java server, and is
 * confirmed when that is committed. So two things hold that ZooKeeper does not promise. What was
 * asked over the older connection comes before the claim, or is refused. And whoever leads next,
 * and whoever holds the older connection, cannot have the history without knowing of the claim: a
 * leader's own memory of who has which session is lost with it.
 *
 * Under one leader the claim is decided by that leader alone: REVALIDATE of a held connection carries one
 * more byte for it, LEADERINFO five, which Java passes over. The price is that a client which comes back
 * to another server waits for one commit.
 */
import { decodeIfValid, OpCode } from '@baton/jute'
import type { CreateSessionTxn } from '@baton/jute'
import { HERE } from '../tree/session-tracker.ts'
import type { Session, SessionTracker } from '../tree/session-tracker.ts'
import { COUNTER_MAX, epochOf, zxidOf } from '../tree/zxid.ts'
import type { ForwardedRequest } from './learner-proposer.ts'
import { operationOf } from './operations.ts'
import type { PrepRequestProcessor } from './prep-request-processor.ts'
import { Request } from './request.ts'
import type { Deliveries, KeptClaims, ServingRole } from './serving-role.ts'
import type { LogEntry } from '../../storage/replicated-log.ts'

/** What a learner asks in a client's name. */
export interface RemoteRequest extends ForwardedRequest {
  /** Stands for the learner as the owner of its sessions; the same object while it is connected. */
  readonly learner: object
}

export interface ProposerOptions {
  readonly name: 'standalone' | 'leader'
  /** Made for this leadership: its last zxid is that of the epoch, counter 0. */
  readonly prep: PrepRequestProcessor
  /** Of a leader. Who stands alone knows where each session is. */
  readonly claims: KeptClaims | undefined
  readonly sessions: SessionTracker
  readonly deliveries: Deliveries
  /** Log it and propose it. In zxid order; header and txn are set. */
  readonly onPrepared: (request: Request) => void
  /** The epoch has no zxid left: a new one must be elected. Called once. */
  readonly onZxidsUsedUp: () => void
  /** The sessions' clock. */
  readonly now: () => number
  readonly wallTime: () => number
  /** A session went over to a learner: its connection to this server, if any, is to be closed. */
  readonly onMoved: (session: Session) => void
}

export class Proposer implements ServingRole {
  readonly name: 'standalone' | 'leader'
  readonly claims: KeptClaims | undefined
  readonly #options: ProposerOptions
  #usedUp = false
  readonly #epochEndsAt: number
  #appliedZxid: number
  /** The oldest first. */
  readonly #waiting: { readonly afterZxid: number; readonly run: () => void }[] = []

  constructor(options: ProposerOptions) {
    const { name, claims, prep } = options
    this.#options = options
    this.name = name
    this.claims = claims
    this.#appliedZxid = prep.lastZxid
    // The zxids of a standalone server go on into the next epoch, as ZooKeeper's do.
    const isLed = claims !== undefined
    this.#epochEndsAt = isLed ? zxidOf(epochOf(prep.lastZxid), COUNTER_MAX) : Infinity
  }

  /** A txn that changes nothing: who has it knows that this epoch was led. */
  proposeNoOp(): void {
    this.#prepareNew(0n, OpCode.error, undefined)
  }

  submit(request: Request): void {
    const { deliveries } = this.#options
    if (request.type !== OpCode.sync) this.#prepare(request)
    else this.whenApplied(() => void deliveries.deliverSync(request))
  }

  /**
   * A learner's client asks for a write. All is answered, by an error txn if need be: a learner
   * passes on whatever its clients ask, and waits for each.
   */
  submitRemote(remote: RemoteRequest): void {
    const { sessionId, type, learner } = remote
    const body = operationOf(type)?.body
    const record: unknown = body === undefined ? undefined : decodeIfValid(body, remote.body)
    if (type === OpCode.createSession && record !== undefined) {
      const { sessions, now } = this.#options
      // A session is its learner's from the request on that makes it.
      sessions.track(sessionId, (record as CreateSessionTxn).timeOut, now()).owner = learner
    }
    this.#prepareNew(sessionId, type, record, remote)
  }

  /** What no client of this server asks: a learner does, or else this server by itself. */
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

  /** The next in the log can no longer be lost, and every learner in sync was told so. */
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

  /** Runs this behind every txn proposed so far, and behind what waits for them. */
  whenApplied(run: () => void): void {
    const { lastZxid } = this.#options.prep
    if (this.#appliedZxid === lastZxid && this.#waiting.length === 0) run()
    else this.#waiting.push({ afterZxid: lastZxid, run })
  }

  /** Syncs and claims that wait for a txn. */
  get waitingCount(): number {
    return this.#waiting.length
  }

  /** A client of this very server came back, or goes on. */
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

  /** A learner's client came back, or goes on: if the session lives, it is the learner's from now on. */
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
   * Nothing of those that owned it before is taken from here on. A claim of who owns it already is
   * not put into the history again, and yet waits for what is under way: the first may be among it.
   */
  #claim(session: Session, timeoutMs: number, claimant: object, confirm: () => void): void {
    this.touch(session.id, timeoutMs)
    if (session.owner !== claimant) {
      session.owner = claimant
      this.#prepareNew(session.id, OpCode.createSession, { timeOut: timeoutMs })
    }
    this.whenApplied(confirm)
  }

  /** A learner heard of the session. */
  touch(sessionId: bigint, timeoutMs: number): void {
    const { sessions, now } = this.#options
    const session = sessions.get(sessionId)
    if (session === undefined) return
    session.timeoutMs = timeoutMs
    sessions.touch(session, now())
  }
}
