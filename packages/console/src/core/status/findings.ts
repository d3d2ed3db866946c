/** What is wrong, the gravest first: what the table of rules finds, where enough answers to judge. */
import { whyNot } from './answers.ts'
import { RULES, SEVERITIES, type Found, type Severity } from './rules/index.ts'
import { isEverythingDown } from './rules/outage.ts'
import { answersOf, toBeTold, type View } from './view.ts'

export interface Finding extends Found {
  /** The name of the rule that found it. */
  readonly rule: string
  readonly severity: Severity
}

export function findingsOf(view: View): readonly Finding[] {
  // What is down is then said once, not part by part.
  if (isEverythingDown(view)) return judge(view).filter(({ rule }) => rule === 'everything-down')
  if (isCutOff(view)) return [CUT_OFF]
  return nobodyTells(view) ?? judge(view)
}

function judge(view: View): readonly Finding[] {
  const found = RULES.flatMap(({ name: rule, severity, find }) => {
    const grade = typeof severity === 'string' ? severity : severity(view)
    return find(view).map(one => ({ rule, severity: grade, ...one }))
  })
  return SEVERITIES.flatMap(grade => found.filter(({ severity }) => severity === grade))
}

export const CUT_OFF: Finding = {
  rule: 'nothing-answers',
  severity: 'unclear',
  about: 'this host',
  why: 'no part of the cluster answers it: it is cut off, or its configuration belongs to another cluster',
  remedy:
    'run this on the host of a NameNode. If everything really is down, start the coordination service and the' +
    ' JournalNodes, then the NameNodes, then the controllers',
  gist: 'nothing answers this host',
}

/** Whether nothing at all answers: then it is more likely this host that is cut off. */
function isCutOff(view: View): boolean {
  return answersOf(view).every(({ kind }) => kind === 'silent')
}

/**
 * Finds NameNodes that tell nothing, as without a ticket where Kerberos is on: all other findings
 * would rest on nothing.
 */
function nobodyTells(view: View): readonly Finding[] | undefined {
  const { nameNodes } = view
  const [first] = nameNodes
  if (first === undefined || nameNodes.some(({ status }) => status.kind !== 'withheld')) return
  const why = `they answer, and say: ${whyNot(first.status)}`
  const remedy = toBeTold(view, first.status)
  const gist = 'no NameNode reports its state'
  return [{ rule: 'not-let-in', severity: 'unclear', about: 'NameNodes', why, remedy, gist }]
}
