/** The verdict answers two questions: is HDFS available, and would it survive a failure? */
import { ageText } from '@baton/runtime'
import { timeOfDay } from '@baton/zkfc'
import { idsOf, reportOf, told } from './answers.ts'
import type { Finding } from './findings.ts'
import type { Severity } from './rules/index.ts'
import type { View } from './view.ts'

/**
 * `ready`: one NameNode is active, and another can take over. `notReady`: one is active, but no
 * other can take over. `cannotTell`: too few components answered.
 */
export type Outcome = 'ready' | 'notReady' | 'noneActive' | 'twoActive' | 'cannotTell'

export interface Verdict {
  readonly outcome: Outcome
  /** `serving` and `survival`, as two sentences. */
  readonly text: string
  /** Says whether HDFS is available, for example "nn1 is active". */
  readonly serving: string
  /**
   * Says whether a failover is possible, for example "No standby can take over: nn2 is down".
   * During an outage, it names the last active NameNode if that is known.
   */
  readonly survival: string
  /** The severity of the most severe finding, or null if there are no findings. */
  readonly severity: Severity | null
}

/** These rules affect clients, but do not prevent a failover. */
const NOT_OF_FAILOVERS: ReadonlySet<string> = new Set(['active-in-safe-mode'])

export function verdictOf(view: View, findings: readonly Finding[]): Verdict {
  const [worst] = findings
  const [active, second] = view.active
  const severity = worst?.severity ?? null
  const judged = (outcome: Outcome, serving: string, survival = ''): Verdict => {
    const text = [serving, survival].filter(part => part !== '').join('. ')
    return { outcome, text, serving, survival, severity }
  }
  if (worst !== undefined && BLIND.has(worst.rule)) {
    return judged('cannotTell', `nobody can tell whether HDFS serves: ${worst.gist}`)
  }
  if (second !== undefined) {
    return judged('twoActive', `TWO NameNodes are active: ${idsOf(view.active)}`)
  }
  if (active === undefined) {
    return judged('noneActive', noneActiveText(view, findings), lastActiveText(view))
  }
  const serving = `${active.id} is active${hindrance(view)}`
  const blocking = findings.filter(({ rule }) => !NOT_OF_FAILOVERS.has(rule))
  const [gravest] = blocking
  const [candidate] = view.candidates
  const isBlocked = gravest?.severity === 'critical' || gravest?.severity === 'error'
  if (isBlocked || candidate === undefined) {
    return judged('notReady', serving, whyNobody(blocking, candidate?.id))
  }
  if (gravest?.severity === 'unclear') {
    const survival = `Nobody can tell whether ${candidate.id} could take over: ${gravest.gist}`
    return judged('cannotTell', serving, survival)
  }
  const how = view.election === undefined ? ', by hand' : ''
  return judged('ready', serving, `${candidate.id} can take over${how}`)
}

/** These rules mean that too few components answered for any verdict. */
const BLIND: ReadonlySet<string> = new Set(['nothing-answers', 'not-let-in'])

const REASONS_MAX = 3

function noneActiveText({ nameNodes }: View, findings: readonly Finding[]): string {
  const [worst] = findings
  if (worst?.rule === 'everything-down') return 'NO NameNode is active: nothing runs'
  const isSure = nameNodes.every(({ status }) => status.kind === 'told')
  const text = isSure ? 'NO NameNode is active' : 'NO NameNode says that it is active'
  const reasons =
    worst?.gist === undefined
      ? findings.flatMap(({ severity, gist = [] }) => (severity === 'error' ? gist : []))
      : [worst.gist]
  return reasons.length === 0
    ? text
    : `${text}: ${[...new Set(reasons)].slice(0, REASONS_MAX).join(', ')}`
}

function lastActiveText({ lastActive, atMs }: View): string {
  if (lastActive === undefined) return ''
  const { namenodeId, untilMs } = lastActive
  return `${namenodeId} was active last, until ${timeOfDay(untilMs)}, ${ageText(atMs - untilMs)} ago`
}

/** Returns a clause that says why clients cannot write to the active NameNode, or no text. */
function hindrance({ active, isJournalLost }: View): string {
  if (isJournalLost) return ', and cannot write'
  const isStuck = active.some(one => reportOf(one.controller)?.silence?.isProven === true)
  if (isStuck) return ', and hangs'
  const isReadOnly = active.some(({ safeMode }) => (told(safeMode) ?? '') !== '')
  return isReadOnly ? ' and in safe mode, so clients cannot write' : ''
}

const NOBODY = 'No standby can take over: '

/** The opening words for rules whose effect is not simply that no standby can take over. */
const COMES_TO: Readonly<Record<string, string>> = {
  'fencing-would-fail': 'If it hangs, no standby can take over: ',
  'fences-nothing': 'A failover could damage the file system: ',
}

/** Lists every finding of the most severe rule, because several NameNodes may be down. */
function whyNobody(findings: readonly Finding[], candidate: string | undefined): string {
  const [worst] = findings.filter(({ gist }) => gist !== undefined)
  if (worst?.rule === 'active-hangs' && candidate !== undefined) {
    return `${candidate} is about to take over`
  }
  if (worst === undefined) return 'No standby can take over'
  const same = findings.filter(({ rule }) => rule === worst.rule).flatMap(({ gist = [] }) => gist)
  return (COMES_TO[worst.rule] ?? NOBODY) + [...new Set(same)].join(', ')
}
