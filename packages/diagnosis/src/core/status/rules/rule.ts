import type * as shared from '../../findings.ts'
import type { View } from '../view.ts'

export interface Found extends shared.Found {
  readonly about: string
  /** The id of the NameNode whose fencing the finding is about. */
  readonly fencingOf?: string
  /** Why no standby can take over, in a few words: "nn2 is down". */
  readonly gist?: string
}

export type Finding = shared.Finding<Found>
export type Rule = shared.Rule<View, Found>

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
