/** The rules of `baton ensemble`, which judges the servers of one list without any site files. */
import { maxOf } from '@baton/runtime'
import type { QuorumVerifier } from '@baton/server'
import { readQuorumRule } from '@baton/server/membership'
import { findLeadersList } from './spare/lists.ts'
import { findServerFault, type ServerFault } from './standing/server.ts'
import { configOf } from './status/evidence/leader-list.ts'
import { valueOf, whyNot, zxidOf } from './facts/answers.ts'
import type { ListedServer, Membership, NameserviceFacts } from './facts/facts.ts'

const PROBLEMS: Readonly<Record<Exclude<ServerFault, 'withheld'>, string>> = {
  silent: 'it does not answer',
  diskHung: 'its disk does not answer',
  diskFull: 'its disk is full',
  receivesSnapshot: "it still copies the leader's snapshot",
  noLeader: 'it has no leader to follow',
}

/** Says why a server does not count for a majority, or returns undefined if it counts. */
export function problemOf(server: ListedServer): string | undefined {
  if (server.doubt !== undefined) return server.doubt
  const fault = findServerFault(server)
  return fault === 'withheld' ? whyNot(server.answer) : fault && PROBLEMS[fault]
}

/** Gives the servers of an observation their ids. Returns undefined if they have no list. */
export function toMembership(facts: NameserviceFacts): Membership | undefined {
  const { addresses = [], rule } = findLeadersList(facts.lists) ?? {}
  const list = rule && readQuorumRule(rule.config)
  if (rule === undefined || list === undefined) return undefined
  const voters = rule.sids.map((sid, at): ListedServer => {
    const server = facts.coordinationServers.find(({ address }) => address === addresses[at])
    return { ...(server ?? NOT_FOUND), sid, votes: true }
  })
  const observers = facts.coordinationServers
    .filter(({ address }) => !addresses.includes(address))
    .map(server => ({
      ...server,
      sid: (server.own && valueOf(server.own)?.sid) ?? 0,
      votes: false,
    }))
  return { list, members: [...voters, ...observers] }
}

const NOT_FOUND = {
  address: '',
  answer: { kind: 'withheld', why: 'its address is unknown' },
  isUnknown: true,
} as const
const COUNTER_RANGE = 2 ** 32

/**
 * Returns by how many transactions the server lags behind the most advanced server. Returns
 * undefined if its zxid is unknown or is from another epoch, or if its tree differs.
 */
export function behindBy(server: ListedServer, all: readonly ListedServer[]): number | undefined {
  const zxid = zxidOf(server)
  if (zxid === undefined || server.hasOtherTree) return undefined
  const newest = maxOf(all.map(one => zxidOf(one) ?? 0))
  const isOfOneLeader = Math.floor(newest / COUNTER_RANGE) === Math.floor(zxid / COUNTER_RANGE)
  return isOfOneLeader ? newest - zxid : undefined
}

export interface QuorumState {
  /** True if a majority of the voting servers is running. */
  readonly hasQuorum: boolean
  /**
   * True if a majority of the voting servers would still be running after any one more server
   * failed.
   */
  readonly toleratesAnother: boolean
}

/**
 * Determines whether the membership `list` has a quorum, and whether it would keep the quorum after
 * one more failure. `present` holds the ids of the servers that are leading or following.
 */
export function assessQuorum(list: QuorumVerifier, present: ReadonlySet<number>): QuorumState {
  return { hasQuorum: survives(list, present, 0), toleratesAnother: survives(list, present, 1) }
}

/** True if a quorum is left after any `count` failures. With weights or groups, it matters which. */
function survives(list: QuorumVerifier, present: ReadonlySet<number>, count: number): boolean {
  if (!list.containsQuorum(present)) return false
  const without = (sid: number): ReadonlySet<number> =>
    new Set([...present].filter(other => other !== sid))
  return count === 0 || [...list.voters].every(sid => survives(list, without(sid), count - 1))
}

/** More than three failures are not tried, because the number of combinations grows fast. */
const FAILURE_COUNTS = ['one', 'two', 'three']

/** Returns the ids of the servers that lead or follow, and can store writes. */
export function listPresentIds(members: readonly ListedServer[]): ReadonlySet<number> {
  return new Set(members.filter(one => problemOf(one) === undefined).map(({ sid }) => sid))
}

/** Describes in words whether the current or a proposed membership has a quorum. */
export function describeQuorum(list: QuorumVerifier, present: ReadonlySet<number>): string {
  const { hasQuorum, toleratesAnother } = assessQuorum(list, present)
  const voters = list.voters.size
  const here = [...list.voters].filter(sid => present.has(sid)).length
  const are = `${here} of ${voters} voting servers ${here === 1 ? 'is' : 'are'} up`
  if (!hasQuorum) return `${are}: that is not a majority, so nothing can be written.`
  if (!toleratesAnother) return `${are}. If another one fails, nothing can be written.`
  const count = FAILURE_COUNTS.findLast((_, at) => survives(list, present, at + 1))
  return `${are}. The ensemble survives the failure of any ${count} of them.`
}

const UNTOLD = " This is a follower's list. The leader tells none, and may still run with another."

/**
 * Judges an ensemble that has just granted a session, which only a majority can do. Servers that
 * cannot be asked may be part of that majority, but are not relied on for the next failure.
 */
export function judgeEnsemble({ list, members }: Membership): QuorumState & { summary: string } {
  const present = listPresentIds(members)
  const known = assessQuorum(list, present)
  const unknown = members.filter(({ votes, isUnknown }) => votes && isUnknown).map(({ sid }) => sid)
  if (unknown.length === 0 || !list.containsQuorum(new Set([...present, ...unknown]))) {
    const isUntold = members.some(one => one.leadsWithoutClients && !configOf(one))
    return { ...known, summary: describeQuorum(list, present) + (isUntold ? UNTOLD : '') }
  }
  const outlook = known.toleratesAnother ? 'It survives' : 'It is unknown whether it survives'
  const summary = `The ensemble has a majority. ${outlook} another failure. Server ${unknown.join(' and ')} could not be asked, for the reason above.`
  return { ...known, hasQuorum: true, summary }
}
