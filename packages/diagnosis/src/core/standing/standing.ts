/**
 * The standing of a daemon says whether it counts, and why not. One function for each kind of daemon
 * derives it from the facts. `isHere` means "on the host that is to be lost". All of it is plain JSON.
 */
import type { MemberList } from '../facts/member-list.ts'
import type { OtherJournalReading, SingleNameNode } from '../facts/observation.ts'

/** The order of an adoption. The controller is last, because it may kill the NameNode. */
export const PARTS = ['journalnode', 'server', 'namenode', 'zkfc'] as const
export type Part = (typeof PARTS)[number]

/**
 * A JournalNode or a coordination server. `fault` and `doubt` complete a sentence about it, which is
 * only quoted: a verdict depends on whether they are present, never on their words.
 */
export interface MemberStanding {
  readonly address: string
  readonly isHere: boolean
  /** Undefined if the member runs, but hides its software from the caller. */
  readonly isBaton: boolean | undefined
  readonly isVoter: boolean
  readonly isLeader?: boolean
  /** Why the member does not count for a majority. Absent if it counts. */
  readonly fault?: string
  /** Why a JournalNode without a fault may still miss the next edit. A write would settle that. */
  readonly doubt?: string
  /** The member does not tell the caller its state. `fault` then describes the denial. */
  readonly isRefusing?: boolean
  /** The fault or doubt should end when the next segment of the edit log begins. */
  readonly isJoining?: boolean
  /** The JournalNode answers here, but the active NameNode's host does not seem to reach it. */
  readonly isCutOff?: boolean
  /** Only the list of another server names this server. */
  readonly isUnlisted?: boolean
  /** The member may well work, but `fault` says why nothing can rely on it. */
  readonly isUnsure?: boolean
  readonly lastTxid?: number
}

export interface ObserverCommands {
  /** By the caller's site files, so this holds only for a NameNode of the caller's host. */
  readonly startsAsObserver: boolean
  /** The commands that change its state. */
  readonly toStandby: string
  readonly toObserver: string
}

export interface NameNodeStanding {
  readonly id: string
  readonly address: string
  readonly isHere: boolean
  /** Absent if the NameNode has not reported its state. */
  readonly state?: string
  /** Present if the state is `observer`. */
  readonly observer?: ObserverCommands
  /** Why the NameNode could not take over now. Absent if it could, or is active. */
  readonly fault?: string
  /** The message with which the caller was denied the state. */
  readonly denial?: string
  /** Why the NameNode would not serve clients if it is active. */
  readonly whyNotServing?: string
  /** The caller may not run its health check. */
  readonly isHealthHidden?: boolean
  readonly isBusy?: boolean
  readonly isInSafeMode: boolean
  readonly isUpgrading: boolean
  /** Its controller has reported that nothing would restart it. */
  readonly isUnsupervised: boolean
  /** Absent if automatic failover is off. `fault` says why it is not in the election. */
  readonly controller?: {
    readonly isBaton: boolean | undefined
    readonly holdsLock: boolean
    readonly isSilent?: true
    readonly fault?: string
  }
}

/** A nameservice with both its quorums. A quorum is absent if the nameservice works without it. */
export interface NameserviceStanding {
  readonly name: string
  readonly nameNodes: readonly NameNodeStanding[]
  readonly journalnode?: readonly MemberStanding[]
  readonly server?: readonly MemberStanding[]
  readonly lists?: readonly MemberList[] | undefined
  /** The DataNodes that the active NameNode hears. Absent if they are many, or unknown. */
  readonly dataNodes?: readonly { readonly isHere: boolean }[]
}

/** A journal that the host's JournalNode keeps for none of the cluster's `nameservices`. */
export interface OtherJournal extends Pick<OtherJournalReading, 'id' | 'writer'> {
  readonly members: readonly MemberStanding[]
}

export interface ClusterStanding {
  readonly nameservices: readonly NameserviceStanding[]
  readonly otherJournals: readonly OtherJournal[]
  readonly singleNameNodes?: readonly SingleNameNode[]
  readonly usesKerberos?: boolean
  /** The NameNodes run in pods of Kubernetes, whose addresses do not show their nodes. */
  readonly isInPods?: boolean
  /** The host's JournalNode runs, but has not listed its journals, so it may keep further ones. */
  readonly mayKeepMore?: boolean
}
