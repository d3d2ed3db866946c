/** Explains why one list of members would have no quorum, and what the operator can do. */
import { cmd } from '@baton/runtime'
import { NOUNS, SEE_STATUS } from './cluster.ts'
import type { Loss, Member, Obstacle, QuorumPart } from './cluster.ts'
import { nameParty, weightsIn } from './lists.ts'
import { tally, type Quorum, type Tally } from './tally.ts'

type Advice = Pick<Obstacle, 'remedy' | 'remedyInStatus'>

export const COMPLETE_CHANGE: Advice = {
  remedy: `Complete the change of the list: ${cmd`baton status`} names the daemons to restart.`,
  remedyInStatus: '',
}
const SHARED_NODE = 'it is unknown which pods share that node'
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
const HOW_TO_USE: Readonly<Record<QuorumPart, string>> = {
  journalnode:
    'restart the NameNodes and controllers with the full list, as in "Move a JournalNode" in deploy/maintenance.md',
  server:
    'remove :observer, as in "Change the list of coordination servers" in deploy/maintenance.md',
}

/** `isInChange` says that other parties have another list. */
export function requireMajority(
  quorum: Quorum,
  loss: Loss,
  isInChange = false,
): readonly Obstacle[] {
  const counted = tally(quorum, loss)
  if (counted.holds()) return []
  const { part, list } = quorum
  const isOfClient = part === 'server' && list?.party === 'zkfc'
  const scope = [
    list && (isInChange || isOfClient) ? ` in the list of ${nameParty(list)}` : '',
    weightsIn(list).length > 0 ? ' with their weights and groups' : '',
  ].join('')
  const { text, risk, ...usual } = explain(quorum, loss, counted, scope)
  const advice = isInChange && !risk ? adviseInChange(part, counted) : usual
  const words = isOfClient
    ? {
        text: `No coordination server${scope} would be left.`,
        remedy:
          'Name all servers in ha.zookeeper.quorum on every host, and restart that controller.',
      }
    : { text, ...advice }
  return [
    { kind: 'majority', part, ...words, ...(risk && { risk }), ...summarize(quorum, loss, scope) },
  ]
}

/** A JournalNode that has left must stay off. A server that leaves must run until the change ends. */
function adviseInChange(part: QuorumPart, { out, holds }: Tally): Advice {
  if (part === 'journalnode' || !holds(() => true)) return COMPLETE_CHANGE
  const start = `Start ${out.map(({ address }) => address).join(' and ')}, even if a server is to leave.`
  return { remedy: `${start} ${COMPLETE_CHANGE.remedy}`, remedyInStatus: start }
}

/** Tells a certain failure from one that rests on an unknown fact. */
function summarize(quorum: Quorum, loss: Loss, scope: string): Pick<Obstacle, 'left' | 'doubt'> {
  const { part, list } = quorum
  const { holds, out, leftCount, voterCount } = tally(quorum, { ...loss, isNodeUnknown: false })
  const left = `${leftCount} of ${voterCount} ${NOUNS[part]}s${scope}`
  if (holds()) return { doubt: `${SHARED_NODE}, and none of the ${left} can be spared` }
  if (holds(({ isUnsure }) => isUnsure))
    return {
      doubt: `only ${left} are certain, because ${listReasons(out.filter(one => one.isUnsure))}`,
    }
  // A controller may fence without the JournalNodes, and may know servers that it has not told.
  return list?.party === 'zkfc' ? { doubt: `only ${left} would be left` } : { left }
}

function explain(
  quorum: Quorum,
  loss: Loss,
  counted: Tally,
  scope: string,
): Advice & Pick<Obstacle, 'text' | 'risk'> {
  const { voterCount, lostCount, isOneHidden, out, holds } = counted
  const { part } = quorum
  const noun = NOUNS[part]
  const whyHidden = loss.isNodeUnknown
    ? SHARED_NODE
    : 'it may run on the host under another address'
  const hidden = isOneHidden ? ` One ${noun} counts as lost, because ${whyHidden}.` : ''
  const subject = loss.purpose === 'fence' ? 'that' : 'this'
  const lost = lostCount > 1 ? `the ${lostCount} ${noun}s of ${subject} host` : `${subject} ${noun}`
  const head =
    lostCount === 0
      ? `The ${noun}s have no majority of ${voterCount}${scope}`
      : `Without ${lost}, the others would be no majority of ${voterCount}${scope}`
  if (!holds(() => true))
    return { text: `${head}.${hidden}`, remedy: adviseOnLayout(quorum, loss, counted) }
  const text = `${head}: ${listReasons(out)}.${hidden}`
  if (holds(({ isJoining }) => isJoining)) {
    const wait = INSTEAD_OF_WAITING[loss.purpose] ?? ''
    return {
      text,
      remedy: `${NEXT_SEGMENT}${wait}. If that does not help, see ${cmd`baton status`}.`,
      remedyInStatus: `${NEXT_SEGMENT}.`,
    }
  }
  if (holds(({ isCutOff }) => isCutOff)) {
    const remedy = `Run ${cmd`baton status`} on the active NameNode's host, and repair what it reports. If the list of JournalNodes has changed, restart the controller there.`
    const remedyInStatus =
      "Let the active NameNode's host reach every JournalNode. If their list has changed, restart the controller there."
    return { text, remedy, remedyInStatus }
  }
  if (holds(({ isRefusing }) => isRefusing)) {
    const unchecked = `The majority of the ${noun}s could not be checked: ${listReasons(out)}.`
    return {
      text: unchecked,
      remedy: `${CHECK_ELSEWHERE}, or ${HOW_TO_SHOW[part]}.`,
      remedyInStatus: `To have them checked, ${HOW_TO_SHOW[part]}.`,
      risk: 'unverified',
    }
  }
  if (part === 'server' && out.some(({ isUnsure }) => isUnsure)) {
    const remedy =
      'Name all servers of the ensemble and no others, with -D ha.zookeeper.quorum=HOST:PORT,... If one of them is down, start it.'
    return { text, remedy }
  }
  return { text, remedy: SEE_STATUS, remedyInStatus: '' }
}

/** Advises on a list that would have no quorum even if all its other members worked. */
function adviseOnLayout(
  { part, members, list }: Quorum,
  loss: Loss,
  { isOneHidden }: Tally,
): string {
  const noun = NOUNS[part]
  if (isOneHidden && loss.purpose === 'stop')
    return `If no ${noun} of this cluster stops, name only the other parts.`
  const weights = weightsIn(list).length > 0 ? ', or change weight.N and group.N in zoo.cfg,' : ''
  const unused = members.filter(one => !one.isVoter && !one.isHere).map(({ address }) => address)
  const sentences = [
    `Add or move ${noun}s${weights} until a majority of them runs on other hosts.`,
    unused.length > 0 && `To make ${unused.join(' and ')} count, ${HOW_TO_USE[part]}.`,
    isOneHidden &&
      loss.isNodeUnknown &&
      `If they run outside Kubernetes, no change is needed, but only a full host name like ${part === 'server' ? 'zk1' : 'jn1'}.example.com shows that.`,
  ]
  return sentences.filter(Boolean).join(' ')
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
