/*
 * Decides whether a switchover waits for its target to load edits, and until when.
 *
 * A standby sleeps between its attempts. At the first one after the roll period, it makes the active
 * NameNode finalize the open segment, and loads that (Hadoop 3.4.3 `EditLogTailerThread.doWork`). It
 * then lacks only the edits that were written during the load, so a switchover costs least.
 */
import { LAG_TXNS_MAX } from '@baton/zkfc'
import { isAbout } from '../subjects.ts'
import type { TailingPeriods } from '../comparison/tailing.ts'
import { estimateLoadMs } from '../status/takeover/edit-loading.ts'
import { ruleOf } from '../status/rules/index.ts'
import type { NameNodeStatus, StatusJson } from '../status/verdict/status.ts'

const SAVING_MS_MIN = 2_000
/** A host that stalls for a shorter time is not taken to be gone. */
const SILENCE_MS_MAX = 15_000
/** The time for noticing the end of the load, and for repeating the checks. */
const CHECKS_MS = 1_000
/** A load can take this many times as long as the last one. */
const LOAD_MARGIN = 2
/** A load of this share of the missing edits ends the wait, whatever its speed was. */
const ENOUGH_SHARE = 0.6

export interface Lag {
  readonly behindTxns: number
  /** Undefined if the standby's speed has not been measured. */
  readonly loadedTxnsPerSecond: number | undefined
  /** The rate at which the active NameNode writes. */
  readonly writtenTxnsPerMs: number
}

export interface CatchUpPlan {
  readonly expectedWaitMs: number
  readonly limitMs: number
  /** How many edits the target is expected to lack after the wait. */
  readonly leftTxns: number
}

/** True if a switchover without a wait is refused. The standby's controller may see a larger lag. */
export function isLagRefused({ behindTxns, obstacle }: NameNodeStatus): boolean {
  return (behindTxns ?? 0) > LAG_TXNS_MAX || obstacle?.kind === 'lag'
}

/** True if the lag costs so much that a wait is worth planning. */
export function isCostlyLag(behindTxns: number, loadedTxnsPerSecond: number | undefined): boolean {
  return (
    behindTxns > LAG_TXNS_MAX || estimateLoadMs(behindTxns, loadedTxnsPerSecond) >= SAVING_MS_MIN
  )
}

/** Returns undefined if a wait would save too little. `idleMs` is the time since the last load. */
export function planCatchUp(
  { behindTxns, loadedTxnsPerSecond: speed, writtenTxnsPerMs }: Lag,
  { rollMs, sleepMs }: TailingPeriods,
  idleMs: number,
): CatchUpPlan | undefined {
  const cycleMs = sleepMs === 0 ? rollMs : Math.max(1, Math.ceil(rollMs / sleepMs)) * sleepMs
  const untilLoadMs = Math.max(0, cycleMs - idleMs)
  const loadMs = estimateLoadMs(behindTxns + writtenTxnsPerMs * untilLoadMs, speed)
  const leftTxns = Math.min(behindTxns, Math.round(writtenTxnsPerMs * (loadMs + CHECKS_MS)))
  const savingMs = estimateLoadMs(behindTxns - leftTxns, speed)
  if (savingMs < SAVING_MS_MIN && behindTxns <= LAG_TXNS_MAX) return undefined
  return {
    expectedWaitMs: Math.round(untilLoadMs + loadMs),
    limitMs: Math.round(cycleMs + sleepMs + LOAD_MARGIN * loadMs),
    leftTxns,
  }
}

/**
 * True if the standby, which has just loaded `loadedTxns` edits, is as close as it gets. It is not
 * after an old segment: one that another standby has rolled, or that a checkpoint has held back.
 *
 * A load of most missing edits always counts, because it may just have been slower than expected.
 * The next load would then end after the limit, and the role would move at the largest lag.
 */
export function hasCaughtUp(
  { behindTxns, loadedTxnsPerSecond: speed, writtenTxnsPerMs }: Lag,
  loadedTxns: number,
): boolean {
  if (loadedTxns <= 0) return false
  if (loadedTxns >= ENOUGH_SHARE * (loadedTxns + behindTxns)) return true
  const loadMs = LOAD_MARGIN * estimateLoadMs(loadedTxns, speed)
  return !isCostlyLag(behindTxns, speed) || behindTxns <= writtenTxnsPerMs * (loadMs + CHECKS_MS)
}

/** True if neither the NameNode `id` nor its controller answers. */
export function isHostSilent({ nameNodes }: StatusJson, id: string): boolean {
  return nameNodes.some(
    node => node.id === id && node.state === null && node.controller?.isAlive === false,
  )
}

/**
 * Says why the cluster's state allows no wait. Clients that are not served would wait too.
 * `silentMs` is the time for which `isHostSilent` has been true for the target.
 */
export function whyNotWait(
  { nameNodes, findings }: StatusJson,
  ids: { readonly from: string; readonly to: string },
  silentMs = 0,
): string | undefined {
  const [from, to] = [ids.from, ids.to].map(id => nameNodes.find(node => node.id === id))
  if (from?.state !== 'active') return `${ids.from} does not answer as active`
  const isFailing =
    from.stall ||
    from.isHealthy === false ||
    from.controller?.report?.silence ||
    findings.some(one => isAbout(one, 'namenode', from.id) && ruleOf(one).affectsOnlyClients)
  if (isFailing) return `${from.id} fails to serve its clients`
  if (silentMs > SILENCE_MS_MAX) return `neither ${ids.to} nor its controller answers`
  return to && whyNotTarget(to)
}

/** A standby may not answer while it loads. But it then keeps its port, and its controller answers. */
function whyNotTarget({ id, state, ...node }: NameNodeStatus): string | undefined {
  if (state !== null) return state === 'standby' ? undefined : `${id} is ${state}`
  if (node.refusesConnections) return `${id} refuses connections`
  const isGivenUp = node.controller?.report?.health.state === 'notResponding'
  return isGivenUp ? `${id} does not answer its own controller` : undefined
}
