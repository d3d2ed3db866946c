/**
 * All that a command knows of a cluster. `status`, `check`, `switchover` and the console need only the
 * facts of each nameservice. A command that stops a daemon or a host also asks for those in this file,
 * which are read afterwards. `isHere` means "on the host that is to stop". All of it is plain JSON,
 * because `baton adopt` gets it from another process.
 */
import type { JournalBean, ReportedChannel } from '@baton/hadoop'
import type { Software } from '@baton/runtime'
import type { Answer, JournalNodeFacts, NameserviceFacts } from './facts.ts'
import { valueOf } from './answers.ts'

export interface Observation {
  readonly nameservices: readonly StopFacts[]
  readonly singleNameNodes?: readonly SingleNameNode[]
  /** The journals that the host's JournalNode keeps for none of `nameservices`. */
  readonly otherJournals: readonly OtherJournalReading[]
  /** The host's JournalNode runs, but has not listed its journals, so it may keep further ones. */
  readonly mayKeepMore?: boolean
}

export interface StopFacts extends NameserviceFacts {
  /** Undefined if the shared edits are not on JournalNodes. */
  readonly journal?: JournalReading | undefined
  /** True if the site files name neither usable JournalNodes nor a directory for the shared edits. */
  readonly lacksSharedEdits?: boolean
  /** The DataNodes that the active NameNode hears. Undefined if they are many, or unknown. */
  readonly liveDataNodes?: readonly { readonly isHere: boolean }[] | undefined
}

export interface JournalNodeMetrics {
  readonly software: Software
  /** Undefined for older releases of Hadoop. */
  readonly startedAtMs: number | undefined
  readonly journalIds: readonly string[]
  /** Only the journals that it has opened since its start. */
  readonly journals: readonly (JournalBean & { readonly id: string })[]
}

/** What is known about one JournalNode of one journal. */
export interface JournalSeat {
  readonly address: string
  readonly isHere: boolean
  /** Its answer to the calls of the status. Absent if it was not called for this journal. */
  readonly called?: JournalNodeFacts | undefined
  readonly metrics: Answer<JournalNodeMetrics>
  /** Absent if the active NameNode has not reported on it. */
  readonly channel?: ReportedChannel | undefined
  /** True if it has not caught up with the edits that another JournalNode had a moment earlier. */
  readonly isBehind?: boolean
  /** Its last txid in an observation that had just ended. If that has grown, it has taken an edit. */
  readonly earlierTxid?: number | undefined
}

export interface JournalReading {
  readonly id: string
  readonly seats: readonly JournalSeat[]
  /** The report of the active NameNode. Undefined if no NameNode is known to be active. */
  readonly report: Answer<unknown> | undefined
}

export interface OtherJournalReading extends JournalReading {
  /** `asked`: its active NameNode has reported. `unknown`: only the JournalNodes have. */
  readonly writer: 'asked' | 'unknown' | 'abandoned'
}

/** The only NameNode of a nameservice without HA. It runs on the host, or has no known address. */
export interface SingleNameNode {
  readonly nameservice: string
  readonly address?: string
}

export function seatsOf({ journal }: StopFacts): readonly JournalSeat[] {
  return journal?.seats ?? []
}

export function beanOf(
  metrics: JournalSeat['metrics'],
  journalId: string,
): JournalBean | undefined {
  return valueOf(metrics)?.journals.find(({ id }) => id === journalId)
}

/** Returns a JournalNode's last txid. If it runs but does not tell, the active NameNode's report counts. */
export function txidOf({ called, metrics, channel }: JournalSeat): number | undefined {
  const isSeen = called?.answer.kind === 'withheld' || (!called && metrics.kind === 'answered')
  return isSeen ? channel?.writtenTxid : called && valueOf(called.answer)?.lastTxid
}
