/*
 * Runs the failure scenarios in `rows.ts`. Each scenario gets two new clusters, one with Hadoop's
 * controllers and one with Baton's, and the test compares what happens to them. Most scenarios
 * spend their time waiting, so several run at once. `test/bench/README.md` has the method and the
 * results.
 */
import { afterAll, beforeAll, test } from 'vitest'
import type { ExpectStatic } from 'vitest'
import { Teardown } from '../../../harness/child.ts'
import { HadoopCluster } from '../../../harness/hadoop-cluster.ts'
import type { ControllerKind } from '../../../harness/hadoop-cluster.ts'
import { seconds } from '../../../harness/host-cluster.ts'
import { classesOf, quickestHadoop } from '../../../harness/java.ts'
import { observe } from './outcome.ts'
import type { Outcome } from './outcome.ts'
import type { Row } from './rows.ts'
import { Trial } from './trial.ts'
import type { Shared } from './trial.ts'

/**
 * The tolerance for comparing the client's longest wait in two runs of the same scenario. The wait
 * can vary this much by chance, because the client's request timeout is 5 s and TCP retransmissions
 * back off.
 */
const PAUSE_NOISE_MS = 8_000
/**
 * If Baton completes a failover, the client's longest wait may exceed the wait with Hadoop's
 * controllers by this much.
 */
const FAILOVER_MS = 25_000
/**
 * How much longer than the writer an application with the agent may wait. Hadoop's client sleeps for
 * up to 23 s between two attempts, and one attempt to connect takes 20 s while no NameNode is active.
 */
const AGENT_EXTRA_MS = 45_000
const TABLE_HEAD = `
| failure: longest pause of the writer (and of the applications) | Hadoop's controllers | Baton's |
| --- | --- | --- |
`
/**
 * The timeout of one scenario's test. It is long, because scenarios start one at a time, and the
 * test also waits for the earlier ones to start.
 */
const ROW_MS_MAX = 1_200_000

export function testRows(rows: readonly Row[]): void {
  const teardown = new Teardown()
  let shared: Shared
  beforeAll(async () => void (shared = await prepare(teardown)))
  afterAll(() => teardown.run())
  const lines = new Map<Row, string>()
  afterAll(
    () => void process.stdout.write(TABLE_HEAD + rows.map(row => lines.get(row) ?? '').join('')),
  )

  for (const row of rows) {
    test.concurrent(row.name, { timeout: ROW_MS_MAX }, async ({ expect }) => {
      const [hadoop, baton] = await runRow(row, shared)
      lines.set(row, `| ${row.name} | ${summary(hadoop)} | ${summary(baton)} |\n`)
      expectNoWorse(expect, row, { hadoop, baton })
    })
  }
}

function expectNoWorse(
  { soft }: ExpectStatic,
  { failover, failoverWithinMs, extraPauseMs = FAILOVER_MS, bothActiveLimitMs = 0 }: Row,
  { hadoop, baton }: Readonly<Record<'hadoop' | 'baton', Outcome>>,
): void {
  soft(hadoop.lostWrites, "lost writes with Hadoop's controllers").toEqual([])
  soft(baton.lostWrites, 'lost writes').toEqual([])
  for (const { kind, lost } of hadoop.applications) {
    // A NameNode can confirm a repeated call too early, and Hadoop's controllers do not prevent it.
    if (kind !== 'repeating') soft(lost, `lost by ${kind} with Hadoop's controllers`).toEqual([])
  }
  for (const { kind, lost, failed, longestPauseMs } of baton.applications) {
    soft(lost, `changes that the ${kind} application has lost`).toEqual([])
    soft(failed, `failed calls of the ${kind} application`).toEqual([])
    if (baton.hasAwaitedApplications) soft(longestPauseMs, `${kind} works again`).toBeDefined()
  }
  const withAgent = baton.applications.find(({ kind }) => kind === 'agent')
  soft(withAgent?.longestPauseMs ?? Infinity, 'longest pause with the agent').toBeLessThan(
    baton.hasAwaitedApplications ? Infinity : baton.longestPauseMs + AGENT_EXTRA_MS,
  )
  const failing = hadoop.applications
    .filter(({ failed }) => failed.length > 0)
    .map(({ kind }) => kind)
  if (hadoop.isServing && !failing.includes('default')) {
    soft(failing, "applications with failed calls under Hadoop's controllers").not.toContain(
      'agent',
    )
  }
  soft(baton.bothActiveMs, 'time with two active NameNodes').toBeLessThanOrEqual(bothActiveLimitMs)

  const mayReplace = failover !== undefined
  const exited = hadoop.losses.filter(({ how }) => how === 'exited').map(({ id }) => id)
  const unjustified = baton.losses.filter(
    ({ id, isReplaced }) => !(mayReplace && (isReplaced || exited.includes(id))),
  )
  soft(unjustified, 'healthy NameNodes that have ended').toEqual([])
  soft(baton.leftFrozen, 'frozen NameNodes that clients reach').toEqual([])

  soft(baton.isServing, 'clients are served at the end').toBe(true)
  const extraMs = mayReplace && baton.failoverMs !== undefined ? extraPauseMs : PAUSE_NOISE_MS
  soft(baton.longestPauseMs, 'longest pause').toBeLessThan(hadoop.longestPauseMs + extraMs)

  if (failover !== 'required') return
  soft(baton.activations, 'activations').toBe(1)
  soft(baton.failoverMs ?? Infinity, 'failover time').toBeLessThan(failoverWithinMs ?? FAILOVER_MS)
}

/**
 * Resolves when the clusters of the previous scenario have started. Scenarios start one at a time,
 * so that enough CPU is left for the clusters that are already running.
 */
let lastStart: Promise<unknown> = Promise.resolve()

/**
 * Runs one failure scenario on two clusters, one with Hadoop's controllers and one with Baton's.
 * Returns the two outcomes in that order.
 */
async function runRow(row: Row, shared: Shared): Promise<readonly [Outcome, Outcome]> {
  const teardown = new Teardown()
  const start = (kind: ControllerKind): Promise<Trial> =>
    Trial.start(teardown, kind, shared, row.setup)
  const watch = async (trial: Trial): Promise<Outcome> => {
    const outcome = await observe(trial, row)
    process.stdout.write(`${row.name} (${trial.kind}): ${outcome.course}\n`)
    return outcome
  }
  try {
    const started = lastStart.then(() => both(start('java'), start('baton')))
    lastStart = Promise.allSettled([started])
    const [hadoop, baton] = await started
    return await both(watch(hadoop), watch(baton))
  } finally {
    await teardown.run()
  }
}

/**
 * Like `Promise.all`, but waits for both promises even if one rejects. Otherwise the teardown could
 * run while the other task is still starting processes, and miss them.
 */
async function both<T>(first: Promise<T>, second: Promise<T>): Promise<readonly [T, T]> {
  await Promise.allSettled([first, second])
  return Promise.all([first, second])
}

async function prepare(teardown: Teardown): Promise<Shared> {
  // Building these blocks the test process, so it must not happen while clusters are observed.
  quickestHadoop()
  classesOf('Application')
  const template = await HadoopCluster.createTemplate(teardown)
  return { template, classes: classesOf('TroubledNameNode') }
}

/** Formats an outcome as a cell of the results table in `test/bench/README.md`. */
function summary(outcome: Outcome): string {
  const pause = seconds(outcome.longestPauseMs)
  const pauses = outcome.applications.map(({ longestPauseMs }) =>
    longestPauseMs === undefined ? 'waits' : Math.round(longestPauseMs / 1000),
  )
  const parts = [
    outcome.isServing ? `${pause} (${pauses.join(', ')})` : `still down after ${pause}`,
  ]
  if (outcome.failoverMs !== undefined) parts.push('failover')
  parts.push(...outcome.losses.map(({ id, how }) => `${id} ${how}`))
  if (outcome.bothActiveMs > 0) parts.push(`two active for ${seconds(outcome.bothActiveMs)}`)
  const lost = outcome.applications.flatMap(each => each.lost).length + outcome.lostWrites.length
  if (lost > 0) parts.push(`**${lost} changes lost**`)
  return parts.join(', ')
}
