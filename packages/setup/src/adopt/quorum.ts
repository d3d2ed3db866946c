/** Asks whether the cluster can do without a daemon for a moment, and decides when it is ready again. */
import { findObstacles, listAssumptions } from '@baton/diagnosis/spare'
import type {
  ClusterStanding,
  MemberStanding,
  NameNodeStanding,
  NameserviceStanding,
} from '@baton/diagnosis/spare'
import { commandCompleter, Configuration } from '@baton/hadoop'
import { batonCmd } from '@baton/hadoop/cluster-commands'
import type { Failed } from './cluster.ts'
import { NOUNS, type Part, type Refusal } from './parts.ts'

const NO_EDIT_YET = 'has not received an edit yet'
const EMPTY_CONFIGURATION = Configuration.fromEntries([])

/** Returns the reasons against stopping this host's daemon now. */
export function reasonsNotToStop(
  part: Part,
  view: ClusterStanding | Failed,
  isUndo: boolean,
): readonly Refusal[] {
  const noun = NOUNS[part]
  if ('failure' in view) {
    const text = `The state of the cluster is unknown: ${view.failure}`
    return [{ text, remedy: 'Correct that, and run this command again.', kind: 'unseen' }]
  }
  if (ownNameservices(part, view).length === 0) {
    const text = `The files of the ${noun} name no ${noun} with an address of this host.`
    return [
      {
        text,
        remedy: `Run ${batonCmd('check')} as its account, and correct the addresses.`,
        kind: 'unseen',
      },
    ]
  }
  return findRefusals(part, view, purposeOf(part, isUndo))
}

/** Returns the sentences that name what was assumed, if there is no reason against the stop. */
export function assumptionsOf(
  part: Part,
  view: ClusterStanding | Failed,
  isUndo: boolean,
): readonly string[] {
  if ('failure' in view || reasonsNotToStop(part, view, isUndo).length > 0) return []
  const loss = { purpose: purposeOf(part, isUndo), parts: [part] }
  return ownNameservices(part, view).flatMap(one =>
    listAssumptions({ ...view, nameservices: [one] }, loss).map(text =>
      inNameservice(one.name, text),
    ),
  )
}

/** True if the site files give this host a NameNode of more than one nameservice. */
export function hasSeveralNameNodes(view: ClusterStanding | Failed | undefined): boolean {
  return (
    view !== undefined && 'nameservices' in view && ownNameservices('namenode', view).length > 1
  )
}

function inNameservice(nameservice: string | undefined, text: string): string {
  return nameservice ? `${nameservice}: ${text}` : text
}

/** Going back may be the remedy for an outage, so only the stop itself must be harmless. */
function purposeOf(part: Part, isUndo: boolean): 'restart' | 'rescue' {
  return !isUndo || part === 'journalnode' || part === 'namenode' ? 'restart' : 'rescue'
}

/**
 * True unless the view shows that the cluster can do without this host's daemon. It cannot do without
 * the active NameNode, its controller, or a member that counts and completes a majority.
 */
export function mayBeNeeded(part: Part, view: ClusterStanding | Failed): boolean {
  if ('failure' in view) return true
  const own = ownNameservices(part, view)
  if (own.length === 0) return true
  if (part === 'journalnode' || part === 'server') {
    // Hadoop caches its metrics, so a JournalNode that seems to be joining may count already.
    const mayCount = (members: readonly MemberStanding[] = []): boolean => {
      const { fault, isRefusing = false, isJoining = false } = findOnThisHost(members) ?? {}
      return fault === undefined || isRefusing || isJoining
    }
    const otherJournals = view.otherJournals.filter(({ members }) => mayCount(members))
    const nameservices = own.filter(one => mayCount(one[part]))
    return findRefusals(part, { nameservices, otherJournals }, 'rescue').length > 0
  }
  return own.some(({ nameNodes }) => {
    const { state, controller } = findOnThisHost(nameNodes) ?? {}
    if (state === 'active' || controller?.holdsLock) return true
    return state === undefined && !nameNodes.some(other => other.state === 'active')
  })
}

/** Returns the nameservices in which this host has such a daemon. */
function ownNameservices(
  part: Part,
  { nameservices }: ClusterStanding,
): readonly NameserviceStanding[] {
  return nameservices.filter(one => {
    const daemons = part === 'journalnode' || part === 'server' ? one[part] : one.nameNodes
    return daemons?.some(({ isHere }) => isHere)
  })
}

function findRefusals(
  part: Part,
  view: ClusterStanding,
  purpose: 'restart' | 'rescue',
): readonly Refusal[] {
  const cluster = { ...view, nameservices: ownNameservices(part, view) }
  const obstacles = findObstacles(cluster, { purpose, parts: [part] })
  return obstacles.map(({ kind, text, remedy, risk, nameservice }) => ({
    text: inNameservice(nameservice, text),
    // Root has not read the site files, so a command gets only its nameservice.
    remedy: nameservice ? commandCompleter(EMPTY_CONFIGURATION, nameservice)(remedy) : remedy,
    ...(kind && { kind }),
    ...(risk && { risk }),
  }))
}

/** Only a JournalNode that has taken an edit since its start is in the open segment. */
interface Edits {
  /** An earlier view of the same process. */
  readonly first: ClusterStanding | undefined
  /** How many open segments the process has written to. That decides if it does not tell its txid. */
  readonly segmentCount: number
}

/** Says why this host's new daemon is not ready yet, or returns undefined. */
export function whyNotReady(
  part: Part,
  view: ClusterStanding | Failed,
  { first, segmentCount }: Edits,
): string | undefined {
  if ('failure' in view) return view.failure
  const own = ownNameservices(part, view)
  if (own.length === 0) return 'its files do not name this host'
  const before = first && ownNameservices(part, first)
  const faults = own.map((one, at) => {
    if (part === 'namenode') return findOnThisHost(one.nameNodes)?.fault
    if (part === 'zkfc') return findOnThisHost(one.nameNodes)?.controller?.fault
    const member = findOnThisHost(one[part])
    if (member?.isRefusing) return part === 'server' || segmentCount > at ? undefined : NO_EDIT_YET
    if (part === 'server' || member?.fault !== undefined) return member?.fault
    const firstTxid = findOnThisHost(before?.[at]?.journalnode)?.lastTxid ?? Infinity
    return (member?.lastTxid ?? 0) > firstTxid ? undefined : NO_EDIT_YET
  })
  const at = faults.findIndex(one => one !== undefined)
  const nameservice = own[at]?.name
  return faults[at] && `${nameservice ? `in ${nameservice}, ` : ''}it ${faults[at]}`
}

/** True if this host's JournalNode has reported its last txid for all its journals, or refuses to. */
export function hasAnswered(view: ClusterStanding | Failed): view is ClusterStanding {
  if ('failure' in view) return false
  return ownNameservices('journalnode', view).every(
    ({ journalnode }) =>
      findOnThisHost(journalnode)?.lastTxid !== undefined ||
      findOnThisHost(journalnode)?.isRefusing,
  )
}

function findOnThisHost<T extends MemberStanding | NameNodeStanding>(
  all: readonly T[] = [],
): T | undefined {
  return all.find(({ isHere }) => isHere)
}
