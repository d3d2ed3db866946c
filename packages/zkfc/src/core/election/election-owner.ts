import type { NodeRef } from '../inputs-and-effects.ts'
import { distinct, includes } from '../session/active-breadcrumb.ts'

/*
 * Decides whether the election's znodes belong to our cluster. Ids cannot show that: `mycluster` and
 * `nn1` are the same nearly everywhere, and a copy of a cluster even has the same cluster id. So the
 * controllers keep a record of their addresses in the parent znode, whose data Hadoop ignores.
 *
 * | an address in a znode is                          | it is                                    |
 * | configured                                        | ours                                     |
 * | in a record that shares a JournalNode with us     | ours: that NameNode has moved            |
 * | anything else                                     | foreign                                  |
 *
 * Hadoop's controller knows only the first and the last row ("Mismatched address stored in ZK"), and
 * keeps taking the lock to find that out. Ours stays out of the election.
 */
export interface ClusterRecord {
  readonly nameNodes: readonly NodeRef[]
  /** The value of `dfs.namenode.shared.edits.dir`. */
  readonly sharedEdits: string
}

export function listMembers(ours: ClusterRecord, record?: ClusterRecord): readonly NodeRef[] {
  const isOurs = record !== undefined && isSameCluster(ours, record)
  return distinct([...ours.nameNodes, ...(isOurs ? record.nameNodes : [])])
}

/** Without JournalNodes, a shared NameNode decides, because a copy may keep the path of its edits. */
function isSameCluster(a: ClusterRecord, b: ClusterRecord): boolean {
  const [ofA, ofB] = [journalsOf(a), journalsOf(b)]
  if (ofA.length > 0 && ofB.length > 0) return ofA.some(journal => ofB.includes(journal))
  return a.nameNodes.some(node => includes(b.nameNodes, node))
}

/** Returns `host:port/journalId` for each JournalNode. */
function journalsOf({ sharedEdits }: ClusterRecord): readonly string[] {
  const [, addresses, id] = /^qjournal:\/\/([^/]+)\/([^/]+)/.exec(sharedEdits) ?? []
  return addresses?.split(';').map(address => `${address.trim()}/${id}`) ?? []
}

export function describeForeign(node: NodeRef, parentPath: string): string {
  const { nameserviceId, namenodeId, host, port } = node
  return `${parentPath} is used by ${nameserviceId}/${namenodeId} at ${host}:${port}, which is not a known NameNode of this cluster`
}

export const RECLAIM_ZNODE =
  'If that NameNode is one of ours, correct its address in the configuration. If it is stopped for ' +
  'good, or its cluster has left this znode, run zkfc -formatZK'

export const SEPARATE_CLUSTERS =
  'If two clusters share this znode, give the newer one its own ha.zookeeper.parent-znode, run ' +
  'zkfc -formatZK for it, and restart its controllers'
