/** Measures the effect of a fault, both on the demo cluster and on a real one. */
import { setTimeout as sleep } from 'node:timers/promises'
import { poll } from '@baton/runtime'
import type { ControllerEvent, PhaseTotals } from '@baton/zkfc'
import { until, type Condition } from '@baton/runtime/node/until'
import {
  judge,
  findSessionLosses,
  measurePhases,
  type StepFindings,
  type TourResult,
} from '../core/tour-result.ts'
import type { StateWatch } from '../state-watch.ts'
import type { Writer } from './writer.ts'

const FLOWING_MS = 150
/** A busy NameNode, or one that is still loading edits, can keep a write waiting for long. */
const WRITE_WITHIN_MS = 120_000
const REPORT_WITHIN_MS = 3_000

export interface Fault {
  readonly name: string
  /** The NameNode that is active before the fault. */
  readonly from: string
  /**
   * The NameNode that is expected to take over, although any other standby is accepted too. If
   * `next` equals `from`, the fault must not cause a failover.
   */
  readonly next: string
  /** The time limit for the failover. */
  readonly withinMs?: number
  /**
   * Set if this fault is a failover that an operator requests. Nothing has to detect such a
   * failover, so the result contains no detection time.
   */
  readonly isPlanned?: true
  /**
   * If set, the result reports a violation when a controller loses its ZooKeeper session or leaves
   * the election during this fault.
   */
  readonly keepsSessions?: true
  /** If `begin` takes longer than this, one failover is correct although none was expected. */
  readonly mayMoveAfterMs?: number
  readonly begin: () => Promise<void>
  /** Ends the fault. Called when writes succeed again, or when the wait for them fails. */
  readonly end?: () => void
  /** How long to wait after `end` before checking which NameNode is active. */
  readonly settleMs?: number
  /**
   * A callback that runs after the write outage has been measured. `to` is the NameNode that is
   * then active. A further failover during the callback is counted as an unnecessary failover.
   */
  readonly afterwards: (to: string, writeOutageMs: number) => Promise<void> | void
}

export interface Instruments<Id extends string> {
  readonly watch: StateWatch<Id>
  readonly writer: Writer
  /** Returns the events of the controllers, oldest first. */
  readonly events: () => Promise<readonly ControllerEvent[]>
  /** When this signal aborts, every wait of the measurement is aborted too. */
  readonly over: AbortSignal
}

export class Gauge<Id extends string> {
  readonly #instruments: Instruments<Id>

  constructor(instruments: Instruments<Id>) {
    this.#instruments = instruments
  }

  /**
   * Causes and measures the faults one after the other, then stops the client that writes test
   * data. `startedAt` is a value of `performance.now()`.
   */
  async measure(faults: readonly (() => Promise<Fault>)[], startedAt: number): Promise<TourResult> {
    const { watch, writer } = this.#instruments
    const twoActiveBefore = watch.twoActiveCount
    const steps: StepFindings[] = []
    for (const prepare of faults) steps.push(await this.#measureOne(await prepare()))
    await writer.stop()
    return judge({
      steps,
      lost: await writer.lostOn(await this.active()),
      acknowledgedCount: writer.acknowledged.length,
      twoActiveCount: watch.twoActiveCount - twoActiveBefore,
      totalMs: Math.round(performance.now() - startedAt),
    })
  }

  async #measureOne(fault: Fault): Promise<StepFindings> {
    const { watch, writer, events } = this.#instruments
    const { name, from, next } = fault
    let moves = next !== from
    const movesBefore = watch.movesCount
    writer.mark()
    const faultAt = Date.now()
    let mayMove: boolean
    try {
      await fault.begin()
      mayMove = Date.now() - faultAt > (fault.mayMoveAfterMs ?? Infinity)
      const isMoved = (): boolean => watch.allActive.some(id => id !== from)
      if (moves) await this.until('another NameNode is active', isMoved, fault.withinMs)
      await this.untilWritesFlow()
    } finally {
      fault.end?.()
    }
    const writeOutageMs = Math.round(writer.longestPauseMs)
    await this.quietFor(fault.settleMs ?? 0)
    const to = await this.active()
    moves ||= mayMove && to !== from
    let times = measurePhases(await events(), faultAt)
    await fault.afterwards(to, writeOutageMs)
    if (moves && times.activationMs === undefined) times = await this.#awaitPhases(faultAt)
    const detectionMs = moves && !fault.isPlanned ? times.detectionMs : undefined
    const losses = fault.keepsSessions ? findSessionLosses(await events(), faultAt) : []
    const falseFailoverCount = Math.max(0, watch.movesCount - movesBefore - (moves ? 1 : 0))
    const row = { event: name, from, to, ...times, detectionMs, writeOutageMs, falseFailoverCount }
    return { row, expected: moves && to !== from ? to : next, losses }
  }

  /** A NameNode takes writes before its controller has confirmed the failover and recorded its end. */
  async #awaitPhases(faultAt: number): Promise<PhaseTotals> {
    const events = await poll(() => this.#instruments.events(), {
      now: () => performance.now(),
      pause: () => this.quietFor(FLOWING_MS),
      limitMs: REPORT_WITHIN_MS,
      // Hadoop's controllers have no events at all.
      isDone: all => all.length === 0 || measurePhases(all, faultAt).activationMs !== undefined,
    })
    return measurePhases(events, faultAt)
  }

  /**
   * Returns the id of the active NameNode. If the latest poll found no active NameNode, this waits
   * until a poll finds one, because on a busy machine a NameNode may answer too late for a poll.
   */
  active(): Promise<Id> {
    return this.until('a NameNode is active', () => this.#instruments.watch.active)
  }

  async untilWritesFlow(): Promise<void> {
    const { acknowledged } = this.#instruments.writer
    const countBefore = acknowledged.length
    await this.until(
      'writes are acknowledged',
      () => acknowledged.length > countBefore,
      WRITE_WITHIN_MS,
    )
    await this.quietFor(FLOWING_MS)
  }

  quietFor(ms: number): Promise<void> {
    return sleep(ms, undefined, { signal: this.#instruments.over })
  }

  until<T>(what: string, check: Condition<T>, withinMs?: number): Promise<T> {
    return until(what, check, this.#instruments.over, withinMs)
  }
}
