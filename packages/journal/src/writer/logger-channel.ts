/**
 * The calls to one JournalNode, sent one at a time and in order (Java `IPCLoggerChannel`). The
 * connection itself is in `journal-node-link.ts`.
 *
 * A JournalNode that missed edits is out of sync until the next segment starts. Until then it
 * receives only a heartbeat with the committed txid once a second.
 */
import type { RequestInfo } from '@baton/hadoop'
import { assert, oneByOne, sleep } from '@baton/runtime'
import type { Clock } from '@baton/runtime'
import type { NodeOutcome } from '../core/writer/quorum-call.ts'
import { failureInWords } from '../core/writer/quorum-error.ts'
import type { NodeFailure } from '../core/writer/quorum-error.ts'
import { timeoutOf } from '../core/writer/writer-options.ts'
import type { NodeMethod, RequestTo, WriterOptions } from '../core/writer/writer-options.ts'
import { afterTimeout } from './after-timeout.ts'
import type { JournalNodeLink } from './journal-node-link.ts'

/** The fields of a request, without those that identify the journal and the writer. */
export type FieldsOf<M extends NodeMethod> = Omit<RequestTo<M>, 'jid' | 'nameServiceId' | 'reqInfo'>

/** The writer to which a channel belongs. */
export interface ChannelOwner {
  readonly options: WriterOptions
  readonly clock: Clock
  readonly epoch: number | undefined
  readonly committedTxid: number | undefined
  /** The first txid of the segment that is being written, or undefined between two segments. */
  readonly segmentTxid: number | undefined
  /** Aborts when the writer ends. */
  readonly signal: AbortSignal
  log(level: 'warn', message: string): void
  onRollWanted(journalNode: string): void
}

/** The state of this JournalNode in one segment. Queued calls may belong to earlier segments. */
interface SegmentSync {
  /** The failure that put the JournalNode out of sync. */
  loss?: NodeFailure
  /** True if the writer has asked for a roll that would let the JournalNode rejoin. */
  isRollAsked?: boolean
}

const WITHOUT_EPOCH: readonly NodeMethod[] = [
  'isFormatted',
  'format',
  'getJournalState',
  'newEpoch',
]
/** Only a JournalNode that is in sync gets these calls. */
const NEEDS_SYNC: readonly NodeMethod[] = ['journal', 'finalizeLogSegment']
/** A JournalNode that fails one of these calls is out of sync. */
const KEEPS_SYNC: readonly NodeMethod[] = ['startLogSegment', 'journal']

/** The interval of heartbeats to an out-of-sync JournalNode (Java `HEARTBEAT_INTERVAL_MILLIS`). */
const HEARTBEAT_INTERVAL_MS = 1_000
/** The shortest time between two requests to roll the log for the same JournalNode. */
const ROLL_WAIT_MS = 5_000
/** The limit of the growing wait between such requests: the default of `dfs.ha.log-roll.period`. */
const ROLL_WAIT_MS_MAX = 120_000
/** The most calls without edits that may wait for one JournalNode. */
const CALLS_MAX = 100

export class LoggerChannel {
  /** The highest txid that the JournalNode has acknowledged to this writer, or 0. */
  ackedTxid = 0
  readonly #link: JournalNodeLink
  readonly #owner: ChannelOwner
  readonly #inOrder = oneByOne()
  #sync: SegmentSync = {}
  /** The size of the edits that are queued or in flight. */
  #pendingBytes = 0
  /** The number of calls without edits that are queued or in flight. */
  #pendingCount = 0
  #nextSerial = 0
  #sentCommittedTxid: number | undefined
  #isSendingHeartbeats = false
  #rollDueMs = -Infinity
  #rollWaitMs = ROLL_WAIT_MS

  constructor(link: JournalNodeLink, owner: ChannelOwner) {
    this.#link = link
    this.#owner = owner
  }

  get name(): string {
    return this.#link.name
  }

  get isOutOfSync(): boolean {
    return this.#sync.loss !== undefined
  }

  /** Sends a call after all earlier calls have ended. */
  async call<M extends NodeMethod>(method: M, fields: FieldsOf<M>): Promise<NodeOutcome> {
    if (method === 'startLogSegment') this.#sync = {}
    const sync = this.#sync
    const edits = method === 'journal' ? (fields as unknown as FieldsOf<'journal'>) : undefined
    const bytes = edits?.records.length ?? 0
    const refusal = this.#whyNotSent(method, sync) ?? this.#whyNotQueued(bytes)
    if (refusal !== undefined) return this.#note(method, sync, { kind: 'failed', failure: refusal })

    const count = bytes === 0 ? 1 : 0
    this.#pendingBytes += bytes
    this.#pendingCount += count
    const outcome = await this.#inOrder(async () => {
      const failure = this.#whyNotSent(method, sync)
      if (failure !== undefined) return { kind: 'failed', failure } as const
      return this.#note(method, sync, await this.#send(method, fields))
    })
    this.#pendingBytes -= bytes
    this.#pendingCount -= count

    if (outcome.kind === 'ok' && edits !== undefined && edits.numTxns > 0) {
      this.ackedTxid = edits.firstTxnId + edits.numTxns - 1
    }
    this.announceCommittedTxid()
    return outcome
  }

  /** With `updateCommittedTxid`, sends a new committed txid in an empty batch if no call is pending. */
  announceCommittedTxid(): void {
    const { options, committedTxid, segmentTxid } = this.#owner
    if (!options.updateCommittedTxid || segmentTxid === undefined) return
    if (committedTxid === this.#sentCommittedTxid) return
    if (this.#pendingBytes > 0 || this.#pendingCount > 0) return
    const empty = { firstTxnId: segmentTxid, numTxns: 0, records: new Uint8Array(0) }
    void this.call('journal', { segmentTxnId: segmentTxid, ...empty })
  }

  #whyNotSent(method: NodeMethod, { loss }: SegmentSync): NodeFailure | undefined {
    if (this.#owner.signal.aborted) return { reason: 'notAsked', message: 'the writer has ended' }
    if (loss === undefined || !NEEDS_SYNC.includes(method)) return undefined
    // The reason stays the same, so that the writer still recognizes a refusal for a newer epoch.
    return { reason: loss.reason, message: `out of sync: ${failureInWords(loss)}` }
  }

  #whyNotQueued(bytes: number): NodeFailure | undefined {
    if (bytes === 0) {
      if (this.#pendingCount < CALLS_MAX) return undefined
      return { reason: 'notAsked', message: 'too many calls are queued for this JournalNode' }
    }
    const bytesMax = this.#owner.options.queuedEditsBytesMax
    if (this.#pendingBytes === 0 || this.#pendingBytes + bytes <= bytesMax) return undefined
    const message = `more than ${bytesMax} bytes of edits are queued for this JournalNode`
    return { reason: 'notAsked', message }
  }

  async #send(method: NodeMethod, fields: object): Promise<NodeOutcome> {
    const { options, clock, committedTxid } = this.#owner
    const { journalId, nameServiceId, timeouts } = options
    const request = WITHOUT_EPOCH.includes(method)
      ? { jid: { identifier: journalId }, nameServiceId, ...fields }
      : { reqInfo: this.#nextRequestInfo(), ...fields }
    if (method === 'journal') this.#sentCommittedTxid = committedTxid
    const timeoutMs = timeoutOf(method, timeouts)
    const abandon = (): void => this.#link.abandon('it did not answer in time')
    const cancel = afterTimeout(clock, timeoutMs, abandon)
    const outcome = await this.#link.call({ method, request, timeoutMs })
    cancel()
    return outcome
  }

  #nextRequestInfo(): RequestInfo {
    const { options, epoch, committedTxid } = this.#owner
    assert(epoch !== undefined, 'the writer must have an epoch')
    return {
      journalId: { identifier: options.journalId },
      epoch,
      ipcSerialNumber: this.#nextSerial++,
      ...(committedTxid === undefined ? {} : { committedTxId: committedTxid }),
      nameServiceId: options.nameServiceId,
    }
  }

  /** Puts the JournalNode out of sync if `outcome` means that it misses edits. Returns `outcome`. */
  #note(method: NodeMethod, sync: SegmentSync, outcome: NodeOutcome): NodeOutcome {
    if (outcome.kind === 'ok' || !KEEPS_SYNC.includes(method)) return outcome
    if (sync.loss !== undefined || this.#owner.signal.aborted) return outcome
    sync.loss = outcome.failure
    const why = failureInWords(outcome.failure)
    this.#owner.log('warn', `${this.name} is out of sync until the next segment: ${why}`)
    if (!this.#isSendingHeartbeats) void this.#sendHeartbeats()
    return outcome
  }

  async #sendHeartbeats(): Promise<void> {
    const { clock, signal } = this.#owner
    this.#isSendingHeartbeats = true
    while (this.isOutOfSync && !signal.aborted) {
      const interval = sleep(clock, HEARTBEAT_INTERVAL_MS, signal)
      const { kind } = await this.call('heartbeat', {})
      if (kind === 'ok') this.#askForRoll()
      await interval
    }
    this.#isSendingHeartbeats = false
  }

  /**
   * Asks for a roll at most once per segment, so that this JournalNode can rejoin. If it soon goes
   * out of sync again, the wait before the next roll doubles each time.
   */
  #askForRoll(): void {
    const { clock, segmentTxid } = this.#owner
    const now = clock.now()
    if (!this.isOutOfSync || this.#sync.isRollAsked === true) return
    if (segmentTxid === undefined || now < this.#rollDueMs) return
    const isSoon = now < this.#rollDueMs + this.#rollWaitMs
    this.#rollWaitMs = isSoon ? Math.min(2 * this.#rollWaitMs, ROLL_WAIT_MS_MAX) : ROLL_WAIT_MS
    this.#rollDueMs = now + this.#rollWaitMs
    this.#sync.isRollAsked = true
    this.#owner.onRollWanted(this.name)
  }
}
