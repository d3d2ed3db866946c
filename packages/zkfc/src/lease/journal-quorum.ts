import type { IpcClient, NamespaceInfo } from '@baton/hadoop'
import type { HttpAccess, Result } from '@baton/runtime'
import type { WritableJournals } from '../core/lease/unsynced-edits.ts'
import type { SurveyedQuorum } from '../survey/surveyed-quorum.ts'

interface ProbeAges {
  /**
   * For each JournalNode of a majority, the time since it last answered a lease probe. Hadoop's
   * JournalNodes do not report that.
   */
  readonly probeAgesMs: readonly (number | undefined)[]
}

export interface HeardAges extends ProbeAges {
  /** The time since one of them last heard the greeting that was asked for, if any has. */
  readonly greetingAgeMs?: number | undefined
}

/** An epoch that a majority has promised, with the ages that they reported at that moment. */
export interface RaisedEpoch extends ProbeAges {
  readonly epoch: number
}

interface Limits {
  readonly limitMs: number
  readonly signal?: AbortSignal
}

/** Access to the epochs of the JournalNodes that hold the shared edits. */
export interface JournalQuorum extends SurveyedQuorum {
  /** Identifies the set of JournalNodes. It is equal on all hosts that configure the same ones. */
  readonly name: string
  /** Returns why the last calls have reached no majority, if that is so. It sends no request. */
  whyNoMajority(): { readonly isRefusal: boolean; readonly text: string } | undefined
  /** Sends a lease probe, which asks each JournalNode for its promised epoch. */
  probe(
    ipc: IpcClient,
    limits: Limits,
    onAnswer: (journalNode: number, epoch: number) => void,
  ): void
  readProbeAges(ipc: IpcClient, limits: Limits, greeting?: string): Promise<Result<HeardAges>>
  /** Counts the JournalNodes that answer, and those that would take the active NameNode's next write. */
  countWritable(ipc: IpcClient, web: HttpAccess, limits: Limits): Promise<WritableJournals>
  /** Raises the promised epoch on a majority of the JournalNodes. */
  raise(
    ipc: IpcClient,
    namespace: NamespaceInfo,
    limits: Limits & { readonly newEpochLimitMs: number },
  ): Promise<Result<RaisedEpoch>>
}
