import { loadavg } from 'node:os'
import { setTimeout as sleep } from 'node:timers/promises'
import { until } from '../../../harness/child.ts'
import { otherThan } from '../../../harness/hadoop-cluster.ts'
import type { NameNodeId } from '../../../harness/hadoop-cluster.ts'
import { seconds } from '../../../harness/host-cluster.ts'
import type { ApplicationOutcome } from './applications.ts'
import { bothActiveMs } from './name-node-watch.ts'
import type { Row } from './rows.ts'
import { IDS } from './trial.ts'
import type { Trial } from './trial.ts'

/**
 * The cluster counts as recovered after it has served clients for this long while no NameNode
 * changed its state. This is longer than the ZooKeeper session timeout.
 */
const QUIET_MS = 15_000
/** The cluster counts as not serving if a client has waited this long for an answer. */
const SERVED_MS = 3_000
const WATCH_MS = 45_000
/**
 * If a NameNode is killed, the other NameNode must begin its transition to active within this time.
 */
const REPLACED_MS = 10_000

/** A NameNode whose process has ended although the test scenario did not kill it. */
interface Loss {
  readonly id: NameNodeId
  readonly how: 'killed' | 'exited'
  /** True if the NameNode ended during a failover in which the other NameNode became active. */
  readonly isReplaced: boolean
}

/**
 * The effects of one failure scenario on the cluster. The test observes them itself, and does not
 * rely on what the controllers report.
 */
export interface Outcome {
  /** The acknowledged writes of the writer that are missing. */
  readonly lostWrites: readonly string[]
  /** The longest time in which the writer was not served. */
  readonly longestPauseMs: number
  readonly applications: readonly ApplicationOutcome[]
  /** True if the test has given the applications the time of their own timeouts to work again. */
  readonly hasAwaitedApplications: boolean
  /** True if the cluster serves clients at the end of the test. */
  readonly isServing: boolean
  readonly bothActiveMs: number
  readonly losses: readonly Loss[]
  /**
   * The NameNodes that are still stopped by SIGSTOP at the end of the test, although clients can
   * connect to their host.
   */
  readonly leftFrozen: readonly NameNodeId[]
  /**
   * The time from the fault until the NameNode that is active at the end began its transition to
   * active. Undefined if that NameNode made no such transition after the fault.
   */
  readonly failoverMs: number | undefined
  /** The number of transitions to active that the NameNodes began after the fault. */
  readonly activations: number
  /**
   * A line for the test's output: every change of a NameNode's state, the machine's load, and the
   * directory of the logs.
   */
  readonly course: string
}

/**
 * Causes the failure that `row` describes, and observes the cluster until it has recovered or the
 * time limit has passed.
 */
export async function observe(trial: Trial, row: Row): Promise<Outcome> {
  const { writer, applications, watches } = trial
  await trial.untilWritten()
  await row.prepare?.(trial)
  writer.takeLongestGapMs()
  const startedAt = Date.now()
  trial.faultAt = startedAt
  await row.fail(trial)
  const isServing = await waitForRecovery(trial, row.watchMs ?? WATCH_MS)
  const longestPauseMs = writer.takeLongestGapMs()
  await writer.stop()
  const servedAt = Date.now() - QUIET_MS
  // Without the agent, applications wait 120 s for a silent host, which most rows do not sit out.
  const hasAwaitedApplications = isServing && (trial.unplugged.size === 0 || row.isPatient === true)
  if (isServing)
    await applications.waitForWorkSince(servedAt, hasAwaitedApplications ? undefined : 'agent')
  const pauses = applications.pauses(startedAt, servedAt)
  await Promise.all([watches.nn1.stop(), watches.nn2.stop()])

  const active = IDS.filter(id => watches[id].state === 'active')
  const sinceFault = (id: NameNodeId): number[] =>
    watches[id].activations.map(at => at - trial.faultAt).filter(ms => ms > 0)
  const isReachable = (id: NameNodeId): boolean => !trial.unplugged.has(trial.cluster.hostOf(id))
  const observed = {
    longestPauseMs,
    hasAwaitedApplications,
    isServing,
    bothActiveMs: bothActiveMs(watches.nn1, watches.nn2),
    losses: IDS.flatMap(id => lossOf(trial, id) ?? []),
    leftFrozen: IDS.filter(id => watches[id].state === 'frozen' && isReachable(id)),
    failoverMs: active.flatMap(sinceFault).at(-1),
    activations: IDS.flatMap(sinceFault).length,
    course: courseOf(trial, startedAt),
  }
  // Look for lost writes last. That step may have to make a NameNode active by hand, which would
  // change the other results.
  if (!isServing) await recoverByHand(trial)
  const { id, lostWrites } = await findLostWrites(trial)
  const verified = await applications.verify(id)
  return {
    ...observed,
    lostWrites,
    applications: verified.map(each => ({ ...each, longestPauseMs: pauses.get(each.kind) })),
  }
}

/**
 * Waits until the cluster has recovered or `watchMs` has passed. Returns true if the cluster serves
 * clients. If it is serving at the deadline, the wait is extended by up to `QUIET_MS` to see
 * whether it stays stable.
 */
async function waitForRecovery({ writer, watches }: Trial, watchMs: number): Promise<boolean> {
  const deadline = Date.now() + watchMs
  let disturbedAt = Date.now()
  for (;;) {
    const isServing = writer.waitingMs < SERVED_MS
    if (!isServing) disturbedAt = Date.now()
    const changes = IDS.map(id => watches[id].periods.at(-1)?.from ?? 0)
    if (Date.now() > Math.max(disturbedAt, ...changes) + QUIET_MS) return true
    if (Date.now() > deadline + (isServing ? QUIET_MS : 0)) return isServing
    await sleep(100)
  }
}

function lossOf({ watches, victims }: Trial, id: NameNodeId): Loss | undefined {
  const last = watches[id].periods.at(-1)
  if (victims.has(id) || (last?.state !== 'killed' && last?.state !== 'exited')) return undefined
  const successor = watches[otherThan(id)]
  const beganAt = successor.activations.at(-1) ?? Infinity
  const isReplaced = successor.state === 'active' && beganAt < last.from + REPLACED_MS
  return { id, how: last.state, isReplaced }
}

function courseOf({ watches, hadoop }: Trial, startedAt: number): string {
  const changes = IDS.flatMap(id => watches[id].periods.map(period => ({ id, ...period })))
    .filter(({ from }) => from > startedAt)
    .toSorted((a, b) => a.from - b.from)
    .map(({ id, state, from }) => `${seconds(from - startedAt)} ${id} ${state}`)
  const start = `start ${new Date(startedAt).toISOString()}`
  return [start, ...changes, `load ${loadavg()[0]?.toFixed(1)}`, hadoop.directory].join(', ')
}

/** Returns the active NameNode, and the acknowledged writes of the writer that it does not have. */
function findLostWrites(trial: Trial): Promise<{ id: NameNodeId; lostWrites: readonly string[] }> {
  return until('an active NameNode answers for every write', async () => {
    const [active] = await trial.hadoop.probe.active()
    const id = IDS.find(each => each === active)
    if (id === undefined) return undefined
    // The lookup of the acknowledged paths can fail if another failover happens meanwhile. Return
    // undefined in that case, so that `until` tries again.
    const lostWrites = await trial.writer.missingOn(id).catch(() => undefined)
    return lostWrites && { id, lostWrites }
  })
}

/** Kills both controllers, and makes a NameNode active manually, as an operator would. */
async function recoverByHand(trial: Trial): Promise<void> {
  const { hadoop, watches } = trial
  for (const id of IDS) await trial.controller(id).kill()
  const standby = IDS.find(id => watches[id].state === 'standby')
  for (const id of IDS) if (id !== standby) await trial.nameNode(id).kill()
  trial.plugIn()
  const id = standby ?? 'nn2'
  if (standby === undefined) await trial.cluster.startNameNode(id)
  await hadoop.probe.forceActive(id)
}
