/* What was observed in one run of a schedule. Times are milliseconds since the schedule began. */
import type { Step } from './schedule.ts'

export interface Interval {
  readonly from: number
  readonly to: number
}

/** A step of the schedule as it happened, from its beginning until its repair. */
export interface Strike extends Interval {
  readonly step: Step
  /** The answer of `baton status` just before the step, if it was asked. */
  readonly status?: { readonly at: number; readonly exitCode: number; readonly text: string }
}

/** A time in which every poll of a NameNode found it active. */
export interface ActivePeriod extends Interval {
  readonly nameNode: string
}

/** A process that ended although the schedule did not end it. */
export interface Ending {
  readonly part: string
  readonly at: number
  readonly exitCode: number
}

export interface ApplicationHistory {
  readonly name: string
  /** The steps that took longer than a second. */
  readonly waits: readonly Interval[]
  /** When each new entry of the directory that all applications share was acknowledged. */
  readonly marks: readonly number[]
  /** When each read of that directory began, and how many entries it saw. */
  readonly reads: readonly (readonly [at: number, count: number])[]
  readonly failed: readonly string[]
  /** The acknowledged changes and blocks that could not be read back. */
  readonly lost: readonly string[]
  readonly verifiedCount: number
}

export interface History {
  readonly strikes: readonly Strike[]
  readonly active: readonly ActivePeriod[]
  readonly endings: readonly Ending[]
  readonly applications: readonly ApplicationHistory[]
  readonly repairedAt: number
  /** When a NameNode first took a write after the repair. */
  readonly servedAt?: number
  /** What had not recovered when the run gave up. */
  readonly unsettled?: string
}
