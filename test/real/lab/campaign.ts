import { createHash } from 'node:crypto'
import { once } from 'node:events'
import { appendFileSync, cpSync, existsSync, mkdirSync, readdirSync } from 'node:fs'
import { readFileSync, truncateSync } from 'node:fs'
import { createServer } from 'node:net'
import { loadavg } from 'node:os'
import { dirname, join, resolve } from 'node:path'
import { mustRun, Teardown, until } from '../../support/child.ts'
import type { ControllerKind } from '../../support/hadoop-cluster.ts'
import { ROOT } from '../../support/paths.ts'
import type { Rig } from './actions.ts'
import { needsHadoop } from './check.ts'
import type { Violation } from './check.ts'
import { all, Clients } from './clients.ts'
import { Cluster } from './cluster.ts'
import { formatResult, runsOf, verdictOf } from './results.ts'
import type { Result } from './results.ts'
import { formatSchedule } from './schedule.ts'
import type { Schedule, Setup } from './schedule.ts'
import { hadoopSetup } from './traits.ts'
import { Trial } from './trial.ts'
import type { InTurn } from './trial.ts'
import { VARIANTS } from './variants.ts'

/** More starts at once would only compete for the processors, and could let sessions expire. */
const STARTS_AT_ONCE = 2

export interface CampaignOptions {
  /** The file of results. The logs of each run go into a folder beside it. */
  readonly results: string
  /** A checkout of Baton in which `npm run bundle` has run. */
  readonly baton?: string
  readonly controllers?: readonly ControllerKind[]
  /** `judge` begins no run after this wall-clock time. */
  readonly deadline?: number
  readonly tell?: (line: string) => void
}

interface StartedRig extends Rig {
  readonly commit: string
  readonly teardown: Teardown
}

export function readResults<T = Result>(file: string): T[] {
  // What follows the last line break is empty, or is still being written by another process.
  const lines = existsSync(file) ? readFileSync(file, 'utf8').split('\n').slice(0, -1) : []
  return lines.map(line => JSON.parse(line) as T)
}

/** An idle NameNode exits at its next write if all JournalNodes were restarted, and so in the next run. */
const harmsIdleNameservice = ({ setup, steps }: Schedule): boolean =>
  setup.nameservices === '2' && steps.some(({ args }) => args[0] === 'jn')

/** Runs schedules, also side by side, on as few clusters as possible, and keeps their results. */
export class Campaign {
  results: Result[]
  readonly #options: Required<CampaignOptions>
  readonly #teardowns = new Set<Teardown>()
  readonly #idle: StartedRig[] = []
  readonly #claims = new Set<string>()
  #startCount = 0

  constructor(options: CampaignOptions) {
    const controllers = ['baton', 'java'] as const
    this.#options = { baton: ROOT, controllers, deadline: Infinity, tell() {}, ...options }
    this.results = readResults(options.results)
    mkdirSync(dirname(options.results), { recursive: true })
  }

  get hasTime(): boolean {
    return Date.now() < this.#options.deadline
  }

  /**
   * Reserves a share of the work among the processes with the same file of results. Returns false if
   * another one has it. A claim is an abstract socket, so it ends with its process.
   */
  async claim(share: string): Promise<boolean> {
    if (this.#claims.has(share)) return true
    const hash = createHash('sha256').update(`${resolve(this.#options.results)}\n${share}`)
    const server = createServer().unref()
    try {
      await once(server.listen(`\0baton-lab-${hash.digest('hex')}`), 'listening')
    } catch (error) {
      if (error.code === 'EADDRINUSE') return false
      throw error
    }
    this.#claims.add(share)
    this.results = readResults(this.#options.results)
    return true
  }

  /**
   * Makes the runs of a schedule that the file lacks, repeats them if they are suspicious, and returns
   * the confirmed violations.
   */
  async judge(name: string, schedule: Schedule): Promise<readonly Violation[]> {
    const { controllers, tell } = this.#options
    const text = formatSchedule(schedule)
    const complete = async (kinds: readonly ControllerKind[], count: number): Promise<void> => {
      for (const kind of kinds) {
        if (runsOf(this.results, text, kind).length >= count || !this.hasTime) continue
        tell(`# ${name}\n${text}\n# The run takes a minute or two.`)
        tell(`# ${formatResult(await this.run(name, schedule, kind))}\n`)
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

  /** Runs a schedule once, on a cluster that no other run is using. */
  async run(
    name: string,
    schedule: Schedule,
    controllers: ControllerKind,
    inTurn: InTurn = task => task(),
  ): Promise<Result> {
    const rig = await this.#rigFor(schedule.setup)
    const { cluster, commit } = rig
    const [startedAt, cpuMs] = [Date.now(), cluster.cpuMs()]
    let [load] = loadavg()
    const meter = setInterval(() => (load = Math.max(load, loadavg()[0])), 5_000)
    const folder = `${name.replaceAll(/\W+/g, '-')}-${controllers}-${startedAt}`
    const logs = join(`${this.#options.results}.logs`, folder)
    let isWhole = false
    try {
      await cluster.reset(
        controllers === 'java' ? hadoopSetup(schedule) : schedule.setup,
        controllers,
      )
      const text = formatSchedule(schedule)
      const baton = runsOf(this.results, text, 'baton').at(-1)?.history
      const history = await new Trial(rig, schedule, baton).run(inTurn)
      const cost = { load, cpuMs: cluster.cpuMs() - cpuMs, wallMs: Date.now() - startedAt }
      const result = { name, schedule: text, controllers, commit, ...cost, logs, history }
      appendFileSync(this.#options.results, `${JSON.stringify(result)}\n`)
      this.results.push(result)
      isWhole = history.unsettled === undefined && !harmsIdleNameservice(schedule)
      return result
    } finally {
      clearInterval(meter)
      cpSync(cluster.logs, logs, { recursive: true })
      for (const file of readdirSync(cluster.logs)) truncateSync(join(cluster.logs, file))
      if (isWhole) this.#idle.push(rig)
      else await rig.teardown.run()
    }
  }

  async close(): Promise<void> {
    this.#idle.length = 0
    await all([...this.#teardowns].map(teardown => teardown.run()))
  }

  /** Returns an idle cluster that fits. Otherwise a new one replaces the longest idle one. */
  async #rigFor(setup: Setup): Promise<StartedRig> {
    const index = this.#idle.findIndex(({ cluster }) => cluster.fits(setup))
    if (index >= 0) return this.#idle.splice(index, 1)[0]
    await this.#idle.shift()?.teardown.run()
    const takesTurn = (): boolean => this.#startCount < STARTS_AT_ONCE && ++this.#startCount > 0
    await until('few clusters are starting', takesTurn, { withinMs: Infinity, everyMs: 250 })
    const teardown = new Teardown()
    this.#teardowns.add(teardown)
    try {
      return await this.#start(teardown, setup)
    } catch (error) {
      await teardown.run()
      throw error
    } finally {
      this.#startCount -= 1
    }
  }

  async #start(teardown: Teardown, setup: Setup): Promise<StartedRig> {
    const { baton, tell } = this.#options
    tell('# A new cluster is starting.')
    const head = await mustRun(['git', '-C', baton, 'rev-parse', '--short=8', 'HEAD'])
    const program = [process.execPath, join(baton, 'packages/cli/dist/program/bin.js')]
    const cluster = await Cluster.start(teardown, program, setup, VARIANTS[setup.variant])
    return { cluster, clients: new Clients(cluster), commit: head.trim(), teardown }
  }
}
