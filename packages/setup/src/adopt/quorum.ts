/** Asks whether the cluster can do without a daemon for a moment, and decides when it is ready again. */
import {
  findControllerFault,
  findNameNodeFault,
  findObstacles,
  hasRole,
  listActive,
  listAssumptions,
  seatsOf,
  standingInJournal,
  standingOfJournalNodes,
  standingOfServers,
  stateOf,
  txidOf,
} from '@baton/diagnosis/spare'
import type { MemberStanding, Observation, StopFacts } from '@baton/diagnosis/spare'
import { commandCompleter, Configuration } from '@baton/hadoop'
import { batonCmd } from '@baton/hadoop/cluster-commands'
import type { Failed } from './cluster.ts'
import { NOUNS, type Part, type Refusal } from './parts.ts'

const NO_EDIT_YET = 'has not received an edit yet'
const STANDING = { journalnode: standingOfJournalNodes, server: standingOfServers }
const EMPTY_CONFIGURATION = Configuration.fromEntries([])

/** Returns the reasons against stopping this host's daemon now. */
export function reasonsNotToStop(
  part: Part,
  view: Observation | Failed,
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
  view: Observation | Failed,
  isUndo: boolean,
): readonly string[] {
  if ('failure' in view || reasonsNotToStop(part, view, isUndo).length > 0) return []
  const loss = { purpose: purposeOf(part, isUndo), parts: [part] }
  return ownNameservices(part, view).flatMap(one =>
    listAssumptions({ ...view, nameservices: [one] }, loss).map(text =>
      inNameservice(one.nameservice, text),
    ),
  )
}

/** True if the site files give this host a NameNode of more than one nameservice. */
export function hasSeveralNameNodes(view: Observation | Failed | undefined): boolean {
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
export function mayBeNeeded(part: Part, view: Observation | Failed): boolean {
  if ('failure' in view) return true
  const own = ownNameservices(part, view)
  if (own.length === 0) return true
  if (part === 'journalnode' || part === 'server') {
    // Hadoop caches its metrics, so a JournalNode that seems to be joining may count already.
    const mayCount = (members: readonly MemberStanding[]): boolean => {
      const { fault, isRefusing = false, isJoining = false } = findOnThisHost(members) ?? {}
      return fault === undefined || isRefusing || isJoining
    }
    const otherJournals = view.otherJournals.filter(one => mayCount(standingInJournal(one)))
    const nameservices = own.filter(one => mayCount(STANDING[part](one)))
    return findRefusals(part, { nameservices, otherJournals }, 'rescue').length > 0
  }
  return own.some(facts => {
    const node = findOnThisHost(facts.nameNodes)
    if (node && hasRole(facts, node)) return true
    return (node && stateOf(node)) === undefined && listActive(facts).length === 0
  })
}

/** Returns the nameservices in which this host has such a daemon. */
function ownNameservices(part: Part, { nameservices }: Observation): readonly StopFacts[] {
  return nameservices.filter(one => {
    const daemons =
      part === 'journalnode' || part === 'server' ? STANDING[part](one) : one.nameNodes
    return daemons.some(({ isHere }) => isHere)
  })
}

function findRefusals(
  part: Part,
  view: Observation,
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
  readonly first: Observation | undefined
  /** How many open segments the process has written to. That decides if it does not tell its txid. */
  readonly segmentCount: number
}

/** Says why this host's new daemon is not ready yet, or returns undefined. */
export function whyNotReady(
  part: Part,
  view: Observation | Failed,
  { first, segmentCount }: Edits,
): string | undefined {
  if ('failure' in view) return view.failure
  const own = ownNameservices(part, view)
  if (own.length === 0) return 'its files do not name this host'
  const before = first && ownNameservices(part, first)
  const faults = own.map((one, at) => {
    const node = findOnThisHost(one.nameNodes)
    if (part === 'namenode') return node && findNameNodeFault(one, node)
    if (part === 'zkfc') return node && findControllerFault(node)
    const member = findOnThisHost(STANDING[part](one))
    if (member?.isRefusing) return part === 'server' || segmentCount > at ? undefined : NO_EDIT_YET
    if (part === 'server' || member?.fault !== undefined) return member?.fault
    return (ownTxid(one) ?? 0) > (ownTxid(before?.[at]) ?? Infinity) ? undefined : NO_EDIT_YET
  })
  const at = faults.findIndex(one => one !== undefined)
  const nameservice = own[at]?.nameservice
  return faults[at] && `${nameservice ? `in ${nameservice}, ` : ''}it ${faults[at]}`
}

/** True if this host's JournalNode has reported its last txid for all its journals, or refuses to. */
export function hasAnswered(view: Observation | Failed): view is Observation {
  if ('failure' in view) return false
  return ownNameservices('journalnode', view).every(
    facts =>
      ownTxid(facts) !== undefined || findOnThisHost(standingOfJournalNodes(facts))?.isRefusing,
  )
}

function ownTxid(facts: StopFacts | undefined): number | undefined {
  const seat = facts && findOnThisHost(seatsOf(facts))
  return seat && txidOf(seat)
}

function findOnThisHost<T extends { readonly isHere?: boolean }>(all: readonly T[]): T | undefined {
  return all.find(({ isHere }) => isHere)
}
