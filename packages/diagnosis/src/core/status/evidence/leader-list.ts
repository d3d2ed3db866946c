/**
 * Decides with which list a leader of Apache ZooKeeper runs. Without dynamic reconfiguration, a
 * server writes its list into `/zookeeper/config` only when it begins to follow. So a server that
 * has led since its start shows the list from its snapshot, which may be from before a change.
 *
 * The four-letter word `conf` tells the true list, but is forbidden by default. Without it, that
 * leader looks exactly like one that still runs with the old list at the end of a rolling restart.
 * If all followers agree on another list, theirs is assumed, and the leader's is kept as `shown`.
 */
import { readQuorumRule } from '@baton/server/membership'
import { modeOf, valueOf } from '../../facts/answers.ts'
import type { CoordinationServerFacts } from '../../facts/facts.ts'
import type { MemberList } from '../../facts/member-list.ts'
import { describeList, groupLists } from '../../spare/lists.ts'
import { isQuorum } from '../../spare/majority.ts'
import { isLeader } from '../../standing/server.ts'

type Servers = readonly CoordinationServerFacts[]

export function isApacheLeader({ answer }: CoordinationServerFacts): boolean {
  const state = valueOf(answer)
  return state?.mode === 'leader' && state.isBaton !== true
}

function mayShowOldList(server: CoordinationServerFacts): boolean {
  const own = server.own && valueOf(server.own)
  return isApacheLeader(server) && own !== undefined && own.isConfirmed !== true
}

/** Returns the followers whose lists come from zoo.cfg. A dynamic list has a version. */
function listStaticFollowers(servers: Servers): Servers {
  return servers.filter(server => modeOf(server) === 'follower' && ruleOf(server)?.version === 0)
}

export function configOf({ own }: CoordinationServerFacts): string | undefined {
  return own && valueOf(own)?.config
}

export function ruleOf(server: CoordinationServerFacts): ReturnType<typeof readQuorumRule> {
  return readQuorumRule(configOf(server) ?? '')
}

/** Returns the list that stands for the whole ensemble. It is empty if the leader has told none. */
export function chooseConfig(servers: Servers): string {
  const leader = servers.find(isLeader)
  if (leader === undefined) return ''
  const followers = listStaticFollowers(servers)
  const voters = followers.map(server => [...(ruleOf(server)?.voters ?? [])].join())
  const agreed = mayShowOldList(leader) && new Set(voters).size === 1 ? followers[0] : undefined
  return configOf(agreed ?? leader) ?? ''
}

/** Gives a leader that may show an old list the list of its followers, if they all have the same. */
export function correctLeaderList(
  lists: readonly MemberList[],
  servers: Servers,
): readonly MemberList[] {
  const isOf = (some: Servers, { name }: MemberList) => some.some(({ address }) => address === name)
  const ofLeader = lists.filter(list => isOf(servers.filter(mayShowOldList), list))
  const others = lists.filter(list => !ofLeader.includes(list))
  const agreed = others.find(list => isOf(listStaticFollowers(servers), list))
  if (agreed === undefined || groupLists(others).size > 1) return lists
  return lists.map(list => {
    const isCorrected =
      ofLeader.includes(list) &&
      list.unknown === undefined &&
      describeList(list) !== describeList(agreed) &&
      agreed.addresses.includes(list.name)
    if (!isCorrected) return list
    const shown = seatById(list, agreed)
    const isRunning = (address: string): boolean => lists.some(({ name }) => name === address)
    // A leader steps down without a quorum, so it cannot run with a list that has none.
    const isPossible = isQuorum(shown.addresses.map(isRunning), shown)
    return { ...agreed, name: list.name, ...(isPossible && { shown }) }
  })
}

/** A leader counts a follower by its id, even if that server has moved to another host. */
function seatById(shown: MemberList, agreed: MemberList): MemberList {
  const addresses = shown.addresses.map((address, at) => {
    const seat = agreed.rule?.sids.findIndex(sid => sid === shown.rule?.sids[at]) ?? -1
    return agreed.addresses[seat] ?? address
  })
  return { ...shown, addresses }
}
