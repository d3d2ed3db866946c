/*
 * Runs rows of the table of failures. Each row gets two new clusters, one with Hadoop's controllers
 * and one with Baton's, and the test compares what happens to them. Most rows only wait, so several
 * run at once. `test/bench/README.md` has the method and the results.
 */
import { join } from 'node:path'
import { afterAll, beforeAll, test } from 'vitest'
import type { ExpectStatic } from 'vitest'
import { run, Teardown } from '../../harness/child.ts'
import { HadoopCluster } from '../../harness/hadoop-cluster.ts'
import type { ControllerKind } from '../../harness/hadoop-cluster.ts'
import { seconds } from '../../harness/host-cluster.ts'
import { jarsOf } from '../../harness/java.ts'
import { ROOT } from '../../harness/paths.ts'
import { observe } from './outcome.ts'
import type { Outcome } from './outcome.ts'
import type { Row } from './rows.ts'
import { Trial } from './trial.ts'
import type { Shared } from './trial.ts'

/** Two runs of one failure differ by this much: the client waits 5 s for an answer, and TCP backs off. */
const PAUSE_NOISE_MS = 8_000
/** A completed failover may make the pause longer by this much. */
const FAILOVER_MS = 25_000

export function testRows(rows: readonly Row[]): void {
  const teardown = new Teardown()
  let shared: Shared
  beforeAll(async () => void (shared = await prepare(teardown)))
  afterAll(() => teardown.run())

  for (const row of rows) {
    test.concurrent(row.name, async ({ expect }) => {
      const runs = [runRow(row, 'java', shared), runRow(row, 'baton', shared)] as const
      // If one run fails, the other still has to remove its cluster.
      await Promise.allSettled(runs)
      const [hadoop, baton] = await Promise.all(runs)
      process.stdout.write(`| ${row.name} | ${summary(hadoop)} | ${summary(baton)} |\n`)
      expectNoWorse(expect, row, { hadoop, baton })
    })
  }
}

function expectNoWorse(
  { soft }: ExpectStatic,
  { failover, failoverWithinMs, bothActiveLimitMs = 0 }: Row,
  { hadoop, baton }: Readonly<Record<'hadoop' | 'baton', Outcome>>,
): void {
  soft(hadoop.lostWrites, "lost writes with Hadoop's controllers").toEqual([])
  soft(baton.lostWrites, 'lost writes').toEqual([])
  soft(baton.bothActiveMs, 'time with two active NameNodes').toBeLessThanOrEqual(bothActiveLimitMs)

  const mayReplace = failover !== undefined
  const unjustified = baton.losses.filter(({ isReplaced }) => !(mayReplace && isReplaced))
  soft(unjustified, 'healthy NameNodes that have ended').toEqual([])
  soft(baton.leftFrozen, 'frozen NameNodes that clients reach').toEqual([])

  soft(baton.isServing, 'clients are served at the end').toBe(true)
  const extraMs = mayReplace && baton.failoverMs !== undefined ? FAILOVER_MS : PAUSE_NOISE_MS
  soft(baton.longestPauseMs, 'longest pause').toBeLessThan(hadoop.longestPauseMs + extraMs)

  if (failover !== 'required') return
  soft(baton.activations, 'activations').toBe(1)
  soft(baton.failoverMs ?? Infinity, 'failover time').toBeLessThan(failoverWithinMs ?? FAILOVER_MS)
}

/** Clusters start one after the other, so that the running ones keep enough of the processors. */
let lastStart: Promise<unknown> = Promise.resolve()

async function runRow(row: Row, kind: ControllerKind, shared: Shared): Promise<Outcome> {
  const teardown = new Teardown()
  try {
    const start = lastStart.then(() => Trial.start(teardown, kind, shared, row.setup))
    lastStart = Promise.allSettled([start])
    const outcome = await observe(await start, row)
    process.stdout.write(`${row.name} (${kind}): ${outcome.course}\n`)
    return outcome
  } finally {
    await teardown.run()
  }
}

async function prepare(teardown: Teardown): Promise<Shared> {
  const template = await HadoopCluster.createTemplate(teardown)
  const classes = join(template, 'classes')
  const source = join(ROOT, 'test/peers/java/TroubledNameNode.java')
  const javac = ['javac', '-proc:none', '-cp', `${jarsOf('hadoop')}/*`, '-d', classes, source]
  const { exitCode, text } = await run(javac)
  if (exitCode !== 0) throw new Error(`cannot compile ${source}: ${text}`)
  return { template, classes }
}

/** Returns a cell of the table in `test/bench/README.md`. */
function summary(outcome: Outcome): string {
  const pause = seconds(outcome.longestPauseMs)
  const parts = [outcome.isServing ? pause : `still down after ${pause}`]
  if (outcome.failoverMs !== undefined) parts.push('failover')
  parts.push(...outcome.losses.map(({ id, how }) => `${id} ${how}`))
  if (outcome.bothActiveMs > 0) parts.push(`two active for ${seconds(outcome.bothActiveMs)}`)
  return parts.join(', ')
}
