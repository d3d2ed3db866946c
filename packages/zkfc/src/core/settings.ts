import type { CONTROLLER_KEYS } from '@baton/hadoop'
import type { ValuesOf } from '@baton/runtime/settings'
import type { ZKFC_KEYS } from './zkfc-keys.ts'
import type { NodeRef } from './inputs-and-effects.ts'

type Configured = ValuesOf<typeof CONTROLLER_KEYS & typeof ZKFC_KEYS>

type Used =
  | 'checkIntervalMs'
  | 'connectRetryIntervalMs'
  | 'sleepAfterDisconnectMs'
  | 'healthTimeoutMs'
  | 'threadDumpTimeoutMs'
  | 'hungLimitMs'
  | 'busyLimitMs'
  | 'handoverAfterMs'
  | 'rollsEdits'
  | 'connectTimeoutMs'
  | 'newActiveTimeoutMs'
  | 'gracefulFenceTimeoutMs'
  | 'sessionTimeoutMs'
  | 'backoffBaseMs'
  | 'backoffMaxMs'
  | 'processEvidenceMs'
  | 'crumbDeleteMs'
  | 'trustConfiguredAddress'

/** The configuration that the core needs, as plain values. All durations are in milliseconds. */
export interface FailoverSettings extends Readonly<Pick<Configured, Used>> {
  readonly local: NodeRef
  /** The local NameNode as Hadoop prints it: `NameNode at host/ip:port`. */
  readonly localName: string
  /** Every other NameNode of the nameservice, in configured order. */
  readonly others: readonly NodeRef[]
  /**
   * True if the shared edits are on JournalNodes. They reject the writes of an old active NameNode
   * once a new one has raised the epoch.
   */
  readonly sharedEditsFenced: boolean
  /**
   * True if the operator has set `newActiveTimeoutMs`. If so, the timeout is not extended for a
   * NameNode that is making progress.
   */
  readonly isNewActiveTimeoutSet: boolean
  /** False if the operator has switched off the kill of a hung NameNode, and the attach to its JVM. */
  readonly killsHung: boolean
  /** Takes the place of `hungLimitMs` for a NameNode that somebody else holds. */
  readonly heldLimitMs: number
  /** The lease time, or 0 if the lease is turned off or the JournalNodes are not known. */
  readonly leaseMs: number
  readonly journalNodeCount: number
  /** How long the NameNode waits for the JournalNodes to confirm a write before it exits. */
  readonly writeTxnsMs: number
  readonly threadDumps: boolean
  readonly parentPath: string
  readonly lockPath: string
}
