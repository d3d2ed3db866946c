/** The leader's state. It is plain data, so that the model checker can copy and compare it. */
import type { History } from './inputs-and-effects.ts'
import type { QuorumVerifier } from '../membership/quorum-verifier.ts'
import type { OfferTerms } from './host-timeout.ts'

export interface LeaderOptions {
  readonly sid: number
  /** This server's quorum configuration when it began to lead. */
  readonly verifier: QuorumVerifier
  /** The quorum configurations under which the leader's txns were written (`served-memberships.ts`). */
  readonly historyMemberships: readonly QuorumVerifier[]
  /** The time at which the leader's ensemble was first formed, if known (see `founding.ts`). */
  readonly foundedAtMs?: number | undefined
  /**
   * The setting `reconfigEnabled`. If true, an observer that the leader's configuration lists as a
   * voter reconnects as a follower.
   */
  readonly reconfigEnabled?: boolean
  readonly tickMs: number
  /** The time limit for each phase before broadcast, and for each step of a joining learner. */
  readonly initLimitMs: number
  /** How long a synchronized learner may stay silent, or take to log a proposal. */
  readonly syncLimitMs: number
}

/**
 * The phases of a leader. `next` lists the allowed transitions; any phase may also end. `answers`
 * lists the learner phases that get a reply in this phase. Other learners wait.
 */
export const LEADER_PHASES = {
  /** The leader collects the accepted epochs of a quorum. */
  discovery: { answers: [], next: ['savingAccepted'] },
  savingAccepted: { answers: [], next: ['waitingForEpochAcks'] },
  waitingForEpochAcks: { answers: ['waitingForEpoch'], next: ['savingMemberships'] },
  savingMemberships: { answers: ['waitingForEpoch'], next: ['savingCurrent'] },
  savingCurrent: { answers: ['waitingForEpoch'], next: ['synchronization'] },
  synchronization: { answers: ['waitingForEpoch', 'agreed'], next: ['broadcast'] },
  broadcast: { answers: ['waitingForEpoch', 'agreed', 'ready'], next: [] },
  ended: { answers: [], next: [] },
} as const

export type LeaderPhase = keyof typeof LEADER_PHASES

/**
 * The phases of a learner, as its leader sees them. `history` says whether the learner still has
 * its `own` history, is receiving the leader's history (`incoming`), or has received it (`ours`).
 * The leader sends new proposals and commits to a learner from the start of that transfer. The
 * learner acknowledges them after the transfer has ended.
 */
export const LEARNER_PHASES = {
  unidentified: { history: 'own', next: ['waitingForEpoch'] },
  /** FOLLOWERINFO or OBSERVERINFO was received. */
  waitingForEpoch: { history: 'own', next: ['acceptingEpoch'] },
  /** LEADERINFO was sent. */
  acceptingEpoch: { history: 'own', next: ['agreed'] },
  /** ACKEPOCH was received. */
  agreed: { history: 'own', next: ['synchronizing'] },
  /** The history is being sent, followed by NEWLEADER. */
  synchronizing: { history: 'incoming', next: ['ready'] },
  /** The ACK of NEWLEADER was received. */
  ready: { history: 'ours', next: ['upToDate'] },
  /** UPTODATE was sent. */
  upToDate: { history: 'ours', next: [] },
} as const

export type LearnerPhase = keyof typeof LEARNER_PHASES

export function hasOurHistory({ phase }: Pick<LearnerState, 'phase'>): boolean {
  return LEARNER_PHASES[phase].history === 'ours'
}

/** The txn that a server must log next, and the time since which it is due (`overdue-logs.ts`). */
export interface DueTxn {
  zxid: number
  since: number
}

export interface LearnerState {
  sid: number
  observer: boolean
  phase: LearnerPhase
  /**
   * True if the learner counts towards the leader's quorum in discovery. False if the learner may
   * have lost its disk, or if it had accepted this epoch before it connected to this leader.
   */
  counts: boolean
  /** True if the learner had already accepted this epoch, perhaps from another leader. */
  promised: boolean
  /**
   * True if the learner's history is empty because the ensemble is new, and not because the learner
   * has lost its disk.
   */
  isFounded: boolean
  lastZxid: number
  /** The lowest zxid that the learner can truncate to (see `AckEpoch`). */
  baseZxid: number
  /** True if the learner is a Java server: its ACKEPOCH lacked the fields that Baton adds. */
  isJava: boolean
  /** The host timeout that the learner has offered, or undefined if it does not know that feature. */
  hostTimeoutOffer: OfferTerms | undefined
  ackedZxid: number
  /** The zxid of the last proposal before UPTODATE. */
  joinedZxid: number
  readonly due: DueTxn
  /** True if the learner's last PING said that its disk hangs. */
  isDiskHung: boolean
  /** True if the learner's last PING said that it has the leader's tree. */
  hasSameTree: boolean
  /** The zxid and the digest of the learner's tree, if its last PING said that this tree differs. */
  otherTree: string | undefined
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
  /**
   * The zxid of the leader's last proposal. Before the first proposal, it is the last zxid of the
   * history that the leader started with.
   */
  lastLoggedZxid: number
  syncedZxid: number
  committedZxid: number
  readonly due: DueTxn
  /** The value of `currentEpoch` on disk when this server began to lead. */
  historyEpoch: number
  phaseSince: number
  nextPingAt: number
  nextQuorumCheckAt: number
  learners: Map<number, LearnerState>
  /** The followers that receive PROPOSAL and COMMIT. The learners in `observers` receive INFORM. */
  followers: readonly number[]
  observers: readonly number[]
  proposals: Proposal[]
  /** The last configuration that a `reconfig` committed under this leader, or null. */
  list: QuorumVerifier | null
  /** A `reconfig` that is proposed and not yet committed. */
  change: MembershipChange | null
}

export interface MembershipChange {
  readonly zxid: number
  readonly list: QuorumVerifier
}

/**
 * Returns the committed quorum configuration. While a `reconfig` is pending, proposals also need a
 * quorum of the new one.
 */
export function currentMembership(
  { verifier }: LeaderOptions,
  { list }: Pick<LeaderState, 'list'>,
): QuorumVerifier {
  return list ?? verifier
}

const EMPTY: readonly number[] = []
const NO_SID = -1
const DEADLINE_CHECK_MS_MIN = 10
const PING_INTERVAL_MS_MAX = 200

/**
 * Returns the interval between the leader's pings. ZooKeeper pings twice per tick. Baton pings more
 * often, because a session can expire only after the learners have answered (`session-reports.ts`),
 * and because the host timeout is counted from the last packet.
 */
export function pingIntervalMs({ tickMs, syncLimitMs }: LeaderOptions): number {
  return Math.min(tickMs / 2, syncLimitMs / 3, PING_INTERVAL_MS_MAX)
}

/** Returns the interval at which the leader checks whether any learner has timed out. */
export function deadlineCheckIntervalMs({ tickMs, syncLimitMs }: LeaderOptions): number {
  return Math.max(DEADLINE_CHECK_MS_MIN, Math.floor(Math.min(tickMs / 20, syncLimitMs / 10)))
}

/** How often the leader checks that a quorum is still in sync. */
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
    due: { zxid: 0, since: now },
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

/** Returns the followers and observers that receive new proposals. */
export function selectReceivers(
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
    isJava: false,
    hostTimeoutOffer: undefined,
    ackedZxid: 0,
    joinedZxid: 0,
    due: { zxid: 0, since: now },
    isDiskHung: false,
    hasSameTree: false,
    otherTree: undefined,
    syncBeganAt: now,
    heardAt: now,
  }
}
