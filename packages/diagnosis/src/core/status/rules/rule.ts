import type * as shared from '../../findings.ts'
import type { About, Named } from '../../subjects.ts'
import type { Reasoned } from '../evidence/reasons.ts'
import type { NameserviceFacts } from '../../facts/facts.ts'
import { listCandidates } from '../takeover/candidates.ts'
import { electionOf } from '../../facts/answers.ts'
import { isJournalLost, isNewWriterRefused } from '../../spare/journal-majority.ts'

/** What a rule returns. `locate` adds the nameservice and the host to its subjects. */
export interface Found extends Omit<shared.Found, keyof Named>, About, Reasoned {
  /** Replaces the severity of the rule. */
  readonly severity?: shared.Severity
  /** The id of the NameNode whose fencing the finding is about. */
  readonly fencingOf?: string
  /** Why no standby can take over, in a few words: "nn2 is down". */
  readonly gist?: string
  /** Present if `remedy` only refers to the other findings, so that one of those has the first step. */
  readonly refersToOthers?: true
}

export type FindingOf<Name extends string> = shared.Finding<
  Name,
  Omit<Found, 'subjects' | 'reason' | 'severity'> & Named
>
type Rule<Name extends string> = shared.Rule<Name, NameserviceFacts, Found> & RuleProperties

/** Checks the type of a rule, and keeps its name as a type, from which `RuleName` is made. */
export function defineRule<Name extends string>(rule: Rule<Name>): Rule<Name> {
  return rule
}

export function defineRules<Name extends string>(
  rules: readonly Rule<Name>[],
): readonly Rule<Name>[] {
  return rules
}

/**
 * The severity in `baton check`, which decides its exit code. A lasting fault of the setup is a
 * `warning` or an `error`, or the `same` as in the status. The present state of the cluster, such as
 * a pause or an outage, is a `notice`, because scripts check their files during maintenance too.
 */
type SeverityInCheck = 'error' | 'warning' | 'notice' | 'same'

export interface ShownInCheck {
  readonly severity: SeverityInCheck
  /** The key or the file to correct. */
  readonly key?: string
  readonly file?: string
}

/** A fault that lasts until somebody corrects it, but that makes no switchover dangerous. */
export const LASTING_FAULT = {
  severity: 'warning',
  check: 'warning',
  stopsSwitchover: false,
} as const

/** A state of the cluster that needs attention, but is no mistake in its files. */
export const PASSING_FAULT = {
  severity: 'warning',
  check: 'notice',
  stopsSwitchover: false,
} as const

/** A state of the cluster in which the active role cannot move. */
export const NO_FAILOVER = { severity: 'error', check: 'notice', stopsSwitchover: true } as const

/** False hides a finding, if a rule of `baton check` reports the same, or a healthy cluster has it. */
type InCheck = false | SeverityInCheck | ShownInCheck

interface ReportedDaemon {
  readonly address: string
  readonly silence?: string
}

export type ChooseInCheck = (
  finding: About & { readonly severity: shared.Severity },
  status: {
    readonly coordinationServers: readonly (ReportedDaemon & { readonly mode: string | null })[]
    readonly journalNodes: readonly (ReportedDaemon & { readonly faults: readonly string[] })[]
  },
) => InCheck

/** `baton check` has a rule of its own for the daemons that do not answer. */
export const showUnlessSilent: ChooseInCheck = (
  { subjects },
  { coordinationServers, journalNodes },
) =>
  [...coordinationServers, ...journalNodes].some(
    ({ address, silence }) => silence === undefined && subjects.some(({ id }) => id === address),
  ) && 'notice'

/** Shows a JournalNode or a coordination server that answers, but does not count for a majority. */
export function showAsUnusable({ severity }: { readonly severity: shared.Severity }): ShownInCheck {
  return { severity: severity === 'warning' ? severity : 'error' }
}

/**
 * What the findings of a rule mean for other decisions. By default, a critical finding or an error
 * rules out a failover.
 */
export interface RuleProperties {
  /** Whether and how `baton check` shows the findings. */
  readonly check: InCheck | ChooseInCheck
  /**
   * Whether `baton switchover` refuses. With `ifError`, it does while the finding is critical or an
   * error. With `byOwnCheck`, one of its checks decides from the details, as whether the finding
   * concerns the target. With `unlessFenced`, `--allow-fencing` overrides the refusal.
   */
  readonly stopsSwitchover: boolean | 'ifError' | 'byOwnCheck' | 'unlessFenced'
  /**
   * A finding quotes the logs of its subjects. With `controllers`, it also
   * quotes theirs. With `standbys`, it quotes those of the other NameNodes instead. With `none`,
   * it describes a choice of the operator, which no log explains.
   */
  readonly logs?: 'controllers' | 'standbys' | 'none'
  /** The problem affects clients, but does not prevent a failover. */
  readonly affectsOnlyClients?: true
  /** The remedy is that a standby takes over. */
  readonly isSolvedByFailover?: true
  /** Selects the findings that prevent a failover, if not all of them do. */
  readonly preventsFailoverIf?: (found: Found) => boolean
  /** The verdict's words in place of "No standby can take over", if some failovers still work. */
  readonly failoverRisk?: (facts: NameserviceFacts) => string | undefined
  /** The words of the switchover's check of fencing, in place of "would fail". */
  readonly fencingSummary?: string
  /** Another fencing method would work, so the switchover's check of fencing ignores the problem. */
  readonly allowsFencing?: true
  /** The rule reports a failed rehearsal of fencing. */
  readonly isAboutRehearsal?: true
  /** The rule reports a mistake in the setup, which usually affects several components alike. */
  readonly isAboutSetup?: true
  /** The rule is skipped while another cluster uses the znodes, because its advice would be wrong. */
  readonly needsOwnElection?: true
}

/** A problem with one standby is an error only if no other standby can take over. */
export function errorIfNoCandidate(facts: NameserviceFacts): shared.Severity {
  return listCandidates(facts).length === 0 ? 'error' : 'warning'
}

/** True if this host reaches no coordination server, or finds no parent znode there. */
export function lacksElection(facts: NameserviceFacts): boolean {
  return facts.election?.kind === 'silent' || electionOf(facts)?.isFormatted === false
}

/**
 * Returns the words that begin the advice to move the active role, if the move has to wait. That is
 * so without the JournalNodes or the election, or if the caller knows another obstacle.
 */
export function delayMove(facts: NameserviceFacts, hasObstacle = false): string {
  const mustWait =
    hasObstacle || lacksElection(facts) || isJournalLost(facts) || isNewWriterRefused(facts)
  return mustWait ? 'once the other problems are corrected: ' : ''
}

/** Returns the advice of a finding for which nothing can be done but to correct the other findings. */
export function referToOthers(rest: string): Pick<Found, 'remedy' | 'refersToOthers'> {
  return { remedy: `correct the problems below${rest}`, refersToOthers: true }
}
