import type * as shared from '../../findings.ts'
import type { CommandRuleName, StatusRuleName } from '../../rule-names.ts'
import type { View } from '../view.ts'

export interface Found extends shared.Found {
  readonly about: string
  /** The id of the NameNode whose fencing the finding is about. */
  readonly fencingOf?: string
  /** Why no standby can take over, in a few words: "nn2 is down". */
  readonly gist?: string
}

export type Finding = shared.Finding<StatusRuleName | CommandRuleName, Found>
export type Rule = shared.Rule<StatusRuleName, View, Found> & RuleProperties

/**
 * What the findings of a rule mean for other decisions. By default, a critical finding or an error
 * rules out both a failover and a switchover.
 */
export interface RuleProperties {
  /** The problem affects clients, but does not prevent a failover. */
  readonly affectsOnlyClients?: true
  /** The remedy is that a standby takes over. */
  readonly isSolvedByFailover?: true
  /** Selects the findings that prevent a failover, if not all of them do. */
  readonly preventsFailoverIf?: (found: Found) => boolean
  /** The problem does not block a switchover, because the switchover may end it. */
  readonly allowsSwitchover?: true
  /** The verdict's words in place of "No standby can take over", if some failovers still work. */
  readonly failoverRisk?: (view: View) => string | undefined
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
export function errorIfNoCandidate({ candidates }: View): shared.Severity {
  return candidates.length === 0 ? 'error' : 'warning'
}

/** True if this host reaches no coordination server, or finds no parent znode there. */
export function lacksElection({ election, electionState }: View): boolean {
  return election?.kind === 'silent' || electionState?.isFormatted === false
}

/**
 * Returns the words that begin the advice to move the active role, if the move has to wait. That is
 * so without the JournalNodes or the election, or if the caller knows another obstacle.
 */
export function delayMove(view: View, hasObstacle = false): string {
  const { isJournalLost, isNewWriterRefused } = view
  const mustWait = hasObstacle || lacksElection(view) || isJournalLost || isNewWriterRefused
  return mustWait ? 'once the other problems are corrected: ' : ''
}
