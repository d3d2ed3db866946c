/* Checks all of ZooKeeper's guarantees to clients against the history that the clients recorded. */
import { acknowledgedWriteProblems } from './acknowledged-writes.ts'
import type { ClientHistory, FinalTree } from './client-history.ts'
import { connectionOrderProblems } from './connection-order.ts'
import type { OrderedAnswers } from './connection-order.ts'
import { ephemeralProblems } from './ephemeral-owner.ts'
import { BUDGET, checkZnode } from './linearizability.ts'
import type { Budget } from './linearizability.ts'
import { sessionOrderProblems } from './session-order.ts'
import { watchOrderProblems } from './watch-order.ts'
import { znodeCalls } from './znode-calls.ts'

export interface Judgement {
  /** A description of each violated guarantee. */
  readonly problems: readonly string[]
  /**
   * The znodes for which the linearizability search reached its limit of steps or time. They do not
   * count as passed.
   */
  readonly unknown: readonly string[]
  readonly znodeCount: number
}

export function checkHistory(
  history: ClientHistory,
  finals: readonly FinalTree[] = [],
  budget: Budget = BUDGET,
  closers: OrderedAnswers = 'ordered',
): Judgement {
  const problems = [
    ...sessionOrderProblems(history),
    ...connectionOrderProblems(history, finals, closers),
    ...watchOrderProblems(history),
    ...ephemeralProblems(history, finals),
    ...acknowledgedWriteProblems(history, finals),
  ]
  const unknown: string[] = []
  const znodes = znodeCalls(history, finals, closers)
  for (const [path, calls] of znodes) {
    const verdict = checkZnode(calls, null, budget)
    if (verdict.kind === 'violation') problems.push(`${path} is ${verdict.text}`)
    if (verdict.kind === 'unknown') unknown.push(`${path}: ${verdict.why}`)
  }
  return { problems, unknown, znodeCount: znodes.size }
}
