/** What both roles of a member work on, whichever of them it has at present. */
import type { Logger, Network } from '@baton/runtime'
import type { ServerConfig } from '../config/config.ts'
import type { EpochFiles } from '../storage/epoch-file.ts'
import type { FoundingFile } from '../storage/founding-file.ts'
import type { FullDisk } from '../storage/full-disk.ts'
import type { ServedListsFile } from '../membership/served-lists-file.ts'
import type { PeerWarnings } from '../election/peer-warnings.ts'
import type { QuorumConfig } from '../config/quorum-config.ts'
import type { QuorumAuth } from '../quorum-auth/quorum-auth.ts'
import type { ServerRuntime } from '../server.ts'
import type { ZooKeeperServer } from '../clients/zookeeper-server.ts'
import { CONFIG_PATH } from '../core/tree/data-tree.ts'
import type { DataTree } from '../core/tree/data-tree.ts'
import type { History } from '../core/zab/inputs-and-effects.ts'
import type { QuorumVerifier } from '../core/membership/quorum-verifier.ts'
import { readQuorumText } from '../core/membership/quorum-text.ts'
import { INITIAL_VERSION, reportedList } from '../core/membership/reconfiguration.ts'
import type { ReplicatedLog } from '../storage/replicated-log.ts'
import type { ServerLists } from '../core/membership/server-lists.ts'
import type { TreeComparison } from './tree-comparison.ts'

export interface PeerContext {
  readonly runtime: ServerRuntime
  /** Of the quorum port: links are handed over once their server has logged in. */
  readonly quorumNetwork: Network
  readonly auth: QuorumAuth | undefined
  readonly logger: Logger
  /** Of unidentified connections and broken peers on the quorum port. */
  readonly warnings: PeerWarnings
  readonly config: ServerConfig
  readonly quorum: QuorumConfig
  readonly log: ReplicatedLog
  readonly fullDisk: FullDisk
  readonly epochs: EpochFiles
  readonly served: ServedListsFile
  readonly founding: FoundingFile
  readonly lists: ServerLists
  /** Another list of servers is in force here. */
  readonly onListChanged: () => void
  readonly serving: ZooKeeperServer
  readonly comparison: TreeComparison
  readonly ownHistory: OwnHistory
  /** Learners that are sent the tree or the log at present, and how many may be. */
  readonly syncs: Readonly<Record<'snap' | 'diff', { count: number; readonly max: number }>>
  /** The disk failed: the server ends. */
  readonly fail: (error: Error) => void
  /** Flushes every link and starts a sync: after each turn in which a role did something. */
  readonly endTurn: () => void
}

/**
 * The last txns of the own log, which a start may not have applied yet. Whoever needs the tree or the
 * sessions lets them catch up first; a leader's snapshot makes that needless.
 */
export interface OwnHistory {
  catchUp(): void
  /** Another history took its place. */
  giveUp(): void
}

/** What a role begins with. */
export interface RoleBegin {
  readonly history: History
  /** Lists of servers that the history was led under. */
  readonly historyLists: readonly QuorumVerifier[]
  /** Elected by servers that have no history, this one among them. */
  readonly founding: boolean
  /** A learner asks this leader for its whole tree, while it leads this epoch: see `founding.ts`. */
  readonly wholeTreeOfEpoch?: number | undefined
  /** Before a learner connects: the leader sent it away lately. Default 0. */
  readonly delayMs?: number
}

/** A role of this member, from the election that gave it to its end. */
export interface PeerRole {
  readonly name: 'leading' | 'following' | 'observing'
  /** 0 until it is known. */
  readonly epoch: number
  readonly isServing: boolean
  onLogSynced(zxid: number): void
  flush(): void
  /** Closes every link. Resolves once none of its disk work is under way any more. */
  close(reason: string): Promise<void>
}

/** Puts the list of servers into the tree, as ZooKeeper does with each it begins to serve from. */
export function initConfig(
  { runtime, config, lists, epochs }: Pick<PeerContext, 'runtime' | 'config' | 'lists' | 'epochs'>,
  { tree, lastZxid }: { readonly tree: DataTree; readonly lastZxid: number },
): void {
  const data = tree.get(CONFIG_PATH)?.data
  const stored = Buffer.from(data ?? []).toString()
  // A snapshot may hold a `reconfig` that is not committed yet. The initial version is not one.
  if (readQuorumText(stored)?.version !== INITIAL_VERSION) lists.onLogged(data)
  lists.recount({ lastLoggedZxid: lastZxid, currentEpoch: epochs.current })
  const { text, version } = reportedList(lists.current, config)
  if (stored === text) return
  tree.initConfig(text, version, runtime.clock.wallTime())
}

/** `initLimit` and `syncLimit` in ms. `baton.server.syncLimitMs` stands in for the latter. */
export function limitsOf({ config, quorum }: PeerContext): {
  readonly initLimitMs: number
  readonly syncLimitMs: number
} {
  const { tickTimeMs } = config
  const syncLimitMs = quorum.syncLimitMs > 0 ? quorum.syncLimitMs : quorum.syncLimit * tickTimeMs
  return { initLimitMs: quorum.initLimit * tickTimeMs, syncLimitMs }
}
