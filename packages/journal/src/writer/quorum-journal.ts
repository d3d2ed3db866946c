/**
 * The API with which a NameNode uses a journal on a quorum of JournalNodes (Java
 * `QuorumJournalManager`). It reads through `quorum-input-stream.ts`.
 *
 * Safety rests on three rules. The writer writes only after a majority has promised its epoch and
 * finalized the previous segment (`quorum-recovery.ts`). Each JournalNode accepts edits in order
 * and without gaps. An edit is acknowledged only when a majority has it in this epoch, so every
 * later majority includes a node that has it.
 *
 * If a write fails to reach a majority, the stored state is unknown, so the writer stops and
 * rejects all requests. To continue, create a new writer, which runs recovery.
 */
import { IpcClient } from '@baton/hadoop'
import type { LogIn, NamespaceInfo } from '@baton/hadoop'
import { viewOf } from '@baton/runtime'
import type { Address, Runtime } from '@baton/runtime'
import { OP_BYTES_MIN, readOp } from '../core/edit-log/edit-log-ops.ts'
import { READ_OP_BYTES_MAX } from '../core/edit-log/edit-log-reader.ts'
import { QuorumError } from '../core/writer/quorum-error.ts'
import { QUEUED_EDITS_BYTES_MAX, QUORUM_TIMEOUTS } from '../core/writer/writer-options.ts'
import type { NodeMethod, QuorumTimeouts } from '../core/writer/writer-options.ts'
import type { SegmentFetch } from '../edit-log/http-get.ts'
import { AsyncLoggerSet } from './async-logger-set.ts'
import { JournalNodeLink } from './journal-node-link.ts'
import type { FieldsOf } from './logger-channel.ts'
import { QuorumInputStream } from './quorum-input-stream.ts'
import type { EditsHandler, ReadOptions } from './quorum-input-stream.ts'
import { recoverJournal } from './quorum-recovery.ts'

export interface QuorumJournalOptions {
  readonly runtime: Pick<Runtime, 'clock' | 'network' | 'random' | 'logger'>
  readonly journalNodes: readonly Address[]
  readonly journalId: string
  readonly nameServiceId?: string
  /** The NameNode's namespace. JournalNodes of another namespace or cluster refuse its calls. */
  readonly namespace: NamespaceInfo
  /** The user name that is sent to the JournalNodes with simple authentication. */
  readonly user: string
  /** The Kerberos login, which takes precedence over `user`. */
  readonly logIn?: LogIn
  readonly timeouts?: Partial<QuorumTimeouts>
  /**
   * The size limit of the edits that are queued for one JournalNode, which is out of sync beyond it
   * (`dfs.qjournal.queued-edits.limit.mb`).
   */
  readonly queuedEditsBytesMax?: number
  /** The size limit of an op when reading (`dfs.namenode.max.op.size`). */
  readonly opBytesMax?: number
  /**
   * If true, the writer sends the committed txid to the JournalNodes even when it has no further
   * edits to send. Standbys need that to tail in-progress segments
   * (`dfs.ha.tail-edits.in-progress`).
   */
  readonly updateCommittedTxid?: boolean
  /** Downloads a segment over HTTP. */
  readonly transfer: SegmentFetch
  /**
   * Called when a JournalNode that missed edits is reachable again. Rolling the log now lets it
   * rejoin at once, which restores the redundancy. Hadoop waits for the next regular roll.
   */
  readonly onRollWanted?: (journalNode: string) => void
}

/** How far one JournalNode has followed the writer. */
interface NodeProgress {
  readonly name: string
  /** The highest txid that the JournalNode has acknowledged, or 0. */
  readonly ackedTxid: number
  /** True if the JournalNode gets no more edits until the next segment starts. */
  readonly isOutOfSync: boolean
}

/**
 * The writer's phases: `new` -> `recovering` -> `ready` -> `starting` -> `writing` -> `finalizing`
 * -> `ready`. If the writer fails to obtain an epoch, it goes back to `new`.
 */
type Phase = 'new' | 'recovering' | 'ready' | 'starting' | 'writing' | 'finalizing'

/** The opcode of the op with which every segment starts. That op has no body. */
export const OP_START_LOG_SEGMENT = 24

/**
 * Writes and reads a journal. Methods reject with a `QuorumError` that lists each node's status.
 */
export class QuorumJournal {
  /** Resolves when this writer has failed or was closed. */
  readonly whenEnded: Promise<QuorumError>
  readonly #client: IpcClient
  readonly #loggers: AsyncLoggerSet
  readonly #input: QuorumInputStream
  #phase: Phase = 'new'
  /** The last txid that was recovered or written, or undefined if the writer knows of none. */
  #lastTxid: number | undefined

  constructor(options: QuorumJournalOptions) {
    const { runtime, journalNodes, user, logIn } = options
    const client = new IpcClient(runtime, { user, ...(logIn && { logIn }) })
    const settings = {
      ...options,
      links: journalNodes.map(address => new JournalNodeLink(address, client, runtime.clock)),
      timeouts: { ...QUORUM_TIMEOUTS, ...options.timeouts },
      queuedEditsBytesMax: options.queuedEditsBytesMax ?? QUEUED_EDITS_BYTES_MAX,
      opBytesMax: options.opBytesMax ?? READ_OP_BYTES_MAX,
      updateCommittedTxid: options.updateCommittedTxid ?? false,
    }
    this.#client = client
    this.#loggers = new AsyncLoggerSet(settings)
    this.#input = new QuorumInputStream(settings)
    this.whenEnded = this.#loggers.whenEnded
  }

  /** The writer's epoch, or undefined before `recoverUnfinalizedSegments`. */
  get epoch(): number | undefined {
    return this.#loggers.epoch
  }

  /** The txid of the last edit that a majority of the JournalNodes is known to have. */
  get committedTxid(): number | undefined {
    return this.#loggers.committedTxid
  }

  get progress(): readonly NodeProgress[] {
    return this.#loggers.channels
  }

  /** Returns true if any JournalNode is formatted. Rejects unless every JournalNode answers. */
  async hasSomeData(): Promise<boolean> {
    const need = this.#loggers.channels.length
    const answers = await this.#loggers.ask('isFormatted', {}, { need })
    return [...answers.values()].some(({ isFormatted }) => isFormatted)
  }

  /**
   * Formats the journal on all JournalNodes. A JournalNode that already has data refuses, unless
   * `force` is true.
   */
  async format(force: boolean): Promise<void> {
    const { options, channels } = this.#loggers
    if (this.#phase !== 'new') this.#requirePhase('ready', 'the journal cannot be formatted')
    const fields = { nsInfo: options.namespace, force }
    await this.#loggers.ask('format', fields, { need: channels.length })
    this.#lastTxid = undefined
    this.#loggers.committedTxid = undefined
    for (const channel of channels) channel.ackedTxid = 0
  }

  /** Obtains an epoch and recovers the previous writer's last segment. Call it before writing. */
  async recoverUnfinalizedSegments(): Promise<void> {
    this.#requirePhase('new', 'recovery can run only once, on a new writer')
    this.#phase = 'recovering'
    try {
      this.#lastTxid = await recoverJournal(this.#loggers)
    } catch (error) {
      if (this.epoch === undefined) this.#phase = 'new'
      else if (error instanceof QuorumError) this.#loggers.end(error)
      throw error
    }
    this.#phase = 'ready'
  }

  async startLogSegment(txid: number, layoutVersion: number): Promise<void> {
    const what = `segment ${txid} cannot begin`
    this.#requirePhase('ready', what)
    if (this.#lastTxid !== undefined && txid !== this.#lastTxid + 1) {
      throw new QuorumError('misuse', `${what}: the journal ends with txid ${this.#lastTxid}`)
    }
    this.#phase = 'starting'
    await this.#write('startLogSegment', `${txid}`, { txid, layoutVersion })
    this.#lastTxid = txid - 1
    this.#loggers.segmentTxid = txid
    this.#phase = 'writing'
  }

  /**
   * Writes `count` complete ops from `firstTxid` on, and resolves when a majority has them. The
   * caller must not modify `records` afterwards.
   *
   * The first write of a segment must be `OP_START_LOG_SEGMENT` alone and must be awaited. Later
   * writes may be pipelined. This rule has two consequences. First, a segment with more than one op
   * exists on a majority, so the next writer finds it. Second, recovery may treat copies with the
   * same last txid as identical, because the start op is the same for every writer. If other first
   * ops were allowed, one writer could leave its op on a single JournalNode, and the next writer
   * could write a different op with the same txid to the others.
   */
  async journal(firstTxid: number, count: number, records: Uint8Array): Promise<void> {
    const what = `txid ${firstTxid} cannot be written`
    this.#requirePhase('writing', what)
    const segmentTxnId = this.#loggers.segmentTxid ?? 0
    const edits = { segmentTxnId, firstTxnId: firstTxid, numTxns: count, records }
    const why = this.#whyNotNext(edits)
    if (why !== undefined) throw new QuorumError('misuse', `${what}: ${why}`)
    const lastTxid = firstTxid + count - 1
    this.#lastTxid = lastTxid
    await this.#write('journal', `${firstTxid}-${lastTxid}`, edits)
    this.#loggers.commit(lastTxid)
  }

  async finalizeLogSegment(firstTxid: number, lastTxid: number): Promise<void> {
    const range = `${firstTxid}-${lastTxid}`
    const what = `segment ${range} cannot be finalized`
    this.#requirePhase('writing', what)
    const { segmentTxid } = this.#loggers
    if (firstTxid !== segmentTxid || lastTxid !== this.#lastTxid || lastTxid < firstTxid) {
      const why = `the open segment has txids ${segmentTxid}-${this.#lastTxid}`
      throw new QuorumError('misuse', `${what}: ${why}`)
    }
    this.#phase = 'finalizing'
    this.#loggers.segmentTxid = undefined
    await this.#write('finalizeLogSegment', range, { startTxId: firstTxid, endTxId: lastTxid })
    this.#phase = 'ready'
  }

  /** Asks all JournalNodes to purge old segments, without waiting for their answers. */
  purgeLogsOlderThan(minTxidToKeep: number): void {
    if (this.epoch === undefined) return
    for (const channel of this.#loggers.channels) {
      void channel.call('purgeLogs', { minTxIdToKeep: minTxidToKeep })
    }
  }

  /**
   * Reads all edits starting at `sinceTxid` and passes them to `onEdits`. Resolves with the last
   * txid that was read.
   */
  readEdits(sinceTxid: number, options: ReadOptions, onEdits: EditsHandler): Promise<number> {
    return this.#input.readEdits(sinceTxid, options, onEdits)
  }

  /** Rejects all pending calls. The open segment is left for the next writer to recover. */
  close(): void {
    this.#loggers.end(new QuorumError('ended', 'the writer was closed'))
    this.#input.close()
    for (const link of this.#loggers.options.links) link.abandon('the writer was closed')
    this.#client.close()
  }

  /** Makes a quorum call that changes the segment of `txids`. A failure ends the writer. */
  async #write<M extends NodeMethod>(method: M, txids: string, fields: FieldsOf<M>): Promise<void> {
    try {
      await this.#loggers.ask(method, fields, { name: `${method}(${txids})` })
    } catch (error) {
      if (error instanceof QuorumError) this.#loggers.end(error)
      throw error
    }
  }

  /** Returns the reason why these edits may not be written now, or undefined if they may. */
  #whyNotNext(edits: FieldsOf<'journal'>): string | undefined {
    const { segmentTxnId, firstTxnId, numTxns, records } = edits
    const nextTxid = (this.#lastTxid ?? 0) + 1
    if (firstTxnId !== nextTxid) return `txid ${nextTxid} is next`
    if (numTxns < 1 || records.length === 0) return 'the batch is empty'
    if (firstTxnId === segmentTxnId) {
      if (numTxns === 1 && isStartOp(records, firstTxnId)) return undefined
      return 'a segment begins with OP_START_LOG_SEGMENT, alone'
    }
    if ((this.committedTxid ?? 0) >= segmentTxnId) return undefined
    return `wait until a majority has acknowledged OP_START_LOG_SEGMENT of segment ${segmentTxnId}`
  }

  #requirePhase(phase: Phase, what: string): void {
    const { failure } = this.#loggers
    if (failure !== undefined) {
      throw new QuorumError('ended', `${what}: this writer has ended: ${failure.message}`)
    }
    if (this.#phase !== phase) {
      throw new QuorumError('misuse', `${what}: this writer is ${this.#phase}, not ${phase}`)
    }
  }
}

function isStartOp(records: Uint8Array, txid: number): boolean {
  if (records[0] !== OP_START_LOG_SEGMENT || records.length !== OP_BYTES_MIN) return false
  const op = readOp(viewOf(records), 0)
  return op.kind === 'op' && op.txid === txid
}
