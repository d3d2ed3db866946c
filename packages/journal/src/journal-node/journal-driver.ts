/**
 * Runs one journal: connects its core to its storage and tracks the pending calls.
 *
 * If a disk error leaves the content of a file unknown, the driver closes the directory and reloads
 * it, as a restart would. It retries until the disk works, and refuses calls meanwhile. A journal
 * whose directory was removed stays out of use until the JournalNode is restarted.
 */
import { CoreRunner, DiskError, sleep, unreachable } from '@baton/runtime'
import type { Clock, Logger } from '@baton/runtime'
import { JournalError } from '../core/journal-node/journal-error.ts'
import type {
  JournalCall,
  JournalEffect,
  JournalInput,
  StorageOperation,
} from '../core/journal-node/inputs-and-effects.ts'
import type { Journal } from '../core/journal-node/journal.ts'
import { showsSkipping } from '../core/journal-node/awaited-writer.ts'
import type { JournalState } from '../core/journal-node/journal-state.ts'
import { hasLeftSegment, unrepaired } from '../core/journal-node/overwritten-segment.ts'
import type { SegmentConflict } from '../core/journal-node/segment-overlaps.ts'
import { DirectoryWatch } from './directory-watch.ts'
import type { DiskWatch } from './storage/disk-watch.ts'
import type { JNStorage } from './storage/jn-storage.ts'
import type { JournalMetrics } from './journal-metrics.ts'
import type { JournaledEditsCache } from '../core/journal-node/journaled-edits-cache.ts'
import { RecoveryGate } from './recovery-gate.ts'
import { RecoverySource } from './recovery-source.ts'
import { RestorationProgress } from './sync/restoration-progress.ts'
import type { RestorationView } from './sync/restoration-progress.ts'

/** A loaded journal: its storage and its state machine. */
export interface OpenedJournal {
  readonly core: Journal
  readonly storage: JNStorage
}

export interface JournalParts {
  /** Reopens the journal after it was closed. Rejects with a `JournalError` or `DiskError`. */
  readonly open: () => Promise<OpenedJournal>
  /**
   * The cache of recent edits for standby NameNodes, or undefined if tailing of in-progress
   * segments is disabled.
   */
  readonly cache: JournaledEditsCache | undefined
  readonly metrics: JournalMetrics
  readonly diskWatch: Pick<DiskWatch, 'hang' | 'disk'>
  readonly clock: Clock
  readonly logger: Logger
}

interface Waiting {
  readonly call: JournalCall
  resolve(response: object): void
  reject(error: Error): void
}

/** A disk sync that takes longer than this is logged (Java `WARN_SYNC_MILLIS_THRESHOLD`). */
const SLOW_SYNC_MS = 1_000
const REOPEN_INTERVAL_MS = 1_000
const CHECK_INTERVAL_MS = 1_000
const CHECKS_PER_PROBE = 2

export class JournalDriver {
  readonly #parts: JournalParts
  #opened: OpenedJournal
  #run: CoreRunner<JournalInput, JournalEffect>
  #openedMs: number
  #leaseProbedMs = -Infinity
  /** The epoch of the last stored edit, unless the writer has skipped this journal since. */
  #writtenEpoch: number | undefined
  #missedWriteAtMs = -Infinity
  readonly #waiting = new Map<number, Waiting>()
  #ticket = 0
  #idle: (() => void) | undefined
  #isBusy = false
  #isReopening = false
  #isClosed = false
  #cancelCheck: (() => void) | undefined
  #checkCount = 0
  #isDiskFull = false
  /**
   * The progress of restoring this journal after a disk loss. Only `journal-restorer.ts` and the
   * syncer update it; use `restorationView` to read it.
   */
  readonly restoration: RestorationProgress
  /** The first conflict with each peer, by its address, as the syncer has last seen it. */
  readonly conflicts = new Map<string, SegmentConflict>()
  readonly directoryWatch: DirectoryWatch
  readonly recoveryGate: RecoveryGate
  readonly recoverySource: RecoverySource

  constructor(opened: OpenedJournal, parts: JournalParts) {
    this.#opened = opened
    this.#parts = parts
    this.#run = this.#createRunner(opened)
    this.#openedMs = parts.clock.now()
    this.restoration = new RestorationProgress(parts.clock)
    this.directoryWatch = new DirectoryWatch(this, parts.logger)
    this.recoveryGate = new RecoveryGate(parts.clock)
    this.recoverySource = new RecoverySource(parts.clock)
    this.#scheduleCheck()
  }

  #createRunner({ core }: OpenedJournal): CoreRunner<JournalInput, JournalEffect> {
    const { clock } = this.#parts
    const carryOut = (effect: JournalEffect): void => this.#carryOut(effect)
    return new CoreRunner({ core, clock, carryOut, wake: () => {} })
  }

  get id(): string {
    return this.#opened.core.id
  }
  get state(): Readonly<JournalState> {
    return this.#opened.core.state
  }
  get storage(): JNStorage {
    return this.#opened.storage
  }
  /** The reason why the journal refuses all calls, or undefined if it is working. */
  get outOfUse(): string | undefined {
    return this.#opened.storage.hasFailed
  }
  /** Names the disk operation that hangs. Undefined if the disk works. */
  get hungDisk(): string | undefined {
    return this.#parts.diskWatch.hang
  }
  /** The result of the last periodic check. To ask the disk would make `/jmx` hang with it. */
  get isDiskFull(): boolean {
    return this.#isDiskFull
  }
  /**
   * The time at which the journal was last loaded from disk. For an unformatted journal, this is
   * the time at which the JournalNode found that it has no data.
   */
  get openedMs(): number {
    return this.#openedMs
  }
  /**
   * The time since this journal last answered a lease probe of a controller. A controller that takes
   * over relies on it, so it must never be too large. An earlier process may have answered a probe
   * just before the journal was opened, so the age is at most the time since then.
   */
  get leaseProbeAgeMs(): number {
    return Math.floor(this.#parts.clock.now() - Math.max(this.#leaseProbedMs, this.#openedMs))
  }
  noteLeaseProbe(): void {
    this.#leaseProbedMs = this.#parts.clock.now()
  }
  /** True if the writer's edits are stored here, so that this journal counts for its majority. */
  get isWritten(): boolean {
    const isUsable = this.outOfUse === undefined && !hasLeftSegment(this.state)
    return this.#writtenEpoch === this.state.promisedEpoch && isUsable
  }
  /** The time of the last call that showed a writer whose edits are not stored here. */
  get missedWriteAtMs(): number {
    return this.#missedWriteAtMs
  }
  get clock(): Clock {
    return this.#parts.clock
  }
  get cache(): JournaledEditsCache | undefined {
    return this.#parts.cache
  }
  get metrics(): JournalMetrics {
    return this.#parts.metrics
  }

  /**
   * The progress of restoring this journal from the other JournalNodes. Undefined if no restoration
   * has begun, or if a NameNode formatted the journal before the restoration finished.
   */
  get restorationView(): RestorationView | undefined {
    const { view } = this.restoration
    return this.state.info !== undefined && view?.state !== 'restored' ? undefined : view
  }

  /**
   * Records why an unformatted journal cannot be restored from the other JournalNodes yet, and the
   * earliest time at which it can be.
   */
  waits(why: string | undefined, dueMs?: number): void {
    if (why === undefined) this.restoration.waitsNoMore()
    else this.restoration.waits(why, dueMs)
    this.#run.step({ kind: 'waits', why })
  }

  /** Runs a call. Rejects with a `JournalError` if the journal refuses it. */
  call(call: JournalCall, client: string): Promise<object> {
    if (showsSkipping(call, this.state)) {
      this.#writtenEpoch = undefined
      this.#missedWriteAtMs = this.#parts.clock.now()
    }
    const ticket = this.#ticket++
    const response = new Promise<object>((resolve, reject) => {
      this.#waiting.set(ticket, { call, resolve, reject })
      this.#run.step({ kind: 'call', ticket, client, call })
    })
    this.recoveryGate.onCall(call, response)
    return response
  }

  /**
   * Waits for the running disk operation to end, then closes the journal. Pending calls are not
   * answered.
   */
  async close(): Promise<void> {
    this.#isClosed = true
    this.#cancelCheck?.()
    this.directoryWatch.stop()
    this.#opened.storage.abortFetch('the JournalNode stops')
    if (this.#isBusy) await new Promise<void>(resolve => (this.#idle = resolve))
    await this.#opened.storage.close()
  }

  /**
   * Schedules the periodic check of the journal's directory and disk. Without the check, a removed
   * directory or a hung disk would be noticed only at the next write.
   */
  #scheduleCheck(): void {
    this.#cancelCheck = this.#parts.clock.after(CHECK_INTERVAL_MS, () => void this.#check())
  }

  async #check(): Promise<void> {
    if (this.state.info !== undefined) await this.storage.checkDirectory()
    await this.#leaveIfOverwritten()
    await this.#rememberOverwritten()
    if (this.outOfUse !== undefined) this.#onFailure()
    if (++this.#checkCount % CHECKS_PER_PROBE === 0) await this.storage.probeDisk()
    this.#isDiskFull = await this.#parts.diskWatch.disk.isFull(this.storage.directory)
    this.directoryWatch.onSecond()
    if (!this.#isClosed) this.#scheduleCheck()
  }

  async #leaveIfOverwritten(): Promise<void> {
    const startTxId = await this.storage.findOverwritten()
    if (startTxId === undefined || this.#isClosed || this.outOfUse !== undefined) return
    try {
      await this.call({ method: 'leaveSegment', request: { startTxId } }, 'this JournalNode')
    } catch (error) {
      if (!(error instanceof JournalError)) throw error
      this.#parts.logger.warn({ error: error.message }, 'could not close an overwritten segment')
    }
  }

  async #rememberOverwritten(): Promise<void> {
    const segment = unrepaired(this.state)
    const { info } = this.state
    if (segment && info) await this.storage.rememberOverwritten(segment, info.namespceID)
  }

  #onFailure(): void {
    if (this.#isReopening || this.storage.isGone) return
    this.#isReopening = true
    void this.#reopen()
  }

  async #reopen(): Promise<void> {
    const { clock, logger, open } = this.#parts
    let lastLogged = ''
    while (!this.#isClosed) {
      await sleep(clock, REOPEN_INTERVAL_MS)
      if (this.#isClosed || this.#isBusy) continue
      try {
        await this.#opened.storage.close()
        const opened = await open()
        await this.storage.checkReloaded(opened.core.state)
        if (this.#isClosed || this.storage.isGone) return await opened.storage.close()
        const { proposed, overwritten } = this.state
        this.#opened = opened
        this.#run = this.#createRunner(opened)
        this.#run.step({ kind: 'reopened', proposed, overwritten })
        this.#openedMs = clock.now()
        this.#writtenEpoch = undefined
        this.#isReopening = false
        logger.info({ directory: opened.storage.directory }, 'opened the journal again')
        return
      } catch (error) {
        if (!(error instanceof JournalError || error instanceof DiskError)) throw error
        if (error.message !== lastLogged)
          logger.warn(
            { error: error.message },
            'cannot reopen the journal yet; retrying every second',
          )
        lastLogged = error.message
      }
    }
  }

  #carryOut(effect: JournalEffect): void {
    const { cache, clock, logger, metrics } = this.#parts
    switch (effect.kind) {
      case 'storage':
        return void this.#perform(effect.operation)
      case 'answer':
        return this.#answer(effect.ticket, effect.response)
      case 'refuse':
        return this.#take(effect.ticket)?.reject(effect.error)
      case 'saveCommitted':
        return this.#opened.storage.saveCommitted(effect.txid)
      case 'abortFetch':
        return this.#opened.storage.abortFetch(effect.why)
      case 'cache':
        this.#writtenEpoch = this.state.writerEpoch
        metrics.lastJournalMs = clock.wallTime()
        return cache?.store(effect)
      case 'emptyCache':
        return cache?.empty()
      case 'log':
        return logger[effect.level]({}, effect.message)
      default:
        return unreachable(effect)
    }
  }

  #answer(ticket: number, response: object): void {
    const waiting = this.#take(ticket)
    if (waiting === undefined) return
    this.recoverySource.onAnswered(waiting.call)
    waiting.resolve(response)
  }

  #take(ticket: number): Waiting | undefined {
    const waiting = this.#waiting.get(ticket)
    this.#waiting.delete(ticket)
    return waiting
  }

  /**
   * Runs a storage operation and reports its outcome to the state machine. Disk errors are outcomes
   * too, so the promise rejects only because of a bug. Such a rejection ends the process.
   */
  async #perform(operation: StorageOperation): Promise<void> {
    this.#isBusy = true
    const { clock } = this.#parts
    const { storage } = this.#opened
    const run = this.#run
    const begunMs = clock.now()
    const outcome = await storage.perform(operation)
    if (operation.kind === 'append') this.#onSynced(clock.now() - begunMs)
    this.#isBusy = false
    if (storage.hasFailed !== undefined) this.#onFailure()
    if (this.#idle !== undefined) this.#idle()
    else run.step({ kind: 'outcome', outcome })
    if (unrepaired(this.state) !== undefined) await this.#rememberOverwritten()
  }

  #onSynced(tookMs: number): void {
    this.#parts.metrics.addSync(tookMs)
    if (tookMs <= SLOW_SYNC_MS) return
    const fields = { tookMs: Math.round(tookMs) }
    const advice =
      'Writes wait for a majority of the JournalNodes, so check whether its disk is busy or failing'
    this.#parts.logger.warn(fields, `a batch of edits took long to write. ${advice}`)
  }
}
