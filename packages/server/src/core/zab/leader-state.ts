/** What a leader knows, as plain data: a model checker copies and compares it. */
import type { History } from './inputs-and-effects.ts'
import type { QuorumVerifier } from '../membership/quorum-verifier.ts'

export interface LeaderOptions {
  readonly sid: number
  /** This server's list when it began to lead. */
  readonly verifier: QuorumVerifier
  /** The lists of servers that its history was led under, where they are known: see `served-lists.ts`. */
  readonly historyLists: readonly QuorumVerifier[]
  /** When its ensemble was founded, where that is known: see `founding.ts`. */
  readonly foundedAtMs?: number | undefined
  /** True if observers that the leader lists as voters reconnect as followers. */
  readonly reconfigEnabled?: boolean
  readonly tickMs: number
  /** A phase before broadcast, or a learner's part in it, takes no longer. */
  readonly initLimitMs: number
  /** A learner in sync is silent, or does not log, no longer. */
  readonly syncLimitMs: number
}

/**
 * The way of a leader: which phases may follow each, and which learners get an answer meanwhile. The
 * others wait for it. Any phase may end.
 */
export const LEADER_PHASES = {
  /** A quorum tells the epochs that it has accepted. */
  discovery: { answers: [], next: ['savingAccepted'] },
  savingAccepted: { answers: [], next: ['waitingForEpochAcks'] },
  waitingForEpochAcks: { answers: ['waitingForEpoch'], next: ['savingLists'] },
  savingLists: { answers: ['waitingForEpoch'], next: ['savingCurrent'] },
  savingCurrent: { answers: ['waitingForEpoch'], next: ['synchronization'] },
  synchronization: { answers: ['waitingForEpoch', 'agreed'], next: ['broadcast'] },
  broadcast: { answers: ['waitingForEpoch', 'agreed', 'ready'], next: [] },
  ended: { answers: [], next: [] },
} as const

export type LeaderPhase = keyof typeof LEADER_PHASES

/**
 * The way of a learner as its leader sees it: which phase follows each, and which history the learner
 * has. Proposals and commits are sent from `incoming` on, and acknowledged from `ours` on.
 */
export const LEARNER_PHASES = {
  unidentified: { history: 'own', next: ['waitingForEpoch'] },
  /** FOLLOWERINFO or OBSERVERINFO came. */
  waitingForEpoch: { history: 'own', next: ['acceptingEpoch'] },
  /** LEADERINFO is sent. */
  acceptingEpoch: { history: 'own', next: ['agreed'] },
  /** ACKEPOCH came. */
  agreed: { history: 'own', next: ['synchronizing'] },
  /** The history is sent, and NEWLEADER behind it. */
  synchronizing: { history: 'incoming', next: ['ready'] },
  /** The ACK of NEWLEADER came. */
  ready: { history: 'ours', next: ['upToDate'] },
  /** UPTODATE is sent. */
  upToDate: { history: 'ours', next: [] },
} as const

export type LearnerPhase = keyof typeof LEARNER_PHASES

export function hasOurHistory({ phase }: Pick<LearnerState, 'phase'>): boolean {
  return LEARNER_PHASES[phase].history === 'ours'
}

export interface LearnerState {
  sid: number
  observer: boolean
  phase: LearnerPhase
  /** False: it may have lost its disk (leader-quorum.ts), or promised this epoch to somebody before. */
  counts: boolean
  /** The learner promised this very epoch before, perhaps to another leader. */
  promised: boolean
  /** The learner says that its ensemble was founded with an empty history. */
  isFounded: boolean
  lastZxid: number
  /** See `AckEpoch`. */
  baseZxid: number
  ackedZxid: number
  syncBeganAt: number
  heardAt: number
}

export interface Proposal {
  readonly zxid: number
  readonly data: Uint8Array
  readonly proposedAt: number
}

export interface LeaderState {
  phase: LeaderPhase
  acceptedEpoch: number
  newEpoch: number
  /** Of the history we lead with, then of what we proposed. */
  lastLoggedZxid: number
  syncedZxid: number
  committedZxid: number
  /** What the disk had for `currentEpoch` when this leadership began. */
  historyEpoch: number
  phaseSince: number
  nextPingAt: number
  nextQuorumCheckAt: number
  learners: Map<number, LearnerState>
  /** Participants that are sent proposals and commits; observers that are sent informs. */
  followers: readonly number[]
  observers: readonly number[]
  proposals: Proposal[]
  /** The list of servers that `reconfig` made under this leader; null: none. */
  list: QuorumVerifier | null
  /** A `reconfig` that is proposed and not committed. */
  change: ListChange | null
}

export interface ListChange {
  readonly zxid: number
  readonly list: QuorumVerifier
}

/** By whose quorum a proposal is committed, but for one behind a `change`. */
export function currentList(
  { verifier }: LeaderOptions,
  { list }: Pick<LeaderState, 'list'>,
): QuorumVerifier {
  return list ?? verifier
}

const EMPTY: readonly number[] = []
const NO_SID = -1
const DEADLINE_CHECK_MS_MIN = 10

/** Twice a tick as in ZooKeeper, and at least thrice in the silence that is allowed. */
export function pingIntervalMs({ tickMs, syncLimitMs }: LeaderOptions): number {
  return Math.min(tickMs / 2, syncLimitMs / 3)
}

/** How often the deadlines of the learners are checked. */
export function deadlineCheckIntervalMs({ tickMs, syncLimitMs }: LeaderOptions): number {
  return Math.max(DEADLINE_CHECK_MS_MIN, Math.floor(Math.min(tickMs / 20, syncLimitMs / 10)))
}

/** How often the leader asks itself whether a quorum is still in sync. */
export function quorumCheckIntervalMs({ tickMs, syncLimitMs }: LeaderOptions): number {
  return Math.min(tickMs, syncLimitMs)
}

export function initialLeaderState(
  options: LeaderOptions,
  { acceptedEpoch, currentEpoch, lastLoggedZxid }: History,
  now: number,
): LeaderState {
  return {
    phase: 'discovery',
    acceptedEpoch,
    newEpoch: 0,
    lastLoggedZxid,
    syncedZxid: lastLoggedZxid,
    committedZxid: lastLoggedZxid,
    historyEpoch: currentEpoch,
    phaseSince: now,
    nextPingAt: now + pingIntervalMs(options),
    nextQuorumCheckAt: now + quorumCheckIntervalMs(options),
    learners: new Map(),
    followers: EMPTY,
    observers: EMPTY,
    proposals: [],
    list: null,
    change: null,
  }
}

/** Who is sent what is proposed from now on. */
export function receiversOf(
  learners: LeaderState['learners'],
): Pick<LeaderState, 'followers' | 'observers'> {
  const followers: number[] = []
  const observers: number[] = []
  for (const [id, { phase, observer }] of learners) {
    if (LEARNER_PHASES[phase].history === 'own') continue
    ;(observer ? observers : followers).push(id)
  }
  return { followers, observers }
}

export function newLearner(now: number): LearnerState {
  return {
    sid: NO_SID,
    observer: false,
    phase: 'unidentified',
    counts: true,
    isFounded: false,
    promised: false,
    lastZxid: 0,
    baseZxid: 0,
    ackedZxid: 0,
    syncBeganAt: now,
    heardAt: now,
  }
}
