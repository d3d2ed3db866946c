/**
 * The inputs and effects of the leader core and the follower core. The driver carries out effects
 * in order, but no effect assumes that an earlier one is durable. When durability matters, the core
 * waits for a `DiskCompletion`.
 *
 * A `learner` is a number that the driver assigns to one connection. It is never reused in a role.
 */
import type { QuorumPacket } from '@baton/jute'
import type { QuorumVerifier } from '../membership/quorum-verifier.ts'

type Epoch = 'accepted' | 'current'

/** Asks the driver to save an epoch durably, and to answer with `epochSaved`. */
export interface SaveEpoch {
  readonly kind: 'saveEpoch'
  readonly which: Epoch
  readonly epoch: number
}

/** Tells the leader's or the follower's state machine that a disk write has finished. */
export type DiskCompletion =
  | { readonly kind: 'epochSaved'; readonly which: Epoch; readonly epoch: number }
  | { readonly kind: 'membershipsSaved' }
  /** Everything appended up to `zxid` is durable. */
  | { readonly kind: 'logSynced'; readonly zxid: number }

/** Asks the driver to save the quorum configurations durably (see `served-memberships.ts`). */
export interface SaveMemberships {
  readonly kind: 'saveMemberships'
  readonly epoch: number
  readonly lists: readonly QuorumVerifier[]
  /** The time at which the ensemble was first formed, if known (see `founding.ts`). */
  readonly foundedAtMs: number | undefined
}

export type LeaderInput =
  | DiskCompletion
  | { readonly kind: 'connected'; readonly learner: number }
  | { readonly kind: 'packet'; readonly learner: number; readonly packet: QuorumPacket }
  | { readonly kind: 'closed'; readonly learner: number }
  /**
   * The learner's connection has accepted another chunk of a snapshot or DIFF. This shows that the
   * learner is alive, although it sends nothing during the transfer.
   */
  | { readonly kind: 'progress'; readonly learner: number }
  /**
   * A txn was prepared and appended to the leader's log. `data` is the payload of PROPOSAL. For a
   * `reconfig`, `list` is the new configuration.
   */
  | {
      readonly kind: 'propose'
      readonly zxid: number
      readonly data: Uint8Array
      readonly list?: QuorumVerifier | undefined
    }
  | { readonly kind: 'tick' }

export type LeaderEffect =
  | SaveMemberships
  | SaveEpoch
  | { readonly kind: 'send'; readonly to: readonly number[]; readonly packet: OutgoingPacket }
  /**
   * Bring the learner's history from `peerZxid` to `upToZxid` with DIFF, TRUNC or SNAP
   * (`learner-sync.ts`). Later packets to this learner wait until that is sent.
   */
  | {
      readonly kind: 'synchronize'
      readonly learner: number
      readonly peerZxid: number
      /** The learner cannot truncate below this zxid. */
      readonly peerBaseZxid: number
      /**
       * Set if the learner must get SNAP instead of DIFF. This applies to a learner that would
       * acknowledge the txns of a DIFF before it has saved them to disk.
       */
      readonly needsSnapshot?: true
      readonly upToZxid: number
      /** The quorum configurations to send in the first packet. Java learners ignore them. */
      readonly lists: readonly QuorumVerifier[]
    }
  /**
   * A quorum has the leader's history. The driver must apply the remaining txns, and then serve
   * clients in `epoch`.
   */
  | { readonly kind: 'serve'; readonly epoch: number }
  /** Apply this committed txn. Its COMMIT has already been sent to every synchronized learner. */
  | { readonly kind: 'deliver'; readonly zxid: number }
  /** Handle a REQUEST, REVALIDATE or PING from a synchronized learner. */
  | { readonly kind: 'fromLearner'; readonly learner: number; readonly packet: QuorumPacket }
  | { readonly kind: 'close'; readonly learner: number; readonly reason: string }
  | { readonly kind: 'end'; readonly reason: string }

export interface OutgoingPacket {
  readonly type: number
  readonly zxid: number
  readonly data: Uint8Array | null
}

export type FollowerInput =
  | DiskCompletion
  | { readonly kind: 'connected' }
  | { readonly kind: 'packet'; readonly packet: QuorumPacket }
  | { readonly kind: 'closed'; readonly reason: string }
  /**
   * Resets the learner's timeout for a silent leader. The driver sends this input when a chunk of
   * the snapshot arrives, and while this server is busy with its own disk.
   */
  | { readonly kind: 'progress' }
  /** The log was durably truncated to `zxid`. */
  | { readonly kind: 'logTruncated'; readonly zxid: number }
  /** The leader's snapshot is on disk and has replaced the tree and the log. */
  | { readonly kind: 'snapshotInstalled'; readonly zxid: number }
  | { readonly kind: 'tick' }

export type FollowerEffect =
  /**
   * Save the quorum configurations to disk. The driver must not pass any packet to the follower
   * core until it has reported `membershipsSaved`.
   */
  | SaveMemberships
  | SaveEpoch
  | { readonly kind: 'send'; readonly packet: OutgoingPacket }
  | { readonly kind: 'append'; readonly zxid: number; readonly data: Uint8Array }
  /**
   * Truncate the txn log to `zxid`. The driver must not pass any packet to the follower core until
   * it has reported `logTruncated`.
   */
  | { readonly kind: 'truncate'; readonly zxid: number }
  /**
   * Receive the snapshot that follows on the connection. The driver must not pass any packet to the
   * follower core until it has reported `snapshotInstalled`.
   */
  | { readonly kind: 'receiveSnapshot'; readonly zxid: number }
  /** The learner is in sync. Apply all txns up to `committedZxid`, then serve clients. */
  | { readonly kind: 'serve'; readonly committedZxid: number }
  | { readonly kind: 'deliver'; readonly zxid: number }
  /** Answer the PING with the sessions that were active since the previous PING. */
  | { readonly kind: 'pong'; readonly zxid: number }
  /** Use this host timeout from now on (see `host-timeout.ts`). */
  | { readonly kind: 'hostTimeout'; readonly timeoutMs: number }
  | { readonly kind: 'syncDone' }
  | { readonly kind: 'revalidated'; readonly data: Buffer }
  | { readonly kind: 'end'; readonly reason: string }

/** The state of a server's disk when a role begins. */
export interface History {
  readonly acceptedEpoch: number
  readonly currentEpoch: number
  /** The last zxid in the log. It is already synced. */
  readonly lastLoggedZxid: number
}

/**
 * A learner whose disk hangs answers PING with this zxid, instead of repeating the leader's. Java
 * leaders ignore the zxid of that answer.
 */
export const HUNG_DISK_ZXID = -1

/**
 * With this zxid in its answer to PING, a learner asks whether it may fetch the leader's tree. The
 * leader permits that with the same zxid in a PING (`zab/tree-repair.ts`).
 */
export const DIFFERING_TREE_ZXID = -2

/** With this zxid in its answer to PING, a learner says that it has the leader's tree. */
export const SAME_TREE_ZXID = -3

/**
 * A learner whose tree differs names that tree in its answer to PING, as an id with this scheme in
 * `authinfo`. The answer's data cannot grow, and Java leaders ignore the ids of a PING.
 */
export const OTHER_TREE_SCHEME = 'tree'
