import { randomUUID } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import type { Application } from '../harness/application.ts'
import { until } from '../harness/child.ts'
import { isStopped } from '../peers/controller/failures/name-node-watch.ts'
import { STATUS_AHEAD_SECONDS, testsPromise } from './check.ts'
import type { Cluster } from './cluster.ts'
import { FAILURES, logged } from './failures.ts'
import type { ActivePeriod, ApplicationHistory, History, Strike } from './history.ts'
import type { Part } from './part.ts'
import type { Schedule, Step } from './schedule.ts'

const WORKS = {
  write: { reads: 500, marks: 500, creates: 2000, renames: 1000, deletes: 1000, appends: 1000 },
  read: { reads: 500 },
}
const POLL_MS = 250
const WAIT_MS_MIN = 1_000
/** Hadoop's client gives up a call after 120 s, a connection after 20 s, and sleeps for up to 23 s. */
const GIVE_UP_MS = 200_000
/** A NameNode logs this first when it is asked to become active. */
const ACTIVATION = 'Stopping services started for standby state'

/** One run of a schedule, on a cluster that has just been reset. */
export class Trial {
  readonly #cluster: Cluster
  readonly #schedule: Schedule
  readonly #active: ActivePeriod[] = []
  #startedAt = 0
  /** A slow answer of `baton status` postpones the rest of the schedule by this time. */
  #lateMs = 0
  #isOver = false

  constructor(cluster: Cluster, schedule: Schedule) {
    this.#cluster = cluster
    this.#schedule = schedule
  }

  async run(): Promise<History> {
    const { parts, applications } = this.#cluster
    const root = `/${randomUUID()}`
    const works = WORKS[this.#schedule.setup.clients]
    await Promise.all([...applications].map(([name, each]) => each.begin(`${root}/${name}`, works)))
    this.#startedAt = Date.now() + STATUS_AHEAD_SECONDS * 1000
    const watches = this.#cluster.partsOf('nn').map(part => this.#watch(part))
    const supervisor = setInterval(() => parts.forEach(part => part.supervise()), 1000)
    try {
      const strikes = await this.#strikeAll()
      const repairedAt = this.#now
      const recovery = await this.#recover(root)
      const isWhole = recovery.unsettled === undefined
      if (isWhole) await Promise.all([...applications.values()].map(each => each.untilRests()))
      clearInterval(supervisor)
      this.#isOver = true
      await Promise.all(watches)
      if (isWhole) await this.#cluster.activateAnother()
      const read = [...applications].map(([name, each]) => this.#historyOf(name, each, isWhole))
      const histories = await Promise.all(read)
      const endings = parts
        .flatMap(({ name, endings: own }) => own.splice(0).map(each => ({ part: name, ...each })))
        .map(each => ({ ...each, at: each.at - this.#startedAt }))
      const active = this.#active
      return { strikes, repairedAt, ...recovery, active, endings, applications: histories }
    } finally {
      clearInterval(supervisor)
      this.#isOver = true
      await Promise.all(watches)
    }
  }

  get #now(): number {
    return Date.now() - this.#startedAt
  }

  async #strikeAll(): Promise<Strike[]> {
    const { steps } = this.#schedule
    const ends = steps.map(({ at, seconds }) => (at === 'failover' ? 0 : at + seconds))
    const lastMs = 1000 * Math.max(...ends)
    // Wait for all steps even if one throws, so that no disk is frozen during the clean-up.
    const outcomes = await Promise.allSettled(steps.map(step => this.#strike(step, lastMs)))
    return outcomes.map(outcome => {
      if (outcome.status === 'rejected') throw outcome.reason
      return outcome.value
    })
  }

  async #strike(step: Step, lastMs: number): Promise<Strike> {
    const status = await this.#askStatus(step)
    if (step.at === 'failover') await this.#untilFailover(lastMs)
    else await this.#sleepUntil(step.at * 1000)
    const from = this.#now
    const endMs = from - this.#lateMs + step.seconds * 1000
    const repair = await FAILURES[step.action](this.#cluster, ...step.args)
    await this.#sleepUntil(endMs)
    await repair()
    return { step, from, to: this.#now, ...(status && { status }) }
  }

  async #askStatus(step: Step): Promise<Strike['status']> {
    const isAsked =
      testsPromise(step, this.#schedule.steps) && this.#cluster.controllers === 'baton'
    if (!isAsked || step.at === 'failover') return undefined
    await this.#sleepUntil((step.at - STATUS_AHEAD_SECONDS) * 1000)
    const at = this.#now
    const { exitCode, text } = logged(this.#cluster, await this.#cluster.baton(1, ['status']))
    this.#lateMs = Math.max(this.#lateMs, this.#now - step.at * 1000)
    return { at, exitCode, text: text.split('\n')[0] }
  }

  async #untilFailover(lastMs: number): Promise<void> {
    const [, ...standbys] = this.#cluster.partsOf('nn')
    const hasBegun = (): boolean => standbys.some(({ child }) => child.log.includes(ACTIVATION))
    await until('a failover begins', () => this.#now > lastMs || hasBegun(), { everyMs: 50 })
  }

  async #sleepUntil(ms: number): Promise<void> {
    while (this.#now < ms + this.#lateMs) await sleep(ms + this.#lateMs - this.#now)
  }

  /** Starts the NameNodes that have ended, and waits until the cluster and its clients work. */
  async #recover(root: string): Promise<Pick<History, 'servedAt' | 'unsettled'>> {
    const { probe, applications } = this.#cluster
    const repairedAt = Date.now()
    let servedAt: number | undefined
    for (;;) {
      for (const part of this.#cluster.partsOf('nn')) part.start()
      const [active] = await probe.active()
      const path = `${root}/probe-${this.#now}`
      const serves = active !== undefined && (await probe.makeDirectory(active, path, 5_000))
      if (serves) servedAt ??= this.#now
      const [name] = [...applications].find(([, each]) => !each.hasWorkedSince(repairedAt)) ?? []
      const unsettled =
        (serves ? undefined : 'no NameNode takes writes') ??
        (name && `the ${name} application does not work`) ??
        (await this.#cluster.problem())
      const isLate = Date.now() > repairedAt + GIVE_UP_MS
      if (unsettled === undefined || isLate) return { servedAt, unsettled }
      await sleep(1000)
    }
  }

  /** Records when a NameNode is active. Periods cover only time in which that is certain. */
  async #watch(part: Part): Promise<void> {
    let period: { nameNode: string; from: number; to: number } | undefined
    while (!this.#isOver) {
      const askedAt = this.#now
      const canAnswer = part.running !== undefined && !isStopped(part.running.pid)
      const state = canAnswer && (await this.#cluster.probe.state(part.name, 2_000))
      if (state !== 'active') period = undefined
      else if (period !== undefined) period.to = askedAt
      else this.#active.push((period = { nameNode: part.name, from: this.#now, to: this.#now }))
      await sleep(POLL_MS)
    }
  }

  async #historyOf(name: string, each: Application, isWhole: boolean): Promise<ApplicationHistory> {
    const { lost, verifiedCount } = isWhole ? await each.verify() : { lost: [], verifiedCount: 0 }
    const since = (time: number): number => time - this.#startedAt
    const waits = [...each.steps('done'), ...each.steps('failed')]
      .filter(({ durationMs, endedAt }) => durationMs > WAIT_MS_MIN && since(endedAt) > 0)
      .map(({ startedAt, endedAt }) => ({ from: since(startedAt), to: since(endedAt) }))
    const marks = each.steps('done').filter(({ work }) => work === 'marks')
    return {
      name,
      waits,
      marks: marks.map(({ endedAt }) => since(endedAt)),
      reads: each.reads().map(([at, count]) => [since(at), count]),
      failed: each.failures(),
      lost,
      verifiedCount,
    }
  }
}
