/**
 * The API with which a NameNode uses a journal on a quorum of JournalNodes. It writes through
 * `quorum-journal-manager.ts` and reads through `quorum-input-stream.ts`.
 */
import { IpcClient } from '@baton/hadoop'
import type { LogIn, NamespaceInfo } from '@baton/hadoop'
import { assert, CoreRunner, unreachable } from '@baton/runtime'
import type { Address, Runtime } from '@baton/runtime'
import { JournalNodeLink } from './journal-node-link.ts'
import { READ_OP_BYTES_MAX } from '../core/edit-log/edit-log-reader.ts'
import type { QuorumError } from '../core/writer/quorum-error.ts'
import type { NodeWord } from '../core/writer/quorum-error.ts'
import { QUEUED_EDITS_BYTES_MAX, QUORUM_TIMEOUTS } from '../core/writer/writer-options.ts'
import type {
  NodeCall,
  QuorumEffect,
  QuorumInput,
  QuorumTimeouts,
} from '../core/writer/writer-options.ts'
import { QuorumJournalManager } from '../core/writer/quorum-journal-manager.ts'
import { QuorumInputStream } from './quorum-input-stream.ts'
import type { EditsHandler, ReadOptions } from './quorum-input-stream.ts'
import type { SegmentFetch } from '../edit-log/http-get.ts'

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
   * The size limit of unacknowledged edits (`dfs.qjournal.queued-edits.limit.mb`). It applies to
   * the queue of each JournalNode, and to the edits that no majority has acknowledged yet.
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

/**
 * An input of `QuorumJournalManager` without its `ticket`, the request id that `QuorumJournal`
 * assigns.
 */
type Request<Input = QuorumInput> = Input extends { ticket: number } ? Omit<Input, 'ticket'> : never

interface Waiter {
  readonly resolve: (result: unknown) => void
  readonly reject: (error: QuorumError) => void
}

/**
 * Writes and reads a journal. Methods reject with a `QuorumError` that lists each node's status.
 */
export class QuorumJournal {
  readonly #options: QuorumJournalOptions
  readonly #client: IpcClient
  readonly #links: readonly JournalNodeLink[]
  readonly #core: QuorumJournalManager
  readonly #run: CoreRunner<QuorumInput, QuorumEffect>
  readonly #input: QuorumInputStream
  readonly #waiters = new Map<number, Waiter>()
  #ticketCount = 0
  #isClosed = false
  #onEnded: (error: QuorumError) => void = () => {}
  /** Resolves when this writer has failed or was closed. */
  readonly whenEnded = new Promise<QuorumError>(resolve => (this.#onEnded = resolve))

  constructor(options: QuorumJournalOptions) {
    const { runtime, journalNodes, journalId, namespace, nameServiceId, user, logIn } = options
    const timeouts = { ...QUORUM_TIMEOUTS, ...options.timeouts }
    const { queuedEditsBytesMax = QUEUED_EDITS_BYTES_MAX, updateCommittedTxid = false } = options
    const owner = { journalNodes, journalId, nameServiceId, namespace, timeouts }
    this.#options = options
    this.#client = new IpcClient(runtime, { user, ...(logIn && { logIn }) })
    this.#links = journalNodes.map(
      address => new JournalNodeLink(address, this.#client, runtime.clock),
    )
    this.#core = new QuorumJournalManager({ ...owner, queuedEditsBytesMax, updateCommittedTxid })
    this.#run = new CoreRunner({
      core: this.#core,
      clock: runtime.clock,
      carryOut: effect => this.#carryOut(effect),
      wake: () => this.#run.step({ kind: 'tick' }),
    })
    const { transfer, opBytesMax = READ_OP_BYTES_MAX } = options
    const links = this.#links
    this.#input = new QuorumInputStream({ ...owner, links, transfer, runtime, opBytesMax })
  }

  /** The writer's epoch, or undefined before `recoverUnfinalizedSegments`. */
  get epoch(): number | undefined {
    return this.#core.epoch
  }

  /** The txid of the last edit that a majority of the JournalNodes is known to have. */
  get committedTxid(): number | undefined {
    return this.#core.committedTxid
  }

  /** A status line for each JournalNode. */
  get words(): readonly NodeWord[] {
    return this.#core.words
  }

  /** For each JournalNode, the highest txid that it has acknowledged, or 0. */
  get ackedTxids(): readonly number[] {
    return this.#core.ackedTxids
  }

  /** For each JournalNode, whether it is out of sync until the next segment. */
  get skipped(): readonly boolean[] {
    return this.#core.skipped
  }

  /** Returns true if any JournalNode is formatted. Rejects unless every JournalNode answers. */
  async hasSomeData(): Promise<boolean> {
    return (await this.#ask({ kind: 'everyNode', call: { method: 'isFormatted' } })) === true
  }

  /**
   * Formats the journal on all JournalNodes. A JournalNode that already has data refuses, unless
   * `force` is true.
   */
  async format(force: boolean): Promise<void> {
    await this.#ask({ kind: 'everyNode', call: { method: 'format', force } })
  }

  /** Obtains an epoch and recovers the previous writer's last segment. Call it before writing. */
  async recoverUnfinalizedSegments(): Promise<void> {
    await this.#ask({ kind: 'recover' })
  }

  async startLogSegment(txid: number, layoutVersion: number): Promise<void> {
    await this.#ask({ kind: 'startLogSegment', txid, layoutVersion })
  }

  /**
   * Writes `count` complete ops from `firstTxid` on, and resolves when a majority has them. The
   * caller must not modify `records` afterwards.
   *
   * The first write of a segment must be `OP_START_LOG_SEGMENT` alone and must be awaited;
   * otherwise the call rejects with `misuse`. Later writes may be pipelined.
   */
  async journal(firstTxid: number, count: number, records: Uint8Array): Promise<void> {
    await this.#ask({ kind: 'journal', firstTxid, count, records })
  }

  async finalizeLogSegment(firstTxid: number, lastTxid: number): Promise<void> {
    await this.#ask({ kind: 'finalizeLogSegment', firstTxid, lastTxid })
  }

  /** Asks all JournalNodes to purge old segments, without waiting for their answers. */
  purgeLogsOlderThan(minTxidToKeep: number): void {
    this.#run.step({ kind: 'purgeLogs', minTxidToKeep })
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
    this.#isClosed = true
    this.#run.step({ kind: 'close' })
    this.#input.close()
    this.#run.close()
    for (const link of this.#links) link.abandon('the writer was closed')
    this.#client.close()
  }

  #ask(request: Request): Promise<unknown> {
    const ticket = this.#ticketCount++
    return new Promise((resolve, reject) => {
      this.#waiters.set(ticket, { resolve, reject })
      this.#run.step({ ...request, ticket })
    })
  }

  #carryOut(effect: QuorumEffect): void {
    const { logger } = this.#options.runtime
    switch (effect.kind) {
      case 'call':
        return this.#call(effect.node, effect.call)
      case 'abandon':
        return this.#links[effect.node]?.abandon('it did not answer in time')
      case 'done':
        return this.#waiterOf(effect.ticket).resolve(effect.result)
      case 'failed':
        return this.#waiterOf(effect.ticket).reject(effect.error)
      case 'ended':
        return this.#onEnd(effect.error)
      case 'rollWanted': {
        const { words } = this.#core
        return this.#options.onRollWanted?.(words[effect.node]?.node ?? '')
      }
      case 'log':
        return logger[effect.level]({ journal: this.#options.journalId }, effect.message)
      default:
        return unreachable(effect)
    }
  }

  #waiterOf(ticket: number): Waiter {
    const waiter = this.#waiters.get(ticket)
    assert(waiter !== undefined, 'every ticket must have a caller that waits for it')
    this.#waiters.delete(ticket)
    return waiter
  }

  #call(node: number, call: NodeCall): void {
    const link = this.#links[node]
    assert(link !== undefined, 'a call must be addressed to one of the JournalNodes')
    void link.call(call).then(outcome => this.#run.step({ kind: 'answer', node, outcome }))
  }

  #onEnd(error: QuorumError): void {
    const { logger } = this.#options.runtime
    const { epoch } = this
    const fields = { journal: this.#options.journalId, epoch }
    const onlyRead = this.#isClosed && epoch === undefined
    if (!onlyRead) logger.info(fields, `the writer ended: ${error.message}`)
    this.#onEnded(error)
  }
}
