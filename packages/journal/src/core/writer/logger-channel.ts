/**
 * The queue of calls to one JournalNode, sent one at a time (Java `IPCLoggerChannel`). The
 * connection itself is in `journal-node-link.ts`.
 *
 * Edits that arrive during a call are batched into the next one. A JournalNode that missed edits is
 * `lost` (out of sync) until the next segment starts. Until then it receives only a heartbeat with
 * the committed txid once a second.
 */
import { assert, joinBytes } from '@baton/runtime'
import { deadlineIn, hasExpired } from './deadline.ts'
import type { Deadline } from './deadline.ts'
import type { NodeCall, NodeMethod } from './writer-options.ts'
import { failureInWords } from './quorum-error.ts'
import type { NodeFailure } from './quorum-error.ts'
import type { NodeOutcome, QuorumCall } from './quorum-call.ts'

/**
 * A batch of complete edits that belong to one segment. The queues of all JournalNodes share the
 * buffer `records`, so it must not be modified.
 */
export interface Edits {
  readonly segmentTxid: number
  readonly firstTxid: number
  readonly lastTxid: number
  readonly records: Uint8Array
}

/**
 * A call that is queued for one JournalNode. The function `request` builds the request only when
 * the call is sent, so that IPC serial numbers are assigned in sending order.
 */
export interface Work {
  readonly method: NodeMethod
  readonly request: () => object
  readonly timeoutMs: number
  /**
   * The quorum call in which this JournalNode's answer is counted, or undefined if the writer does
   * not wait for the answer.
   */
  readonly quorumCall: QuorumCall | undefined
  readonly onResponse?: (response: object) => void
}

type Queued =
  | { readonly kind: 'call'; readonly work: Work }
  | { readonly kind: 'edits'; readonly edits: Edits }

type InFlight =
  | { readonly kind: 'call'; readonly work: Work }
  | { readonly kind: 'edits'; readonly lastTxid: number; readonly bytes: number }
  | { readonly kind: 'heartbeat' }
  | { readonly kind: 'committed' }

/**
 * The state of one JournalNode with respect to the writer's current segment. `none`: no segment is
 * open. `starting`: `startLogSegment` has not been answered yet, and edits may already be queued.
 * `open`: the JournalNode is in sync with the segment. `lost`: the JournalNode has missed edits.
 */
export type SyncState = 'none' | 'starting' | 'open' | 'lost'

/**
 * The functions and values of the writer that a `LoggerChannel` needs to build its requests to a
 * JournalNode.
 */
export interface ChannelRequests {
  journal(node: number, edits: Edits | undefined): NodeCall
  heartbeat(node: number): NodeCall
  /** The last committed txid, or undefined if there is none yet. */
  readonly committedTxid: number | undefined
  readonly updateCommittedTxid: boolean
}

/** The interval of heartbeats to an out-of-sync JournalNode (Java `HEARTBEAT_INTERVAL_MILLIS`). */
const HEARTBEAT_INTERVAL_MS = 1_000
/** The size limit of the edits that are sent in one `journal` call. It keeps each call short. */
const BATCH_BYTES_MAX = 1024 * 1024
/**
 * The writer asks for a log roll so that an out-of-sync JournalNode can rejoin. This is the minimum
 * time between two such requests for the same JournalNode.
 */
const ROLL_WAIT_MS = 5_000
/**
 * The interval between requests to roll the log grows up to this limit, which is the default time
 * between two regular rolls (`dfs.ha.log-roll.period`).
 */
const ROLL_WAIT_MS_MAX = 120_000
/**
 * The maximum number of calls that may be queued for one JournalNode, not counting edits. When it
 * is reached, the whole queue is dropped and the JournalNode counts as out of sync.
 */
const CALLS_MAX = 100

export const NOT_IN_SYNC: NodeFailure = {
  reason: 'notAsked',
  message: 'it is out of sync until the next segment starts',
}

export class LoggerChannel {
  readonly node: number
  readonly #requests: ChannelRequests
  readonly #editsBytesMax: number
  #queue: Queued[] = []
  #inFlight: InFlight | undefined
  #callCount = 0
  #isClosed = false
  #queuedBytes = 0
  #answerDue: Deadline | undefined
  #sync: SyncState = 'none'
  #sentCommitted: number | undefined
  #heartbeatDueMs = 0
  /** The highest txid that the JournalNode has acknowledged to this writer. */
  ackedTxid: number | undefined
  /** The failure that put the JournalNode out of sync. */
  lossReason: NodeFailure | undefined
  /**
   * True if the writer has already asked, during the current segment, for a log roll that would let
   * this JournalNode rejoin.
   */
  #isRollAsked = false
  #rollAskDueMs = -Infinity
  #rollWaitMs = ROLL_WAIT_MS

  constructor(node: number, requests: ChannelRequests, editsBytesMax: number) {
    this.node = node
    this.#requests = requests
    this.#editsBytesMax = editsBytesMax
  }

  get sync(): SyncState {
    return this.#sync
  }

  /** True if the JournalNode can still accept edits of the current segment. */
  get canTakeEdits(): boolean {
    return this.#sync === 'starting' || this.#sync === 'open'
  }

  get queuedBytes(): number {
    return this.#queuedBytes
  }

  /** A status line for this JournalNode (`AsyncLogger.appendReport`). */
  get word(): string {
    const { ackedTxid, lossReason } = this
    const written = ackedTxid === undefined ? 'nothing written' : `written up to txid ${ackedTxid}`
    const waiting = this.#queuedBytes === 0 ? '' : `, ${this.#queuedBytes} bytes queued`
    const why = lossReason === undefined ? '' : `: ${failureInWords(lossReason)}`
    return this.#sync === 'lost' ? `${written}, out of sync${why}` : `${written}${waiting}`
  }

  /** The time of the next timeout or heartbeat. */
  get dueMs(): number {
    if (this.#inFlight !== undefined) return this.#answerDue?.dueMs ?? Infinity
    return this.#sync === 'lost' && !this.#isClosed ? this.#heartbeatDueMs : Infinity
  }

  /**
   * Returns true if the outstanding call has timed out, and the caller must then abort that call.
   * Each timeout is reported only once.
   */
  takeOverdue(now: number): boolean {
    if (this.#answerDue === undefined || !hasExpired(this.#answerDue, now)) return false
    this.#answerDue = undefined
    return true
  }

  /**
   * Queues a call to the JournalNode. If the call cannot be queued, this JournalNode is counted as
   * failed in the call's `QuorumCall` at once.
   */
  addCall(work: Work): void {
    if (this.#callCount >= CALLS_MAX) {
      this.#dropEverything({
        reason: 'notAsked',
        message: 'too many calls were queued for this JournalNode',
      })
    } else if (work.method === 'finalizeLogSegment' && this.#sync === 'lost') {
      this.#refuse(work, NOT_IN_SYNC)
      return
    }
    if (work.method === 'startLogSegment') {
      this.#sync = 'starting'
      this.#isRollAsked = false
    }
    this.#callCount += 1
    this.#queue.push({ kind: 'call', work })
  }

  /** Drops the whole queue, including a pending segment start, and marks the node out of sync. */
  #dropEverything(failure: NodeFailure): void {
    const dropped = this.#queue
    this.#clear()
    this.#sync = 'lost'
    this.lossReason = failure
    for (const queued of dropped) if (queued.kind === 'call') this.#refuse(queued.work, failure)
  }

  #refuse(work: Work, failure: NodeFailure): void {
    work.quorumCall?.add(this.node, { kind: 'failed', failure })
  }

  /**
   * Queues edits for the JournalNode. Call it only if `canTakeEdits` is true. If the queue
   * overflows, the JournalNode is marked as out of sync.
   */
  addEdits(edits: Edits): void {
    assert(this.canTakeEdits, 'edits must be sent only to a JournalNode that is in sync')
    const bytes = edits.records.length
    if (this.#queuedBytes > 0 && this.#queuedBytes + bytes > this.#editsBytesMax) {
      const message = `more than ${this.#editsBytesMax} bytes of edits are queued for this JournalNode`
      this.#dropEverything({ reason: 'notAsked', message })
      return
    }
    this.#queuedBytes += bytes
    this.#queue.push({ kind: 'edits', edits })
  }

  /** Returns the call to send now, if there is one. */
  next(now: number): NodeCall | undefined {
    if (this.#inFlight !== undefined || this.#isClosed) return undefined
    const call = this.#choose(now)
    if (call !== undefined) this.#answerDue = deadlineIn(call.timeoutMs, now)
    return call
  }

  #choose(now: number): NodeCall | undefined {
    const head = this.#queue[0]
    if (head?.kind === 'call') return this.#sendCall(head.work)
    if (head?.kind === 'edits') return this.#sendEdits()
    if (this.#sync === 'lost') return this.#sendHeartbeat(now)
    return this.#sendCommitted()
  }

  #sendCall(work: Work): NodeCall {
    this.#queue.shift()
    this.#callCount -= 1
    this.#inFlight = { kind: 'call', work }
    const { method, timeoutMs } = work
    return { method, timeoutMs, request: work.request() }
  }

  #sendEdits(): NodeCall {
    const batch: Edits[] = []
    let bytes = 0
    for (let head = this.#queue[0]; head?.kind === 'edits'; head = this.#queue[0]) {
      const more = head.edits.records.length
      if (batch.length > 0 && bytes + more > BATCH_BYTES_MAX) break
      batch.push(head.edits)
      bytes += more
      this.#queue.shift()
    }
    const edits = joinEdits(batch, bytes)
    this.#inFlight = { kind: 'edits', lastTxid: edits.lastTxid, bytes }
    this.#sentCommitted = this.#requests.committedTxid
    return this.#requests.journal(this.node, edits)
  }

  #sendHeartbeat(now: number): NodeCall | undefined {
    if (now < this.#heartbeatDueMs) return undefined
    this.#heartbeatDueMs = now + HEARTBEAT_INTERVAL_MS
    this.#inFlight = { kind: 'heartbeat' }
    return this.#requests.heartbeat(this.node)
  }

  #sendCommitted(): NodeCall | undefined {
    const { committedTxid, updateCommittedTxid } = this.#requests
    if (!updateCommittedTxid || this.#sync !== 'open') return undefined
    if (committedTxid === undefined || committedTxid === this.#sentCommitted) return undefined
    this.#sentCommitted = committedTxid
    this.#inFlight = { kind: 'committed' }
    return this.#requests.journal(this.node, undefined)
  }

  /** Records the outcome of the outstanding call and returns that call. */
  onAnswer(outcome: NodeOutcome): InFlight {
    const answered = this.#inFlight
    assert(answered !== undefined, 'an answer must belong to a pending call')
    this.#inFlight = undefined
    this.#answerDue = undefined
    switch (answered.kind) {
      case 'call':
        this.#onCallAnswer(answered.work, outcome)
        return answered
      case 'edits':
        this.#queuedBytes -= answered.bytes
        if (outcome.kind === 'ok') this.ackedTxid = answered.lastTxid
        else this.lose(outcome.failure)
        return answered
      default:
        if (outcome.kind === 'failed' && answered.kind === 'committed') this.lose(outcome.failure)
        return answered
    }
  }

  #onCallAnswer(work: Work, outcome: NodeOutcome): void {
    work.quorumCall?.add(this.node, outcome)
    if (outcome.kind === 'ok') work.onResponse?.(outcome.response)
    if (work.method !== 'startLogSegment' || this.#hasQueuedStart()) return
    if (outcome.kind === 'failed') this.lose(outcome.failure)
    else if (this.#sync === 'starting') {
      this.#sync = 'open'
      this.lossReason = undefined
    }
  }

  /**
   * Returns true if the log should be rolled now, so that this out-of-sync JournalNode can rejoin
   * with the new segment. It returns true at most once per segment. If the JournalNode soon goes
   * out of sync again, the wait before the next roll doubles each time.
   */
  askRoll(now: number): boolean {
    if (this.#sync !== 'lost' || this.#isRollAsked || now < this.#rollAskDueMs) return false
    const isSoon = now < this.#rollAskDueMs + this.#rollWaitMs
    this.#rollWaitMs = isSoon ? Math.min(2 * this.#rollWaitMs, ROLL_WAIT_MS_MAX) : ROLL_WAIT_MS
    this.#rollAskDueMs = now + this.#rollWaitMs
    this.#isRollAsked = true
    return true
  }

  /** Marks the JournalNode out of sync and drops the queued work for the current segment. */
  lose(failure: NodeFailure): void {
    const startAt = this.#queue.findIndex(isStart)
    const dropEnd = startAt < 0 ? this.#queue.length : startAt
    const dropped = this.#queue.slice(0, dropEnd).filter(isOfSegment)
    this.#queue = this.#queue.filter((queued, at) => at >= dropEnd || !isOfSegment(queued))
    for (const queued of dropped) {
      if (queued.kind === 'edits') this.#queuedBytes -= queued.edits.records.length
      else {
        this.#callCount -= 1
        this.#refuse(queued.work, NOT_IN_SYNC)
      }
    }
    if (startAt >= 0) return
    this.#sync = 'lost'
    this.lossReason = failure
  }

  /** Stops sending calls. The answer to an outstanding call is ignored. */
  close(): void {
    this.#clear()
    this.#isClosed = true
    this.#sync = 'none'
  }

  #clear(): void {
    this.#queue = []
    this.#callCount = 0
    this.#queuedBytes = this.#inFlight?.kind === 'edits' ? this.#inFlight.bytes : 0
  }

  /** Called when the current segment has been finalized. */
  leaveSegment(): void {
    if (this.#sync === 'open') this.#sync = 'none'
  }

  #hasQueuedStart(): boolean {
    return this.#queue.some(isStart)
  }
}

function isStart(queued: Queued): boolean {
  return queued.kind === 'call' && queued.work.method === 'startLogSegment'
}

function isOfSegment(queued: Queued): boolean {
  return queued.kind === 'edits' || queued.work.method === 'finalizeLogSegment'
}

function joinEdits(batch: readonly Edits[], bytes: number): Edits {
  const [first] = batch
  const last = batch.at(-1)
  assert(first !== undefined && last !== undefined, 'a batch must contain at least one edit')
  if (first === last) return first
  assert(
    first.segmentTxid === last.segmentTxid,
    'all edits of a batch must belong to the same segment',
  )
  const records = joinBytes(
    batch.map(edits => edits.records),
    bytes,
  )
  return { ...first, lastTxid: last.lastTxid, records }
}
