/**
 * Estimates how long no NameNode is active after the loss of the active NameNode's host, if the
 * failover relies on the lease. The time of fencing scripts is not included.
 */
import { maxOf } from '@baton/runtime'
import { LAG_TXNS_MAX } from '@baton/zkfc'
import { reportOf, modeOf, valueOf } from '../../facts/answers.ts'
import { bareActivationMs, estimateLoadMs } from './edit-loading.ts'
import type { NameNodeFacts, NameserviceFacts } from '../../facts/facts.ts'
import { countMissingEdits } from '../../standing/readiness.ts'

/** `syncLimit` times `tickTime` in ZooKeeper's sample file. `srvr` does not report these keys. */
const SYNC_LIMIT_MS = 10_000
/** Apache ZooKeeper expires a session at the next tick, which is half a tick late on average. */
const JAVA_EXPIRY_DELAY_MS = 1_000
/** The default of `baton.zkfc.graceful-fence.connect-timeout.ms`. */
const STEP_DOWN_MS = 2_000
const LEASE_MARGIN_MS = 1_000
const ACTIVATION_MS_MIN = 1_000
const NOTABLE_ACTIVATION_MS = 2_000
/** A lag is reported if it reaches both of these. */
const NOTABLE_LAG = { txns: 100_000, ms: 2_000 }

export interface TakeoverTime {
  readonly totalMs: number
  /** Describes the parts of the total that depend on the current situation. */
  readonly delays: readonly string[]
  readonly isActivationMeasured: boolean
}

export interface CatchUp {
  readonly behindTxns: number
  readonly durationMs: number
  readonly isNotable: boolean
}

/** Estimates how long `standby` needs to load the edits that it lacks. */
export function estimateCatchUp(standby: NameNodeFacts, active: NameNodeFacts): CatchUp {
  const behindTxns = countMissingEdits(standby, active) ?? 0
  const durationMs = estimateLoadMs(behindTxns, standby.loadedTxnsPerSecond)
  const isSlow = behindTxns >= NOTABLE_LAG.txns && durationMs >= NOTABLE_LAG.ms
  return { behindTxns, durationMs, isNotable: isSlow || behindTxns > LAG_TXNS_MAX }
}

export function estimateTakeover(
  facts: NameserviceFacts,
  { active, standby }: { readonly active: NameNodeFacts; readonly standby: NameNodeFacts },
  leaseMs: number,
): TakeoverTime {
  const servers = facts.coordinationServers
  const voters = servers
    .flatMap(({ answer }) => valueOf(answer) ?? [])
    .filter(({ mode }) => mode !== 'observer')
  const isAllBaton = voters.every(({ isBaton }) => isBaton)
  const isLeaderLost = servers.some(
    server => modeOf(server) === 'leader' && server.sharesHostWith?.includes(active.id),
  )
  const limitsMs = voters.map(({ hostTimeoutMs }) => hostTimeoutMs || SYNC_LIMIT_MS)
  const electionMs = isLeaderLost ? maxOf(limitsMs) : 0
  const lockGoneMs = electionMs + facts.sessionTimeoutMs + (isAllBaton ? 0 : JAVA_EXPIRY_DELAY_MS)
  const leaseWaitMs = leaseMs + LEASE_MARGIN_MS
  const fencedMs = canProveSilence(facts)
    ? Math.max(lockGoneMs, leaseWaitMs)
    : lockGoneMs + STEP_DOWN_MS + leaseWaitMs
  const catchUp = estimateCatchUp(standby, active)
  const measuredMs = bareActivationMs(facts.nameNodes.map(({ controller }) => reportOf(controller)))
  const activationMs = Math.max(ACTIVATION_MS_MIN, measuredMs ?? 0)
  const delays = [
    isLeaderLost ? [`${secondsText(electionMs)} because that host leads the ensemble`] : [],
    catchUp.isNotable
      ? [`${secondsText(catchUp.durationMs)} to load ${catchUp.behindTxns} edits`]
      : [],
    activationMs >= NOTABLE_ACTIVATION_MS ? [`${secondsText(activationMs)} to become active`] : [],
  ].flat()
  return {
    totalMs: fencedMs + catchUp.durationMs + activationMs,
    delays,
    isActivationMeasured: measuredMs !== undefined,
  }
}

export function secondsText(ms: number): string {
  return `${Math.round(ms / 1_000)} s`
}

/**
 * True if the new controller can prove for how long the old one has been silent. The lease then
 * runs out while the session expires, and not afterwards.
 */
function canProveSilence({ journalNodes = [] }: NameserviceFacts): boolean {
  return journalNodes
    .flatMap(({ answer }) => valueOf(answer) ?? [])
    .every(one => one.reportsLeaseProbes)
}
