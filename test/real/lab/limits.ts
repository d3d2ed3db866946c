/* The criteria of a schedule with limits. `test/bench/README.md` summarizes them. */
import {
  activeIn,
  coveredMs,
  endedNameNodes,
  overlaps,
  seconds,
  twoActive,
  waitMs,
} from './history.ts'
import type { Ending, History, Transition } from './history.ts'
import { failureOf } from './schedule.ts'
import type { Limits } from './schedule.ts'

/** The writer's pause varies this much by chance: its timeout is 5 s, and TCP backs off. */
const PAUSE_NOISE_MS = 8_000
/**
 * How much longer than the writer an application with the agent may wait. Hadoop's client sleeps for
 * up to 23 s between two attempts, and one attempt to connect takes 20 s while no NameNode is active.
 */
const AGENT_EXTRA_MS = 45_000
/** An application's total wait varies more than the writer's pause, by one such sleep. */
const CLIENT_SLEEP_MS = 23_000
/** If a NameNode is killed, another one must begin its transition to active within this time. */
const REPLACED_MS = 10_000
/** The time of a failover counts from the last of these steps, or else from `measure`. */
const FAULT = /^(cut|block|power-off|rekey|deadlock|collect) |^kill nn/

const allows = (failover: string): boolean => ['allowed', 'required'].includes(failover)

/** Each criterion returns sentences for its violations, and false for each part that holds. */
export const CRITERIA = {
  clients(_limits, { applications, measurement }, hadoop) {
    const { pauseMs, pausesMs, hasAwaitedAll } = measurement
    const agentLimitMs = hasAwaitedAll ? Infinity : pauseMs + AGENT_EXTRA_MS
    return [
      ...applications.map(
        ({ name, failed }) => failed.length > 0 && `a call of ${name} failed: ${failed[0]}`,
      ),
      ...Object.entries(pausesMs).map(
        ([name, ms]) =>
          ms === null &&
          (hasAwaitedAll || name === 'agent') &&
          `the ${name} application did not work again`,
      ),
      pausesMs['agent'] >= agentLimitMs && `the agent's pause was ${seconds(pausesMs['agent'])}`,
      ...(hadoop === undefined ? [] : harmsOfClients(hadoop)),
    ]
  },

  agent({ agent }, baton) {
    const { from: activeAt } = activeIn(baton).find(({ nameNode }) => nameNode !== 'nn1') ?? {}
    const { waits = [] } = baton.applications.find(({ name }) => name === 'agent') ?? {}
    return waits
      .filter(({ from, to }) => from < activeAt && to > activeAt + agent * 1000)
      .map(
        ({ to }) => `the agent's application waited ${seconds(to - activeAt)} after the takeover`,
      )
  },

  bothActive({ both }, baton) {
    const ms = coveredMs(twoActive(baton))
    return [ms > both * 1000 && `two NameNodes were active for ${seconds(ms)}`]
  },

  healthyEnd({ failover, old }, baton, hadoop) {
    const exited = (hadoop === undefined ? [] : lossesOf(hadoop)).filter(each => !each.isKilled)
    const isJustified = (loss: Ending): boolean =>
      allows(failover) &&
      old !== 'survives' &&
      (isReplaced(loss, baton) || exited.some(one => one.part === loss.part))
    return [
      ...lossesOf(baton).map(loss => !isJustified(loss) && `${loss.part} was healthy, and ended`),
      ...baton.measurement.leftFrozen.map(name => `${name} stays frozen, and clients reach it`),
    ]
  },

  pause(limits, baton, hadoop) {
    const [ours, theirs = Infinity] = [baton.measurement.pauseMs, hadoop?.measurement.pauseMs]
    return [
      !baton.measurement.isServing && 'the writer is not served at the end',
      ours >= theirs + allowedExtraMs(limits, baton) &&
        `the writer waited ${seconds(ours)}, and ${seconds(theirs)} with Hadoop's controllers`,
    ]
  },

  /** The longest step hides it if an application waits twice, as through two collections. */
  totalWait(limits, baton, hadoop) {
    if (hadoop === undefined) return []
    // An application that is still waiting has no total yet.
    const names = Object.keys(baton.measurement.pausesMs).filter(name =>
      [baton, hadoop].every(({ measurement }) => measurement.pausesMs[name] !== null),
    )
    const [ours, theirs] = [measuredWaitMs(baton, names), measuredWaitMs(hadoop, names)]
    const usualMs = Math.max(theirs + allowedExtraMs(limits, baton) + CLIENT_SLEEP_MS, theirs * 1.5)
    // A replaced NameNode may answer with old data, so time with two active NameNodes raises the limit.
    const limitMs = usualMs + coveredMs(overlaps(twoActive(hadoop), [hadoop.measurement]))
    return [
      ours > limitMs &&
        `the mean application waited ${seconds(ours)} in total, and ${seconds(theirs)} with Hadoop's controllers`,
    ]
  },

  failover({ failover, within }, baton) {
    if (failover === 'never') {
      const [first] = (['steppingDown', 'activating'] as const).flatMap(kind =>
        transitionsOf(baton, kind),
      )
      return [
        first !== undefined && `${first.nameNode} changed its role`,
        !baton.measurement.hasKeptLock && 'the controller did not keep its lock',
      ]
    }
    if (failover !== 'required') return []
    const takeover = takeoverOf(baton)
    if (takeover === undefined) return ['no NameNode took over']
    const [count, ms] = [transitionsOf(baton, 'activating').length, takeover.at - faultAt(baton)]
    return [
      count > 1 && `NameNodes began ${count} transitions to active`,
      ms >= within * 1000 && `the failover began after ${seconds(ms)}`,
    ]
  },

  hadoop({ hadoop: known }, _baton, hadoop) {
    if (known === 'unknown' || hadoop === undefined) return []
    const seen = takeoverOf(hadoop) === undefined ? 'waits' : 'fails-over'
    return [seen !== known && `Hadoop's side ${seen.replace('-', ' ')}, unlike in earlier runs`]
  },
} satisfies Record<string, (limits: Limits, baton: History, hadoop?: History) => (string | false)[]>

function allowedExtraMs({ failover, extra }: Limits, baton: History): number {
  return allows(failover) && takeoverOf(baton) !== undefined ? extra * 1000 : PAUSE_NOISE_MS
}

/** Returns the total wait of an application during the measurement, as the mean of those with `names`. */
export function measuredWaitMs(history: History, names: string[]): number {
  const { from, to } = history.measurement
  const outside = [
    { from: -Infinity, to: from },
    { from: to, to: Infinity },
  ]
  return waitMs(history, names, outside)
}

/** Under Hadoop's controllers, Baton's JournalNodes and its agent must do no harm either. */
function harmsOfClients({ applications, measurement, unsettled }: History): string[] {
  const failing = applications.filter(({ failed }) => failed.length > 0).map(({ name }) => name)
  const harms = [
    unsettled !== undefined && `the changes were not read back, because ${unsettled}`,
    // A NameNode can confirm a repeated call too early, and Hadoop's controllers do not prevent it.
    ...applications.map(
      ({ name, lost }) => name !== 'repeating' && lost.length > 0 && `${name} lost ${lost[0]}`,
    ),
    measurement.isServing &&
      failing.includes('agent') &&
      !failing.includes('default') &&
      'calls failed only with the agent',
  ]
  return harms.filter(Boolean).map(harm => `with Hadoop's controllers, ${harm}`)
}

export function faultAt({ strikes, measurement }: History): number {
  const faults = strikes.filter(({ step }) => FAULT.test(failureOf(step)))
  return Math.max(measurement.from, ...faults.map(({ from }) => from))
}

/** Returns the transitions from the last fault until the end of the measurement. */
export function transitionsOf(history: History, wanted: Transition['kind']): Transition[] {
  const [from, to] = [faultAt(history), history.measurement.to]
  return history.transitions.filter(({ kind, at }) => kind === wanted && at > from && at <= to)
}

/** Returns the last transition after the fault of a NameNode that is active at the end. */
export function takeoverOf(history: History): Transition | undefined {
  return transitionsOf(history, 'activating').findLast(each => endsActive(each.nameNode, history))
}

/** Returns the NameNodes that had ended by the end of the measurement. */
export function lossesOf(history: History): Ending[] {
  return endedNameNodes(history).filter(({ at }) => at <= history.measurement.to)
}

function isReplaced({ part, at }: Ending, history: History): boolean {
  const last = history.transitions.findLast(
    each =>
      each.kind === 'activating' && each.nameNode !== part && each.at <= history.measurement.to,
  )
  return last !== undefined && endsActive(last.nameNode, history) && last.at < at + REPLACED_MS
}

function endsActive(name: string, history: History): boolean {
  const { periods, measurement } = history
  const last = periods.findLast(({ nameNode, from }) => nameNode === name && from <= measurement.to)
  return last?.state === 'active'
}
