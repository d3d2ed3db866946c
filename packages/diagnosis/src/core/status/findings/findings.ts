/** Applies the status rules to a nameservice. Returns the problems found, the most severe first. */
import { about } from '../../subjects.ts'
import { locate } from '../evidence/daemons.ts'
import { applyRule, sortBySeverity, type Severity } from '../../findings.ts'
import { electionOf, evidenceOf, listActive, whyNot } from '../../facts/answers.ts'
import { findSingleNameNode } from '../rules/conversion.ts'
import { adviseOnRefusal, describeDenials, isDenied } from '../evidence/denials.ts'
import { listAnswers, listMembers } from '../evidence/evidence.ts'
import type { Answer, NameserviceFacts } from '../../facts/facts.ts'
import { runsInPods } from '../../facts/pod-names.ts'
import { ADVICE_ON_SILENT_PODS } from '../advice/pods.ts'
import { ruleOf, RULES, type RuleName, type Finding } from '../rules/index.ts'
import { isEverythingDown } from '../rules/outage.ts'
import { referToOthers, type Found } from '../rules/rule.ts'
import { explainUnresolved } from '../advice/silent-daemons.ts'
import { findUnidentified } from './unidentified-servers.ts'
import { listCandidates } from '../takeover/candidates.ts'

export function collectFindings(facts: NameserviceFacts): readonly Finding[] {
  // A host that is cut off learns nothing from the silence of these servers.
  const isInformed = !isCutOff(facts) || isEverythingDown(facts)
  const unidentified = isInformed ? findUnidentified(facts) : undefined
  if (unidentified !== undefined) return [unidentified]
  // If all components are down, report that as one problem, and not once for each component.
  if (isEverythingDown(facts)) {
    return judge(facts).filter(({ rule }) => rule === 'everything-down' || rule === 'slow-lookups')
  }
  if (isCutOff(facts)) {
    if (facts.slowLookups?.some(({ hasFailed }) => hasFailed) === true) {
      const remedy = 'correct the problem below, and check the network of this host'
      const lookups = judge(facts).filter(({ rule }) => rule === 'slow-lookups')
      const why = 'no component of the cluster could be asked'
      return [locate(facts, { ...CUT_OFF, why, remedy }), ...lookups]
    }
    return [locate(facts, explainSilence(facts))]
  }
  const single = findSingleNameNode(facts)
  if (single !== undefined) return [single]
  return findHiddenActive(facts) ?? findAllRefusing(facts) ?? judge(facts)
}

/** True if a finding shows that no standby can take over, or leaves that in doubt. */
export function preventsFailover(finding: Finding): boolean {
  if (finding.severity === 'warning' || finding.severity === 'notice') return false
  const { affectsOnlyClients, isSolvedByFailover, preventsFailoverIf } = ruleOf(finding)
  return preventsFailoverIf?.(finding) ?? !(affectsOnlyClients || isSolvedByFailover)
}

function judge(facts: NameserviceFacts): readonly Finding[] {
  const isOwnElection = electionOf(facts)?.foreign === undefined
  const rules = RULES.filter(({ needsOwnElection }) => isOwnElection || !needsOwnElection)
  const found = rules
    .flatMap(rule => applyRule<RuleName, NameserviceFacts, Found, Severity>(rule, facts))
    .map(one => locate(facts, one))
  const isBlocked = found.some(preventsFailover) && listCandidates(facts).length > 0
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

function explainSilence(facts: NameserviceFacts): Unlocated {
  if (runsInPods(facts)) return { ...CUT_OFF, remedy: ADVICE_ON_SILENT_PODS }
  const isLocal = (answer: Answer<unknown>): boolean => evidenceOf(answer)?.isLocal === true
  const onNames = explainUnresolved(
    facts,
    listMembers(facts).filter(({ answer }) => !isLocal(answer)),
  )
  if (onNames !== undefined) return { ...CUT_OFF, ...onNames }
  if (!facts.nameNodes.some(({ status }) => isLocal(status))) return CUT_OFF
  return {
    ...CUT_OFF,
    remedy: `check the network of this host, and run this on another one. ${START_ALL}`,
  }
}

/**
 * True if no component answers. It is then more likely that this host has lost its network than
 * that the whole cluster is down.
 */
function isCutOff(facts: NameserviceFacts): boolean {
  return listAnswers(facts).every(({ kind }) => kind === 'silent')
}

const NOT_LET_IN = { rule: 'not-let-in', severity: 'unclear' } as const

/** Returns a single finding if a NameNode that denies the caller may be the active one. */
function findHiddenActive(facts: NameserviceFacts): readonly Finding[] | undefined {
  const { nameNodes, caller, adviceOnRights: remedy } = facts
  if (listActive(facts).length > 0 || !nameNodes.some(({ status }) => isDenied(facts, status)))
    return
  const why = describeDenials(facts)
  const gist = `this user ${caller?.lacksTicket ? 'has no ticket' : 'may not ask the NameNodes'}`
  return [locate(facts, { ...NOT_LET_IN, ...about('caller'), why, remedy, gist })]
}

/**
 * Returns a single finding if all NameNodes refuse to report their state, for example because they
 * reject the ticket. No other rule can give a reliable result then.
 */
function findAllRefusing(facts: NameserviceFacts): readonly Finding[] | undefined {
  const { nameNodes } = facts
  const [first] = nameNodes
  if (first === undefined || nameNodes.some(({ status }) => status.kind !== 'withheld')) return
  const why = `they refuse to report their state: ${whyNot(first.status)}`
  const remedy = adviseOnRefusal(facts, first.status)
  const gist = 'no NameNode reports its state'
  return [locate(facts, { ...NOT_LET_IN, ...about('namenode'), why, remedy, gist })]
}
