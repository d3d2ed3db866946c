import { maxOf, minOf } from '@baton/runtime'
import type { ObservedState } from '../name-node/observed-state.ts'
import { PAUSE_MS_MAX } from '../pause-requests.ts'
import type { Pause, PauseRecord } from '../pause-requests.ts'
import type { FailoverSettings } from '../settings.ts'
import type { StepContext } from '../step-context.ts'

/*
 * Tracks the pauses of automatic failover. During a pause no controller changes which NameNode is
 * active, even after a crash. `paused-election.ts` manages the lock, requests to cede or to fail over
 * are refused, and a stopping controller does not hand over the active role. A failover that is
 * already running is completed, because stopping it halfway would leave no active NameNode. If only
 * another NameNode is paused, this controller works as usual but does not take over from that
 * NameNode.
 *
 * Controllers learn of pauses in several ways and in any order. So both the start and the end of a
 * pause are stored as records with a timestamp, and a newer record replaces an older one. If the
 * hosts' clocks differ, a pause ends earlier on one host than on another. That is safe, because the
 * lock still decides which NameNode may be active. If a clock is set back by weeks, for example by
 * a dead battery, old pauses do not take effect again.
 */
interface PausesState {
  /** The newest record for the nameservice and for each NameNode, including ended pauses. */
  records: readonly PauseRecord[]
  /** The pauses that were in effect when the clock was last checked. */
  holding: readonly PauseRecord[]
  /** When this controller last learned that a pause has begun or ended, on the monotonic clock. */
  learnedMs: number
  /** True once the controller has started. Before that, no events are emitted for pauses. */
  isReporting: boolean
  /** True while a graceful failover is under way. It may finish although a pause begins. */
  isIgnored: boolean
}

/**
 * The most pause records that are accepted from a znode or file. There is at most one record per
 * NameNode, and no cluster has this many NameNodes.
 */
const RECORDS_MAX = 64
/**
 * The longest remaining time that a valid pause of automatic failover can have. It is the longest
 * allowed pause plus one day, in case the clocks of the hosts differ.
 */
const LEFT_MS_MAX = PAUSE_MS_MAX + 24 * 3_600_000
/**
 * The end time (`untilMs`) that is stored when an operator ends a pause. It is 0, so that it is in
 * the past even for a host whose clock is wrong.
 */
const OVER = 0

export class Pauses {
  private readonly state: PausesState = {
    records: [],
    holding: [],
    learnedMs: -Infinity,
    isReporting: false,
    isIgnored: false,
  }
  readonly #settings: FailoverSettings
  readonly #context: StepContext

  constructor(settings: FailoverSettings, context: StepContext) {
    this.#settings = settings
    this.#context = context
  }

  /** The pauses that are in effect, for any NameNode. */
  get holding(): readonly PauseRecord[] {
    return this.state.holding
  }

  /** While the pauses are ignored, `ours` and `of` find none. */
  setIgnored(isIgnored: boolean): void {
    this.state.isIgnored = isIgnored
  }

  /** The time at which the next pause of automatic failover ends, on the monotonic clock. */
  get deadline(): number {
    const untilMs = minOf(this.state.holding.map(pause => pause.untilMs))
    return untilMs - this.#context.wallAheadMs
  }

  /** The pause that applies to our own NameNode, if there is one. */
  get ours(): Pause | undefined {
    return this.of(this.#settings.local.namenodeId)
  }

  of(namenodeId: string): Pause | undefined {
    if (this.state.isIgnored) return undefined
    return this.state.holding.find(pause => (pause.namenodeId ?? namenodeId) === namenodeId)
  }

  /**
   * True if a pause of automatic failover has ended, and it is not yet certain which NameNode is
   * active. That becomes certain when a controller confirms that it holds the election lock and
   * that its NameNode is active.
   */
  get isUnsettled(): boolean {
    const { records, holding } = this.state
    return records.some(record => record.isSettled !== true && !holding.includes(record))
  }

  /**
   * True if operators may have moved the role by hand, in a pause that holds or is not yet settled.
   * The pause of a stop is no such time: it is part of an ordinary shutdown, and nobody asked for it.
   */
  get allowsManualChange(): boolean {
    return this.state.records.some(
      ({ isSettled, cause, hasFutureBlocks, covered }) =>
        isSettled !== true && (cause === undefined || hasFutureBlocks || covered !== undefined),
    )
  }

  /**
   * True if a pause has ended, and our NameNode has not been seen active since. An earlier report
   * proves nothing, because an operator may have moved the role after it.
   */
  mayHaveMovedRole({ isActive, askedMs }: ObservedState): boolean {
    return this.isUnsettled && !(isActive && askedMs >= this.state.learnedMs)
  }

  /**
   * Marks the pauses that have ended as settled, which means that it is known again which NameNode
   * is active. Called when this controller holds the election lock and its NameNode reports active.
   */
  settle(observed: ObservedState): void {
    if (!this.isUnsettled || this.ours !== undefined || this.mayHaveMovedRole(observed)) return
    const { records, holding } = this.state
    this.take(
      records.map(record => (holding.includes(record) ? record : { ...record, isSettled: true })),
    )
  }

  get isAnyHolding(): boolean {
    return this.state.holding.length > 0
  }

  /**
   * Compares the pauses in effect with the earlier list `before`, and says whether any pause has
   * begun or ended.
   */
  changesSince(before: readonly PauseRecord[]): {
    readonly begun: boolean
    readonly ended: boolean
  } {
    const { holding } = this.state
    return { begun: !isCovered(holding, before), ended: !isCovered(before, holding) }
  }

  /** Begins a pause, or changes the one that its NameNode has already. */
  pause(request: Omit<Pause, 'sinceMs'>): void {
    const pause = { ...request, sinceMs: this.#context.wallMs }
    const known = this.state.holding.find(({ namenodeId }) => namenodeId === pause.namenodeId)
    const combined = known === undefined ? pause : combine(toPause(known), pause)
    this.take([{ ...combined, changedMs: this.#nextChangeMs }])
  }

  /** Ends a controller's pause, but not the operator's pause that it covers. */
  withdraw({ namenodeId, covered }: PauseRecord): void {
    if (covered === undefined) this.resume(namenodeId)
    else this.take([{ ...covered, changedMs: this.#nextChangeMs }])
  }

  /** Moves the end of a pause. The record keeps its timestamp, so that it undoes no `resume`. */
  extend(record: PauseRecord, untilMs: number): void {
    this.take([{ ...record, untilMs }])
  }

  /**
   * Ends the pause of the NameNode `namenodeId`, or all pauses if it is undefined. Pauses that have
   * expired by this host's clock are ended too, because another host's clock may be behind.
   */
  resume(namenodeId: string | undefined): void {
    const changedMs = this.#nextChangeMs
    const ended = this.state.records.filter(
      pause =>
        pause.untilMs !== OVER && (namenodeId === undefined || pause.namenodeId === namenodeId),
    )
    this.take(ended.map(pause => ({ ...pause, untilMs: OVER, changedMs })))
  }

  /**
   * The timestamp for a new pause record. It is later than that of every known record, even if
   * another host's clock is ahead.
   */
  get #nextChangeMs(): number {
    const known = this.state.records.map(record => record.changedMs + 1)
    return Math.max(this.#context.wallMs, maxOf(known))
  }

  /**
   * Merges pause records from a request, a file or another controller into the known ones. The
   * records may arrive in any order and more than once.
   */
  take(records: readonly PauseRecord[]): void {
    const s = this.state
    const merged = mergeRecords(s.records, records).slice(0, RECORDS_MAX)
    if (sameRecords(merged, s.records)) return
    s.records = merged
    s.learnedMs = this.#context.now
    this.#context.emit({ kind: 'keepPauses', records: merged })
    this.refresh()
  }

  /**
   * Starts reporting pauses as events. Pauses from before the controller's restart are reported
   * again, so that they appear in the log of this run.
   */
  begin(): void {
    const { holding } = this.state
    this.state.isReporting = true
    this.#report([], holding)
  }

  /** Recomputes the pauses in effect, and reports those that have begun or ended. */
  refresh(): void {
    const before = this.state.holding
    const { wallMs } = this.#context
    const holding = this.state.records.filter(
      ({ untilMs }) => untilMs > wallMs && untilMs <= wallMs + LEFT_MS_MAX,
    )
    this.state.holding = holding
    if (!isCovered(before, holding)) this.state.learnedMs = this.#context.now
    if (this.state.isReporting) this.#report(before, holding)
  }

  #report(before: readonly PauseRecord[], holding: readonly PauseRecord[]): void {
    for (const pause of holding) {
      const known = before.find(other => other.namenodeId === pause.namenodeId)
      if (known?.untilMs === pause.untilMs && known.reason === pause.reason) continue
      this.#context.event({ kind: 'paused', pause: toPause(pause) })
    }
    for (const { namenodeId } of before) {
      if (holding.some(pause => pause.namenodeId === namenodeId)) continue
      this.#context.event({
        kind: 'resumed',
        ...(namenodeId === undefined ? {} : { of: namenodeId }),
      })
    }
  }
}

/**
 * Each NameNode has one record, which every release relies on. So a controller's pause carries an
 * operator's pause along, and neither shortens the other.
 */
function combine(known: Pause, next: Pause): Pause {
  const [ofController] = [next, known].filter(({ cause }) => cause !== undefined)
  const covered = [next, known].find(({ cause }) => cause === undefined) ?? known.covered
  if (ofController === undefined || covered === undefined) return next
  return { ...ofController, covered, untilMs: Math.max(ofController.untilMs, covered.untilMs) }
}

function isCovered(pauses: readonly PauseRecord[], by: readonly PauseRecord[]): boolean {
  return pauses.every(pause => by.some(other => other.namenodeId === pause.namenodeId))
}

/** Returns the fields of a record that events and reports show. */
export function toPause(record: PauseRecord): Pause {
  const { namenodeId, reason, cause, hasFutureBlocks, covered, owner, sinceMs, untilMs } = record
  const scope = namenodeId === undefined ? {} : { namenodeId }
  const ofController = {
    ...(cause && { cause }),
    ...(hasFutureBlocks && { hasFutureBlocks }),
    ...(covered && { covered }),
  }
  return { ...scope, reason, ...ofController, owner, sinceMs, untilMs }
}

/**
 * Merges pause records, keeping the newest one for the nameservice and for each NameNode. The
 * result does not depend on the order of the records.
 */
export function mergeRecords(
  known: readonly PauseRecord[],
  received: readonly PauseRecord[],
): readonly PauseRecord[] {
  const newest = new Map<string, PauseRecord>()
  for (const record of [...known, ...received]) {
    const scope = record.namenodeId ?? ''
    const other = newest.get(scope)
    if (other === undefined || isNewer(record, other)) newest.set(scope, record)
  }
  return [...newest.keys()].sort().flatMap(scope => newest.get(scope) ?? [])
}

function isNewer(a: PauseRecord, b: PauseRecord): boolean {
  if (a.changedMs !== b.changedMs) return a.changedMs > b.changedMs
  // Two records of one pause were changed in the same millisecond. Prefer the record with the later
  // end, because pausing for too long is safer than ending a pause early.
  if (a.untilMs !== b.untilMs) return a.untilMs > b.untilMs
  const [ofA, ofB] = [`${a.owner}\n${a.reason}`, `${b.owner}\n${b.reason}`]
  return ofA === ofB ? a.isSettled === true && b.isSettled !== true : ofA > ofB
}

export function sameRecords(a: readonly PauseRecord[], b: readonly PauseRecord[]): boolean {
  return a.length === b.length && a.every((record, at) => !differ(record, b[at]))
}

function differ(a: PauseRecord, b: PauseRecord | undefined): boolean {
  return b === undefined || a.namenodeId !== b.namenodeId || isNewer(a, b) || isNewer(b, a)
}
