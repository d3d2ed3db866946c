import { appendFileSync, cpSync, existsSync, mkdirSync, readdirSync } from 'node:fs'
import { readFileSync, truncateSync } from 'node:fs'
import { loadavg } from 'node:os'
import { dirname, join } from 'node:path'
import { mustRun, Teardown, until } from '../harness/child.ts'
import type { ControllerKind } from '../harness/hadoop-cluster.ts'
import { needsHadoop } from './check.ts'
import type { Violation } from './check.ts'
import { Cluster } from './cluster.ts'
import { logged } from './failures.ts'
import { formatResult, runsOf, verdictOf } from './results.ts'
import type { Result } from './results.ts'
import { formatSchedule } from './schedule.ts'
import type { Schedule, Setup } from './schedule.ts'
import { Trial } from './trial.ts'

export interface CampaignOptions {
  /** A checkout of Baton in which `npm run bundle` has run. */
  readonly baton: string
  readonly controllers: readonly ControllerKind[]
  /** The file of results. The logs of each run go into a folder beside it. */
  readonly results: string
  /** No run begins after this wall-clock time. */
  readonly deadline: number
  readonly tell: (line: string) => void
}

export function readResults(file: string): Result[] {
  const lines = existsSync(file) ? readFileSync(file, 'utf8').split('\n') : []
  return lines.filter(line => line !== '').map(line => JSON.parse(line) as Result)
}

/** Runs schedules on as few clusters as possible. It skips the runs that its file already has. */
export class Campaign {
  readonly results: Result[]
  readonly #options: CampaignOptions
  readonly #teardown = new Teardown()
  #cluster: Cluster | undefined
  #commit = ''

  constructor(options: CampaignOptions) {
    this.#options = options
    this.results = readResults(options.results)
    mkdirSync(dirname(options.results), { recursive: true })
  }

  get hasTime(): boolean {
    return Date.now() < this.#options.deadline
  }

  /** Runs a schedule, repeats it if it is suspicious, and returns the confirmed violations. */
  async judge(name: string, schedule: Schedule): Promise<readonly Violation[]> {
    const { controllers } = this.#options
    const text = formatSchedule(schedule)
    const complete = async (kinds: readonly ControllerKind[], count: number): Promise<void> => {
      for (const kind of kinds) {
        const isMissing = runsOf(this.results, text, kind).length < count
        if (isMissing && this.hasTime) await this.#run(name, schedule, kind)
      }
    }
    // The first run on a new cluster is slow, so neither kind always goes first.
    await complete(schedule.steps.length % 2 === 0 ? controllers.toReversed() : controllers, 1)
    // A schedule is repeated, at most twice, while it has a violation that was seen only once.
    for (const count of [2, 3]) {
      const { suspected, confirmed } = verdictOf(this.results, text)
      const open = suspected.filter(each => !confirmed.includes(each))
      if (open.length > 0) await complete(open.some(needsHadoop) ? controllers : ['baton'], count)
    }
    return verdictOf(this.results, text).confirmed
  }

  async close(): Promise<void> {
    this.#cluster = undefined
    await this.#teardown.run()
  }

  async #run(name: string, schedule: Schedule, controllers: ControllerKind): Promise<void> {
    const { tell, results } = this.#options
    const text = formatSchedule(schedule)
    tell(`# ${name}\n${text}`)
    const cluster = await this.#clusterFor(schedule.setup)
    tell('# The run has begun. It takes about a minute.')
    const [startedAt, cpuMs] = [Date.now(), cluster.cpuMs()]
    let [load] = loadavg()
    const meter = setInterval(() => (load = Math.max(load, loadavg()[0])), 5_000)
    const folder = `${this.results.length + 1}-${name.replaceAll(' ', '-')}-${controllers}`
    try {
      await cluster.reset(schedule.setup, controllers)
      if (controllers === 'baton') await untilReady(cluster)
      const history = await new Trial(cluster, schedule).run()
      const cost = { load, cpuMs: cluster.cpuMs() - cpuMs, wallMs: Date.now() - startedAt }
      const result = { name, schedule: text, controllers, commit: this.#commit, ...cost, history }
      appendFileSync(results, `${JSON.stringify(result)}\n`)
      this.results.push(result)
      tell(`# ${formatResult(result)}\n`)
    } finally {
      clearInterval(meter)
      cpSync(cluster.logs, join(`${results}.logs`, folder), { recursive: true })
      for (const file of readdirSync(cluster.logs)) truncateSync(join(cluster.logs, file))
    }
  }

  async #clusterFor(setup: Setup): Promise<Cluster> {
    const isBroken = this.results.at(-1)?.history.unsettled !== undefined
    if (this.#cluster?.fits(setup) && !isBroken) return this.#cluster
    await this.close()
    this.#options.tell('# A new cluster is starting.')
    const program = [
      process.execPath,
      join(this.#options.baton, 'packages/cli/dist/program/bin.js'),
    ]
    const head = await mustRun(['git', '-C', this.#options.baton, 'rev-parse', '--short=8', 'HEAD'])
    this.#commit = head.trim()
    this.#cluster = await Cluster.start(this.#teardown, program, setup)
    return this.#cluster
  }
}

async function untilReady(cluster: Cluster): Promise<void> {
  const isReady = async (): Promise<boolean> =>
    logged(cluster, await cluster.baton(1, ['status'])).exitCode === 0
  await until('baton status exits with 0 (see operator.log)', isReady, { everyMs: 3_000 })
}
