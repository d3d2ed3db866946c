/** The status of a nameservice. `baton status`, the web page and the metrics all show it. */
import type { ServiceState } from '@baton/hadoop'
import { fencesNothing } from '@baton/zkfc'
import type { ControllerReport, FencingProof } from '@baton/zkfc'
import type { Answer, LastActive, NameNodeFacts, NameserviceFacts } from './facts.ts'
import { pickBestProof, collectProofs, valueOf, whyNot } from './answers.ts'
import { collectFindings, type Finding } from './findings.ts'
import type { HostLoss } from './host-loss.ts'
import { decideVerdict, type Verdict } from './verdict.ts'
import { buildView, type View } from './view.ts'

export interface NameserviceStatus {
  readonly nameservice: string
  /** The time at which the components were queried, in ms since 1970. */
  readonly atMs: number
  readonly verdict: Verdict
  /** Sorted by severity, the most severe first. */
  readonly findings: readonly Finding[]
  /** What happens if the active NameNode's host is lost. Null if no failover is possible now. */
  readonly hostLoss: HostLoss | null
  /** The last active NameNode during an outage. Null if there is no outage, or it is unknown. */
  readonly lastActive: LastActive | null
  readonly nameNodes: readonly NameNodeStatus[]
  readonly coordinationServers: readonly CoordinationServerStatus[]
  readonly journalNodes: readonly JournalNodeStatus[]
}

/** The status of one NameNode. Null in a field means unknown. `silence` says why a query failed. */
export interface NameNodeStatus {
  readonly id: string
  readonly address: string
  readonly state: ServiceState | null
  readonly isReady: boolean | null
  readonly isHealthy: boolean | null
  readonly isInSafeMode: boolean | null
  readonly lastTxid: number | null
  /** How many transactions this NameNode lags behind the active NameNode. */
  readonly behindTxns: number | null
  /** Null if automatic failover is off, so that there is no controller. */
  readonly controller: ControllerStatus | null
  /** Whether the other controllers could fence this NameNode. Null if none has reported it. */
  readonly fencing: FencingStatus | null
  readonly silence?: string
}

/**
 * Says whether a NameNode could be fenced, according to the controllers' dry runs. First the best
 * result among each controller's fencing methods is taken. `outcome` is the worst of these results,
 * and `ageMs` is the age of the oldest.
 */
export interface FencingStatus {
  /** `nothing` means that the best method succeeds without fencing, like `shell(/bin/true)`. */
  readonly outcome: FencingProof['outcome'] | 'nothing'
  readonly ageMs: number
}

export interface ControllerStatus {
  readonly address: string
  readonly isAlive: boolean
  /** The election lock, if this controller holds it. */
  readonly lock: { readonly session: string; readonly sinceMs: number } | null
  /** The controller's own report. Null for Hadoop's controller, which has none. */
  readonly report: ControllerReport | null
}

export interface CoordinationServerStatus {
  readonly address: string
  readonly mode: string | null
  readonly zxid: string | null
  readonly silence?: string
}

export interface JournalNodeStatus {
  readonly address: string
  readonly lastTxid: number | null
  /** The JournalNode's `lastPromisedEpoch`. */
  readonly epoch: number | null
  readonly isBehind: boolean | null
  readonly silence?: string
}

export function buildStatus(facts: NameserviceFacts): NameserviceStatus {
  const view = buildView(facts)
  const findings = collectFindings(view)
  return {
    nameservice: facts.nameservice,
    atMs: facts.atMs,
    verdict: decideVerdict(view, findings),
    findings,
    hostLoss: view.hostLoss ?? null,
    lastActive: view.lastActive ?? null,
    nameNodes: view.nameNodes.map(node => nameNodeStatus(view, node)),
    coordinationServers: facts.coordinationServers.map(({ address, answer }) => {
      const { mode, zxid } = valueOf(answer) ?? { mode: null, zxid: null }
      return { address, mode, zxid, ...silenceField(answer) }
    }),
    journalNodes: (facts.journalNodes ?? []).map(({ address, answer }) => {
      return { address, ...(valueOf(answer) ?? NO_JOURNAL), ...silenceField(answer) }
    }),
  }
}

const NO_JOURNAL = { lastTxid: null, epoch: null, isBehind: null }

function nameNodeStatus(view: View, node: NameNodeFacts): NameNodeStatus {
  const { id, address, status, health, safeMode, lastTxid, controller } = node
  const newest =
    view.active.length === 1 ? valueOf(view.active[0]?.lastTxid ?? lastTxid) : undefined
  const txid = valueOf(lastTxid)
  const lock = view.electionState?.lock
  const isOwner = lock?.namenodeId === id
  return {
    id,
    address,
    state: valueOf(status)?.state ?? null,
    isReady: valueOf(status)?.readyToBecomeActive ?? null,
    isHealthy: isNone(health),
    isInSafeMode: not(isNone(safeMode)),
    lastTxid: txid ?? null,
    // The NameNodes were queried at slightly different times, so the difference can be negative.
    behindTxns: txid === undefined || newest === undefined ? null : Math.max(0, newest - txid),
    controller:
      controller === undefined
        ? null
        : {
            address: controller.address,
            isAlive: controller.answer.kind === 'told',
            report: valueOf(controller.answer) ?? null,
            lock: isOwner ? { session: lock.session, sinceMs: lock.sinceMs } : null,
          },
    fencing: fencingStatus(view, id),
    ...silenceField(status),
  }
}

function fencingStatus({ nameNodes }: View, id: string): FencingStatus | null {
  const proofs = collectProofs(nameNodes, id)
  const controllers = [...new Set(proofs.map(({ by }) => by))]
  const best = controllers.flatMap(
    by => pickBestProof(proofs.filter(proof => proof.by === by)) ?? [],
  )
  const outcome = best.some(({ method }) => fencesNothing(method))
    ? 'nothing'
    : (['failed', 'partly', 'proven'] as const).find(one =>
        best.some(proof => proof.outcome === one),
      )
  if (outcome === undefined) return null
  return { outcome, ageMs: Math.max(...best.map(({ ageMs }) => ageMs)) }
}

function isNone(problem: Answer<string>): boolean | null {
  return problem.kind === 'told' ? problem.value === '' : null
}

function not(value: boolean | null): boolean | null {
  return value === null ? null : !value
}

function silenceField(answer: Answer<unknown>): { readonly silence?: string } {
  return answer.kind === 'told' ? {} : { silence: whyNot(answer) }
}
