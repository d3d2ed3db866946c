/** Says what remains of one party's list of members without the members of a host. */
import type { Loss, Member, MemberList, QuorumPart } from './cluster.ts'
import { isExternal } from './external-hosts.ts'
import { isQuorum } from './lists.ts'

export interface Quorum {
  readonly part: QuorumPart
  readonly members: readonly Member[]
  /** The default is a majority of the members with `isVoter`. */
  readonly list?: MemberList | undefined
}

export interface Tally {
  readonly voterCount: number
  /** The voters that stop. */
  readonly lostCount: number
  /** Any one member is assumed to run on the host, although none has an address of it. */
  readonly isOneHidden: boolean
  /** The voters that do not stop, but do not count either. */
  readonly out: readonly Member[]
  readonly leftCount: number
  /** True if the rest is a quorum, together with those of `out` for which `isBack` is true. */
  readonly holds: (isBack?: (member: Member) => boolean | undefined) => boolean
}

const UNASKED = { isHere: false, isBaton: undefined, isVoter: true, isUnsure: true }

export function tally(quorum: Quorum, loss: Loss): Tally {
  const { part, members, list } = quorum
  const { purpose, parts, running = [], isNodeUnknown = false } = loss
  const isStopping = parts.includes(part)
  const voters = listVoters(quorum)
  const others = voters.filter(({ isHere }) => !(isStopping && isHere))
  const needsProof = purpose === 'stop' || purpose === 'fence'
  const out = others.filter(({ fault, doubt }) => fault !== undefined || (needsProof && doubt))
  // A member may run on the host under a translated address. A fence cannot read that host's
  // process table, so it assumes this of every quorum that already lacks a member.
  const mayRunHere = purpose === 'fence' ? out.length > 0 : running.includes(part)
  // Likewise, an external host may be a node after all.
  const mayShareNode = isNodeUnknown && (out.length > 0 || !isExternal(members))
  const isOneHidden =
    (mayShareNode || (isStopping && mayRunHere)) && !members.some(({ isHere }) => isHere)
  const lostCount = isOneHidden ? 1 : voters.length - others.length
  const holds: Tally['holds'] = isBack => {
    const counts = voters.map(
      one => others.includes(one) && (!out.includes(one) || isBack?.(one) === true),
    )
    const cases = isOneHidden ? counts.map((_, at) => counts.with(at, false)) : []
    return [counts, ...cases].every(one => isQuorum(one, list))
  }
  const leftCount = voters.length - lostCount - out.length
  return { voterCount: voters.length, lostCount, isOneHidden, out, leftCount, holds }
}

function listVoters({ part, members, list }: Quorum): readonly Member[] {
  if (list === undefined) return members.filter(({ isVoter }) => isVoter)
  return list.addresses.map((address): Member => {
    const member = members.find(one => one.address === address)
    if (member === undefined) return { ...UNASKED, address, fault: 'is not seen to be a member' }
    if (member.isVoter || member.fault !== undefined) return member
    // Such a JournalNode would accept a new writer, but may lack acknowledged edits.
    if (part === 'journalnode')
      return { ...member, fault: 'gets no edits from the active NameNode', isUnsure: true }
    return list.party === 'server' ? { ...member, fault: 'runs as an observer' } : member
  })
}
