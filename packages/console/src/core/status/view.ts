import { majorityOf } from '@baton/journal'
import type { Pause, PlaceReport } from '@baton/zkfc'
import { reportOf, told, whyNot } from './answers.ts'
import type {
  Answer,
  ElectionFacts,
  JournalNodeFacts,
  NameNodeFacts,
  NameserviceFacts,
} from './facts.ts'
import { hostLossOf, type HostLoss } from './host-loss.ts'

/** The facts, and what several rules need that follows from them. */
export interface View extends NameserviceFacts {
  readonly active: readonly NameNodeFacts[]
  /** NameNodes that are neither active nor observers: standbys, and those that do not answer. */
  readonly others: readonly NameNodeFacts[]
  /** Standbys that would take over, by all that is known. */
  readonly candidates: readonly NameNodeFacts[]
  /** The pauses that hold, as any controller knows them. */
  readonly pauses: readonly Pause[]
  /** What the coordination service told; undefined where it did not, or is not in use. */
  readonly told: ElectionFacts | undefined
  /** Whether too few JournalNodes keep the edit log: no NameNode can write, and one that tries ends itself. */
  readonly isJournalLost: boolean
  /** NameNodes that the files of this host have at an address where they are not, as their controllers say. */
  readonly wrongAddresses: readonly WrongAddress[]
  /** What becomes of HDFS if the host of the active NameNode is gone; undefined: nobody moves roles. */
  readonly hostLoss: HostLoss | undefined
}

export interface WrongAddress {
  readonly id: string
  /** `host:port`, by the files of this host, and by its controller. */
  readonly address: string
  readonly rightAddress: string
}

export function viewOf(facts: NameserviceFacts): View {
  const wrongAddresses = facts.nameNodes.flatMap(node => wrongAddressOf(node) ?? [])
  const nameNodes = facts.nameNodes.map(node =>
    wrongAddresses.some(({ id }) => id === node.id) ? asItsControllerSays(node) : node,
  )
  const { journalNodes = [] } = facts
  const election = facts.election && told(facts.election)
  const pauses = pausesIn(nameNodes, election)
  const isPaused = ({ id }: NameNodeFacts): boolean =>
    pauses.some(({ namenodeId = id }) => namenodeId === id)
  const isIn = (state: string) => (node: NameNodeFacts) => told(node.status)?.state === state
  const active = nameNodes.filter(isIn('active'))
  const isFree = (node: NameNodeFacts): boolean => !active.some(isPaused) && !isPaused(node)
  const candidates = nameNodes.filter(node => isIn('standby')(node) && isFit(node) && isFree(node))
  const missingCount = journalNodes.filter(isMissing).length
  const isJournalLost =
    missingCount > 0 && journalNodes.length - missingCount < majorityOf(journalNodes.length)
  return {
    ...facts,
    ...{ nameNodes, active, pauses, candidates, wrongAddresses },
    others: nameNodes.filter(node => !isIn('active')(node) && !isIn('observer')(node)),
    told: election,
    isJournalLost,
    // Without one of the two services nobody takes over, whatever the host does.
    hostLoss:
      isJournalLost || election === undefined
        ? undefined
        : hostLossOf({ ...facts, nameNodes }, active, candidates),
  }
}

/** That of each part. */
export function answersOf(view: View): readonly Answer<unknown>[] {
  const { nameNodes, coordinationServers, journalNodes = [] } = view
  return [
    ...nameNodes.flatMap(({ status, controller }) => [status, controller?.answer ?? status]),
    ...[...coordinationServers, ...journalNodes].map(({ answer }) => answer),
  ]
}

/** Whether a JournalNode does not do its work as a member of the majority. */
export function isMissing({ answer }: JournalNodeFacts): boolean {
  return answer.kind === 'silent' || (answer.kind === 'told' && answer.value === null)
}

/** Where a NameNode is, by the files of its own controller, else of any that tells. */
export function placeOf(nameNodes: readonly NameNodeFacts[], id: string): PlaceReport | undefined {
  const own = nameNodes.filter(node => node.id === id)
  const others = nameNodes.filter(node => node.id !== id)
  const places = [...own, ...others].flatMap(({ controller }) => reportOf(controller)?.places ?? [])
  return places.find(({ namenodeId }) => namenodeId === id)
}

function wrongAddressOf({
  id,
  address,
  status,
  controller,
}: NameNodeFacts): WrongAddress | undefined {
  const report = reportOf(controller)
  if (status.kind !== 'silent' || report?.health.state !== 'healthy') return undefined
  const rightAddress = report.places?.find(({ namenodeId }) => namenodeId === id)?.address
  if (rightAddress === undefined || rightAddress === address) return undefined
  return { id, address, rightAddress }
}

function asItsControllerSays(node: NameNodeFacts): NameNodeFacts {
  const state = reportOf(node.controller)?.nameNode.reported
  if (state !== 'active' && state !== 'standby' && state !== 'observer') return node
  const value = { state, readyToBecomeActive: state === 'standby' }
  return { ...node, status: { kind: 'told', value }, health: { kind: 'told', value: '' } }
}

function pausesIn(
  nameNodes: readonly NameNodeFacts[],
  election: ElectionFacts | undefined,
): readonly Pause[] {
  const reports = nameNodes.flatMap(({ controller }) => reportOf(controller) ?? [])
  // Controllers that are down will know of a pause once they run again.
  if (reports.length === 0) return election?.pauses ?? []
  const byScope = new Map(
    reports.flatMap(({ pauses }) => pauses.map(pause => [pause.namenodeId, pause] as const)),
  )
  return [...byScope.values()]
}

function isFit({ status, health, controller }: NameNodeFacts): boolean {
  const isReady = told(status)?.readyToBecomeActive === true
  const isWell = (told(health) ?? '') === ''
  return isReady && isWell && (controller === undefined || controller.answer.kind === 'told')
}

const KERBEROS_ALONE = 'SIMPLE authentication is not enabled'

/** What to do where a part answers, and does not tell us what we ask. */
export function toBeTold({ adviceOnRights }: View, answer: Answer<unknown>): string {
  return whyNot(answer).startsWith(KERBEROS_ALONE)
    ? 'the cluster uses Kerberos, but the configuration of this host does not: copy the files of a NameNode'
    : adviceOnRights
}
