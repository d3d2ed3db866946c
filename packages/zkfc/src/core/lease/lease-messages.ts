/** The inputs and effects of `LeaseKeeper`. */
import type { HeldRole } from './held-role.ts'
import type { ProcessIdentity } from '../inputs-and-effects.ts'
import type { Epochs } from './lease-epochs.ts'
import type { FreezeCheck } from './unsynced-edits.ts'

/**
 * The content of the lease file. A controller with a lease guarantees to freeze its NameNode with
 * SIGSTOP before another takes over. It writes this file before the lease znode, so that it still
 * knows which process to freeze if it is restarted.
 */
export interface LeaseRecord {
  readonly identity: ProcessIdentity
  readonly epochs: Epochs
  /** The wall-clock time of the freeze. Present while the NameNode is frozen with unsynced edits. */
  readonly frozenInWriteAt?: number
}

/**
 * The result of renewing the lease: a write of the lease znode, followed by reads of the lock and
 * the breadcrumb.
 */
export type RenewalResult =
  /**
   * The write of the lease znode was committed. The reads after it showed that no other controller
   * held the lock or had written the breadcrumb.
   */
  | { readonly outcome: 'renewed' }
  /** The breadcrumb names only other NameNodes. */
  | { readonly outcome: 'replaced'; readonly successorId: string }
  /** The coordination service does not allow the write. */
  | { readonly outcome: 'refused'; readonly problem: string }
  /**
   * The lease was not renewed: ZooKeeper did not answer, or another controller may be taking over.
   */
  | { readonly outcome: 'unknown' }

/** A NameNode's answer to a request for its state. `unknown`: the request failed. */
export type ReportedState = 'active' | 'inactive' | 'unknown'

/**
 * The result of sending a signal to the NameNode. `stopped` means that the process was already
 * stopped when SIGSTOP was sent.
 */
export type SignalOutcome = 'done' | 'stopped' | 'gone' | 'refused'
export type LeaseSignal = 'stop' | 'continue' | 'kill'

export type LeaseInputBody =
  | { readonly kind: 'tick' }
  | HeldRole
  /**
   * An earlier run of this controller left a lease file, and the NameNode process that the file
   * names still exists.
   */
  | { readonly kind: 'restored'; readonly record: LeaseRecord; readonly isStopped: boolean }
  /** `problem` says why no lease can be offered. It is absent if the lease file was written. */
  | { readonly kind: 'recorded'; readonly problem?: string }
  | { readonly kind: 'breadcrumbChanged' }
  | {
      readonly kind: 'epochAnswered'
      readonly id: number
      readonly journalNode: number
      readonly epoch: number
    }
  | { readonly kind: 'renewalEnded'; readonly id: number; readonly result: RenewalResult }
  | { readonly kind: 'ownState'; readonly id: number; readonly state: ReportedState }
  | { readonly kind: 'anotherActive' }
  | { readonly kind: 'editsSampled'; readonly hasUnsyncedEdits: boolean }
  | {
      readonly kind: 'freezeChecked'
      readonly askedMs: number
      readonly check: FreezeCheck
    }
  | {
      readonly kind: 'clientsChecked'
      readonly areWaiting: boolean
      readonly isAnotherActive: boolean
    }
  | { readonly kind: 'signalled'; readonly signal: LeaseSignal; readonly outcome: SignalOutcome }

export type LeaseInput = LeaseInputBody & { readonly wallMs: number; readonly isPaused: boolean }

export type LeaseNews = 'kept' | 'problem' | 'frozen' | 'thawed' | 'ended'

export type LeaseEffect =
  | { readonly kind: 'askEpochs'; readonly id: number }
  | { readonly kind: 'askOwnState'; readonly id: number }
  /** Asks the other NameNodes for their states. Each active one causes an input `anotherActive`. */
  | { readonly kind: 'askOthers' }
  /** Asks the running NameNode whether it has unsynced edits. It may not answer. */
  | { readonly kind: 'sampleEdits' }
  /** Finds out whether the frozen NameNode could continue safely. */
  | {
      readonly kind: 'checkFreeze'
      readonly hasUnsyncedEdits: boolean
      readonly identity: ProcessIdentity
      readonly askedMs: number
    }
  /**
   * Checks whether client requests wait in the sockets of the frozen NameNode, and whether another
   * NameNode is active.
   */
  | { readonly kind: 'checkClients'; readonly identity: ProcessIdentity }
  /** Writes the lease file, or deletes it if `record` is undefined. */
  | { readonly kind: 'record'; readonly record: LeaseRecord | undefined }
  /**
   * Writes the lease znode. If `isOffered` is false, it writes empty data, which offers no lease.
   */
  | { readonly kind: 'renew'; readonly id: number; readonly isOffered: boolean }
  | { readonly kind: 'signal'; readonly signal: LeaseSignal; readonly identity: ProcessIdentity }
  /**
   * Reports a change of the lease as an event. `durationMs` is how long the NameNode was frozen
   * with SIGSTOP, or 0.
   */
  | {
      readonly kind: 'report'
      readonly what: LeaseNews
      readonly text: string
      readonly durationMs: number
    }
