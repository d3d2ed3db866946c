/** Collects what the daemons have refused to tell this caller. That is no fault of the daemons. */
import { causeOf, isActive, whyNot } from '../../facts/answers.ts'
import type { Answer, NameNodeFacts, NameserviceFacts } from '../../facts/facts.ts'
import { holdsLock } from '../../standing/lock.ts'

export interface Denial {
  /** What could not be checked, such as "the JournalNodes". */
  readonly subject: string
  /** The words of the first daemon that has refused. */
  readonly why: string
}

/** If a daemon refuses the NameNode's own identity, the site has a fault, and no other user helps. */
function isAboutCaller({ caller, nameNodes }: NameserviceFacts): boolean {
  if (caller === undefined) return false
  if (!caller.isNameNode) return true
  // Without Kerberos, the NameNodes' user is only guessed from its name.
  return !caller.usesKerberos && nameNodes.some(({ health }) => causeOf(health) === 'denied')
}

/** True if the answer is missing because of the caller's rights. */
export function isDenied(facts: NameserviceFacts, answer: Answer<unknown> | undefined): boolean {
  if (answer === undefined || !isAboutCaller(facts)) return false
  const cause = causeOf(answer)
  const usesKerberos = facts.caller?.usesKerberos === true
  // Without Kerberos, a web port treats all users alike, and znodes need a password instead of a user.
  if (cause === 'webForbidden') return usesKerberos
  if (cause === 'webNeedsLogin') return facts.caller?.lacksTicket === true
  if (answer === facts.election && !usesKerberos && isSuperuser(facts.nameNodes)) return false
  return cause === 'denied'
}

/** True if the caller is a superuser of HDFS, who alone may check the health of a NameNode. */
export function isSuperuser(nameNodes: readonly Pick<NameNodeFacts, 'health'>[]): boolean {
  return nameNodes.some(({ health }) => health.kind === 'answered')
}

export function listDenials(facts: NameserviceFacts): readonly Denial[] {
  const { nameNodes, journalNodes = [], election } = facts
  const questions = {
    'the state of the NameNodes': nameNodes.map(({ status }) => status),
    'the health of the NameNodes': nameNodes.map(({ health }) => health),
    'the web ports of the NameNodes': nameNodes.map(({ lastTxid }) => lastTxid),
    'the controllers': nameNodes.map(({ controller }) => controller?.denial),
    'the JournalNodes': journalNodes.map(({ answer }) => answer),
    'the lock': [election],
  }
  return Object.entries(questions).flatMap(([subject, answers]) => {
    const first = answers.find(answer => isDenied(facts, answer))
    return first === undefined ? [] : { subject, why: whyNot(first) }
  })
}

export function describeDenials(facts: NameserviceFacts): string {
  const { name, lacksTicket } = facts.caller ?? {}
  if (lacksTicket) return `${name} has no valid Kerberos ticket, so the cluster was not checked`
  const denials = listDenials(facts)
  const subjects = new Intl.ListFormat('en-GB').format(denials.map(({ subject }) => subject))
  return `${name} was denied, so ${subjects} could not be checked (${denials[0]?.why})`
}

/** True if a denial leaves open whether a standby could take over. */
export function isVerdictDenied(facts: NameserviceFacts): boolean {
  const { nameNodes, election } = facts
  if (nameNodes.some(({ status }) => isDenied(facts, status))) return true
  // Baton's controllers have read the znodes with their own rights.
  const isVouchedFor =
    nameNodes.some(node => isActive(node) && holdsLock(facts, node)) &&
    nameNodes.some(({ controller }) => controller?.takeover?.isConfirmed)
  return isDenied(facts, election) && !isVouchedFor
}

/** Returns the remedy for a component that answers but refuses a query. */
export function adviseOnRefusal(
  { adviceOnRights }: NameserviceFacts,
  answer: Answer<unknown>,
): string {
  if (causeOf(answer) === 'withoutHa') {
    return 'check the address in the files of this host. If it is right, that NameNode was started with files without HA, and accepts changes that the other one never sees: stop it, and back up its directories'
  }
  return causeOf(answer) === 'needsKerberos'
    ? 'the cluster uses Kerberos, but the configuration of this host does not: copy the files of a NameNode'
    : adviceOnRights
}
