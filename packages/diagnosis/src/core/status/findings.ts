/** Applies the status rules to a nameservice. Returns the problems found, the most severe first. */
import { applyRule, sortBySeverity } from '../findings.ts'
import { whyNot } from './answers.ts'
import { findSingleNameNode } from './conversion.ts'
import { ADVICE_ON_SILENT_PODS, runsInPods } from './pods.ts'
import { RULES } from './rules/index.ts'
import { displacedRules } from './rules/foreign-election.ts'
import { NAME_SERVER_RULE } from './rules/name-servers.ts'
import { isEverythingDown } from './rules/outage.ts'
import type { Finding } from './rules/rule.ts'
import { listAnswers, adviseOnRefusal, type View } from './view.ts'

export function collectFindings(view: View): readonly Finding[] {
  // If all components are down, report that as one problem, and not once for each component.
  if (isEverythingDown(view)) {
    return judge(view).filter(({ rule }) =>
      ['everything-down', NAME_SERVER_RULE.name].includes(rule),
    )
  }
  if (isCutOff(view)) {
    if (view.slowLookups?.some(({ hasFailed }) => hasFailed) === true) {
      const remedy = 'correct the problem below, and check the network of this host'
      const lookups = judge(view).filter(({ rule }) => rule === NAME_SERVER_RULE.name)
      const why = 'no component of the cluster could be asked'
      return [{ ...CUT_OFF, why, remedy }, ...lookups]
    }
    return [runsInPods(view) ? { ...CUT_OFF, remedy: ADVICE_ON_SILENT_PODS } : CUT_OFF]
  }
  const single = findSingleNameNode(view)
  if (single !== undefined) return [single]
  return findAllRefusing(view) ?? judge(view)
}

/** The status rules whose findings affect clients, but do not prevent a failover. */
export const NOT_BLOCKING_FAILOVER: ReadonlySet<string> = new Set([
  'namenode-stalls',
  'active-in-safe-mode',
  'active-cannot-serve',
  'active-without-datanodes',
])

/** The status rules whose remedy is that a standby takes over. */
const SOLVED_BY_FAILOVER: ReadonlySet<string> = new Set(['active-hangs', 'journal-out-of-sync'])

/** True if a finding shows that no standby can take over, or leaves that in doubt. */
export function preventsFailover({ rule, severity, gist }: Finding): boolean {
  if (severity === 'warning' || severity === 'notice') return false
  // Without a `gist`, the JournalNodes refuse only the active NameNode, and not a new writer.
  if (rule === 'journal-majority') return gist !== undefined
  return !NOT_BLOCKING_FAILOVER.has(rule) && !SOLVED_BY_FAILOVER.has(rule)
}

function judge(view: View): readonly Finding[] {
  const displaced = displacedRules(view)
  const rules = RULES.filter(({ name }) => !displaced.includes(name))
  const found = rules.flatMap(rule => applyRule(rule, view))
  const isBlocked = view.candidates.length > 0 && found.some(preventsFailover)
  const remedy = 'correct the problems below, so that a standby can take over'
  const advised = found.map(one =>
    isBlocked && SOLVED_BY_FAILOVER.has(one.rule) ? { ...one, remedy } : one,
  )
  return sortBySeverity(advised)
}

export const CUT_OFF: Finding = {
  rule: 'nothing-answers',
  severity: 'unclear',
  about: 'this host',
  why: 'no component of the cluster answers. This host is cut off, or its configuration belongs to another cluster',
  remedy:
    'run this on the host of a NameNode. If everything really is down, start the coordination service and the' +
    ' JournalNodes, then the NameNodes, then the controllers',
  gist: 'this host gets no answer from any component of the cluster',
}

/**
 * True if no component answers. It is then more likely that this host has lost its network than
 * that the whole cluster is down.
 */
function isCutOff(view: View): boolean {
  return listAnswers(view).every(({ kind }) => kind === 'silent')
}

/**
 * Returns a single finding if all NameNodes refuse to report their state, for example to a user
 * without a Kerberos ticket. No other rule can give a reliable result then.
 */
function findAllRefusing(view: View): readonly Finding[] | undefined {
  const { nameNodes } = view
  const [first] = nameNodes
  if (first === undefined || nameNodes.some(({ status }) => status.kind !== 'withheld')) return
  const why = `they refuse to report their state: ${whyNot(first.status)}`
  const remedy = adviseOnRefusal(view, first.status)
  const gist = 'no NameNode reports its state'
  return [{ rule: 'not-let-in', severity: 'unclear', about: 'NameNodes', why, remedy, gist }]
}
