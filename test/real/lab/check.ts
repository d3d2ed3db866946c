/* Judges the history of a run with Baton's controllers, alone and beside Hadoop's. */
import { activeIn, endedNameNodes, overlaps, seconds, twoActive, waitMs } from './history.ts'
import type { Ending, History, Interval, Strike } from './history.ts'
import { CRITERIA } from './limits.ts'
import { failureOf, isFlawless } from './schedule.ts'
import type { Action, Schedule, Setup, Step } from './schedule.ts'

/** The failures of the active NameNode alone, each with the seconds that a takeover may need. */
export const LOSSES: Readonly<Record<string, number>> = {
  'kill nn1': 20,
  'stop nn1': 65,
  'power-off host1': 30,
  'cut host1 all': 30,
}
/** `baton status` is asked this long before such a failure. */
export const STATUS_AHEAD_SECONDS = 4
/** The controllers get this long to notice a problem before `baton status` has to know of it. */
export const NOTICE_SECONDS = 12

/** This leaves time to start a NameNode on a busy machine. */
const SERVES_WITHIN_MS = 90_000
/** `deploy/manual/failover.md` allows this after a SIGCONT, and for a host that wakes up. */
const TWO_ACTIVE_MS_MAX = 1_000
/** The time for a controller to start, and to freeze or kill its NameNode. */
const CONTROLLER_BACK_MS = 10_000
/** The time for a watchdog to notice that its host is cut off. */
const WATCHDOG_MS = 2_000
const SUCCESSOR_WITHIN_MS = 20_000
/** A wait is clearly longer if it exceeds Hadoop's by this time and by half. */
const LONGER_WAIT_MS = 15_000

const NETWORK: readonly Action[] = ['cut', 'drop', 'block', 'lose']
const DISK: readonly Action[] = ['fill', 'freeze']
/** `RestartPreventExitStatus` of `baton-zkfc.service`. */
const FINAL_EXIT_CODES = [3, 4, 5]
/** A controller that reaches no coordination server at its start exits with this code, as Hadoop's does. */
const NO_ZOOKEEPER = 6

/**
 * The failures for which `deploy/manual/failover.md` lets a failover cost the old NameNode a
 * restart. `sentence` quotes the page. In `failure`, N is the number of that NameNode.
 */
export const COSTLY_FAILURES = [
  {
    sentence: 'A NameNode that is cut off until its session expires is replaced and killed',
    failure: '^(cut|drop|block|lose|forget) ',
    secondsMin: 6,
  },
  {
    sentence: 'An overloaded host can look cut off',
    failure: '^(stop|slow) (hostN|serverN)',
    secondsMin: 6,
  },
  {
    sentence: 'after the health timeout, without a fencing method',
    failure: '^(stop|slow|freeze) (nnN|hostN|serverN)',
    secondsMin: 45,
  },
]

/**
 * This wait is excused in a random schedule: a NameNode stays frozen while all JournalNodes
 * and all coordination servers are unreachable. `sentence` quotes `deploy/manual/failover.md`.
 */
export const TOTAL_OUTAGE = {
  sentence: 'While no majority of the JournalNodes and no majority of the coordination servers',
  ofJournal: /^(kill|stop) jn$/,
  ofEnsemble: /^(kill|stop) zk$/,
  ofBoth: /^(cut|drop) (servers (all|namenodes)|(all|namenodes) servers|all all)$/,
}

/**
 * If the first name server is lost with the host, the new active NameNode waits 5 s for the name of
 * each JournalNode, under Hadoop's controller too. `sentence` quotes `deploy/manual/install.md`.
 */
export const LOST_NAME_SERVER = { sentence: 'one dead name server can', laterMs: 15_000 }

export interface Violation {
  readonly kind: keyof typeof RULES | keyof typeof COMPARISONS | keyof typeof CRITERIA
  readonly text: string
}

/** Each rule returns a sentence for each violation, and may return false for what holds. */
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

  brokenPromise: (history, setup) =>
    history.strikes
      .filter(strike => wasPromised(strike, history))
      .filter(strike => !hasSuccessor('nn1', timeForTakeover(strike, setup), history))
      .map(({ step, status }) => `no takeover followed "${failureOf(step)}": ${status?.text}`),

  silentlyOff: ({ before, strikes, after }) =>
    [before, ...strikes.map(({ status }) => status), after]
      .filter(answer => answer?.exitCode === 0)
      .flatMap(({ at, hasLease, hasSuccessor: hasTakenOver }) => [
        hasLease === false && `baton status was content at ${seconds(at)}, but there was no lease`,
        hasTakenOver === false &&
          `baton status was content at ${seconds(at)}, but then no standby took over`,
      ]),

  /** Without a content answer, the rules on promises would have nothing to judge. */
  falseAlarm: ({ before }, setup) =>
    isFlawless(setup) && before?.exitCode > 0
      ? [`baton status found fault with a healthy cluster: ${before.text}`]
      : [],

  agentHarm({ applications }) {
    const [first, second] = applications.filter(({ failed }) => failed.length > 0)
    const isAlone = first?.name === 'agent' && second === undefined
    return isAlone ? [`a call failed only with the agent: ${first.failed[0]}`] : []
  },

  crash: ({ endings, strikes }, _setup, hadoop) =>
    endings
      .filter(({ part }) => /^(zk|jn|agent)/.test(part))
      .filter(ending => !hadoop?.endings.some(other => isSameExitOfController(ending, other)))
      .filter(ending => !strikes.some(strike => excusesExit(strike, ending)))
      .map(({ part, at, exitCode }) => `${part} exited with ${exitCode} at ${seconds(at)}`),
} satisfies Record<string, (history: History, setup: Setup, hadoop?: History) => (string | false)[]>

const COMPARISONS = {
  needlessEnd: (baton, hadoop) =>
    endedOnlyIn(baton, hadoop)
      .filter(ending => !isPriceOfFailover(ending, baton, hadoop))
      .map(({ part, at }) => `${part} ended at ${seconds(at)} without need, unlike Hadoop's`),

  longerWait(baton, hadoop) {
    // An operator who pauses failovers has chosen to wait.
    if (baton.strikes.some(({ step }) => step.action === 'pause')) return []
    // The history lacks a wait that never ended.
    if (hadoop.unsettled !== undefined) return []
    const excused = frozenInTotalOutage(baton)
    return Object.entries({ an: undefined, "the agent's": ['agent'] }).flatMap(([which, names]) => {
      const [ours, theirs] = [waitMs(baton, names, excused), waitMs(hadoop, names, excused)]
      if (ours <= Math.max(theirs + LONGER_WAIT_MS, theirs * 1.5)) return []
      return [`${which} application waited ${seconds(ours)}, and ${seconds(theirs)} with Hadoop's`]
    })
  },
} satisfies Record<string, (baton: History, hadoop: History) => string[]>

/** The limits of a schedule replace the general comparisons with Hadoop's run. */
export function check({ setup, limits }: Schedule, baton: History, hadoop?: History): Violation[] {
  const apply = (rules: object, ...args: unknown[]): Violation[] =>
    Object.entries(rules).flatMap(([kind, rule]) =>
      rule(...args)
        .filter(Boolean)
        .map((text: string) => ({ kind, text })),
    )
  const own = apply(RULES, baton, setup, hadoop)
  if (limits !== undefined) return [...own, ...apply(CRITERIA, limits, baton, hadoop)]
  return hadoop === undefined ? own : [...own, ...apply(COMPARISONS, baton, hadoop)]
}

export const needsHadoop = ({ kind }: Violation): boolean => !(kind in RULES)

/** Returns the times of a `TOTAL_OUTAGE` in which a NameNode was frozen. */
function frozenInTotalOutage({ strikes, periods }: History): Interval[] {
  const during = (failure: RegExp): Interval[] =>
    strikes.filter(({ step }) => failure.test(failureOf(step)))
  const { ofJournal, ofEnsemble, ofBoth } = TOTAL_OUTAGE
  const outages = [...during(ofBoth), ...overlaps(during(ofJournal), during(ofEnsemble))]
  const isSuspended = (nameNode: string): boolean =>
    during(new RegExp(`^stop (nn|host)${nameNode.slice(-1)}$`)).length > 0
  const frozen = periods.filter(each => each.state === 'frozen' && !isSuspended(each.nameNode))
  return overlaps(outages, frozen)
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
  if (activeIn(hadoop).some(({ nameNode }) => nameNode !== 'nn1')) return []
  return endedOnlyIn(baton, hadoop).filter(ending => isPriceOfFailover(ending, baton, hadoop))
}

/**
 * True if `deploy/manual/failover.md` allows two active NameNodes in this interval: the controller
 * of the old one does not run, its watchdog cannot act, and no method can fence that NameNode.
 */
function isDocumented({ from, to }: Interval, history: History, setup: Setup): boolean {
  const begun = history.strikes.filter(strike => strike.from <= from)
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
    activeIn(history).some(period => period.nameNode === `nn${number}` && period.from < from)
  // A controller that is stopped by `restart` withdraws its lease, and its watchdog ends with it.
  const isWatched = ({ step }: Strike): boolean => {
    const [, number] = /^(?:kill|stop) zkfc(\d)/.exec(failureOf(step)) ?? []
    const isCutOff = (cut: Strike): boolean =>
      failureOf(cut.step) === `cut host${number} all` &&
      cut.from < from - WATCHDOG_MS &&
      cut.to > from
    return begun.some(isCutOff)
  }
  const isDown = (strike: Strike): boolean =>
    !isWatched(strike) &&
    to <= strike.to + CONTROLLER_BACK_MS &&
    wasActive(controller.exec(failureOf(strike.step))?.[1])
  return cannotFence && begun.some(isDown)
}

/**
 * A daemon may exit while a disk fails, and a controller may give up its start while another part
 * fails, if systemd then starts it again.
 */
function excusesExit({ step, from, to }: Strike, { part, at, exitCode }: Ending): boolean {
  if (at <= from || at >= to + CONTROLLER_BACK_MS) return false
  if (!part.startsWith('zkfc')) return DISK.includes(step.action)
  if (exitCode === NO_ZOOKEEPER) return !step.args.includes(part)
  return DISK.includes(step.action) && !FINAL_EXIT_CODES.includes(exitCode)
}

/** Only the controllers are compared, because the servers may be Baton's in both runs. */
const isSameExitOfController = (one: Ending, other: Ending): boolean =>
  one.part.startsWith('zkfc') && one.part === other.part && one.exitCode === other.exitCode

/** True if the step is a loss of nn1 that is long enough for a takeover, and comes alone. */
export function testsPromise(step: Step, steps: readonly Step[]): boolean {
  const { at, seconds: length = 0 } = step
  if (typeof at !== 'number' || length < (LOSSES[failureOf(step)] ?? Infinity)) return false
  const isApart = (other: Step): boolean =>
    typeof other.at === 'number' &&
    (other.at < at - STATUS_AHEAD_SECONDS - NOTICE_SECONDS || other.at >= at + length)
  return steps.every(other => other === step || isApart(other))
}

function wasPromised({ step, status, from }: Strike, history: History): boolean {
  const steps = history.strikes.map(strike => strike.step)
  const last = activeIn(history).findLast(period => period.from < from)
  return status?.exitCode === 0 && last?.nameNode === 'nn1' && testsPromise(step, steps)
}

function timeForTakeover({ step, from, to }: Strike, { dns }: Setup): Interval {
  const losesNameServer = dns === 'host1' && step.args[0] === 'host1'
  return { from, to: losesNameServer ? to + LOST_NAME_SERVER.laterMs : to }
}

function hasSuccessor(nameNode: string, { from, to }: Interval, history: History): boolean {
  return activeIn(history).some(
    each => each.nameNode !== nameNode && each.from >= from && each.from <= to,
  )
}

/**
 * True if the NameNode was replaced during one of `COSTLY_FAILURES`. If Hadoop's controllers have
 * failed over too, that failure may be shorter, because it only had to prevent the step-down.
 */
function isPriceOfFailover(ending: Ending, baton: History, hadoop: History): boolean {
  const isInevitable = activeIn(hadoop).some(({ nameNode }) => nameNode !== 'nn1')
  const isCostly = ({ step, from, to }: Strike): boolean =>
    COSTLY_FAILURES.some(
      ({ failure, secondsMin }) =>
        new RegExp(failure.replaceAll('N', ending.part.slice(-1))).test(failureOf(step)) &&
        Math.min(to, ending.at) - from >= (isInevitable ? 0 : secondsMin * 1000),
    )
  return wasReplaced(ending, baton) && baton.strikes.some(isCostly)
}

/** True if the NameNode had been active, and another one took over before or soon after its end. */
function wasReplaced({ part, at }: Ending, history: History): boolean {
  const own = activeIn(history).findLast(({ nameNode, from }) => nameNode === part && from < at)
  if (own === undefined) return false
  return hasSuccessor(part, { from: own.from, to: at + SUCCESSOR_WITHIN_MS }, history)
}

const lengthOf = ({ from, to }: Interval): number => to - from
