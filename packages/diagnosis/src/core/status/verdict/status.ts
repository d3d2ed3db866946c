/** Builds the JSON of a nameservice's status. The screens, the web page and the metrics are made from it. */
import type { ServiceState, Stall } from '@baton/hadoop'
import { durationText, maxOf, UNKNOWN_SOFTWARE, type Software } from '@baton/runtime'
import { fencesNothing } from '@baton/zkfc'
import type {
  AutomaticAction,
  ControllerReport,
  FencingProof,
  Obstacle,
  SafeModeRisk,
  TakeoverVerdict,
} from '@baton/zkfc'
import type { Difference } from '../../comparison/differences.ts'
import { listFencingRuns, listRecentActions, type ReportedRun } from '../evidence/actions.ts'
import type {
  Answer,
  CoordinationServerFacts,
  JournalFault,
  LastActive,
  NamedNode,
  NameNodeFacts,
  NameserviceFacts,
} from '../../facts/facts.ts'
import {
  causeOf,
  collectProofs,
  electionOf,
  isBusy,
  isLate,
  isRefused,
  listActive,
  modeOf,
  pickBestProof,
  valueOf,
  whyNot,
} from '../../facts/answers.ts'
import { isWorking } from '../../standing/server.ts'
import { withAdverseFacts } from '../findings/adverse-facts.ts'
import { markConsequences } from '../findings/consequences.ts'
import { isDenied, listDenials } from '../evidence/denials.ts'
import { collectFindings } from '../findings/findings.ts'
import { predictHostLoss, type HostLoss } from '../takeover/host-loss.ts'
import { explainHosts } from '../findings/hosts.ts'
import {
  countMissingEdits,
  findRiskOfTakeover,
  takeoverBy,
  whyNotReady,
} from '../../standing/readiness.ts'
import type { Finding } from '../rules/index.ts'
import { putFaultsFirst } from '../findings/standing-advice.ts'
import { findHindered, lacksServerQuorum } from '../takeover/takeover-quorums.ts'
import { decideVerdict, type Verdict } from './verdict.ts'
import { reconcile } from '../evidence/reconcile.ts'
import { findOwnLock } from '../../standing/lock.ts'
import { findLeadersList } from '../../spare/lists.ts'
import { judgeReadiness } from '../../spare/takeover.ts'

/** One entry of `nameservices` in `baton status --json`. Users rely on its fields. */
export interface StatusJson {
  readonly nameservice: string
  /** The time at which the components were queried, in ms since 1970. */
  readonly atMs: number
  readonly verdict: Verdict
  /** Sorted by severity, the most severe first. A screen shows only `listCauses` of them. */
  readonly findings: readonly Finding[]
  /** What happens if the active NameNode's host is lost. Null if no failover is possible now. */
  readonly hostLoss: HostLoss | null
  /** The last active NameNode during an outage. Null if there is no outage, or it is unknown. */
  readonly lastActive: LastActiveStatus | null
  /** The freezes, kills and takeovers by the lease in the last 24 hours, the oldest first. */
  readonly actions: readonly AutomaticAction[]
  /** The NameNodes that the lock and the breadcrumb name. */
  readonly namedNodes: readonly NamedNode[]
  readonly nameNodes: readonly NameNodeStatus[]
  readonly coordinationServers: readonly CoordinationServerStatus[]
  /** The number of voters that the ensemble reports. `coordinationServers` may lack some of them. */
  readonly voterCount?: number | undefined
  /** Present if the servers that are seen to serve are no quorum by their own rule. */
  readonly lacksServerQuorum?: true
  readonly journalNodes: readonly JournalNodeStatus[]
  /** What the caller may not check, such as "the JournalNodes". Absent if nothing was denied. */
  readonly denied?: readonly string[]
}

export interface LastActiveStatus extends LastActive {
  /** The length of the outage as a text, such as `at most 4.2 s so far`. */
  readonly outage: string
}

/** The status of one NameNode. Null in a field means unknown. `silence` says why a query failed. */
interface Silence {
  /** Why the daemon has not reported its state. */
  readonly silence?: string
  /** Set if the daemon runs, but refuses the query. */
  readonly isRefusing?: true
  /** Set if the caller's rights are the only reason for that. */
  readonly isDenied?: true
}

export interface NameNodeStatus extends Silence {
  readonly id: string
  readonly address: string
  /** The NameNode's web page, as `scheme://host:port`. */
  readonly webUrl: string | null
  readonly software: Software
  readonly state: ServiceState | null
  /** Present if calls have to wait at its RPC port. `state` may then come from another port. */
  readonly isBusy?: true
  /** Present if its RPC port refuses connections. */
  readonly refusesConnections?: true
  /** Present if it is active, but does not serve its clients. */
  readonly stall?: Stall
  /** Present if it runs as a single NameNode, and therefore has no `state`. */
  readonly isWithoutHa?: true
  /** False if the NameNode refuses to become active, or is a standby with an `obstacle`. */
  readonly isReady: boolean | null
  /** Why the NameNode cannot serve clients at once. Null if no reason is known. */
  readonly obstacle: Obstacle | null
  /** Whether this standby can take over. Null if the NameNode is not a standby. */
  readonly takeover: TakeoverVerdict | null
  /** The protection of safe mode that would end if this standby took over. Null if none would. */
  readonly safeModeRisk: SafeModeRisk | null
  /** How this standby differs from the active NameNode. Absent if they were not compared. */
  readonly differences?: readonly Difference[]
  /** The number of DataNodes that have sent this NameNode a heartbeat recently. */
  readonly dataNodeCount: number | null
  /** The number of DataNodes that have fallen silent, but that the NameNode has not declared dead. */
  readonly staleDataNodeCount: number | null
  readonly isHealthy: boolean | null
  readonly isInSafeMode: boolean | null
  readonly lastTxid: number | null
  /** How many transactions this NameNode lags behind the active NameNode. */
  readonly behindTxns: number | null
  /** How fast it loads them. Present if it lags, and a speed has been measured. */
  readonly loadedTxnsPerSecond?: number
  /** Null if automatic failover is off, so that there is no controller. */
  readonly controller: ControllerStatus | null
  /** Whether the other controllers could fence this NameNode. Null if no rehearsal is known. */
  readonly fencing: FencingStatus | null
  /** How each method has last ended against this NameNode in a failover. */
  readonly fencingRuns?: readonly ReportedRun[]
}

/**
 * Says whether a NameNode could be fenced, according to the controllers' dry runs, or else that of
 * this command. First the best result among each controller's fencing methods is taken. `outcome` is the worst of these results,
 * and `ageMs` is the age of the oldest.
 */
export interface FencingStatus {
  /** `nothing` means that the best method succeeds without fencing, like `shell(/bin/true)`. */
  readonly outcome: FencingProof['outcome'] | 'nothing'
  readonly ageMs: number
  /** Present with `partly` if a controller has tried no method against this NameNode. */
  readonly isUntried?: true
  /** Present with `isUntried` if a controller refuses to run the check of a method. */
  readonly isCheckRefused?: true
}

export interface ControllerStatus {
  readonly address: string
  readonly software: Software
  readonly isAlive: boolean
  /** Set if the caller may not have its report. */
  readonly isDenied?: true
  /** The election lock, if this controller holds it. */
  readonly lock: { readonly session: string; readonly sinceMs: number } | null
  /** The controller's own report. Null for Hadoop's controller, which has none. */
  readonly report: ControllerReport | null
}

export interface CoordinationServerStatus extends Silence {
  readonly address: string
  readonly software: Software
  readonly mode: string | null
  readonly zxid: string | null
  /** True if the server does not count for a majority, because its disk is full. */
  readonly isDiskFull: boolean
  /** True if the server does not count for a majority, because its disk does not answer. */
  readonly isDiskHung: boolean
  /** Present while the server receives the leader's snapshot. */
  readonly isReceivingSnapshot?: true
  /** True if the server did not answer in time. */
  readonly isLate: boolean
}

export interface JournalNodeStatus extends Silence {
  readonly address: string
  readonly software: Software
  readonly lastTxid: number | null
  /** The JournalNode's `lastPromisedEpoch`. */
  readonly epoch: number | null
  readonly isBehind: boolean | null
  /** Why the JournalNode does not count for a majority, although it answers. */
  readonly faults: readonly JournalFault[]
  /** Present if its metrics show that it has taken edits since its start. */
  readonly hasWritten?: true
}

export function buildStatus(answers: NameserviceFacts): StatusJson {
  const facts = reconcile(answers)
  const findings = collectFindings(facts)
  const { verdict, allowsTakeover } = decideVerdict(facts, findings)
  const denied = listDenials(facts).map(({ subject }) => subject)
  return {
    nameservice: facts.nameservice,
    atMs: facts.atMs,
    verdict,
    findings: putFaultsFirst(markConsequences(facts, explainHosts(facts, findings))).map(one =>
      withAdverseFacts(facts, one),
    ),
    hostLoss:
      allowsTakeover && !findings.some(({ rule }) => rule === 'not-one-ensemble')
        ? (predictHostLoss(facts) ?? null)
        : null,
    lastActive:
      listActive(facts).length > 0 || verdict.outcome === 'notReady'
        ? null
        : lastActiveStatus(facts),
    actions: listRecentActions(facts.nameNodes),
    namedNodes: electionOf(facts)?.namedNodes ?? [],
    nameNodes: facts.nameNodes.map(node => nameNodeStatus(facts, node)),
    coordinationServers: facts.coordinationServers.map(server => serverStatus(facts, server)),
    ...(denied.length > 0 && { denied }),
    voterCount: findLeadersList(facts.lists)?.rule?.sids.length,
    ...(lacksServerQuorum(facts, server => !isWorking(server)) && { lacksServerQuorum: true }),
    journalNodes: (facts.journalNodes ?? []).map(
      ({ address, answer, software = UNKNOWN_SOFTWARE }) => {
        const { lastTxid, epoch, isBehind, faults = [] } = valueOf(answer) ?? NO_JOURNAL
        const written = valueOf(answer)?.hasWritten === true && { hasWritten: true as const }
        return {
          address,
          software,
          lastTxid,
          epoch,
          isBehind,
          faults,
          ...written,
          ...silenceField(facts, answer),
        }
      },
    ),
  }
}

function serverStatus(
  facts: NameserviceFacts,
  server: CoordinationServerFacts,
): CoordinationServerStatus {
  const { address, answer, isDiskFull = false, isDiskHung = false, isReceivingSnapshot } = server
  return {
    address,
    software: server.software ?? UNKNOWN_SOFTWARE,
    mode: modeOf(server) ?? null,
    zxid: valueOf(answer)?.zxid ?? null,
    isDiskFull,
    isDiskHung,
    ...(isReceivingSnapshot && { isReceivingSnapshot }),
    isLate: isLate(answer),
    ...silenceField(facts, answer),
  }
}

const BOUNDS = { exact: '', least: 'at least ', most: 'at most ' } as const

function lastActiveStatus({ lastActive, atMs }: NameserviceFacts): LastActiveStatus | null {
  if (lastActive === undefined) return null
  const duration = durationText(Math.max(0, atMs - lastActive.untilMs))
  return { ...lastActive, outage: `${BOUNDS[lastActive.precision]}${duration} so far` }
}

const NO_JOURNAL = { lastTxid: null, epoch: null, isBehind: null, faults: [] }

function nameNodeStatus(facts: NameserviceFacts, node: NameNodeFacts): NameNodeStatus {
  const { id, address, status, health, safeMode, lastTxid, controller, dataNodes } = node
  const [active, second] = listActive(facts)
  const takeover = takeoverBy(node, facts) ?? null
  const { isCertain, text = '' } = findHindered(facts).get(id) ?? {}
  // The obstacle in the NameNode's own list of JournalNodes.
  const ofList = isCertain ? ({ kind: 'journalNodes', text } as const) : null
  const lock = findOwnLock(facts, node)
  return {
    id,
    address,
    webUrl: node.webUrl ?? null,
    software: node.software ?? UNKNOWN_SOFTWARE,
    state: valueOf(status)?.state ?? null,
    ...(isBusy(node) && { isBusy: true }),
    ...(isRefused(status) && { refusesConnections: true }),
    ...(node.service?.stall && { stall: node.service.stall }),
    ...(causeOf(status) === 'withoutHa' && { isWithoutHa: true }),
    isReady: judgeReadiness(facts, node),
    obstacle: whyNotReady(node, facts) ?? ofList,
    takeover:
      takeover && ofList
        ? { ...takeover, isPossible: false, obstacles: [...takeover.obstacles, ofList] }
        : takeover,
    safeModeRisk: findRiskOfTakeover(node, facts.nameNodes) ?? null,
    ...(node.differences && { differences: node.differences }),
    dataNodeCount: dataNodes?.heardCount ?? null,
    staleDataNodeCount: dataNodes ? dataNodes.liveCount - dataNodes.heardCount : null,
    isHealthy: health.kind === 'answered' ? health.value === '' : null,
    isInSafeMode: safeMode.kind === 'answered' ? safeMode.value !== '' : null,
    lastTxid: valueOf(lastTxid) ?? null,
    behindTxns: active && !second ? (countMissingEdits(node, active) ?? null) : null,
    ...(node.loadedTxnsPerSecond && { loadedTxnsPerSecond: node.loadedTxnsPerSecond }),
    controller:
      controller === undefined
        ? null
        : {
            address: controller.address,
            software: controller.software ?? UNKNOWN_SOFTWARE,
            isAlive: controller.answer.kind === 'answered',
            ...(isDenied(facts, controller.denial) && { isDenied: true }),
            report: valueOf(controller.answer) ?? null,
            lock: lock ? { session: lock.session, sinceMs: lock.sinceMs } : null,
          },
    fencing: fencingStatus(facts, id),
    fencingRuns: listFencingRuns(facts.nameNodes, id),
    ...silenceField(facts, status),
  }
}

function fencingStatus({ nameNodes }: NameserviceFacts, id: string): FencingStatus | null {
  const reported = collectProofs(nameNodes, id)
  const { tried = [] } = nameNodes.find(node => node.id === id)?.fencing ?? {}
  const proofs = reported.length > 0 ? reported : tried.map(one => ({ ...one, by: '' }))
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
  const isUntried = outcome === 'partly' && best.some(proof => proof.isUntried)
  const isCheckRefused = isUntried && proofs.some(proof => proof.isCheckRefused)
  return {
    outcome,
    ageMs: maxOf(best.map(({ ageMs }) => ageMs)),
    ...(isUntried && { isUntried }),
    ...(isCheckRefused && { isCheckRefused }),
  }
}

function silenceField(facts: NameserviceFacts, answer: Answer<unknown>): Silence {
  if (answer.kind === 'answered') return {}
  if (isDenied(facts, answer)) return { silence: answer.why, isRefusing: true, isDenied: true }
  return { silence: whyNot(answer), ...(answer.kind === 'withheld' && { isRefusing: true }) }
}
