/* The state, inputs and outputs of one server in the Zab model, as plain data. */
import type { QuorumPacket } from '@baton/jute'
import type { FollowerState } from '../../../../packages/server/src/core/zab/follower.ts'
import type { LeaderState } from '../../../../packages/server/src/core/zab/leader-state.ts'
import type { ZabLists } from './zab-lists.ts'

export interface ZabServer {
  role: 'down' | 'looking' | 'leading' | 'following' | 'closing'
  /**
   * The id of this server's leader. It is valid while the server follows or is closing its link.
   */
  leader: number
  // The fields below are on the server's disk, and survive a crash.
  accepted: number
  current: number
  /**
   * True if the server has never completed an epoch or started a new ensemble. Such a server may
   * have lost its disk.
   */
  blank: boolean
  log: number[]
  /**
   * The quorum configurations that the `reconfig` txns in the server's log create, by number. It
   * includes txns that are not synced yet.
   */
  reconfigs: readonly number[]
  /** The number of the quorum configuration in the server's zoo.cfg. */
  list: number
  /**
   * The number of the quorum configuration in the server's file `changedServers`, or null if there
   * is no such file.
   */
  changed: number | null
  /**
   * The number of the quorum configuration that was in force before the one in `changed`. The file
   * `changedServers` stores both.
   */
  previous: number | null
  /**
   * The content of the server's file `lastServers`: an epoch, and the numbers of the quorum
   * configurations under which the server's data was written.
   */
  served: { readonly epoch: number; readonly lists: readonly number[] }
  // Pending disk writes
  unsynced: number[]
  saving: { readonly which: 'accepted' | 'current'; readonly epoch: number } | null
  replacing: {
    readonly kind: 'truncated' | 'installed'
    readonly zxid: number
    log: number[]
    readonly reconfigs: readonly number[]
  } | null
  // The fields below are in memory, and are lost in a crash.
  applied: number
  /**
   * True if neither this server nor the other servers that elected it had any history. They are
   * then starting a new ensemble.
   */
  founding: boolean
  core: LeaderState | FollowerState | null
  /** The entries of `reconfigs` that the server does not yet know to be committed. */
  logged: readonly number[]
  /**
   * On a leader, the numbers of the quorum configurations under which its history was written, as
   * of its election.
   */
  historyMemberships: readonly number[]
  /**
   * The number of the leader's quorum configuration. A leader stores the configuration that it had
   * when it was elected. A follower stores the configuration that it received in NEWLEADER.
   */
  leaderMembership: number
  /**
   * On a leader, the learners that have an open link to it. The model identifies each link by the
   * learner's server id. That is unambiguous, because a server reconnects only after both sides
   * have closed its previous link.
   */
  learners: Set<number>
}

/**
 * A packet in transit between two servers. A snapshot packet also carries the snapshot's txns and
 * its newest quorum configuration.
 */
export interface OnWay {
  readonly packet: QuorumPacket
  readonly log?: readonly number[]
  readonly reconfigs?: readonly number[]
}

/**
 * An entry in the queue of a link: a packet, or a marker for the end of the link. `null` is a
 * normal close, which arrives after all earlier packets. `broken` is a failure, in which any number
 * of the last packets may be lost.
 */
export type OnLink = OnWay | 'broken' | null

export type ZabInput =
  /**
   * The server starts. If `list` is set, it is the number of the quorum configuration in its
   * zoo.cfg.
   */
  | { readonly kind: 'start'; readonly list?: number }
  /**
   * The server crashes, and `kept` of its unsynced txns survive. If `isSaved` is true, the epoch or
   * new history that was being written survives too.
   */
  | { readonly kind: 'crash'; readonly kept: number; readonly isSaved: boolean }
  | { readonly kind: 'wipe' }
  | { readonly kind: 'lead'; readonly founding: boolean }
  | { readonly kind: 'follow'; readonly leader: number; readonly founding: boolean }
  | { readonly kind: 'accept'; readonly from: number }
  | { readonly kind: 'fromLearner'; readonly from: number; readonly on: OnWay | null }
  | { readonly kind: 'fromLeader'; readonly on: OnWay | null }
  /**
   * The leader proposes a txn. If `list` is set, the txn is a `reconfig` to the quorum
   * configuration with that number.
   */
  | { readonly kind: 'propose'; readonly list?: number }
  /**
   * An election notification from server `from` arrives. It carries that server's quorum
   * configuration, whose number is `list`.
   */
  | { readonly kind: 'hear'; readonly from: number; readonly list: number }
  /**
   * A leader that a `reconfig` has removed steps down, provided that a member of the new quorum
   * configuration can lead.
   */
  | { readonly kind: 'stepDown' }
  | { readonly kind: 'synced' }
  | { readonly kind: 'saved' }
  | { readonly kind: 'replaced' }
  | { readonly kind: 'settle' }
  | { readonly kind: 'timeout' }

export type ZabEvent =
  /** The server has applied a committed txn. `log` is its history up to and including that txn. */
  | { readonly kind: 'delivered'; readonly log: readonly number[] }
  | { readonly kind: 'leads'; readonly epoch: number; readonly log: readonly number[] }
  | { readonly kind: 'serves'; readonly log: readonly number[]; readonly applied: number }

export interface ZabOutcome {
  readonly out: { readonly to: number; readonly on: OnWay }[]
  readonly closed: number[]
  readonly events: ZabEvent[]
}

export interface ZabOptions {
  readonly sid: number
  readonly lists: ZabLists
  /**
   * The number of recent txns that a leader keeps in memory. A learner that is further behind gets
   * a snapshot.
   */
  readonly recentCount: number
}

export class ZabProblem extends Error {}

export function newServer(some: Partial<ZabServer> = {}): ZabServer {
  return {
    role: 'looking',
    leader: 0,
    accepted: 0,
    current: 0,
    blank: true,
    log: [],
    reconfigs: [],
    list: 0,
    changed: null,
    previous: null,
    served: { epoch: 0, lists: [] },
    logged: [],
    historyMemberships: [],
    leaderMembership: 0,
    unsynced: [],
    saving: null,
    replacing: null,
    applied: 0,
    core: null,
    founding: false,
    learners: new Set(),
    ...some,
  }
}

const COUNTED = 8
const counted = Array.from({ length: COUNTED }, (_, at) => at)

const each = (make: (number: number) => ZabInput): readonly ZabInput[] => counted.map(make)

/**
 * The server inputs that the model uses most often. Each is created only once, so that its id can
 * be cached by object identity.
 */
export const INPUTS = {
  start: { kind: 'start' },
  wipe: { kind: 'wipe' },
  propose: { kind: 'propose' },
  stepDown: { kind: 'stepDown' },
  synced: { kind: 'synced' },
  saved: { kind: 'saved' },
  replaced: { kind: 'replaced' },
  settle: { kind: 'settle' },
  timeout: { kind: 'timeout' },
  lead: { kind: 'lead', founding: false },
  leadFounding: { kind: 'lead', founding: true },
  startWith: each(list => ({ kind: 'start', list })),
  proposeList: each(list => ({ kind: 'propose', list })),
  accept: each(from => ({ kind: 'accept', from })),
  follow: each(leader => ({ kind: 'follow', leader, founding: false })),
  followFounding: each(leader => ({ kind: 'follow', leader, founding: true })),
  crash: each(kept => ({ kind: 'crash', kept, isSaved: false })),
  crashSaved: each(kept => ({ kind: 'crash', kept, isSaved: true })),
} as const

/** Returns an element by index, and throws if the index exceeds the model's limits. */
export function at<T>(list: readonly T[], number: number): T {
  const found = list[number]
  if (found === undefined) throw new Error(`${number} is beyond what the model counts to`)
  return found
}
