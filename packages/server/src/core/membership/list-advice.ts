/**
 * Log messages that guide an operator through a change of the membership by rolling restarts. Each
 * says what the state is and what to do next. The rules are in `served-memberships.ts`.
 */
import { configDifference } from './list-difference.ts'
import { sameQuorums } from './quorum-verifier.ts'
import type { QuorumVerifier } from './quorum-verifier.ts'
import { jointMemberships } from './served-memberships.ts'

export interface MembershipView {
  readonly sid: number
  /** This server's membership. */
  readonly own: QuorumVerifier
  /** The memberships under which this server's txns were written. */
  readonly historyMemberships: readonly QuorumVerifier[]
  /** The membership of each connected server. */
  readonly others: ReadonlyMap<number, QuorumVerifier>
  /** Servers that have no data and no leader. */
  readonly blank: ReadonlySet<number>
  /**
   * A leader that is in none of this server's memberships. `reportedBy` is the id of the server that
   * reported this leader.
   */
  readonly unknownLeader: { readonly leader: number; readonly reportedBy: number } | undefined
}

export interface Advice {
  readonly text: string
  /** True if the operator still has to act. */
  readonly isDue: boolean
}

/**
 * Returns a warning for a starting server whose zoo.cfg (`configured`) is overridden by the result
 * of a `reconfig` (`own`). The operator may not expect that (`changed-membership-file.ts`).
 */
export function adviceAtStart(own: QuorumVerifier, configured: QuorumVerifier): string | undefined {
  if (configDifference(own.text, configured.text) === undefined) return undefined
  return (
    `this server ignores its configured list of servers, because a reconfig replaced that list with ${formatVoters(own)}. ` +
    'Write the lines that "baton check" prints into zoo.cfg, or into its dynamicConfigFile if it has one. ' +
    'To return to the configured list instead, use "baton ensemble", because restarts cannot do that'
  )
}

/** Returns what a new leader logs for the operator while the membership changes. */
export function adviceToLeader(view: MembershipView): Advice | undefined {
  const { own, historyMemberships } = view
  if (jointMemberships(own, historyMemberships).length === 1) return undefined
  const text = `the list of servers is ${formatVoters(own)} from now on`
  const next = describeRemainingSteps(view)
  return next === '' ? { text, isDue: false } : { text: `${text}: ${next}`, isDue: true }
}

/** Returns what a new learner of `leader` logs for the operator during a membership change. */
export function adviceToLearner(view: MembershipView, leader: number): Advice | undefined {
  const { sid, own, historyMemberships, others } = view
  const membership = others.get(leader)
  if (membership === undefined || sameQuorums(membership, own)) return undefined
  const now = `server ${leader} leads with the list of servers ${formatVoters(membership)}`
  if (historyMemberships.some(before => sameQuorums(before, own))) {
    const next = membership.servers.has(sid)
      ? "Restart this server with the leader's list"
      : "This server is not in the leader's list, so stop it"
    const text = `${now}, but this server still has the old list ${formatVoters(own)}. ${next}`
    return { text, isDue: true }
  }
  const obstacle = own.servers.has(leader) ? undefined : describeObstacle(view, membership)
  if (obstacle !== undefined) {
    const both = formatVoters({ voters: new Set([...membership.voters, ...own.voters]) })
    const next =
      `change the list in two steps. First restart all servers with the list ${both}. ` +
      `When that list has a leader, restart them with the list ${formatVoters(own)}`
    return { text: `${now}. ${obstacle}${next}`, isDue: true }
  }
  const next = `To change the list to ${formatVoters(own)}, ${describeRemainingSteps(view, leader)}`
  const voteless = membership.voters.has(sid)
    ? ''
    : '. Until then, this server follows without a vote'
  return { text: `${now}. ${next}${voteless}`, isDue: true }
}

/**
 * Explains why no server with our membership can take over from a leader that has `membership`. The
 * caller appends the remedy. Returns undefined if there is no obstacle.
 */
function describeObstacle(
  { sid, own, others, blank }: MembershipView,
  membership: QuorumVerifier,
): string | undefined {
  const lost = [...own.voters].filter(voter => blank.has(voter))
  if (lost.length > 0) {
    return (
      `There is no data on ${serversText(lost)}, and the data cannot be fetched from that ` +
      'leader, because the leader is not in the new list. To solve this, '
    )
  }
  // Servers with the old membership can only vote for servers that are in it.
  const inBoth = [...own.voters].filter(voter => membership.voters.has(voter))
  if (inBoth.some(voter => voter === sid || others.has(voter))) return undefined
  if (inBoth.length === 0) return 'No server is in both the old and the new list, so '
  const who = formatVoters({ voters: new Set(inBoth) })
  return (
    `None of the servers that are in both the old and the new list (${who}) is reachable from ` +
    'here. Start one of them, or repair the network. If that is not possible, '
  )
}

/**
 * The part of a log message that tells the operator when removed servers may be stopped. Until that
 * time, the ensemble still needs a majority of the old membership.
 */
const ONCE_SERVED = ' once a server logs that the new list applies from now on'

/**
 * Tells the operator which servers must still be restarted or stopped, so that all servers have the
 * same membership as this server. The leader is listed last.
 */
function describeRemainingSteps({ own, others }: MembershipView, leader = -1): string {
  const old = [...others]
    .filter(([, membership]) => !sameQuorums(membership, own))
    .map(([sid]) => sid)
    .sort((one, other) => Number(one === leader) - Number(other === leader) || one - other)
  const staying = old.filter(sid => own.servers.has(sid))
  const leaving = old.filter(sid => !own.servers.has(sid))
  const order = staying.length > 1 ? ' one after another' : ''
  return [
    ...(staying.length > 0 ? [`restart ${serversText(staying)} with the new list${order}`] : []),
    ...(leaving.length > 0 ? [`stop ${serversText(leaving)}${leader < 0 ? '' : ONCE_SERVED}`] : []),
  ].join(', then ')
}

/** The advice for a server that finds no leader while the others number the hosts differently. */
export const ADVICE_ON_OTHER_IDS: Advice = {
  text:
    'the servers give different ids to the same hosts, so they do not elect or follow each ' +
    'other. Restart all servers that still have the old list, without waiting for a leader in between',
  isDue: true,
}

/**
 * Returns advice for a server that finds no leader. Either an old membership has no connected
 * majority, or the leader is not in this server's membership. `file` is the path of the file that
 * stores the old memberships.
 */
export function adviceWithoutLeader(
  { sid, own, historyMemberships, others, blank, unknownLeader }: MembershipView,
  file: string,
): Advice | undefined {
  if (unknownLeader !== undefined) {
    const { leader, reportedBy } = unknownLeader
    const text =
      `server ${reportedBy} follows server ${leader}, which is not in this server's list of servers: ` +
      'restart this server with a list that contains both the old and the new servers'
    return { text, isDue: true }
  }
  // An empty server may have got the id of an old one.
  const heard = new Set([sid, ...[...others.keys()].filter(other => !blank.has(other))])
  const earlier = jointMemberships(own, historyMemberships).slice(0, -1)
  const lacking = earlier.find(membership => !membership.containsQuorum(heard))
  if (lacking === undefined) {
    const empty = [...own.voters].filter(voter => blank.has(voter))
    const last = earlier.at(-1)
    if (last === undefined || empty.length === 0 || own.containsQuorum(heard)) return undefined
    const text =
      `there is no data on ${serversText(empty)}, and a server without data has no vote, so the ` +
      'new list lacks a majority. Start the missing old servers. Or restart the old servers with ' +
      `the list ${formatVoters(last)}, and change the list when the new ones have copied the data`
    return { text, isDue: true }
  }
  const missing = [...lacking.voters].filter(voter => !heard.has(voter))
  const text =
    `this data was last served with the list of servers ${formatVoters(lacking)}. Electing the ` +
    'first leader of the new list needs a majority of the old list as well as a majority of the ' +
    `new list. Start ${serversText(missing)} with the old data. Only if the old list can never have a majority ` +
    `again, remove ${file} on every remaining server and restart those servers. That discards ` +
    'any writes that were stored only on the lost servers. It discards nothing if the data of all ' +
    'old servers has only moved, and its originals stay stopped'
  return { text, isDue: true }
}

/**
 * Returns advice for a server that has met a foreign ensemble, which was formed without its data
 * (`hasForeignHistory`, `founding.ts`). `stranger` belongs to that ensemble. `leader` is this
 * server's own leader, or undefined if it has none because the other servers are all foreign.
 */
export function adviceBesideOtherEnsemble(
  { own, historyMemberships }: MembershipView,
  { stranger, leader }: { readonly stranger: number; readonly leader: number | undefined },
): Advice {
  const giveUp = 'empty its data directory except for myid, and start it'
  const isMembershipChanged = historyMemberships.some(membership => !sameQuorums(membership, own))
  if (isMembershipChanged) {
    const text =
      `server ${stranger} belongs to an ensemble that was formed without this server's data. ` +
      `This server keeps its data. To continue with this server's data: stop server ${stranger} ` +
      'and its followers, empty their data directories except for myid, and start them with a ' +
      "list that contains both the old and the new servers. To discard this server's data " +
      `instead: stop this server, ${giveUp}`
    return { text, isDue: true }
  }
  if (leader !== undefined) {
    const text =
      `server ${stranger} has the data of a different ensemble, so it does not join this one. ` +
      `If its data is not needed, stop server ${stranger}, ${giveUp}`
    return { text, isDue: true }
  }
  const text =
    `server ${stranger} belongs to an ensemble that was formed without this server's data, ` +
    'as happens when servers lose their disks. This server does not join it, and keeps its ' +
    'data. If a backup was just restored here: stop all servers, and start this one first. ' +
    "Otherwise, to continue with this server's data: leave this server running, stop server " +
    `${stranger} and its followers, and empty their data directories except for myid. Create ` +
    'an empty file `initialize` beside myid on enough of the emptied servers to form a ' +
    "majority with this server, and start those servers first. To discard this server's data " +
    `instead: stop this server, ${giveUp}`
  return { text, isDue: true }
}

/** Returns advice for a server that a `reconfig` has removed. */
export function adviceToRemoved({ own }: MembershipView): Advice {
  const text =
    `the list of servers was changed by reconfig to ${formatVoters(own)}. This server is no ` +
    'longer in the list and has no vote: stop it, or add it again'
  return { text, isDue: true }
}

export function formatVoters({ voters }: Pick<QuorumVerifier, 'voters'>): string {
  return [...voters].sort((one, other) => one - other).join(', ')
}

function serversText(sids: readonly number[]): string {
  const first = sids.slice(0, -1)
  const last = sids.at(-1)
  return first.length === 0 ? `server ${last}` : `servers ${first.join(', ')} and ${last}`
}
