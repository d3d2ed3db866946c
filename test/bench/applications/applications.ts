import { appendFileSync, existsSync, readFileSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import { Teardown, until } from '../../harness/child.ts'
import type { ControllerKind } from '../../harness/hadoop-cluster.ts'
import { formatLoad, formatResult, formatTable, nameOf, problemsOf } from './results.ts'
import type { Outcome, Result, Run } from './results.ts'
import { MAIN_ROWS, ROWS } from './rows.ts'
import type { Row, RowName } from './rows.ts'
import { createTemplate, Trial } from './trial.ts'

/** More starts at once would only compete for the processors, and could let sessions expire. */
const STARTS_AT_ONCE = 3
/** The time between the failures in different clusters, and before the first one. */
const STAGGER_MS = 3_000

export interface ApplicationsBenchOptions {
  readonly runs: number
  readonly only: readonly RowName[]
  readonly controllers: readonly ControllerKind[]
  /** The number of clusters that may exist at the same time. */
  readonly clusters: number
  /** The file to which each result is appended. Runs that it already has are not repeated. */
  readonly results: string
}

interface StartedRun {
  readonly run: Run
  readonly trial: Trial
  readonly teardown: Teardown
}

/** Measures what applications wait in each failure, and returns the table of the results. */
export async function benchApplications(options: ApplicationsBenchOptions): Promise<string> {
  const earlier = readResults(options.results)
  // A run that ended with an error is repeated.
  const done = earlier.filter(({ outcome }) => outcome.kind !== 'error')
  const teardown = new Teardown()
  try {
    await new Waves(teardown, options).run(missingRuns(options, done))
  } finally {
    await teardown.run()
  }
  const results = [...done, ...readResults(options.results).slice(earlier.length)]
  const problems = results.flatMap(problemsOf)
  if (problems.length > 0) process.exitCode = 1
  const verdict = problems.join('\n') || 'No call failed, and no acknowledged write was lost.'
  return [formatTable(results), formatLoad(results), verdict].join('\n\n')
}

function readResults(file: string): Result[] {
  const lines = existsSync(file) ? readFileSync(file, 'utf8').split('\n') : []
  return lines.filter(line => line !== '').map(line => JSON.parse(line) as Result)
}

/**
 * Lists the runs that are still to do. Runs that wait for the same timeouts are neighbors, so that
 * they wait in the same wave. In the quick rows, the two kinds of controller take turns.
 */
function missingRuns(options: ApplicationsBenchOptions, done: readonly Run[]): Run[] {
  const slow: Record<ControllerKind, Run[]> = { java: [], baton: [] }
  const quick: Run[] = []
  for (const row of options.only.length === 0 ? MAIN_ROWS : options.only) {
    for (let count = 0; count < options.runs; count++) {
      for (const controllers of options.controllers) {
        const had = done.filter(each => each.row === row && each.controllers === controllers)
        const list = isQuick(row) ? quick : slow[controllers]
        if (count >= had.length) list.push({ row, controllers })
      }
    }
  }
  return [...slow.java, ...slow.baton, ...quick]
}

function isQuick(name: RowName): boolean {
  const row: Row = ROWS[name]
  return row.isQuick ?? false
}

/**
 * Runs clusters side by side, in waves. A wave first starts its clusters, which keeps the processors
 * busy. Then it causes their failures on a quiet machine. The next wave begins when all takeovers
 * have ended, even if an application still waits for its own timeout.
 */
class Waves {
  readonly #teardown: Teardown
  readonly #options: ApplicationsBenchOptions
  /** The formatted namespaces, by whether they have a million files. */
  readonly #templates = new Map<boolean, Promise<string>>()
  #clusterCount = 0

  constructor(teardown: Teardown, options: ApplicationsBenchOptions) {
    this.#teardown = teardown
    this.#options = options
  }

  async run(runs: readonly Run[]): Promise<void> {
    const { clusters, results } = this.#options
    const waiting = [...runs]
    const measurements: Promise<void>[] = []
    tell(`${runs.length} runs to do. The results go to ${results}`)
    while (waiting.length > 0) {
      const hasRoom = (): boolean => this.#clusterCount < clusters
      await until('a cluster has ended', hasRoom, { withinMs: Infinity })
      const wave = await this.#startWave(waiting)
      const takeovers: Promise<void>[] = []
      for (const started of wave) {
        if (isQuick(started.run.row)) await Promise.all(takeovers)
        await sleep(STAGGER_MS)
        takeovers.push(new Promise(resolve => measurements.push(this.#measure(started, resolve))))
      }
      await Promise.all(takeovers)
    }
    await Promise.all(measurements)
  }

  /** Takes runs from `waiting` and starts their clusters, for as long as there is room. */
  async #startWave(waiting: Run[]): Promise<StartedRun[]> {
    const wave: StartedRun[] = []
    const startSome = async (): Promise<void> => {
      while (this.#clusterCount < this.#options.clusters) {
        const run = waiting.shift()
        if (run === undefined) return
        this.#clusterCount += 1
        tell(`starting a cluster: ${nameOf(run)} (${waiting.length} more to start)`)
        const teardown = new Teardown()
        try {
          const row = ROWS[run.row]
          const trial = await Trial.start(teardown, row, run.controllers, await this.#template(row))
          wave.push({ run, trial, teardown })
        } catch (error) {
          await this.#end(run, teardown, { kind: 'error', message: String(error) })
        }
      }
    }
    await Promise.all(Array.from({ length: STARTS_AT_ONCE }, startSome))
    return wave
  }

  #template(row: Row): Promise<string> {
    const isLarge = row.hasMillionFiles ?? false
    const template = this.#templates.get(isLarge) ?? createTemplate(this.#teardown, row)
    this.#templates.set(isLarge, template)
    return template
  }

  async #measure({ run, trial, teardown }: StartedRun, onTakenOver: () => void): Promise<void> {
    tell(`causing the failure: ${nameOf(run)}`)
    const outcome = await trial
      .measure(onTakenOver)
      .catch((error: unknown): Outcome => ({ kind: 'error', message: String(error) }))
    await this.#end(run, teardown, outcome)
    onTakenOver()
  }

  async #end(run: Run, teardown: Teardown, outcome: Outcome): Promise<void> {
    const result: Result = { ...run, outcome }
    appendFileSync(this.#options.results, `${JSON.stringify(result)}\n`)
    tell(formatResult(result))
    await teardown.run()
    this.#clusterCount -= 1
  }
}

function tell(text: string): void {
  process.stderr.write(`${new Date().toTimeString().slice(0, 8)} ${text}\n`)
}
