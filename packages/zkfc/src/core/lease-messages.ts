/** The inputs and effects of `LeaseKeeper`. */
import type { HeldRole } from './held-role.ts'
import type { ProcessIdentity } from './inputs-and-effects.ts'
import type { Epochs } from './lease-epochs.ts'

/**
 * The content of the lease file. The file is written before the lease znode, so that a restarted
 * controller knows which process it has to freeze.
 */
export interface LeaseRecord {
  readonly identity: ProcessIdentity
  readonly epochs: Epochs
}

/**
 * The result of renewing the lease: a write of the lease znode, followed by reads of the lock and
 * the breadcrumb.
 */
export type RenewalResult =
  /** The write was committed, and after it nobody else had the lock or the breadcrumb. */
  | { readonly outcome: 'renewed' }
  /** The breadcrumb names only other NameNodes. */
  | { readonly outcome: 'replaced'; readonly successorId: string }
  /** The coordination service does not allow the write. */
  | { readonly outcome: 'refused'; readonly problem: string }
  /** There was no answer, or another controller may be taking over. */
  | { readonly outcome: 'unknown' }

/** A NameNode's answer to a request for its state. `unknown`: the request failed. */
export type ReportedState = 'active' | 'inactive' | 'unknown'

/** `stopped`: the process was already stopped when SIGSTOP was sent. */
export type SignalOutcome = 'done' | 'stopped' | 'gone' | 'refused'
export type LeaseSignal = 'stop' | 'continue' | 'kill'

export type LeaseInputBody =
  | { readonly kind: 'tick' }
  | HeldRole
  /** The lease file of an earlier run names a process that still exists. */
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
  /** Checks whether requests wait in the frozen NameNode's sockets, and asks the other NameNodes. */
  | { readonly kind: 'checkClients'; readonly identity: ProcessIdentity }
  /** Writes the lease file, or deletes it if `record` is undefined. */
  | { readonly kind: 'record'; readonly record: LeaseRecord | undefined }
  /** Writes the lease znode. It is written empty unless `isOffered`. */
  | { readonly kind: 'renew'; readonly id: number; readonly isOffered: boolean }
  | { readonly kind: 'signal'; readonly signal: LeaseSignal; readonly identity: ProcessIdentity }
  /** Reports an event. `durationMs` is how long the NameNode was frozen, or 0. */
  | {
      readonly kind: 'report'
      readonly what: LeaseNews
      readonly text: string
      readonly durationMs: number
    }
