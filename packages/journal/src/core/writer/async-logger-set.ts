/**
 * The JournalNodes that one writer writes to (Java `AsyncLoggerSet`). This class holds the writer's
 * epoch, its committed txid and its pending quorum calls. A quorum call goes to several
 * JournalNodes, and ends when enough of them have answered or failed, or when it times out.
 */
import type { GetJournalStateResponse, JournalId, RequestInfo } from '@baton/hadoop'
import { assert, Effects, formatAddress, majorityOf, maxOf } from '@baton/runtime'
import { segmentUrl } from '../edit-log/segment-url.ts'
import { deadlineIn, hasExpired } from './deadline.ts'
import type { Deadline } from './deadline.ts'
import { LoggerChannel } from './logger-channel.ts'
import type { ChannelRequests, Edits } from './logger-channel.ts'
import { QuorumCall } from './quorum-call.ts'
import { parseNewerEpoch, QuorumError } from './quorum-error.ts'
import type {
  NodeCall,
  NodeMethod,
  QuorumEffect,
  QuorumTimeouts,
  RequestTo,
  ResponseOf,
  WriterOptions,
} from './writer-options.ts'

export type Answers<M extends NodeMethod> = ReadonlyMap<number, ResponseOf<M>>

/** A call to several JournalNodes, with the handlers for its result. */
export interface Question<M extends NodeMethod> {
  readonly method: M
  /** The name of the call in logs and error messages. The default is the name of the RPC method. */
  readonly name?: string
  /** The JournalNodes to call. The default is all of them. */
  readonly nodes?: readonly number[]
  /** The number of successful answers required. The default is a majority of all nodes. */
  readonly need?: number
  readonly request: (node: number) => RequestTo<M>
  /** Handles the successful answers. If it throws a `QuorumError`, `onFailed` is called. */
  readonly onAnswers: (answers: Answers<M>) => void
  readonly onFailed: (error: QuorumError) => void
}

interface Asked extends Pick<Question<NodeMethod>, 'onAnswers' | 'onFailed'> {
  readonly call: QuorumCall
  readonly deadline: Deadline
  readonly sinceMs: number
  warnDueMs: number
}

/** The methods that have their own timeout setting. All others use `operationsMs`. */
const TIMEOUTS: { readonly [M in NodeMethod]?: keyof QuorumTimeouts } = {
  getJournalState: 'getJournalStateMs',
  newEpoch: 'newEpochMs',
  prepareRecovery: 'prepareRecoveryMs',
  acceptRecovery: 'acceptRecoveryMs',
  startLogSegment: 'startSegmentMs',
  finalizeLogSegment: 'finalizeSegmentMs',
}

/** The limit of concurrent quorum calls. */
const ASKED_MAX = 100
/**
 * Once a quorum call has waited for this fraction of its timeout, a warning is logged every second
 * (Java `QuorumCall`).
 */
const WARN_SHARE = 0.3
const WARN_INTERVAL_MS = 1_000
/** If a heartbeat takes longer than this, the connection is closed and opened again. */
const HEARTBEAT_TIMEOUT_MS = 5_000

export class AsyncLoggerSet implements ChannelRequests {
  readonly options: WriterOptions
  readonly channels: readonly LoggerChannel[]
  /** The name of each JournalNode, for error messages. */
  readonly names: readonly string[]
  readonly nodes: readonly number[]
  readonly majority: number
  readonly #jid: JournalId
  readonly effects = new Effects<QuorumEffect>()
  /** The time in ms at which the writer's state machine received the input that it is handling. */
  now = 0
  epoch: number | undefined
  committedTxid: number | undefined
  /**
   * The last txid of the segment that was most recently recovered or finalized, or undefined if the
   * writer knows of no such segment.
   */
  endTxid: number | undefined
  /** First txid of the segment that is being written. */
  segmentTxid = 0
  readonly #serials: number[]
  readonly #states = new Map<number, GetJournalStateResponse>()
  readonly #asked = new Set<Asked>()

  constructor(options: WriterOptions) {
    assert(options.journalNodes.length > 0, 'a journal must have at least one JournalNode')
    assert(options.journalId.length > 0, 'a journal id must not be empty')
    this.options = options
    this.names = options.journalNodes.map(formatAddress)
    this.nodes = options.journalNodes.map((_, node) => node)
    this.majority = majorityOf(this.nodes.length)
    this.#jid = { identifier: options.journalId }
    this.#serials = this.nodes.map(() => 0)
    this.channels = this.nodes.map(
      node => new LoggerChannel(node, this, options.queuedEditsBytesMax),
    )
  }

  get updateCommittedTxid(): boolean {
    return this.options.updateCommittedTxid
  }

  /** The request fields that identify the journal, for calls without an epoch. */
  get ofJournal(): RequestTo<'getJournalState'> {
    return { jid: this.#jid, nameServiceId: this.options.nameServiceId }
  }

  /**
   * Builds the `RequestInfo` of a call to a JournalNode. This uses up an IPC serial number, so call
   * it exactly once per request, at the time when the request is sent.
   */
  reqInfo(node: number): RequestInfo {
    const { epoch, committedTxid } = this
    assert(epoch !== undefined, 'the writer must have an epoch')
    const ipcSerialNumber = this.#serials[node] ?? 0
    this.#serials[node] = ipcSerialNumber + 1
    return {
      journalId: this.#jid,
      epoch,
      ipcSerialNumber,
      ...(committedTxid === undefined ? {} : { committedTxId: committedTxid }),
      nameServiceId: this.options.nameServiceId,
    }
  }

  journal(node: number, edits: Edits | undefined): NodeCall {
    const {
      segmentTxid: segmentTxnId,
      firstTxid: firstTxnId,
      records,
    } = edits ?? {
      segmentTxid: this.segmentTxid,
      firstTxid: this.segmentTxid,
      records: new Uint8Array(0),
    }
    const numTxns = edits === undefined ? 0 : edits.lastTxid - edits.firstTxid + 1
    const request = { reqInfo: this.reqInfo(node), segmentTxnId, firstTxnId, numTxns, records }
    return { method: 'journal', request, timeoutMs: this.options.timeouts.writeTxnsMs }
  }

  heartbeat(node: number): NodeCall {
    const timeoutMs = Math.min(HEARTBEAT_TIMEOUT_MS, this.options.timeouts.writeTxnsMs)
    return { method: 'heartbeat', request: { reqInfo: this.reqInfo(node) }, timeoutMs }
  }

  /**
   * Forgets the last finalized txid and the committed txid. Called after a format, which deletes
   * all edits.
   */
  forgetEdits(): void {
    this.endTxid = undefined
    this.committedTxid = undefined
    for (const channel of this.channels) channel.ackedTxid = undefined
  }

  /** True if the JournalNode has reported its HTTP endpoint. */
  hasState(node: number): boolean {
    return this.#states.has(node)
  }

  /** Returns the URL of a segment on a JournalNode, or undefined if its HTTP port is unknown. */
  urlOf(node: number, segmentTxid: number): string | undefined {
    const state = this.#states.get(node)
    const address = this.options.journalNodes[node]
    if (state === undefined || address === undefined) return undefined
    return segmentUrl(address.host, state, this.options, segmentTxid)
  }

  nameOf(node: number): string {
    return this.names[node] ?? `JournalNode ${node}`
  }

  log(level: 'info' | 'warn', message: string): void {
    this.effects.emit({ kind: 'log', level, message })
  }

  /** The time of the next timeout or warning. */
  get dueMs(): number {
    let dueMs = Infinity
    for (const { deadline, warnDueMs } of this.#asked) {
      dueMs = Math.min(dueMs, deadline.dueMs, warnDueMs)
    }
    return dueMs
  }

  get isFull(): boolean {
    return this.#asked.size >= ASKED_MAX
  }

  ask<M extends NodeMethod>(question: Question<M>): void {
    const { method, name = method, nodes = this.nodes, need = this.majority } = question
    const timeoutMs = this.options.timeouts[TIMEOUTS[method] ?? 'operationsMs']
    const call = new QuorumCall(name, nodes, need)
    const asked: Asked = {
      call,
      deadline: deadlineIn(timeoutMs, this.now),
      sinceMs: this.now,
      warnDueMs: this.now + timeoutMs * WARN_SHARE,
      onAnswers: question.onAnswers as Asked['onAnswers'],
      onFailed: question.onFailed,
    }
    this.#asked.add(asked)
    for (const node of nodes) {
      const onResponse = (response: object): void => {
        // Record the HTTP endpoint even if the answer is too late to count for the quorum.
        if (method !== 'getJournalState') return
        this.#states.set(node, response as GetJournalStateResponse)
      }
      const request = (): object => question.request(node)
      this.channels[node]?.addCall({ method, timeoutMs, quorumCall: call, request, onResponse })
    }
    this.#decide(asked)
  }

  /** Completes each pending quorum call for which enough JournalNodes have answered or failed. */
  proceed(): void {
    for (const asked of this.#asked) this.#decide(asked)
  }

  tick(): void {
    for (const asked of this.#asked) {
      if (hasExpired(asked.deadline, this.now)) this.#fail(asked, this.#buildTimeoutError(asked))
      else if (this.now >= asked.warnDueMs) this.#warn(asked)
    }
  }

  /** Fails all pending quorum calls with `error`. */
  abort(error: QuorumError): void {
    for (const asked of this.#asked) this.#fail(asked, error)
  }

  #decide(asked: Asked): void {
    const { call } = asked
    if (call.verdict === 'open') return
    if (call.verdict === 'lost') return this.#fail(asked, this.#buildQuorumLostError(call))
    this.#asked.delete(asked)
    try {
      asked.onAnswers(call.responses as Answers<NodeMethod>)
    } catch (error) {
      if (!(error instanceof QuorumError)) throw error
      asked.onFailed(error)
    }
  }

  #fail(asked: Asked, error: QuorumError): void {
    this.#asked.delete(asked)
    asked.onFailed(error)
  }

  #buildQuorumLostError(call: QuorumCall): QuorumError {
    const epochs = call.failures.flatMap(failure => parseNewerEpoch(failure) ?? [])
    const words = call.words(this.names)
    if (epochs.length > 0) {
      const what = `${call.name}: a newer writer was promised epoch ${maxOf(epochs)}`
      return new QuorumError('fenced', what, words)
    }
    const what = `${call.name}: ${call.failures.length} failed, so a quorum of ${call.size} cannot be reached`
    return new QuorumError('noQuorum', what, words)
  }

  #buildTimeoutError({ call, deadline }: Asked): QuorumError {
    const what = `${call.name}: ${call.size} did not answer within ${deadline.timeoutMs} ms`
    return new QuorumError('timeout', what, call.words(this.names))
  }

  #warn(asked: Asked): void {
    const { call, deadline, sinceMs } = asked
    asked.warnDueMs = this.now + WARN_INTERVAL_MS
    const words = call.words(this.names).map(({ node, word }) => `${node}: ${word}`)
    const waitedMs = Math.round(this.now - sinceMs)
    const waited = `waited ${waitedMs} of ${deadline.timeoutMs} ms for ${call.name}`
    this.log('warn', `${waited}; ${words.join('; ')}`)
  }
}
