/** The inputs and effects of the controller's core that concern its own lease. */
import type { ProcessIdentity } from '../name-node/process-identity.ts'
import type { Epochs } from './lease-epochs.ts'
import type { FreezeCheck } from './unsynced-edits.ts'
import type { WatchdogFreeze } from './watchdog.ts'
import type { LeaseProblem } from '../lease-faults.ts'

/**
 * The content of the lease file. A controller with a lease guarantees to freeze its NameNode with
 * SIGSTOP before another takes over. It writes this file before the lease znode, so that it still
 * knows which process to freeze if it is restarted.
 */
export interface LeaseRecord {
  readonly identity: ProcessIdentity
  readonly epochs: Epochs
  /** The shortest lease time that the znode may name. A stored record may lack it. */
  readonly leaseMs?: number | undefined
  /** The `mzxid` of this controller's last write of the breadcrumb. A stored record may lack it. */
  readonly breadcrumbZxid?: number | undefined
  /** The wall-clock time of the freeze. Present while the NameNode is frozen with unsynced edits. */
  readonly frozenInWriteAt?: number | undefined
}

/** The result of a write of the lease znode, and of the reads of the lock and the breadcrumb after it. */
export type LeaseWriteResult = LeaseWriteOutcome & {
  /**
   * Present if the reads show a takeover. It is the `mzxid` of the record that our NameNode has
   * confirmed standby, or 0 if there is no such record that is newer than the lease znode.
   */
  readonly stepDownZxid?: number
}

type LeaseWriteOutcome =
  /**
   * The write was committed. After it, no other controller held the lock, and the breadcrumb named
   * our NameNode as the last active one. `isOwnCrumb` is true if the lock or the lease znode shows
   * that this host's controller wrote that breadcrumb, even if the lease file does not.
   */
  | { readonly outcome: 'confirmed'; readonly breadcrumbZxid: number; readonly isOwnCrumb: boolean }
  /** The breadcrumb names only other NameNodes. */
  | { readonly outcome: 'replaced'; readonly successorId: string }
  /** The coordination service does not allow the write, and has changed nothing. */
  | { readonly outcome: 'refused'; readonly problem: LeaseProblem }
  /**
   * ZooKeeper did not answer, or another controller may be taking over. `namesOtherFirst` is true
   * if the breadcrumb names another NameNode as the last active one, and ours as not fenced.
   */
  | { readonly outcome: 'unknown'; readonly namesOtherFirst?: boolean }

/**
 * The result of sending a signal to the NameNode. `stopped` means that the process was already
 * stopped when SIGSTOP was sent.
 */
export type SignalOutcome = 'done' | 'stopped' | 'gone' | 'refused'
/** `probe` only checks that the process exists. */
export type LeaseSignal = 'stop' | 'continue' | 'kill' | 'probe'

export type LeaseInput =
  /** An earlier run of this controller left a lease file, and the process in it still exists. */
  | {
      readonly kind: 'leaseRestored'
      readonly record: LeaseRecord
      readonly isStopped: boolean
      /** The wall-clock time at which that run was last known to be running. */
      readonly aliveAtMs?: number | undefined
    }
  | ({ readonly kind: 'frozenByWatchdog' } & WatchdogFreeze)
  /** `problem` says why the lease file was not written. */
  | { readonly kind: 'leaseRecorded'; readonly problem?: LeaseProblem }
  | { readonly kind: 'leaseWritten'; readonly id: number; readonly result: LeaseWriteResult }
  | {
      readonly kind: 'epochAnswered'
      readonly id: number
      readonly journalNode: number
      readonly epoch: number
    }
  | { readonly kind: 'editsSampled'; readonly askedMs: number; readonly hasUnsyncedEdits: boolean }
  | {
      readonly kind: 'freezeChecked'
      readonly askedMs: number
      readonly check: FreezeCheck
    }
  | { readonly kind: 'signalled'; readonly signal: LeaseSignal; readonly outcome: SignalOutcome }

export type LeaseEffect =
  | { readonly kind: 'askEpochs'; readonly id: number }
  /** Asks the running NameNode whether it has unsynced edits. It may not answer. */
  | { readonly kind: 'sampleEdits' }
  /** Finds out whether the frozen NameNode could continue safely. */
  | {
      readonly kind: 'checkFreeze'
      /** If true, the check includes whether another NameNode can take over. */
      readonly withPeers: boolean
      readonly hasUnsyncedEdits: boolean
      readonly identity: ProcessIdentity
      readonly askedMs: number
    }
  /** Writes the lease file, or deletes it if `record` is undefined. */
  | { readonly kind: 'recordLease'; readonly record: LeaseRecord | undefined }
  /** Writes the lease znode, or deletes it if `isOffered` is false. */
  | { readonly kind: 'writeLease'; readonly id: number; readonly isOffered: boolean }
  | { readonly kind: 'signal'; readonly signal: LeaseSignal; readonly identity: ProcessIdentity }
