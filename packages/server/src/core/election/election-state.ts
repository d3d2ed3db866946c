/** The options, inputs, effects and state of an election, as plain data. */
import type { QuorumVerifier } from '../membership/quorum-verifier.ts'
import { ABSTAINING_ZXID, NO_VOTE, NOTIFICATION_VERSION } from './vote.ts'
import type { Ballot, Notification, PeerState, Vote } from './vote.ts'

export interface ElectionOptions {
  readonly sid: number
  readonly observer: boolean
  /**
   * If true, this server, although it is an observer without a vote of its own, repeats the best
   * vote that it has received.
   */
  readonly repeatsBestVote?: boolean
  /**
   * The verifier that decides whether a set of votes is a quorum. During a membership change, it
   * requires a quorum in each configuration that applies to this server (see `jointly`).
   */
  readonly verifier: QuorumVerifier
  /**
   * The quorum configurations under which this server's txns were written. A new leader needs a
   * quorum in each of them too.
   */
  readonly historyMemberships?: readonly QuorumVerifier[]
  /** How long to wait for a better vote after a quorum agrees (`fastleader.finalizeWait`). */
  readonly finalizeWaitMs: number
  /** An unchanged vote is repeated after this interval, which doubles up to the maximum. */
  readonly minNotificationIntervalMs: number
  readonly maxNotificationIntervalMs: number
  /** The configuration to send in notifications. The default is the verifier's text. */
  readonly configText?: string
}

export type ElectionInput =
  /**
   * Starts a round of the election.
   * - `zxid` is the last logged zxid, or -1 if the server must not vote at all (an empty data
   *   directory with `db.autocreate=false`).
   * - `blank` means that the data directory was empty and had no `initialize` file.
   * - `promised` means that the server has accepted an epoch, so other servers have a history.
   * - `mayLead` is false if the server votes only for other servers. That may change at the time
   *   `lookAgainAt`. With `refusesOlder`, it votes for none whose history is older than its own.
   */
  | {
      readonly kind: 'lookForLeader'
      readonly zxid: number
      readonly peerEpoch: number
      readonly blank: boolean
      readonly promised?: boolean
      readonly mayLead?: boolean
      readonly refusesOlder?: boolean
      readonly lookAgainAt?: number | undefined
    }
  | { readonly kind: 'notification'; readonly from: number; readonly message: Notification }
  /** Server `sid` is down: its connections have closed, and it has refused a new connection. */
  | { readonly kind: 'gone'; readonly sid: number }
  /** Server `sid` is connected to this server again. */
  | { readonly kind: 'present'; readonly sid: number }
  /** This server took a role or a new epoch. It answers notifications with this state and vote. */
  | { readonly kind: 'settled'; readonly state: PeerState; readonly vote: Vote }
  /** This server's role has ended. It sends nothing until its next election, which may be delayed. */
  | { readonly kind: 'left' }
  | { readonly kind: 'tick' }

export type ElectionEffect =
  | { readonly kind: 'notify'; readonly to: number; readonly message: Notification }
  | {
      readonly kind: 'elected'
      readonly state: 'leading' | 'following' | 'observing'
      readonly vote: Vote
      /** True if neither this server nor its quorum has data, so that they start a new ensemble. */
      readonly founding: boolean
    }
  /**
   * No leader was elected by the deadline `lookAgainAt`. The caller must start a new election
   * round.
   */
  | { readonly kind: 'lookAgain' }

export interface ElectionState {
  /** True from a `lookForLeader` input until the end of the role. Only then are notifications sent. */
  started: boolean
  state: PeerState
  round: number
  /** The vote that this server starts each round with. */
  own: Vote
  /** Our current vote while LOOKING, and the winning vote afterwards. */
  proposal: Vote
  blank: boolean
  mayLead: boolean
  /** A server that may not lead votes only for a better candidate than this. */
  floor: Vote | undefined
  /** True if this server started without data, and has learned that another server has data. */
  knowsHistory: boolean
  /** The last ballot of each voter that is not down. Only a server without data records them. */
  heard: Map<number, Ballot>
  abstaining: boolean
  /** The ballots of this round by sender, including ours (Java's `recvset`). */
  ballots: Map<number, Ballot>
  /**
   * The ballots of servers that have a leader, from any round (Java's `outofelection`). This
   * includes servers that are in none of our configurations.
   */
  established: Map<number, Ballot>
  /**
   * True once this server has heard of another ensemble: one that has data, and whose leader is in
   * none of this server's quorum configurations. The flag stays true when no more notifications
   * about that ensemble arrive, because the server that sent them may just be restarting.
   */
  hasSeenOtherEnsemble: boolean
  /** The quorum configuration that each server sent in its last notification, as text. */
  lists: Map<number, string>
  /**
   * The ballots of LOOKING voters that arrived while this server was not in an election, with their
   * arrival times.
   */
  early: Map<number, { readonly ballot: Ballot; readonly at: number }>
  /** The servers that are probably still LOOKING, and have not voted for this server's leader. */
  askers: Set<number>
  gone: Set<number>
  lookAgainAt: number | undefined
  decideAt: number | undefined
  notifyAt: number | undefined
  notifyIntervalMs: number
}

export function initialElectionState(): ElectionState {
  return {
    started: false,
    state: 'looking',
    round: 0,
    own: NO_VOTE,
    proposal: NO_VOTE,
    blank: false,
    mayLead: true,
    floor: undefined,
    knowsHistory: false,
    heard: new Map(),
    abstaining: false,
    ballots: new Map(),
    established: new Map(),
    hasSeenOtherEnsemble: false,
    lists: new Map(),
    early: new Map(),
    askers: new Set(),
    gone: new Set(),
    lookAgainAt: undefined,
    decideAt: undefined,
    notifyAt: undefined,
    notifyIntervalMs: 0,
  }
}

export function copyBallot({
  state,
  leader,
  zxid,
  electionEpoch,
  peerEpoch,
  version,
}: Notification): Ballot {
  return { state, leader, zxid, electionEpoch, peerEpoch, version }
}

/** Returns the ballot that this server sends at present. */
export function presentBallot(election: ElectionState, observer: boolean): Ballot {
  const { state, round, own, proposal, abstaining } = election
  // A looking observer has no vote. It uses `proposal` only to count the votes of other servers.
  const vote = state === 'looking' && (observer || abstaining) ? own : proposal
  return {
    state,
    leader: vote.leader,
    zxid: abstaining ? ABSTAINING_ZXID : vote.zxid,
    electionEpoch: round,
    peerEpoch: vote.peerEpoch,
    version: NOTIFICATION_VERSION,
  }
}
