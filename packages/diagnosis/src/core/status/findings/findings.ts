/** Applies the status rules to a nameservice. Returns the problems found, the most severe first. */
import { about } from '../../subjects.ts'
import { locate } from '../evidence/daemons.ts'
import { applyRule, sortBySeverity, type Severity } from '../../findings.ts'
import { evidenceOf, whyNot } from '../../facts/answers.ts'
import { findSingleNameNode } from '../rules/conversion.ts'
import { describeDenials, isDenied } from '../evidence/denials.ts'
import { listMembers } from '../evidence/evidence.ts'
import type { Answer } from '../../facts/facts.ts'
import { runsInPods } from '../../facts/pod-names.ts'
import { ADVICE_ON_SILENT_PODS } from '../advice/pods.ts'
import { ruleOf, RULES, type RuleName, type Finding } from '../rules/index.ts'
import { isEverythingDown } from '../rules/outage.ts'
import { referToOthers, type Found } from '../rules/rule.ts'
import { explainUnresolved } from '../advice/silent-daemons.ts'
import { findUnidentified } from './unidentified-servers.ts'
import { listAnswers, adviseOnRefusal, type View } from '../takeover/view.ts'

export function collectFindings(view: View): readonly Finding[] {
  // A host that is cut off learns nothing from the silence of these servers.
  const isInformed = !isCutOff(view) || isEverythingDown(view)
  const unidentified = isInformed ? findUnidentified(view) : undefined
  if (unidentified !== undefined) return [unidentified]
  // If all components are down, report that as one problem, and not once for each component.
  if (isEverythingDown(view)) {
    return judge(view).filter(({ rule }) => rule === 'everything-down' || rule === 'slow-lookups')
  }
  if (isCutOff(view)) {
    if (view.slowLookups?.some(({ hasFailed }) => hasFailed) === true) {
      const remedy = 'correct the problem below, and check the network of this host'
      const lookups = judge(view).filter(({ rule }) => rule === 'slow-lookups')
      const why = 'no component of the cluster could be asked'
      return [locate(view, { ...CUT_OFF, why, remedy }), ...lookups]
    }
    return [locate(view, explainSilence(view))]
  }
  const single = findSingleNameNode(view)
  if (single !== undefined) return [single]
  return findHiddenActive(view) ?? findAllRefusing(view) ?? judge(view)
}

/** True if a finding shows that no standby can take over, or leaves that in doubt. */
export function preventsFailover(finding: Finding): boolean {
  if (finding.severity === 'warning' || finding.severity === 'notice') return false
  const { affectsOnlyClients, isSolvedByFailover, preventsFailoverIf } = ruleOf(finding)
  return preventsFailoverIf?.(finding) ?? !(affectsOnlyClients || isSolvedByFailover)
}

function judge(view: View): readonly Finding[] {
  const isOwnElection = view.electionState?.foreign === undefined
  const rules = RULES.filter(({ needsOwnElection }) => isOwnElection || !needsOwnElection)
  const found = rules
    .flatMap(rule => applyRule<RuleName, View, Found, Severity>(rule, view))
    .map(one => locate(view, one))
  const isBlocked = view.candidates.length > 0 && found.some(preventsFailover)
  const advice = referToOthers(', so that a standby can take over')
  const advised = found.map(one =>
    isBlocked && ruleOf(one).isSolvedByFailover ? { ...one, ...advice } : one,
  )
  return sortBySeverity(advised)
}

const START_ALL =
  'If everything really is down, start the coordination service and the JournalNodes, then the NameNodes, then the controllers'

type Unlocated = Found & Pick<Finding, 'rule' | 'severity'>

export const CUT_OFF: Unlocated = {
  rule: 'nothing-answers',
  severity: 'unclear',
  ...about('thisHost'),
  why: 'no component of the cluster answers. They are all down, this host is cut off, or its configuration belongs to another cluster',
  remedy: `run this on the host of a NameNode. ${START_ALL}`,
  gist: 'this host gets no answer from any component of the cluster',
}

function explainSilence(view: View): Unlocated {
  if (runsInPods(view)) return { ...CUT_OFF, remedy: ADVICE_ON_SILENT_PODS }
  const isLocal = (answer: Answer<unknown>): boolean => evidenceOf(answer)?.isLocal === true
  const onNames = explainUnresolved(
    view,
    listMembers(view).filter(({ answer }) => !isLocal(answer)),
  )
  if (onNames !== undefined) return { ...CUT_OFF, ...onNames }
  if (!view.nameNodes.some(({ status }) => isLocal(status))) return CUT_OFF
  return {
    ...CUT_OFF,
    remedy: `check the network of this host, and run this on another one. ${START_ALL}`,
  }
}

/**
 * True if no component answers. It is then more likely that this host has lost its network than
 * that the whole cluster is down.
 */
function isCutOff(view: View): boolean {
  return listAnswers(view).every(({ kind }) => kind === 'silent')
}

/** Returns a single finding if a NameNode that denies the caller may be the active one. */
function findHiddenActive(view: View): readonly Finding[] | undefined {
  const { active, nameNodes, caller, adviceOnRights: remedy } = view
  if (active.length > 0 || !nameNodes.some(({ status }) => isDenied(view, status))) return
  const why = describeDenials(view)
  const gist = `this user ${caller?.lacksTicket ? 'has no ticket' : 'may not ask the NameNodes'}`
  return [
    locate(view, {
      rule: 'not-let-in',
      severity: 'unclear',
      ...about('caller'),
      why,
      remedy,
      gist,
    }),
  ]
}

/**
 * Returns a single finding if all NameNodes refuse to report their state, for example because they
 * reject the ticket. No other rule can give a reliable result then.
 */
function findAllRefusing(view: View): readonly Finding[] | undefined {
  const { nameNodes } = view
  const [first] = nameNodes
  if (first === undefined || nameNodes.some(({ status }) => status.kind !== 'withheld')) return
  const why = `they refuse to report their state: ${whyNot(first.status)}`
  const remedy = adviseOnRefusal(view, first.status)
  const gist = 'no NameNode reports its state'
  return [
    locate(view, {
      rule: 'not-let-in',
      severity: 'unclear',
      ...about('namenode'),
      why,
      remedy,
      gist,
    }),
  ]
}
