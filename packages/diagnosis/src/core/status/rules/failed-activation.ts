/** Advice for a controller that has won the lock, but cannot make its NameNode active. */
import { batonCmdOnOne } from '@baton/hadoop/cluster-commands'
import { durationText } from '@baton/runtime'
import { FAILURE_ADVICE, needsHost, type FailureKind, type FailureReport } from '@baton/zkfc'
import { electionOf, joinIds, listActive, reportOf, valueOf } from '../../facts/answers.ts'
import {
  adviseStatusOn,
  commandForLog,
  commandOn,
  firewallOf,
  runsJava,
} from '../advice/commands.ts'
import type { NameNodeFacts, NameserviceFacts } from '../../facts/facts.ts'
import { runsInPods } from '../../facts/pod-names.ts'
import { adviseOnSilence, answersItsController } from './silent-name-node.ts'

export interface Failing {
  readonly node: NameNodeFacts
  readonly failure: FailureReport
  readonly retryInMs: number | undefined
}

export function failuresIn(facts: NameserviceFacts): readonly Failing[] {
  const electionState = electionOf(facts)
  const winner = listActive(facts).find(
    ({ id }) => id === electionState?.lock?.namenodeId && id === electionState.breadcrumb,
  )
  return facts.nameNodes.flatMap(node => {
    const report = reportOf(node.controller)
    if (!report?.failure) return []
    const { failure, retryAtMs, atMs } = report
    // A controller reports its failure until its next try. If another has taken over meanwhile, the
    // breadcrumb is a new one, which nobody may be advised to delete, and no edits are awaited.
    const isSettledByWinner = failure.kind === 'oldAddress' || failure.kind === 'missingEdits'
    if (isSettledByWinner && winner !== undefined && winner.id !== node.id) return []
    return [{ node, failure, retryInMs: retryAtMs === null ? undefined : retryAtMs - atMs }]
  })
}

/** Returns a controller's words on the edits for which the controllers wait, if they do. */
export function describeMissingEdits(facts: NameserviceFacts): string | undefined {
  if (listActive(facts).length > 0) return undefined
  return failuresIn(facts).find(({ failure }) => failure.kind === 'missingEdits')?.failure.reason
}

type Advise = (facts: NameserviceFacts, failing: Failing) => string

/** The failures for which the state of the cluster gives better advice than `FAILURE_ADVICE`. */
const ADVISERS: Readonly<Partial<Record<FailureKind, Advise>>> = {
  unfenced: adviseOnFailedFence,
  oldAddress: adviseOnOldAddress,
  unusableBreadcrumb: adviseOnUnusableBreadcrumb,
  missingEdits: () => FAILURE_ADVICE.missingEdits,
}

export function adviseOnFailure(facts: NameserviceFacts, failing: Failing): string {
  const { node, failure } = failing
  const lead = failure.unfenced === null ? `${node.id} cannot become active: ` : ''
  return ADVISERS[failure.kind]?.(facts, failing) ?? lead + FAILURE_ADVICE[failure.kind]
}

/** A NameNode that answers the waiting controller steps down, and then needs no fencing. */
function adviseOnFailedFence(facts: NameserviceFacts, { node, failure }: Failing): string {
  const old = facts.nameNodes.find(({ id }) => id === failure.unfenced)
  if (old === undefined) return FAILURE_ADVICE.unfenced
  const { id, address, status } = old
  if (status.kind !== 'silent') {
    return `${id} answers this host, so try again: ${batonCmdOnOne('retry')}. If that fails too, let ${node.host} connect to ${address}: check ${firewallOf(facts, old.host)}`
  }
  const recover = `${adviseOnSilence(facts, old)}. When ${id} answers, the failover continues by itself, or at once with ${batonCmdOnOne('retry')}`
  if (answersItsController(old)) return recover
  return `${recover}. If that host is gone for good, ${adviseDeletion(facts, node, [])}`
}

/**
 * Returns the advice while Hadoop's controller of `next` has to fence a silent NameNode. That
 * controller does not report a failed fence, and has no lease for a host that is lost.
 */
export function adviseOnHadoopFence(
  facts: NameserviceFacts,
  next: NameNodeFacts,
): string | undefined {
  const old = facts.nameNodes.find(({ id }) => id === electionOf(facts)?.breadcrumb)
  if (old?.status.kind !== 'silent' || !runsJava(facts, 'zkfc', next.host)) return undefined
  const { id, host, status, fencing } = old
  const must = `Hadoop's controller must fence ${id} before ${next.id} takes over`
  if (electionOf(facts)?.lock?.namenodeId === id) {
    return `check again in ${durationText(facts.sessionTimeoutMs)}. If ${id} still has the lock then, its controller runs: ${adviseStatusOn(facts, host) ?? commandForLog(facts, 'zkfc', [host])}. Otherwise ${must}`
  }
  const isOnlySsh = fencing.methods.length > 0 && fencing.methods.every(needsHost)
  const first =
    isOnlySsh && status.evidence?.isHostUp === false
      ? `waiting does not help if ${host} is down: ${must}, and sshfence needs that host`
      : `${must}. If nothing has changed in a minute, the log says why: ${commandForLog(facts, 'zkfc', [next.host])}`
  return `${first}. The outage also ends when ${id} answers again. If it cannot come back, ${adviseDeletion(facts, next, [])}`
}

function adviseOnOldAddress(facts: NameserviceFacts, { node, failure }: Failing): string {
  const { unfenced: id } = failure
  const deletion = adviseDeletion(facts, node, ['no NameNode runs at the old address'])
  return `the breadcrumb has an old address of ${id}, so another try cannot help. If ${id} has moved, ${deletion}`
}

/** A controller knows only the NameNodes that its files listed when it started. */
export function listUnknownTo(
  { nameNodes }: NameserviceFacts,
  { controller }: NameNodeFacts,
): readonly NameNodeFacts[] {
  const places = reportOf(controller)?.places
  return nameNodes.filter(({ id }) => places?.every(({ namenodeId }) => namenodeId !== id))
}

function adviseOnUnusableBreadcrumb(facts: NameserviceFacts, { node }: Failing): string {
  const { nameNodes, nameservice } = facts
  const { id, host } = node
  const added = listUnknownTo(facts, node)
  const restart = commandOn(facts, 'restart', 'zkfc', host)
  const key = `dfs.ha.namenodes.${nameservice}`
  if (added.length > 0) {
    return `the controller of ${id} does not know ${joinIds(added)}, so it cannot take over. Check that ${key} lists all NameNodes in its files, then ${restart}`
  }
  const named = electionOf(facts)?.breadcrumb
  if (named === undefined || nameNodes.some(one => one.id === named)) {
    return `the breadcrumb is damaged, or names a NameNode that is not of this nameservice. If no other cluster uses the same znode, ${adviseDeletion(facts, node, ['the NameNode that it names is off'])}`
  }
  return (
    `the breadcrumb names ${named}, which the controller of ${id} does not know. If that NameNode was added, add it to ${key} on all hosts, then ${restart}.` +
    ` If it was removed, ${adviseDeletion(facts, node, ['it no longer runs'])}`
  )
}

/** Without the breadcrumb no NameNode is fenced, so the operator has to rule out a second active one. */
function adviseDeletion(
  facts: NameserviceFacts,
  next: NameNodeFacts,
  conditions: readonly string[],
): string {
  const mayBeActive = facts.nameNodes.filter(
    ({ id, status }) => id !== next.id && (valueOf(status)?.state ?? 'active') === 'active',
  )
  const all = [...conditions, ...mayBeActive.map(({ id }) => `${id} is off`)]
  const command =
    facts.deleteBreadcrumbCommand ?? '"When every method fails" in deploy/manual/fencing.md'
  const caution = runsInPods(facts)
    ? ' (a pod on a node that does not answer may still run, even if kubectl no longer lists it: that node must be off)'
    : ''
  return `make sure that ${all.join(' and ')}${caution}, and then delete the breadcrumb: ${command}`
}
