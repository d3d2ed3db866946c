/* Judges the history of a run with Baton's controllers, alone and beside Hadoop's. */
import type { Ending, History, Interval, Strike } from './history.ts'
import { failureOf } from './schedule.ts'
import type { Action, Setup, Step } from './schedule.ts'

/** The failures of the active NameNode alone, each with the seconds that a takeover may need. */
export const LOSSES: Readonly<Record<string, number>> = {
  'kill nn1': 20,
  'stop nn1': 30,
  'power-off host1': 30,
  'cut host1 all': 30,
}
/** `baton status` is asked this long before such a failure. */
export const STATUS_AHEAD_SECONDS = 4
/** The controllers get this long to notice a problem before `baton status` has to know of it. */
export const NOTICE_SECONDS = 12

/** This leaves time to start a NameNode on a busy machine. */
const SERVES_WITHIN_MS = 90_000
/** `packages/zkfc/README.md` allows this after a SIGCONT, and for a host that wakes up. */
const TWO_ACTIVE_MS_MAX = 1_000
/** The time for a controller to start, and to freeze or kill its NameNode. */
const CONTROLLER_BACK_MS = 10_000
const SUCCESSOR_WITHIN_MS = 20_000
/** A wait is clearly longer if it exceeds Hadoop's by this time and by half. */
const LONGER_WAIT_MS = 15_000

const NETWORK: readonly Action[] = ['cut', 'drop', 'block', 'lose']
const DISK: readonly Action[] = ['fill', 'freeze']
/** `RestartPreventExitStatus` of `baton-zkfc.service`. */
const FINAL_EXIT_CODES = [3, 4, 5]

export interface Violation {
  readonly kind: keyof typeof RULES | keyof typeof COMPARISONS
  readonly text: string
}

/** Each rule returns a sentence for each violation. */
const RULES = {
  lost: ({ applications }) =>
    applications
      .filter(({ lost }) => lost.length > 0)
      .map(({ name, lost }) => `the ${name} application lost ${lost.length}: ${lost[0]}`),

  /**
   * A rename or a delete returns false if the directory that the step before made for it is missing.
   * Only the first failure of a work proves that this directory was acknowledged.
   */
  lostSource: ({ applications }) =>
    applications.flatMap(({ name, failed }) =>
      ['renames', 'deletes']
        .map(work => failed.find(line => line.startsWith(`${work} `)) ?? '')
        .filter(line => /: (rename|delete) failed$/.test(line))
        .map(line => `the ${name} application missed a directory that it had made: ${line}`),
    ),

  stale(history, setup) {
    // A lost change is missing from all later reads.
    if (history.applications.some(({ lost }) => lost.length > 0)) return []
    const marks = history.applications.flatMap(each => each.marks)
    return history.applications.flatMap(({ name, reads }) => {
      const stale = reads.filter(
        ([at, count]) =>
          count < marks.filter(markedAt => markedAt < at).length &&
          !isDocumented({ from: at, to: at }, history, setup),
      )
      const [[at] = []] = stale
      return at === undefined ? [] : [`the ${name} application read old data at ${seconds(at)}`]
    })
  },

  twoActive: (history, setup) =>
    twoActive(history)
      .filter(both => lengthOf(both) > TWO_ACTIVE_MS_MAX && !isDocumented(both, history, setup))
      .map(({ from, to }) => `two NameNodes were active from ${seconds(from)} to ${seconds(to)}`),

  noRecovery({ repairedAt, servedAt = Infinity, unsettled }) {
    if (unsettled !== undefined) return [`the cluster did not recover: ${unsettled}`]
    const waitedMs = servedAt - repairedAt
    return waitedMs > SERVES_WITHIN_MS ? [`HDFS served ${seconds(waitedMs)} after the repair`] : []
  },

  brokenPromise: history =>
    history.strikes
      .filter(strike => wasPromised(strike, history) && !hasSuccessor('nn1', strike, history))
      .map(({ step, status }) => `no takeover followed "${failureOf(step)}": ${status?.text}`),

  crash: ({ endings, strikes }) =>
    endings
      .filter(({ part }) => /^(zk|jn)/.test(part))
      .filter(ending => !strikes.some(strike => excusesExit(strike, ending)))
      .map(({ part, at, exitCode }) => `${part} exited with ${exitCode} at ${seconds(at)}`),
} satisfies Record<string, (history: History, setup: Setup) => string[]>

const COMPARISONS = {
  needlessEnd: (baton, hadoop) =>
    endedOnlyIn(baton, hadoop)
      .filter(ending => !wasReplaced(ending, baton))
      .map(({ part, at }) => `${part} ended at ${seconds(at)} without a failover, unlike Hadoop's`),

  longerWait(baton, hadoop) {
    // An operator who pauses failovers has chosen to wait.
    if (baton.strikes.some(({ step }) => step.action === 'pause')) return []
    // The history lacks a wait that never ended.
    if (hadoop.unsettled !== undefined) return []
    const [ours, theirs] = [waitMs(baton), waitMs(hadoop)]
    if (ours <= Math.max(theirs + LONGER_WAIT_MS, theirs * 1.5)) return []
    return [`an application waited ${seconds(ours)}, and ${seconds(theirs)} with Hadoop's`]
  },
} satisfies Record<string, (baton: History, hadoop: History) => string[]>

export function check(setup: Setup, baton: History, hadoop?: History): Violation[] {
  const found = [
    ...Object.entries(RULES).map(([kind, rule]) => [kind, rule(baton, setup)] as const),
    ...Object.entries(COMPARISONS).map(
      ([kind, compare]) => [kind, hadoop === undefined ? [] : compare(baton, hadoop)] as const,
    ),
  ]
  return found.flatMap(([kind, texts]) => texts.map(text => ({ kind, text }) as Violation))
}

export const needsHadoop = ({ kind }: Violation): boolean => kind in COMPARISONS

export function twoActive({ active }: History): Interval[] {
  const overlaps = active.flatMap((a, index) =>
    active
      .slice(index + 1)
      .map(b => ({ from: Math.max(a.from, b.from), to: Math.min(a.to, b.to) })),
  )
  return overlaps.filter(both => lengthOf(both) > 0)
}

export function endedNameNodes({ endings }: History): Ending[] {
  return endings.filter(({ part }) => part.startsWith('nn'))
}

function endedOnlyIn(history: History, other: History): Ending[] {
  const alsoEnded = new Set(endedNameNodes(other).map(({ part }) => part))
  return endedNameNodes(history).filter(({ part }) => !alsoEnded.has(part))
}

/**
 * Returns the NameNodes that Baton replaced and ended, whereas Hadoop's controllers made no failover
 * and waited for them. This is the price of a shorter outage, so it is reported but is no violation.
 */
export function endedForFailover(baton: History, hadoop: History): Ending[] {
  if (hadoop.active.some(({ nameNode }) => nameNode !== 'nn1')) return []
  return endedOnlyIn(baton, hadoop).filter(ending => wasReplaced(ending, baton))
}

/** Returns for how long an application had a step that waited, as the mean of the applications. */
export function waitMs({ applications }: History): number {
  return sum(applications.map(({ waits }) => coveredMs(waits))) / applications.length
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

/**
 * True if `packages/zkfc/README.md` allows two active NameNodes in this interval: the controller of
 * the old one does not run, and no method can fence that NameNode.
 */
function isDocumented({ from, to }: Interval, { strikes, active }: History, setup: Setup): boolean {
  const begun = strikes.filter(strike => strike.from <= from)
  const hosts = setup.servers === 'shared' ? 'host|server' : 'host'
  // `sshfence` alone waits for a slow login. With a second method, it may give up instead.
  const sshFailure = new RegExp(
    setup.fencing === 'sshfence' ? '^kill sshd' : `^(?:kill|stop|slow) (?:sshd|${hosts})`,
  )
  const cannotFence =
    setup.fencing === 'true' ||
    begun.some(({ step }) => NETWORK.includes(step.action) || sshFailure.test(failureOf(step)))
  const controller = new RegExp(`^(?:kill|stop|slow|restart|freeze) (?:zkfc|${hosts})(\\d)`)
  const wasActive = (number = ''): boolean =>
    active.some(period => period.nameNode === `nn${number}` && period.from < from)
  const isDown = (strike: Strike): boolean =>
    to <= strike.to + CONTROLLER_BACK_MS && wasActive(controller.exec(failureOf(strike.step))?.[1])
  return cannotFence && begun.some(isDown)
}

/** A daemon may exit while a disk fails, if systemd then starts it again. */
function excusesExit({ step, from, to }: Strike, { part, at, exitCode }: Ending): boolean {
  const staysDown = part.startsWith('zkfc') && FINAL_EXIT_CODES.includes(exitCode)
  return DISK.includes(step.action) && from < at && at < to + CONTROLLER_BACK_MS && !staysDown
}

/** True if the step is a loss of nn1 that is long enough for a takeover, and comes alone. */
export function testsPromise(step: Step, steps: readonly Step[]): boolean {
  const { at, seconds: length } = step
  if (at === 'failover' || length < (LOSSES[failureOf(step)] ?? Infinity)) return false
  const isApart = (other: Step): boolean =>
    other.at !== 'failover' &&
    (other.at < at - STATUS_AHEAD_SECONDS - NOTICE_SECONDS || other.at >= at + length)
  return steps.every(other => other === step || isApart(other))
}

function wasPromised({ step, status, from }: Strike, { strikes, active }: History): boolean {
  const steps = strikes.map(strike => strike.step)
  const last = active.findLast(period => period.from < from)
  return status?.exitCode === 0 && last?.nameNode === 'nn1' && testsPromise(step, steps)
}

function hasSuccessor(nameNode: string, { from, to }: Interval, { active }: History): boolean {
  return active.some(each => each.nameNode !== nameNode && each.from >= from && each.from <= to)
}

/** True if the NameNode had been active, and another one took over before or soon after its end. */
function wasReplaced({ part, at }: Ending, history: History): boolean {
  const own = history.active.findLast(({ nameNode, from }) => nameNode === part && from < at)
  if (own === undefined) return false
  return hasSuccessor(part, { from: own.from, to: at + SUCCESSOR_WITHIN_MS }, history)
}

const lengthOf = ({ from, to }: Interval): number => to - from
export const sum = (numbers: readonly number[]): number => numbers.reduce((a, b) => a + b, 0)
export const seconds = (ms: number): string => `${(ms / 1000).toFixed(1)} s`
