/** Decides whether a coordination server counts for a quorum. The servers' lists say which of them vote. */
import { allServers, isRefused, modeOf, valueOf, whyNot } from '../facts/answers.ts'
import type { CoordinationServerFacts, NameserviceFacts } from '../facts/facts.ts'
import type { MemberStanding } from './standing.ts'
import { describeSplit } from './ensemble.ts'

export type ServerFault =
  | 'silent'
  | 'withheld'
  | 'diskHung'
  | 'diskFull'
  | 'receivesSnapshot'
  | 'noLeader'

/** What a server has answered. The JSON of a status has the same fields. */
interface ServerState extends Pick<
  CoordinationServerFacts,
  'isDiskHung' | 'isDiskFull' | 'isReceivingSnapshot'
> {
  readonly mode: string | null
}

/** Returns why a server does not count, or undefined if it does. */
export function findServerFault(server: CoordinationServerFacts): ServerFault | undefined {
  const { answer } = server
  if (answer.kind !== 'answered') return answer.kind
  return findFaultIn({ ...server, mode: modeOf(server) ?? null })
}

export function findFaultIn(state: ServerState): ServerFault | undefined {
  if (state.isDiskHung) return 'diskHung'
  if (state.isDiskFull) return 'diskFull'
  if (state.isReceivingSnapshot) return 'receivesSnapshot'
  return state.mode === null || state.mode === 'read-only' ? 'noLeader' : undefined
}

/** True if the server takes part in its ensemble. */
export function isWorking(server: CoordinationServerFacts): boolean {
  return findServerFault(server) === undefined
}

/** True if the server works, and also accepts clients. */
export function isServing(server: CoordinationServerFacts): boolean {
  return isWorking(server) && !server.leadsWithoutClients
}

/**
 * Finds a leader with `leaderServes=no` among all voters of a list. An undefined one was not asked.
 * Apache's answers exactly like a server without a leader. But followers serve only while they have a
 * leader, so it is known if no other voter could be that leader. It tells no list, so it does not
 * count while an `unlisted` server is out, which its own list may have.
 */
export function findLeaderWithoutClients<T extends CoordinationServerFacts>(
  voters: readonly (T | undefined)[],
  unlisted: readonly CoordinationServerFacts[],
): T | undefined {
  const mayLead = (voter: T | undefined): boolean =>
    voter === undefined ||
    isLeader(voter) ||
    !(modeOf(voter) || isRefused(voter.answer) || voter.isBlank || voter.isReceivingSnapshot)
  const [leader, ...rivals] = voters.filter(mayLead)
  const hasFollower = voters.some(voter => voter && modeOf(voter) === 'follower')
  const isFound = hasFollower && rivals.length === 0 && leader && valueOf(leader.answer) === null
  return isFound && unlisted.every(isWorking) ? leader : undefined
}

/** True unless the server is seen not to count. A denial is a fact about the caller. */
export function mayWork(server: CoordinationServerFacts): boolean {
  return server.answer.kind === 'withheld' || isWorking(server)
}

export function isLeader(server: CoordinationServerFacts): boolean {
  return modeOf(server) === 'leader'
}

/** True if a coordination server cannot store writes, although it may answer. */
export function hasDiskFault({ isDiskFull, isDiskHung }: CoordinationServerFacts): boolean {
  return isDiskFull === true || isDiskHung === true
}

/** Says which servers are proven to serve one ensemble. */
export function standingOfServers(facts: NameserviceFacts): readonly MemberStanding[] {
  const ifSplit = describeSplit(facts) && 'may belong to another ensemble'
  return judgeEach(facts, (_, fault) => fault ?? ifSplit)
}

/** Counts all servers except those for which `isOut` is true. */
export function standingWithout(
  facts: NameserviceFacts,
  isOut: (server: CoordinationServerFacts) => boolean,
): readonly MemberStanding[] {
  return judgeEach(facts, (server, fault = 'does not serve') => (isOut(server) ? fault : undefined))
}

function judgeEach(
  facts: NameserviceFacts,
  decide: (server: CoordinationServerFacts, ownFault: string | undefined) => string | undefined,
): readonly MemberStanding[] {
  const servers = allServers(facts)
  const voters = servers.filter(({ answer }) => valueOf(answer)?.mode !== 'observer')
  return servers.map(server => {
    const { address, isHere = false, answer } = server
    const fault = decide(server, describeFault(server, voters.length))
    const isRefusing = answer.kind === 'withheld'
    return {
      address,
      isHere,
      isVoter: voters.includes(server),
      isRefusing,
      ...(server.leadsWithoutClients && { servesNoClients: true }),
      ...(fault && { fault }),
    }
  })
}

function describeFault(server: CoordinationServerFacts, voterCount: number): string | undefined {
  const { answer } = server
  const fault = findServerFault(server)
  if (fault === 'withheld') return `does not tell this caller its state (${whyNot(answer)})`
  if (fault === 'silent') return `does not report its state (${whyNot(answer)})`
  if (hasDiskFault(server)) return 'cannot write to its disk'
  const isApart = valueOf(answer)?.mode === 'standalone' && voterCount !== 1
  return fault === undefined && !isApart ? undefined : 'is not in a quorum'
}
