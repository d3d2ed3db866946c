/**
 * The writer's side of a journal on a quorum of JournalNodes (Java `QuorumJournalManager`).
 *
 * Safety rests on three rules. The writer writes only after a majority has promised its epoch and
 * finalized the previous segment (`quorum-recovery.ts`). Each JournalNode accepts edits in order
 * and without gaps. An edit is acknowledged only when a majority has it in this epoch, so every
 * later majority includes a node that has it.
 *
 * If a write fails to reach a majority, the stored state is unknown, so the writer stops and
 * rejects all requests. To continue, create a new writer, which runs recovery.
 */
import { assert, maxOf, unreachable } from '@baton/runtime'
import type { Core, Effects } from '@baton/runtime'
import { AsyncLoggerSet } from './async-logger-set.ts'
import type { Question } from './async-logger-set.ts'
import { deadlineIn } from './deadline.ts'
import type { LoggerChannel } from './logger-channel.ts'
import { OpenSegment } from './open-segment.ts'
import { txidOfMajority } from './quorum-call.ts'
import { failureInWords, parseNewerEpoch, QuorumError } from './quorum-error.ts'
import type { NodeWord, QuorumErrorKind } from './quorum-error.ts'
import type { NodeMethod, QuorumEffect, QuorumInput, WriterOptions } from './writer-options.ts'
import { QuorumRecovery } from './quorum-recovery.ts'

type InputOf<Kind extends QuorumInput['kind']> = Extract<QuorumInput, { kind: Kind }>

/**
 * The writer's phases: `new` -> `recovering` -> `ready` -> `starting` -> `writing` -> `finalizing`
 * -> `ready`. Any phase can lead to `ended`. If the writer fails to obtain an epoch while it is
 * `recovering`, it goes back to `new`.
 */
type Phase = 'new' | 'recovering' | 'ready' | 'starting' | 'writing' | 'finalizing' | 'ended'

const BETWEEN_SEGMENTS: ReadonlySet<Phase> = new Set(['new', 'ready'])

export class QuorumJournalManager implements Core<QuorumInput, QuorumEffect> {
  readonly #loggers: AsyncLoggerSet
  readonly #effects: Effects<QuorumEffect>
  #phase: Phase = 'new'
  /**
   * The segment that is being written. The field is not cleared when the writer stops permanently.
   */
  #segment: OpenSegment | undefined
  #end: QuorumError | undefined

  constructor(options: WriterOptions) {
    this.#loggers = new AsyncLoggerSet(options)
    this.#effects = this.#loggers.effects
  }

  get phase(): Phase {
    return this.#phase
  }

  get epoch(): number | undefined {
    return this.#loggers.epoch
  }

  /** The txid of the last edit that a majority of the JournalNodes is known to have. */
  get committedTxid(): number | undefined {
    return this.#loggers.committedTxid
  }

  /** A status line for each JournalNode (`AsyncLogger.appendReport`). */
  get words(): readonly NodeWord[] {
    return this.#loggers.channels.map(({ node, word }) => ({
      node: this.#loggers.nameOf(node),
      word,
    }))
  }

  /** For each JournalNode, the highest txid that it has acknowledged, or 0. */
  get ackedTxids(): readonly number[] {
    return this.#loggers.channels.map(({ ackedTxid = 0 }) => ackedTxid)
  }

  /** For each JournalNode, whether it is out of sync until the next segment. */
  get skipped(): readonly boolean[] {
    return this.#loggers.channels.map(({ sync }) => sync === 'lost')
  }

  /** The time of the next `tick`, or Infinity if no timer is needed. */
  get wakeAt(): number {
    let dueMs = Math.min(this.#loggers.dueMs, this.#segment?.dueMs ?? Infinity)
    for (const channel of this.#loggers.channels) dueMs = Math.min(dueMs, channel.dueMs)
    return dueMs
  }

  step(input: QuorumInput, now: number): readonly QuorumEffect[] {
    const effects = this.#effects.begin()
    this.#loggers.now = now
    this.#take(input)
    this.#loggers.proceed()
    for (const channel of this.#loggers.channels) {
      const call = channel.next(now)
      if (call !== undefined) this.#effects.emit({ kind: 'call', node: channel.node, call })
    }
    return effects
  }

  #take(input: QuorumInput): void {
    switch (input.kind) {
      case 'answer':
        return this.#onAnswer(input)
      case 'journal':
        return this.#onJournal(input)
      case 'tick':
        return this.#onTick()
      case 'recover':
        return this.#onRecover(input)
      case 'startLogSegment':
        return this.#onStart(input)
      case 'finalizeLogSegment':
        return this.#onFinalize(input)
      case 'everyNode':
        return this.#onEveryNode(input)
      case 'purgeLogs':
        return this.#onPurge(input)
      case 'close':
        return this.#endWith('ended', 'the writer was closed')
      default:
        return unreachable(input)
    }
  }

  #onRecover({ ticket }: InputOf<'recover'>): void {
    if (!this.#isIn('new', ticket, 'recovery can run only once, on a new writer')) return
    this.#phase = 'recovering'
    const onDone = (): void => {
      this.#phase = 'ready'
      this.#effects.emit({ kind: 'done', ticket, result: this.#loggers.epoch })
    }
    const onFailed = (error: QuorumError): void => {
      this.#effects.emit({ kind: 'failed', ticket, error })
      if (this.#loggers.epoch === undefined) this.#phase = this.#end ? 'ended' : 'new'
      else this.#finish(error)
    }
    new QuorumRecovery(this.#loggers, onDone, onFailed).begin()
  }

  #onStart({ ticket, txid, layoutVersion }: InputOf<'startLogSegment'>): void {
    if (!this.#isIn('ready', ticket, `segment ${txid} cannot begin`)) return
    const { endTxid } = this.#loggers
    if (endTxid !== undefined && txid !== endTxid + 1) {
      const what = `segment ${txid} cannot begin: the journal ends with txid ${endTxid}`
      return this.#refuse(ticket, 'misuse', what)
    }
    this.#phase = 'starting'
    this.#write(ticket, {
      method: 'startLogSegment',
      name: `startLogSegment(${txid})`,
      request: node => ({ reqInfo: this.#loggers.reqInfo(node), txid, layoutVersion }),
      onAnswers: () => {
        this.#phase = 'writing'
        this.#segment = new OpenSegment(txid)
        this.#loggers.segmentTxid = txid
      },
    })
  }

  #onJournal({ ticket, firstTxid, count, records }: InputOf<'journal'>): void {
    if (!this.#isIn('writing', ticket, `txid ${firstTxid} cannot be written`)) return
    const segment = this.#segment
    assert(segment !== undefined, 'the writer must have an open segment')
    const edits = { firstTxid, count, records }
    const why = segment.whyNotNext(edits)
    if (why !== undefined) return this.#refuse(ticket, 'misuse', why)
    const { queuedEditsBytesMax, timeouts } = this.#loggers.options
    const { waitingBytes } = segment
    if (waitingBytes > 0 && waitingBytes + records.length > queuedEditsBytesMax) {
      const what = `${waitingBytes} bytes of edits are already queued, and the limit is`
      return this.#refuse(ticket, 'full', `${what} ${queuedEditsBytesMax}: nothing was written`)
    }
    segment.add(ticket, edits, deadlineIn(timeouts.writeTxnsMs, this.#loggers.now))
    const { firstTxid: segmentTxid, lastTxid } = segment
    for (const channel of this.#loggers.channels) {
      if (!channel.canTakeEdits) continue
      channel.addEdits({ segmentTxid, firstTxid, lastTxid, records })
      if (!channel.canTakeEdits) this.#onLost(channel)
    }
    this.#checkMajority()
  }

  #onFinalize({ ticket, firstTxid, lastTxid }: InputOf<'finalizeLogSegment'>): void {
    const range = `${firstTxid}-${lastTxid}`
    if (!this.#isIn('writing', ticket, `segment ${range} cannot be finalized`)) return
    const segment = this.#segment
    assert(segment !== undefined, 'the writer must have an open segment')
    const { firstTxid: first, lastTxid: last } = segment
    if (firstTxid !== first || lastTxid !== last || last < first) {
      const what = `segment ${range} cannot be finalized: the open segment has txids ${first}-${last}`
      return this.#refuse(ticket, 'misuse', what)
    }
    this.#phase = 'finalizing'
    this.#write(ticket, {
      method: 'finalizeLogSegment',
      name: `finalizeLogSegment(${range})`,
      request: node => ({
        reqInfo: this.#loggers.reqInfo(node),
        startTxId: firstTxid,
        endTxId: lastTxid,
      }),
      onAnswers: () => {
        assert(segment.isSafe, 'the edits of a segment must be acknowledged before it is finalized')
        this.#phase = 'ready'
        this.#segment = undefined
        this.#loggers.endTxid = lastTxid
        for (const channel of this.#loggers.channels) channel.leaveSegment()
      },
    })
  }

  /**
   * Sends a call to the JournalNodes. If no majority carries it out, the writer stops permanently.
   */
  #write<M extends NodeMethod>(ticket: number, question: Omit<Question<M>, 'onFailed'>): void {
    this.#loggers.ask({
      ...question,
      onAnswers: answers => {
        question.onAnswers(answers)
        this.#effects.emit({ kind: 'done', ticket, result: undefined })
      },
      onFailed: error => {
        this.#effects.emit({ kind: 'failed', ticket, error })
        this.#finish(error)
      },
    })
  }

  #onEveryNode({ ticket, call }: InputOf<'everyNode'>): void {
    if (this.#end !== undefined) return this.#refuse(ticket, 'ended', this.#end.message)
    if (this.#loggers.isFull) {
      return this.#refuse(ticket, 'full', `${call.method}: too many calls are already pending`)
    }
    if (call.method === 'format' && !BETWEEN_SEGMENTS.has(this.#phase)) {
      const what = `format cannot be done while this writer is ${this.#phase}`
      return this.#refuse(ticket, 'misuse', what)
    }
    const { ofJournal, nodes, options } = this.#loggers
    const onDone = (result?: boolean): void => this.#effects.emit({ kind: 'done', ticket, result })
    const onFailed = (error: QuorumError): void =>
      this.#effects.emit({ kind: 'failed', ticket, error })
    const ofAll = { need: nodes.length, onFailed }
    if (call.method === 'isFormatted') {
      return this.#loggers.ask({
        ...ofAll,
        method: 'isFormatted',
        request: () => ofJournal,
        onAnswers: answers => onDone([...answers.values()].some(({ isFormatted }) => isFormatted)),
      })
    }
    this.#loggers.ask({
      ...ofAll,
      method: 'format',
      request: () => ({ ...ofJournal, nsInfo: options.namespace, force: call.force }),
      onAnswers: () => {
        this.#loggers.forgetEdits()
        onDone()
      },
    })
  }

  #onPurge({ minTxidToKeep }: InputOf<'purgeLogs'>): void {
    if (this.#end !== undefined || this.#loggers.epoch === undefined) return
    for (const channel of this.#loggers.channels) {
      const request = (): object => ({
        reqInfo: this.#loggers.reqInfo(channel.node),
        minTxIdToKeep: minTxidToKeep,
      })
      const { operationsMs: timeoutMs } = this.#loggers.options.timeouts
      channel.addCall({ method: 'purgeLogs', request, timeoutMs, quorumCall: undefined })
    }
  }

  #onAnswer({ node, outcome }: InputOf<'answer'>): void {
    const channel = this.#loggers.channels[node]
    assert(channel !== undefined, 'an answer must come from one of the JournalNodes')
    const { sync } = channel
    const { kind } = channel.onAnswer(outcome)
    if (this.#end !== undefined) return
    if (sync !== 'lost' && channel.sync === 'lost') this.#onLost(channel)
    if (kind === 'edits' && outcome.kind === 'ok') this.#onAcked()
    if (kind === 'heartbeat' && outcome.kind === 'ok') this.#onBack(channel)
    this.#checkMajority()
  }

  #onAcked(): void {
    const txid = txidOfMajority(this.#loggers.channels.map(({ ackedTxid }) => ackedTxid))
    if (txid === undefined || txid <= (this.#loggers.committedTxid ?? -1)) return
    this.#loggers.committedTxid = txid
    for (const ticket of this.#segment?.take(txid) ?? []) {
      this.#effects.emit({ kind: 'done', ticket, result: undefined })
    }
  }

  #onLost(channel: LoggerChannel): void {
    const { lossReason } = channel
    const why = lossReason === undefined ? 'unknown' : failureInWords(lossReason)
    const text = `${this.#loggers.nameOf(channel.node)} is out of sync until the next segment: ${why}`
    this.#loggers.log('warn', text)
  }

  #onBack(channel: LoggerChannel): void {
    if (this.#phase !== 'writing' || !channel.askRoll(this.#loggers.now)) return
    this.#effects.emit({ kind: 'rollWanted', node: channel.node })
  }

  /**
   * Stops the writer permanently if too few JournalNodes are still in sync to acknowledge the
   * pending edits with a majority.
   */
  #checkMajority(): void {
    const segment = this.#segment
    if (segment === undefined || segment.isSafe) return
    const { lastTxid } = segment
    const candidates = this.#loggers.channels.filter(
      ({ canTakeEdits, ackedTxid }) => canTakeEdits || (ackedTxid ?? -1) >= lastTxid,
    )
    const { majority, nodes } = this.#loggers
    if (candidates.length >= majority) return
    const epochs = this.#loggers.channels.flatMap(({ lossReason }) =>
      lossReason === undefined ? [] : (parseNewerEpoch(lossReason) ?? []),
    )
    const edits = `edits up to txid ${lastTxid}`
    if (epochs.length > 0) {
      const newer = maxOf(epochs)
      this.#endWith('fenced', `${edits}: a newer writer was promised epoch ${newer}`)
    } else {
      const need = `${majority}/${nodes.length}`
      this.#endWith(
        'noQuorum',
        `${edits}: only ${candidates.length} can still accept them, but a quorum of ${need} is required`,
      )
    }
  }

  #onTick(): void {
    const { now } = this.#loggers
    this.#loggers.tick()
    const lateTxid = this.#segment?.expired(now)
    if (lateTxid !== undefined) {
      const { writeTxnsMs } = this.#loggers.options.timeouts
      const what = `no majority acknowledged the edits up to txid ${lateTxid} within ${writeTxnsMs} ms`
      this.#endWith('timeout', what)
    }
    for (const channel of this.#loggers.channels) {
      if (channel.takeOverdue(now)) this.#effects.emit({ kind: 'abandon', node: channel.node })
    }
  }

  #endWith(kind: QuorumErrorKind, what: string): void {
    if (this.#end === undefined) this.#finish(new QuorumError(kind, what, this.words))
  }

  /** Stops the writer permanently and fails all pending requests. */
  #finish(error: QuorumError): void {
    if (this.#end !== undefined) return
    this.#end = error
    this.#phase = 'ended'
    for (const channel of this.#loggers.channels) channel.close()
    for (const ticket of this.#segment?.take() ?? []) {
      this.#effects.emit({ kind: 'failed', ticket, error })
    }
    this.#loggers.abort(error)
    this.#effects.emit({ kind: 'ended', error })
  }

  #isIn(phase: Phase, ticket: number, what: string): boolean {
    if (this.#end !== undefined) {
      this.#refuse(ticket, 'ended', `${what}: this writer has ended: ${this.#end.message}`)
    } else if (this.#phase !== phase) {
      this.#refuse(ticket, 'misuse', `${what}: this writer is ${this.#phase}, not ${phase}`)
    } else return true
    return false
  }

  #refuse(ticket: number, kind: QuorumErrorKind, what: string): void {
    this.#effects.emit({ kind: 'failed', ticket, error: new QuorumError(kind, what) })
  }
}
