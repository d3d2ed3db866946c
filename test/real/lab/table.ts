/* Turns rows into tests. Most of a row's time is spent waiting, so several run at once. */
import { join } from 'node:path'
import { afterAll, beforeAll, test } from 'vitest'
import { classesOf } from '../../support/java.ts'
import { temporaryDirectory } from '../../support/paths.ts'
import { Campaign } from './campaign.ts'
import { check } from './check.ts'
import { all } from './clients.ts'
import { coveredMs, seconds, twoActive } from './history.ts'
import type { History } from './history.ts'
import { lossesOf, measuredWaitMs, takeoverOf } from './limits.ts'
import { formatEnding, lostCount, markdownTable } from './results.ts'
import type { Result } from './results.ts'
import type { Row } from './rows.ts'

const HEAD = [
  'failure: longest pause of the writer (and of the applications; their mean total wait)',
  "Hadoop's controllers",
  "Baton's",
]
/** A row may have to wait until the clusters of other rows have started. */
const ROW_MS_MAX = 1_800_000

export function testRows(rows: readonly Row[]): void {
  const { path, remove } = temporaryDirectory('table')
  const campaign = new Campaign({ results: join(path, 'results.jsonl') })
  const cells = new Map<Row, string[]>()
  // Compiling blocks this process, so it must not happen while clusters are observed.
  beforeAll(() => ['Application', 'TroubledNameNode'].forEach(name => classesOf(name)))
  afterAll(async () => {
    const done = rows.filter(row => cells.has(row)).map(row => [row.name, ...cells.get(row)])
    process.stdout.write(`\n${markdownTable(HEAD, done)}\n`)
    await campaign.close().finally(remove)
  })

  for (const row of rows) {
    test.concurrent(row.name, { timeout: ROW_MS_MAX }, async ({ expect }) => {
      // Both sides run at the same time, and so under the same load.
      const runs = await all([
        campaign.run(row.name, row.schedule, 'java'),
        campaign.run(row.name, row.schedule, 'baton'),
      ])
      process.stdout.write(runs.map(courseOf).join(''))
      const [hadoop, baton] = runs.map(({ history }) => history)
      cells.set(row, [summary(hadoop), summary(baton)])
      expect(check(row.schedule, baton, hadoop).map(({ text }) => text)).toEqual([])
    })
  }
}

function courseOf({ name, controllers, history, load, logs }: Result): string {
  const { from: start, to: end } = history.measurement
  const changes = history.periods
    .filter(({ from }) => from > start && from <= end)
    .map(({ nameNode, state, from }) => `${seconds(from - start)} ${nameNode} ${state}`)
  return `${name} (${controllers}): ${[...changes, `load ${load.toFixed(0)}`, logs].join(', ')}\n`
}

function summary(history: History): string {
  const { isServing, pauseMs, pausesMs } = history.measurement
  const pauses = Object.values(pausesMs).map(ms => (ms === null ? 'waits' : Math.round(ms / 1000)))
  const totalMs = measuredWaitMs(history, Object.keys(pausesMs))
  const bothMs = coveredMs(twoActive(history))
  const parts = [
    isServing
      ? `${seconds(pauseMs)} (${pauses.join(', ')}; ${seconds(totalMs)})`
      : `still down after ${seconds(pauseMs)}`,
    takeoverOf(history) && 'failover',
    ...lossesOf(history).map(formatEnding),
    bothMs > 0 && `two active for ${seconds(bothMs)}`,
    lostCount(history) > 0 && `**${lostCount(history)} changes lost**`,
  ]
  return parts.filter(Boolean).join(', ')
}
