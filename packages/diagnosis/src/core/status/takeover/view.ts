import { canTakeHandover, type AddressReport, type Pause } from '@baton/zkfc'
import {
  causeOf,
  isActive,
  isLate,
  isStandby,
  mayServeOthers,
  ownReportOf,
  reportOf,
  valueOf,
} from '../../facts/answers.ts'
import { listMembers, withEvidence } from '../evidence/evidence.ts'
import type { Answer, ElectionFacts, NameNodeFacts, NameserviceFacts } from '../../facts/facts.ts'
import { predictHostLoss, type HostLoss } from './host-loss.ts'
import { findForeignNameNodes, listHiddenDaemons } from '../evidence/identity.ts'
import { refusesEdits, refusesNewWriter } from '../../standing/journal-node.ts'
import { lacksMajority } from '../../spare/majority.ts'
import {
  findDueHandover,
  findOverdue,
  isChangingServer,
  takeoverBy,
  type DueHandover,
} from '../../standing/readiness.ts'
import { findHindered, type Hindrance } from './takeover-quorums.ts'

/** The collected answers of a nameservice, plus derived values that several status rules need. */
export interface View extends NameserviceFacts {
  readonly active: readonly NameNodeFacts[]
  /** The NameNodes that are neither active nor observers, including those that do not answer. */
  readonly others: readonly NameNodeFacts[]
  /** The standbys that can take over now. Those that lag are last. */
  readonly candidates: readonly NameNodeFacts[]
  /** The standbys that lack a majority of their own JournalNodes, or may, by their ids. */
  readonly hindered: ReadonlyMap<string, Hindrance>
  /** Set if the active NameNode cannot serve blocks, and a standby can. */
  readonly dueHandover: DueHandover | undefined
  /** The current pauses of automatic failover, merged from the reports of all controllers. */
  readonly pauses: readonly Pause[]
  /**
   * The state of the election in ZooKeeper. Undefined if ZooKeeper did not answer or is not used.
   */
  readonly electionState: ElectionFacts | undefined
  /**
   * True if no majority of the JournalNodes accepts edits: those of the active NameNode, which exits
   * when it tries to write, or those of a new writer if no NameNode is active.
   */
  readonly isJournalLost: boolean
  /** True if no majority of the JournalNodes would accept a NameNode that takes over. */
  readonly isNewWriterRefused: boolean
  /** The NameNodes whose address in this host's configuration differs from the real one. */
  readonly wrongAddresses: readonly WrongAddress[]
  /**
   * What happens if the active NameNode's host is lost, as far as fencing and the lease decide it.
   * Undefined if no failover is possible.
   */
  readonly hostLoss: HostLoss | undefined
}

export interface WrongAddress {
  readonly id: string
  /** The address in this host's configuration. The NameNode's controller uses `rightAddress`. */
  readonly address: string
  readonly rightAddress: string
}

export function buildView(answers: NameserviceFacts): View {
  const facts = withEvidence(answers)
  const wrongAddresses = facts.nameNodes.flatMap(node => findWrongAddress(node) ?? [])
  const nameNodes = facts.nameNodes.map(node =>
    wrongAddresses.some(({ id }) => id === node.id)
      ? withStateFromController(node)
      : withStateOfStall(node, facts),
  )
  const { journalNodes = [] } = facts
  const election = facts.election && valueOf(facts.election)
  const pauses = pausesIn(nameNodes, election)
  const isPaused = ({ id }: NameNodeFacts): boolean =>
    pauses.some(({ namenodeId = id }) => namenodeId === id)
  const active = nameNodes.filter(isActive)
  const cluster = { ...facts, nameNodes }
  const isNewWriterRefused = lacksMajority(journalNodes, refusesNewWriter)
  // The loss of the configured JournalNodes has a finding of its own.
  const hindered = findHindered(cluster, isNewWriterRefused ? [] : nameNodes.filter(isStandby))
  const obstacleCount = (node: NameNodeFacts) =>
    (takeoverBy(node, cluster)?.obstacles.length ?? 0) + (findOverdue(node) ? 1 : 0)
  const takesHandover = (node: NameNodeFacts): boolean => {
    const takeover = takeoverBy(node, cluster)
    // During an outage, the question is whether a takeover will come, and not whether it could now.
    if (active.length === 0 && isChangingServer(node, cluster)) return true
    return takeover !== undefined && canTakeHandover(takeover)
  }
  const foreign = findForeignNameNodes(cluster).map(({ node }) => node)
  const hidden = listHiddenDaemons(cluster).flatMap(({ node }) => node ?? [])
  const isUnfit = (node: NameNodeFacts): boolean =>
    foreign.includes(node) || hidden.includes(node) || hindered.get(node.id)?.isCertain === true
  const dueHandover = findDueHandover(cluster)
  // A pause counts even if only another controller knows it, because that one keeps the role.
  const candidates = nameNodes
    .filter(node => takesHandover(node) && ![node, ...active].some(isPaused) && !isUnfit(node))
    .sort(
      (a, b) =>
        Number(hindered.has(a.id)) - Number(hindered.has(b.id)) ||
        obstacleCount(a) - obstacleCount(b),
    )
  const isJournalLost =
    active.length === 0 ? isNewWriterRefused : lacksMajority(journalNodes, refusesEdits)
  return {
    ...facts,
    nameNodes,
    active,
    pauses,
    candidates,
    hindered,
    wrongAddresses,
    lastActive: isOutdated(facts, election) ? undefined : facts.lastActive,
    others: nameNodes.filter(node => !isActive(node) && valueOf(node.status)?.state !== 'observer'),
    dueHandover: dueHandover && isUnfit(dueHandover.to) ? undefined : dueHandover,
    electionState: election,
    isJournalLost,
    isNewWriterRefused,
    // No failover is possible without JournalNodes and ZooKeeper, so there is nothing to predict.
    hostLoss:
      isJournalLost || isNewWriterRefused || election === undefined
        ? undefined
        : predictHostLoss(cluster, active, candidates),
  }
}

/** Hadoop's controllers record no events, so the files that Baton's have left may be out of date. */
function isOutdated(
  { nameNodes, lastActive }: NameserviceFacts,
  election: ElectionFacts | undefined,
): boolean {
  if (nameNodes.some(({ controller }) => reportOf(controller))) return false
  if (nameNodes.some(({ controller }) => controller?.software?.implementation === 'java'))
    return true
  return election?.breadcrumb !== undefined && election.breadcrumb !== lastActive?.namenodeId
}

/** Returns the answers of all NameNodes, controllers, ZooKeeper servers and JournalNodes. */
export function listAnswers(view: View): readonly Answer<unknown>[] {
  return listMembers(view).map(({ answer }) => answer)
}

/** True if the JournalNodes lack a majority only because of some that may serve others. */
export function isJournalUnsure({ journalNodes = [], active, isJournalLost }: View): boolean {
  const isOut = active.length === 0 ? refusesNewWriter : refusesEdits
  return (
    isJournalLost &&
    !lacksMajority(journalNodes, node => isOut(node) && !mayServeOthers(node.answer))
  )
}

/**
 * Returns the addresses of the NameNode `id` as its own controller reports them. If that controller
 * gave no report, the report of another controller is used.
 */
export function findAddresses(
  nameNodes: readonly NameNodeFacts[],
  id: string,
): AddressReport | undefined {
  const own = nameNodes.filter(node => node.id === id)
  const others = nameNodes.filter(node => node.id !== id)
  const places = [...own, ...others].flatMap(({ controller }) => reportOf(controller)?.places ?? [])
  return places.find(({ namenodeId }) => namenodeId === id)
}

function findWrongAddress({
  id,
  address,
  status,
  controller,
}: NameNodeFacts): WrongAddress | undefined {
  const report = reportOf(controller)
  if (status.kind !== 'silent' || report?.health.state !== 'healthy') return undefined
  const rightAddress = report.places.find(({ namenodeId }) => namenodeId === id)?.address
  if (rightAddress === undefined || rightAddress === address) return undefined
  return { id, address, rightAddress }
}

function withStateFromController(node: NameNodeFacts): NameNodeFacts {
  const state = ownReportOf(node)?.nameNode.reported
  if (state !== 'active' && state !== 'standby' && state !== 'observer') return node
  const value = { state, readyToBecomeActive: state === 'standby' }
  return { ...node, status: { kind: 'answered', value }, health: { kind: 'answered', value: '' } }
}

/** A NameNode that stalls is known to run, even if no port answers in time. A proven hang is no stall. */
function withStateOfStall(node: NameNodeFacts, { nameNodes }: NameserviceFacts): NameNodeFacts {
  if (!node.service?.stall) return node
  const { silence, health } = ownReportOf(node) ?? {}
  if (silence?.isProven === true || silence?.heldLeftMs !== undefined)
    return { ...node, service: { ...node.service, stall: null } }
  if (!isLate(node.status) || nameNodes.some(isActive) || health?.state === 'notResponding')
    return node
  const value = { state: 'active', readyToBecomeActive: true, isBusy: true } as const
  return { ...node, status: { kind: 'answered', value } }
}

function pausesIn(
  nameNodes: readonly NameNodeFacts[],
  election: ElectionFacts | undefined,
): readonly Pause[] {
  const reports = nameNodes.flatMap(({ controller }) => reportOf(controller) ?? [])
  // If no controller gave a report, use the pauses of automatic failover that are stored in
  // ZooKeeper. A controller obeys them as soon as it starts.
  if (reports.length === 0) return election?.pauses ?? []
  const all = reports.flatMap(({ pauses }) => pauses)
  // The controllers may be a moment apart, and newer blocks are what an operator must learn of.
  const inOrder = [...all, ...all.filter(({ hasFutureBlocks }) => hasFutureBlocks)]
  return [...new Map(inOrder.map(pause => [pause.namenodeId, pause])).values()]
}

/** Returns the remedy for a component that answers but refuses a query. */
export function adviseOnRefusal({ adviceOnRights }: View, answer: Answer<unknown>): string {
  if (causeOf(answer) === 'withoutHa') {
    return 'check the address in the files of this host. If it is right, that NameNode was started with files without HA, and accepts changes that the other one never sees: stop it, and back up its directories'
  }
  return causeOf(answer) === 'needsKerberos'
    ? 'the cluster uses Kerberos, but the configuration of this host does not: copy the files of a NameNode'
    : adviceOnRights
}
