/** Asks `core/spare` whether a cluster can spare a host, and returns the answer in sentences. */
import type { Part } from '../standing/standing.ts'
import type { Loss } from '../spare/loss.ts'
import { findAssumptions, findReasons } from '../spare/needs.ts'
import type { Marks, Reason } from '../spare/reasons.ts'
import { decideStop, type StopRequest } from '../spare/stop-verdict.ts'
import { wordReason } from './reason-text.ts'
import { wordRemarks } from './remark-text.ts'
import type { Words } from './words.ts'
import type { Observation } from '../facts/observation.ts'

/** A reason against the loss, in words. */
export interface Obstacle extends Marks, Words {}

export interface StopVerdict {
  /** The parts that were judged. */
  readonly parts: readonly Part[]
  readonly obstacles: readonly Obstacle[]
  /** What remains of each nameservice and journal, as sentences. Empty if there is an obstacle. */
  readonly remaining: readonly string[]
  /** The limits of the answer, as sentences. */
  readonly notJudged: readonly string[]
}

export function findObstacles(cluster: Observation, loss: Loss): readonly Obstacle[] {
  return findReasons(cluster, loss).map(reason => toObstacle(reason, loss))
}

/** Returns the sentences that name the scope of a "yes". */
export function listAssumptions(cluster: Observation, loss: Loss): readonly string[] {
  return wordRemarks(findAssumptions(cluster, loss), cluster)
}

export function judgeStop(cluster: Observation, request: StopRequest): StopVerdict {
  const { loss, reasons, remaining, notJudged } = decideStop(cluster, request)
  return {
    parts: loss.parts,
    obstacles: reasons.map(reason => toObstacle(reason, loss)),
    remaining: wordRemarks(remaining, cluster),
    notJudged: wordRemarks(notJudged, cluster),
  }
}

function toObstacle(reason: Reason, loss: Loss): Obstacle {
  const { kind, nameservice, risk, part } = reason
  return {
    ...(kind && { kind }),
    ...(nameservice !== undefined && { nameservice }),
    ...(risk && { risk }),
    ...(part && { part }),
    ...wordReason(reason, loss),
  }
}
