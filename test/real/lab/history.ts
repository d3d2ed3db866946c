/* What was observed in one run of a schedule. Times are milliseconds since the schedule began. */
import type { Step } from './schedule.ts'

export interface Interval {
  readonly from: number
  readonly to: number
}

/** An answer of `baton status`. If it was content, the other fields say whether it was right. */
export interface Audit {
  readonly at: number
  readonly exitCode: number
  readonly text: string
  /** Whether the znodes held a valid lease of the active NameNode. Absent if `status` warns of that. */
  readonly hasLease?: boolean
  /** Whether a standby took over when the active NameNode's controller was then killed. */
  readonly hasSuccessor?: boolean
}

/** A step of the schedule as it happened, from its beginning until its repair. */
export interface Strike extends Interval {
  readonly step: Step
  /** The answer of `baton status` just before the step, if it was asked. */
  readonly status?: Audit
}

/** `silent` means that the NameNode runs but does not answer, and `frozen` that it has got SIGSTOP. */
export type State = 'active' | 'standby' | 'silent' | 'frozen' | 'ended'

/** A time in which every poll found a NameNode in the same state. */
export interface Period extends Interval {
  readonly nameNode: string
  readonly state: State
}

/** A line of a NameNode's log. It is `called` to become active, and then is `activating`. */
export interface Transition {
  readonly nameNode: string
  readonly at: number
  readonly kind: 'called' | 'activating' | 'steppingDown'
}

/** A process that ended although the schedule did not end it. */
export interface Ending {
  readonly part: string
  readonly at: number
  readonly exitCode: number
  /** For a NameNode: true if it did not exit by itself, so a controller or its fencing killed it. */
  readonly isKilled?: boolean
  /** For a NameNode: true if its own last words were that it could not write to the JournalNodes. */
  readonly hasLostJournal?: boolean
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

/** What the clients of a schedule with limits saw, before the steps that last were repaired. */
export interface Measurement extends Interval {
  readonly isServing: boolean
  /** The longest time in which the writer was not served. */
  readonly pauseMs: number
  /** The longest step of each application, or null if it is still waiting for a NameNode. */
  readonly pausesMs: Readonly<Record<string, number | null>>
  /** True if all applications were given the time of their own timeouts to work again. */
  readonly hasAwaitedAll: boolean
  /** The NameNodes that are frozen at the end, although clients can reach their hosts. */
  readonly leftFrozen: readonly string[]
  /** For `failover=never`: true if the lock is still the znode that it was before the first step. */
  readonly hasKeptLock?: boolean
}

export interface History {
  readonly strikes: readonly Strike[]
  /** In the order of their beginnings. */
  readonly periods: readonly Period[]
  readonly transitions: readonly Transition[]
  readonly endings: readonly Ending[]
  readonly applications: readonly ApplicationHistory[]
  readonly measurement?: Measurement
  /** The answers of `baton status` for the whole cluster, before the first step and at the end. */
  readonly before?: Audit
  readonly after?: Audit
  readonly repairedAt: number
  /** When a NameNode first took a write after the repair. */
  readonly servedAt?: number
  /** The safe modes that the operator had to end after a full disk, in the words of each NameNode. */
  readonly endedSafeModes?: readonly string[]
  /** What had not recovered when the run gave up. */
  readonly unsettled?: string
}

export const activeIn = ({ periods }: History): Period[] =>
  periods.filter(({ state }) => state === 'active')

export const endedNameNodes = ({ endings }: History): Ending[] =>
  endings.filter(({ part }) => part.startsWith('nn'))

/** Returns the times in which two NameNodes were active. */
export function twoActive(history: History): Interval[] {
  return activeIn(history).flatMap((one, index, all) => overlaps([one], all.slice(index + 1)))
}

/** Returns the times that lie in an interval of each list. */
export function overlaps(some: readonly Interval[], others: readonly Interval[]): Interval[] {
  return some
    .flatMap(a => others.map(b => ({ from: Math.max(a.from, b.from), to: Math.min(a.to, b.to) })))
    .filter(({ from, to }) => to > from)
}

/**
 * Returns for how long an application had a step that waited, as the mean of those with `names`.
 * The times in `leftOut` do not count.
 */
export function waitMs(
  { applications }: History,
  names = ['default', 'advised'],
  leftOut: readonly Interval[] = [],
): number {
  const chosen = applications.filter(({ name }) => names.includes(name))
  const times = chosen.map(({ waits }) => coveredMs(waits) - coveredMs(overlaps(waits, leftOut)))
  return sum(times) / Math.max(1, chosen.length)
}

/** Returns the time that lies in at least one of the intervals. */
export function coveredMs(intervals: readonly Interval[]): number {
  let [total, end] = [0, -Infinity]
  for (const { from, to } of intervals.toSorted((a, b) => a.from - b.from)) {
    total += Math.max(0, to - Math.max(from, end))
    end = Math.max(end, to)
  }
  return total
}

export const sum = (numbers: readonly number[]): number => numbers.reduce((a, b) => a + b, 0)
export const seconds = (ms: number): string => `${(ms / 1000).toFixed(1)} s`
