/** The verdict answers two questions: is HDFS available, and would it survive a failure? */
import { ageText } from '@baton/runtime'
import { timeOfDay } from '@baton/zkfc'
import type { Severity } from '../../findings.ts'
import {
  isBusy,
  isDown,
  joinIds,
  listActive,
  listPossibleStandbys,
  ownReportOf,
  valueOf,
} from '../../facts/answers.ts'
import { isDenied } from '../evidence/denials.ts'
import { preventsFailover } from '../findings/findings.ts'
import {
  describeLostDataNodes,
  findOverdue,
  describeDoubt,
  takeoverBy,
} from '../../standing/readiness.ts'
import { ruleOf, type Finding } from '../rules/index.ts'
import type { NameserviceFacts } from '../../facts/facts.ts'
import { isJournalLost, isJournalUnsure } from '../../spare/journal-majority.ts'
import { listCandidates } from '../takeover/candidates.ts'

/**
 * `ready`: one NameNode is active, and another can take over. `notReady`: one is active, but it
 * cannot serve clients or no other can take over. `cannotTell`: too few components answered.
 */
export type Outcome = 'ready' | 'notReady' | 'noneActive' | 'twoActive' | 'cannotTell'

/** The exit code of `baton status` for each outcome. */
export const EXIT_CODES: Readonly<Record<Outcome, number>> = {
  ready: 0,
  notReady: 1,
  noneActive: 2,
  twoActive: 2,
  cannotTell: 3,
}

export interface Verdict {
  readonly outcome: Outcome
  /** The whole verdict as two sentences: the field `serving`, followed by the field `survival`. */
  readonly text: string
  /** Says whether HDFS is available, for example "nn1 is active". */
  readonly serving: string
  /** The parts of `serving`: the news, and its explanation if there is one. */
  readonly headline: string
  readonly reason: string | null
  /**
   * Says whether a failover is possible, for example "No standby can take over: nn2 is down".
   * During an outage, it names the last active NameNode if that is known.
   */
  readonly survival: string
  /** The severity of the most severe finding, or null if there are no findings. */
  readonly severity: Severity | null
}

/** The first sentence of a verdict. */
type Serving = readonly [headline: string, reason?: string | undefined]

/** The second sentence of a verdict. */
interface Survival {
  readonly text: string
  /**
   * True if `text` does not rule out a failover. Only then does the status also predict what the
   * loss of the active NameNode's host would do.
   */
  readonly allowsTakeover?: boolean
}

export function decideVerdict(
  facts: NameserviceFacts,
  findings: readonly Finding[],
): { readonly verdict: Verdict; readonly allowsTakeover: boolean } {
  const [worst] = findings
  const [active, second] = listActive(facts)
  const severity = worst?.severity ?? null
  const judged = (
    outcome: Outcome,
    [headline, reason]: Serving,
    { text: survival, allowsTakeover = false }: Survival = { text: '' },
  ) => {
    const serving = reason === undefined ? headline : `${headline}: ${reason}`
    const text = [serving, survival].filter(part => part !== '').join('. ')
    const verdict = { outcome, text, serving, headline, reason: reason ?? null, survival, severity }
    return { verdict, allowsTakeover }
  }
  if (worst?.rule === 'nothing-answers' || worst?.rule === 'not-let-in') {
    return judged('cannotTell', ['it is unknown whether HDFS is available', worst.gist])
  }
  if (worst?.rule === 'unidentified-servers') {
    return judged('noneActive', ['NO server answers', worst.gist])
  }
  if (worst?.rule === 'without-ha') {
    return judged('notReady', [`${worst.about} runs without HA`], { text: 'It has no standby' })
  }
  if (second !== undefined) {
    return judged('twoActive', ['TWO NameNodes are active', joinIds(listActive(facts))])
  }
  if (active === undefined) {
    return judged('noneActive', describeNoneActive(facts, findings), {
      text: lastActiveText(facts),
    })
  }
  const stall = active.service?.stall
  const problem = stall
    ? `, but has ${stall.symptom} for ${ageText(stall.durationMs)}`
    : isJournalUnsure(facts)
      ? ', but may be unable to write'
      : describeWriteProblem(facts)
  const serving: Serving = [`${active.id} is active${problem}`, stall?.why]
  const blocking = findings.filter(one => !ruleOf(one).affectsOnlyClients)
  const [mostSevere] = blocking
  const [candidate] = listCandidates(facts)
  const isBlocked = mostSevere?.severity === 'critical' || mostSevere?.severity === 'error'
  const hidden = listPossibleStandbys(facts).find(({ status }) => isDenied(facts, status))
  const ifUnknown = stall ? 'notReady' : 'cannotTell'
  if (!isBlocked && candidate === undefined && hidden && mostSevere) {
    return judged(ifUnknown, serving, unknownSurvival(hidden.id, mostSevere))
  }
  if (isBlocked || candidate === undefined) {
    return judged('notReady', serving, explainNoFailover(facts, blocking))
  }
  if (mostSevere?.severity === 'unclear') {
    return judged(ifUnknown, serving, unknownSurvival(candidate.id, mostSevere))
  }
  const takeover = takeoverBy(candidate, facts)
  const unfenced = takeover?.obstacles.find(({ kind }) => kind === 'fencing')
  const risk = unfenced === undefined ? '' : `, but ${unfenced.text}`
  const doubt = describeDoubt(takeover)
  const caveat = doubt === undefined ? risk : ` (${doubt})${risk}`
  const how = facts.election === undefined ? ', by hand' : caveat
  // An error that is left means that the active NameNode cannot serve, though a failover would work.
  const outcome = severity === 'error' ? 'notReady' : 'ready'
  return judged(outcome, serving, {
    text: `${candidate.id} can take over${how}${findOverdue(candidate) ? ', but only if it can load the edits that it lacks' : ''}`,
    allowsTakeover: true,
  })
}

const REASONS_MAX = 3

function describeNoneActive(
  { nameNodes }: NameserviceFacts,
  findings: readonly Finding[],
): Serving {
  const [worst] = findings
  if (worst?.rule === 'everything-down')
    return [
      `NO NameNode ${nameNodes.every(({ status }) => isDown(status)) ? 'is active' : 'answers'}`,
      worst.gist,
    ]
  const isSure = nameNodes.every(({ status }) => status.kind === 'answered')
  const text = isSure ? 'NO NameNode is active' : 'NO NameNode says that it is active'
  const reasons =
    worst?.gist === undefined
      ? findings.flatMap(({ severity, gist = [] }) => (severity === 'error' ? gist : []))
      : [worst.gist]
  return reasons.length === 0
    ? [text]
    : [text, [...new Set(reasons)].slice(0, REASONS_MAX).join(', ')]
}

function lastActiveText({ lastActive, atMs }: NameserviceFacts): string {
  if (lastActive === undefined) return ''
  const { namenodeId, untilMs, precision } = lastActive
  const [time, ageMs] = [timeOfDay(untilMs), atMs - untilMs]
  const until = {
    exact: `${time}, ${ageText(ageMs)} ago`,
    least: `${time} or earlier, at least ${ageText(ageMs)} ago`,
    // The last sign of life may be much older than the outage, so its age would mislead.
    most: `an unknown time between ${time} and now`,
  }[precision]
  return `${namenodeId} was the last active NameNode, until ${until}`
}

/**
 * Returns a clause that says why clients cannot write to the active NameNode. Returns an empty
 * string if they can write.
 */
function describeWriteProblem(facts: NameserviceFacts): string {
  const active = listActive(facts)
  if (isJournalLost(facts)) return ', but cannot write'
  const isStuck = active.some(one => ownReportOf(one)?.silence?.isProven === true)
  if (isStuck) return ', but hangs'
  const isReadOnly = active.some(({ safeMode }) => (valueOf(safeMode) ?? '') !== '')
  if (isReadOnly) return ' and in safe mode, so clients cannot write'
  if (active.some(isBusy)) return ', but busy'
  const [lost] = active.flatMap(one => describeLostDataNodes(one, facts) ?? [])
  return lost === undefined ? '' : `, but ${lost}`
}

/**
 * Says why no failover is possible. The status rule with the most severe problem may have matched
 * several times, for example for two NameNodes that are down, so all its matches are listed.
 */
function explainNoFailover(facts: NameserviceFacts, findings: readonly Finding[]): Survival {
  const candidate = listCandidates(facts)[0]?.id
  const obstacles = findings.filter(preventsFailover)
  const [obstacle] = obstacles
  if (candidate !== undefined && obstacle === undefined) {
    const hangs = findings.some(({ rule }) => rule === 'active-hangs')
    const automatic = hangs ? 'is about to take over' : 'takes over when it exits'
    return {
      text: `${candidate} ${facts.election === undefined ? 'can take over, by hand' : automatic}`,
      allowsTakeover: true,
    }
  }
  if (candidate !== undefined && obstacle?.severity === 'unclear')
    return unknownSurvival(candidate, obstacle)
  const worst = [...obstacles, ...findings].find(({ gist }) => gist !== undefined)
  if (worst === undefined) return { text: 'No standby can take over' }
  const same = findings.filter(({ rule }) => rule === worst.rule).flatMap(({ gist = [] }) => gist)
  const failoverRisk = ruleOf(worst).failoverRisk?.(facts)
  const text = `${failoverRisk ?? 'No standby can take over'}: ${[...new Set(same)].join(', ')}`
  return { text, allowsTakeover: failoverRisk !== undefined }
}

function unknownSurvival(candidate: string, { gist }: Finding): Survival {
  return { text: `It is unknown whether ${candidate} could take over: ${gist}` }
}
