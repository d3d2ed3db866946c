/** What this folder answers, as data. `core/spare-text` has the sentences. */
import type { Part } from '../standing/standing.ts'
import type { MemberList, QuorumPart } from '../facts/member-list.ts'
import type { Shortfall } from './shortfall.ts'
import type { ObserverCommands } from '../facts/facts.ts'
import type { OtherJournalReading } from '../facts/observation.ts'

/** Programs such as the playbooks decide by these words, so they must keep their meaning. */
type ObstacleKind =
  /** The stop would cost a quorum its majority, or might. */
  | 'majority'
  /** The host has the active NameNode. */
  | 'active'
  /** The daemon's files do not show the cluster. */
  | 'unseen'
  /** `adopt` cannot handle this daemon, but its stop would harm no other daemon. */
  | 'unsupported'
  /** The host has the last live DataNode. */
  | 'datanode'

/** The fields of a reason by which commands decide. */
export interface Marks {
  readonly kind?: ObstacleKind
  /** Absent if the reason concerns the host, or a journal of no known nameservice. */
  readonly nameservice?: string
  /** Present if no fault was seen, but the caller could not make a check. */
  readonly risk?: 'unverified'
  /** The quorum that the reason concerns. */
  readonly part?: QuorumPart
}

/** How the active role could leave the host, or why it cannot. */
export type Handover =
  | { readonly way: 'noOtherHost' | 'noneReady' | 'manual' | 'switchover' | 'switchoverInPod' }
  | { readonly way: 'onlyObservers'; readonly observer: ObserverCommands }

interface InChange {
  /** Other parties have another list. */
  readonly isInChange: boolean
}

interface OfNameNode {
  readonly id: string
}

/** The reasons against a loss, each with its details. */
export interface ReasonDetails {
  // The quorums
  readonly noMembers: { readonly missing: QuorumPart }
  readonly noQuorum: Shortfall & InChange & { readonly journal?: OtherJournalReading }
  readonly unreadList: InChange & { readonly list: MemberList }
  readonly unconfirmedLeader: { readonly leader: string }
  readonly noElection: object
  readonly blockingRival: OfNameNode

  // The NameNodes and DataNodes
  readonly noActive: object
  readonly severalActive: object
  readonly safeMode: object
  readonly upgrading: object
  readonly notServing: OfNameNode & { readonly why: string }
  /** `needsTicket`: the host has no keytab with which the command could log in by itself. */
  readonly stateDenied: { readonly denial: string; readonly needsTicket: boolean }
  readonly healthDenied: OfNameNode
  readonly activeHere: OfNameNode & { readonly handover: Handover }
  readonly successorHere: OfNameNode
  readonly stateUnknown: OfNameNode & { readonly fault: string | undefined }
  readonly observerRestarts: OfNameNode & { readonly observer: ObserverCommands }
  readonly singleNameNodeHere: { readonly address: string }
  readonly singleNameNodeUnnamed: object
  readonly lastDataNode: object

  // The host's daemons that the site files do not name
  readonly unnamedHost: object
  readonly unnamedDaemon: { readonly daemon: Part }
  readonly surplusDaemons: { readonly daemon: Part; readonly count: number }
}

export type Reason<Type extends keyof ReasonDetails = keyof ReasonDetails> = {
  [T in Type]: { readonly type: T } & ReasonDetails[T] & Marks
}[Type]

export interface Count {
  readonly part: QuorumPart
  readonly leftCount: number
  readonly voterCount: number
}

/** What a "yes" says besides, each with its details. */
export interface RemarkDetails {
  // What remains
  readonly nameserviceLeft: {
    readonly name: string
    readonly active: string | undefined
    readonly standbys: readonly string[]
    readonly counts: readonly Count[]
  }
  readonly journalLeft: { readonly id: string; readonly count: Count }
  readonly observerReturns: OfNameNode & { readonly observer: ObserverCommands }

  // What was not judged
  readonly replicas: { readonly nameservices: readonly string[] }
  readonly activePod: object
  readonly election: object
  readonly healthHidden: OfNameNode
  readonly furtherJournals: object
  readonly abandonedJournal: { readonly id: string }
  readonly journalWithoutWriter: { readonly id: string }

  // What was assumed
  readonly configuredList: { readonly part: QuorumPart; readonly lists: readonly MemberList[] }
  readonly followersList: { readonly leader: string }
  readonly onePerNode: object
  readonly externalHosts: { readonly part: QuorumPart }
}

export type Remark<Type extends keyof RemarkDetails = keyof RemarkDetails> = {
  [T in Type]: {
    readonly type: T
    /** Present if the remark names NameNodes, whose ids are unique only in their nameservice. */
    readonly nameservice?: string
  } & RemarkDetails[T]
}[Type]
