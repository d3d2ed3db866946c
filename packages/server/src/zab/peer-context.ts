/** The parts of a server that the leader role and the learner role share. */
import type { Logger, Network } from '@baton/runtime'
import type { ServerConfig } from '../config/config.ts'
import type { EpochFiles } from '../storage/quorum-state/epoch-file.ts'
import type { FoundingFile } from '../storage/quorum-state/founding-file.ts'
import type { DiskWatch } from '../storage/files/disk-watch.ts'
import type { FullDisk } from '../storage/files/full-disk.ts'
import type { ServedMembershipsFile } from '../storage/quorum-state/served-memberships-file.ts'
import type { PeerWarnings } from '../network/peer-warnings.ts'
import { syncLimitMs, type QuorumConfig } from '../config/quorum-config.ts'
import type { QuorumAuth } from '../quorum-auth/quorum-auth.ts'
import type { ServerRuntime } from '../config/server-options.ts'
import type { ZooKeeperServer } from '../serving/zookeeper-server.ts'
import { CONFIG_PATH } from '../core/tree/data-tree.ts'
import type { DataTree } from '../core/tree/data-tree.ts'
import type { History } from '../core/zab/inputs-and-effects.ts'
import type { QuorumVerifier } from '../core/membership/quorum-verifier.ts'
import { readQuorumText } from '../core/membership/quorum-text.ts'
import type { MembershipUpdate } from '../core/membership/reconfig-log.ts'
import { INITIAL_VERSION, reportedMembership } from '../core/membership/reconfiguration.ts'
import type { ReplicatedLog } from '../storage/replicated-log.ts'
import type { MembershipTracker } from '../core/membership/membership-tracker.ts'
import type { TreeComparison } from './tree-comparison.ts'
import type { TreeRepair } from './tree-repair.ts'
import type { OfferTerms } from '../core/zab/host-timeout.ts'

export interface PeerContext {
  readonly runtime: ServerRuntime
  /** The network for the quorum port. It hands over connections only after authentication. */
  readonly quorumNetwork: Network
  /** The network without TLS or authentication, for probes that the peer's kernel answers. */
  readonly plainNetwork: Network
  readonly auth: QuorumAuth | undefined
  readonly logger: Logger
  /** The logger for warnings about unknown hosts and faulty peers on the quorum port. */
  readonly warnings: PeerWarnings
  readonly config: ServerConfig
  readonly quorum: QuorumConfig
  readonly log: ReplicatedLog
  readonly fullDisk: FullDisk
  readonly diskWatch: DiskWatch
  readonly epochs: EpochFiles
  readonly served: ServedMembershipsFile
  readonly founding: FoundingFile
  readonly lists: MembershipTracker
  /** Saves the updates that `lists` has returned, and switches to a new quorum configuration. */
  readonly applyMembership: (updates: readonly MembershipUpdate[]) => void
  readonly serving: ZooKeeperServer
  readonly comparison: TreeComparison
  readonly repair: TreeRepair
  readonly ownHistory: OwnHistory
  /** How many snapshot and log transfers to learners are running, and how many are allowed. */
  readonly syncs: Readonly<Record<'snap' | 'diff', { count: number; readonly max: number }>>
  /** Stops the server after a disk error. */
  readonly fail: (error: Error) => void
  /**
   * Flushes all connections and starts a log sync. The leader or learner must call it after it has
   * handled a batch of input.
   */
  readonly endTurn: () => void
}

/**
 * The last txns of this server's log, which recovery may have read without applying them. Call
 * `catchUp` to apply them before using the tree or the sessions. If the leader sends a snapshot,
 * they never need to be applied.
 */
export interface OwnHistory {
  catchUp(): void
  /** Drops the unapplied txns, because a snapshot has replaced the history. */
  giveUp(): void
}

/** What a server needs to know when it begins to lead, follow or observe. */
export interface RoleBegin {
  readonly history: History
  /** The quorum configurations under which this server's txns were written. */
  readonly historyMemberships: readonly QuorumVerifier[]
  /** True if neither this server nor the quorum that elected the leader has any data. */
  readonly founding: boolean
  /**
   * If the leader still has this epoch, the learner asks it for a snapshot instead of a DIFF or
   * TRUNC.
   */
  readonly snapshotRequestEpoch?: number | undefined
  /** The delay before the learner connects, if the leader recently refused it. The default is 0. */
  readonly delayMs?: number
  /** Returns the host timeout that this server offers now. */
  readonly hostTimeoutOffer: () => OfferTerms
  /** Is called just before the role ends because the hosts of these servers are unreachable. */
  readonly onUnreachable: (sids: readonly number[]) => void
  /** Makes this server vote for the others in the next election. Returns false if it must not. */
  readonly standAsideForOtherTree: () => boolean
}

/** A role of this server, from the end of an election until the next one. */
export interface PeerRole {
  readonly name: 'leading' | 'following' | 'observing'
  /** The leader's epoch, or 0 until it is known. */
  readonly epoch: number
  readonly isServing: boolean
  /** True while a follower or an observer receives the leader's snapshot. */
  readonly isReceivingSnapshot?: boolean
  /** True if a follower or an observer has found that its tree is not this leader's. */
  readonly hasOtherTree?: boolean
  /** The host timeout that the leader has chosen, or 0 if only `syncLimit` applies. */
  readonly hostTimeoutMs: number
  onLogSynced(zxid: number): void
  flush(): void
  /** Closes all connections, and resolves when the role's disk work has finished. */
  close(reason: string): Promise<void>
}

/** Writes the quorum configuration to `/zookeeper/config` in a loaded tree, as ZooKeeper does. */
export function initConfig(
  { runtime, config, lists, epochs }: Pick<PeerContext, 'runtime' | 'config' | 'lists' | 'epochs'>,
  { tree, lastZxid }: { readonly tree: DataTree; readonly lastZxid: number },
): void {
  const data = tree.get(CONFIG_PATH)?.data
  const stored = Buffer.from(data ?? []).toString()
  // Treat the quorum configuration in the snapshot as logged but not committed, because its
  // `reconfig` may be uncommitted. Skip the initial configuration, which no `reconfig` created.
  if (readQuorumText(stored)?.version !== INITIAL_VERSION) lists.onLogged(data)
  lists.recount({ lastLoggedZxid: lastZxid, currentEpoch: epochs.current })
  const { text, version } = reportedMembership(lists.current, config)
  if (stored === text) return
  tree.initConfig(text, version, runtime.clock.wallTime())
}

/** Returns `initLimit` and `syncLimit` in ms. */
export function computeLimitsMs({ config, quorum }: PeerContext): {
  readonly initLimitMs: number
  readonly syncLimitMs: number
} {
  const { tickTimeMs } = config
  return {
    initLimitMs: quorum.initLimit * tickTimeMs,
    syncLimitMs: syncLimitMs(tickTimeMs, quorum),
  }
}
