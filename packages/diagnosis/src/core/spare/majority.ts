/** Decides whether a quorum keeps its majority without the members of a host. */
import { majorityOf } from '@baton/journal'
import { cmd } from '@baton/runtime'
import { NOUNS, SEE_STATUS } from './cluster.ts'
import type { Loss, Member, Obstacle, QuorumPart } from './cluster.ts'

export interface Quorum {
  readonly part: QuorumPart
  readonly members: readonly Member[]
}

interface Tally {
  readonly voterCount: number
  /** The voters that stop. */
  readonly lostCount: number
  /** One member is assumed to run on the host, although none has an address of it. */
  readonly isOneHidden: boolean
  /** The voters that do not stop, but do not count either. */
  readonly out: readonly Member[]
  readonly leftCount: number
}

const NEXT_SEGMENT =
  'Wait until the next segment of the edit log begins, normally within two minutes'
const INSTEAD_OF_WAITING: Readonly<Partial<Record<Loss['purpose'], string>>> = {
  stop: ', or add --wait 300',
  fence: ', and run this command again while a client writes',
}
const CHECK_ELSEWHERE = `Check with ${cmd`baton status`} on a NameNode's host that all of them are healthy`
const HOW_TO_SHOW: Readonly<Record<QuorumPart, string>> = {
  journalnode: 'let this caller read /jmx of the NameNodes and the JournalNodes',
  server: 'allow srvr in 4lw.commands.whitelist',
}

export function tally({ part, members }: Quorum, { purpose, parts, running = [] }: Loss): Tally {
  const isStopping = parts.includes(part)
  const voters = members.filter(({ isVoter }) => isVoter)
  const others = voters.filter(({ isHere }) => !(isStopping && isHere))
  const needsProof = purpose === 'stop' || purpose === 'fence'
  const out = others.filter(({ fault, doubt }) => fault !== undefined || (needsProof && doubt))
  // A member may run on the host under a translated address. A fence cannot read that host's
  // process table, so it assumes this of every quorum that already lacks a member.
  const mayRunHere = purpose === 'fence' ? out.length > 0 : running.includes(part)
  const isOneHidden = isStopping && mayRunHere && !members.some(({ isHere }) => isHere)
  const lostCount = isOneHidden ? 1 : voters.length - others.length
  const leftCount = voters.length - lostCount - out.length
  return { voterCount: voters.length, lostCount, isOneHidden, out, leftCount }
}

export function requireMajority(quorum: Quorum, loss: Loss): readonly Obstacle[] {
  const { voterCount, lostCount, isOneHidden, out, leftCount } = tally(quorum, loss)
  const missingCount = majorityOf(voterCount) - leftCount
  if (missingCount <= 0) return []
  const kind = 'majority'
  const noun = NOUNS[quorum.part]
  const hidden = isOneHidden
    ? ` One ${noun} counts as lost, because it may run on the host under another address.`
    : ''
  const subject = loss.purpose === 'fence' ? 'that' : 'this'
  const lost = lostCount > 1 ? `the ${lostCount} ${noun}s of ${subject} host` : `${subject} ${noun}`
  const head =
    lostCount === 0
      ? `The ${noun}s have no majority of ${voterCount}`
      : `Without ${lost}, the others would be no majority of ${voterCount}`
  if (out.length < missingCount) {
    const remedy = isOneHidden
      ? `If this host's ${noun} belongs to another cluster, name only the other parts.`
      : `Add or move ${noun}s until a majority of them runs on other hosts.`
    return [{ kind, text: `${head}.${hidden}`, remedy }]
  }
  const wouldSuffice = (flag: 'isJoining' | 'isCutOff' | 'isRefusing'): boolean =>
    out.filter(member => member[flag]).length >= missingCount
  const text = `${head}: ${listReasons(out)}.${hidden}`
  if (wouldSuffice('isJoining')) {
    const wait = INSTEAD_OF_WAITING[loss.purpose] ?? ''
    return [
      {
        kind,
        text,
        remedy: `${NEXT_SEGMENT}${wait}. If that does not help, see ${cmd`baton status`}.`,
      },
    ]
  }
  if (wouldSuffice('isCutOff')) {
    const remedy = `Run ${cmd`baton status`} on the active NameNode's host, and repair what it reports. If the list of JournalNodes has changed, restart the controller there.`
    return [{ kind, text, remedy }]
  }
  if (wouldSuffice('isRefusing')) {
    const unchecked = `The majority of the ${noun}s could not be checked: ${listReasons(out)}.`
    const remedy = `${CHECK_ELSEWHERE}, or ${HOW_TO_SHOW[quorum.part]}.`
    return [{ kind, text: unchecked, remedy, risk: 'unverified' }]
  }
  const remedy = out.some(({ isUnlisted }) => isUnlisted)
    ? 'Name all servers of the ensemble and no others, with -D ha.zookeeper.quorum=HOST:PORT,... If one of them is down, start it.'
    : SEE_STATUS
  return [{ kind, text, remedy }]
}

/** Members with the same reason share one clause, so that a denial appears only once. */
function listReasons(out: readonly Member[]): string {
  const reasonOf = ({ fault, doubt }: Member) => fault ?? doubt
  const clauses = [...new Set(out.map(reasonOf))].map(reason => {
    const addresses = out.filter(one => reasonOf(one) === reason).map(({ address }) => address)
    return `${addresses.length > 1 ? 'each of ' : ''}${addresses.join(' and ')} ${reason}`
  })
  return clauses.join('; ')
}
