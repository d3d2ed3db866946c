import { randomUUID } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import { until } from '../../support/child.ts'
import { cause } from './actions.ts'
import type { Rig } from './actions.ts'
import { audit, hasSuccessor, lockZxid } from './audit.ts'
import { STATUS_AHEAD_SECONDS, testsPromise } from './check.ts'
import { all } from './clients.ts'
import type { Audit, History, Measurement, Strike } from './history.ts'
import type { Undo } from './hold.ts'
import { leaveSafeMode } from './operator.ts'
import { failureOf, isFlawless } from './schedule.ts'
import type { Schedule, Step } from './schedule.ts'
import { Watch } from './watch.ts'

/** Hadoop's client gives up a call after 120 s, a connection after 20 s, and sleeps for up to 23 s. */
const OWN_TIMEOUTS_MS = 165_000
const GIVE_UP_MS = 200_000
/** A cluster has recovered if it serves for longer than a session lasts, with no change of state. */
const QUIET_MS = 15_000
/** A cluster does not serve if the writer has waited this long. */
const SERVED_MS = 3_000
/** After a full disk, the operator waits this long for a NameNode to leave safe mode by itself. */
const SAFE_MODE_MS_MAX = 30_000
/** How long `baton status` may need to be content with new controllers, and after a recovery. */
const CONTENT_WITHIN_MS = { before: 120_000, after: 15_000 }

/** Decides when the steps and their measurement run, so that they can have the machine alone. */
export type InTurn = <T>(task: () => Promise<T>) => Promise<T>

/** One run of a schedule, on a cluster that has just been reset. */
export class Trial {
  readonly #rig: Rig
  readonly #schedule: Schedule
  readonly #baton: History | undefined
  readonly #root = `/${randomUUID()}`
  readonly #strikes: Strike[] = []
  /** The steps without a duration that are not repaired yet. */
  readonly #lasting = new Map<Step, Undo>()
  #watch: Watch | undefined
  #supervisor: NodeJS.Timeout | undefined
  #startedAt = 0
  #measuredFrom = 0
  /** A slow answer of `baton status` postpones the rest of the schedule by this time. */
  #lateMs = 0

  /** `baton` is an earlier run with Baton's controllers. Hadoop's run is postponed as much as it was. */
  constructor(rig: Rig, schedule: Schedule, baton?: History) {
    this.#rig = rig
    this.#schedule = schedule
    this.#baton = baton
  }

  async run(inTurn: InTurn): Promise<History> {
    const { cluster, clients } = this.#rig
    await clients.prepare(this.#schedule)
    const before = await this.#audit('before')
    try {
      const measurement = await inTurn(() => this.#strikeAll())
      await this.#repairAll()
      const repairedAt = this.#now
      const recovery = await this.#recover()
      const isWhole = recovery.unsettled === undefined
      if (isWhole) await clients.untilRest()
      await this.#stop()
      const transitions = this.#watch.transitions()
      const after = isWhole ? await this.#exchangeActive() : undefined
      const [active] = isWhole ? await cluster.probe.active(GIVE_UP_MS) : []
      if (isWhole && active === undefined) throw new Error('no NameNode can show the changes')
      return {
        strikes: this.#strikes,
        periods: this.#watch.periods,
        transitions,
        applications: await clients.histories(this.#startedAt, active),
        endings: this.#watch.takeEndings(),
        measurement,
        before: this.#dated(before),
        after: this.#dated(after),
        repairedAt,
        ...recovery,
      }
    } finally {
      await this.#stop()
      await this.#repairAll()
    }
  }

  get #now(): number {
    return Date.now() - this.#startedAt
  }

  #dated(answer: Audit | undefined): Audit | undefined {
    return answer && { ...answer, at: answer.at - this.#startedAt }
  }

  /** A variant may have a flaw that `baton status` rightly reports, so it is asked only once. */
  async #audit(when: keyof typeof CONTENT_WITHIN_MS): Promise<Audit | undefined> {
    const { cluster } = this.#rig
    if (cluster.controllers === 'java') return undefined
    return audit(cluster, isFlawless(this.#schedule.setup) ? CONTENT_WITHIN_MS[when] : 0)
  }

  async #strikeAll(): Promise<Measurement | undefined> {
    const { cluster, clients } = this.#rig
    const { steps, setup, limits } = this.#schedule
    const lock = limits?.failover === 'never' ? await lockZxid(cluster) : undefined
    await clients.begin(this.#root, this.#schedule)
    this.#startedAt = Date.now() + STATUS_AHEAD_SECONDS * 1000
    this.#watch = new Watch(cluster, this.#startedAt, setup.clients === 'timed' ? 50 : 200)
    this.#supervisor = setInterval(() => cluster.parts.forEach(part => part.supervise()), 1000)
    const struck: Promise<void>[] = []
    for (const step of steps) struck.push(this.#strike(step, struck.at(-1)))
    await all(struck)
    const measurement = limits && (await this.#measure())
    if (lock === undefined) return measurement
    return { ...measurement, hasKeptLock: lock === (await lockZxid(cluster)) }
  }

  async #strike(step: Step, previous: Promise<void> | undefined): Promise<void> {
    const status = await this.#askStatus(step)
    if (step.at === 'failover') await this.#untilFailover()
    else if (step.at === undefined && previous !== undefined) await previous
    else await this.#sleepUntil((step.at ?? 0) * 1000)
    const from = this.#now
    const endMs = from - this.#lateMs + (step.seconds ?? 0) * 1000
    const undo = await this.#cause(step)
    const record = (): void => {
      this.#strikes[this.#schedule.steps.indexOf(step)] = { step, from, to: this.#now, status }
    }
    const repair = async (): Promise<void> => {
      await undo?.()
      record()
    }
    record()
    if (step.seconds !== undefined) await this.#sleepUntil(endMs).then(repair)
    else if (undo !== undefined) this.#lasting.set(step, repair)
  }

  async #cause(step: Step): Promise<Undo | void> {
    if (step.action === 'undo') return this.#repairAll(step.args.join(' '))
    if (step.action !== 'measure') return cause(this.#rig, step)
    this.#measuredFrom = this.#now
    this.#rig.clients.writer?.takeLongestGapMs()
  }

  /** Repairs the steps that last, the latest first, or only those with the text `failure`. */
  async #repairAll(failure?: string): Promise<void> {
    for (const [step, repair] of [...this.#lasting].toReversed()) {
      if (failure !== undefined && failure !== failureOf(step)) continue
      this.#lasting.delete(step)
      await repair()
    }
  }

  async #askStatus(step: Step): Promise<Audit | undefined> {
    const { cluster } = this.#rig
    const { steps } = this.#schedule
    if (!testsPromise(step, steps)) return undefined
    await this.#sleepUntil((Number(step.at) - STATUS_AHEAD_SECONDS) * 1000)
    const answer = cluster.controllers === 'baton' ? await audit(cluster) : undefined
    const endedMs = answer ? this.#now : (this.#baton?.strikes[steps.indexOf(step)].from ?? 0)
    this.#lateMs = Math.max(this.#lateMs, endedMs - Number(step.at) * 1000)
    return this.#dated(answer)
  }

  async #untilFailover(): Promise<void> {
    const ends = this.#schedule.steps.map(({ at, seconds = 0 }) =>
      typeof at === 'number' ? 1000 * (at + seconds) : 0,
    )
    const hasBegun = (): boolean => this.#now > Math.max(...ends) || this.#watch.isStandbyCalled()
    await until('a failover begins', hasBegun, { everyMs: 50 })
  }

  async #sleepUntil(ms: number): Promise<void> {
    while (this.#now < ms + this.#lateMs) await sleep(ms + this.#lateMs - this.#now)
  }

  /** Watches until the cluster has recovered, and then until the applications work again. */
  async #measure(): Promise<Measurement> {
    const { cluster, clients } = this.#rig
    const isServing = await this.#waitForService()
    const pauseMs = clients.writer.takeLongestGapMs()
    await clients.writer.stop()
    const servedAt = Date.now() - QUIET_MS
    const silentHosts = [...this.#lasting.keys()]
      .filter(step => /^(power-off|rekey) |^cut \S+ all$/.test(failureOf(step)))
      .flatMap(({ args }) => cluster.hostsOf(args[0]))
    const hasAwaitedAll =
      isServing && (silentHosts.length === 0 || this.#schedule.limits.awaits === 'all')
    const isOver = (): boolean =>
      Date.now() > servedAt + QUIET_MS + OWN_TIMEOUTS_MS ||
      !clients.waitingSince(servedAt).some(name => hasAwaitedAll || name === 'agent')
    if (isServing) await until('the applications work', isOver, { everyMs: 500 })
    const [from, waiting] = [this.#measuredFrom, clients.waitingSince(servedAt)]
    const pauses = clients.applications.map(([name, each]) => [
      name,
      waiting.includes(name) ? null : each.longestStep(this.#startedAt + from).durationMs,
    ])
    const leftFrozen = cluster
      .partsOf('nn')
      .filter(
        ({ name, host }) => this.#watch.state(name) === 'frozen' && !silentHosts.includes(host),
      )
      .map(({ name }) => name)
    // The applications leave the processors to other clusters until the repair.
    for (const [, each] of clients.applications) each.rest()
    const pausesMs = Object.fromEntries(pauses)
    return { from, to: this.#now, isServing, pauseMs, pausesMs, hasAwaitedAll, leftFrozen }
  }

  /** A cluster that serves at the deadline gets the time to show that it stays stable. */
  async #waitForService(): Promise<boolean> {
    const deadline = this.#now + this.#schedule.limits.watch * 1000
    for (let disturbedAt = this.#now; ; await sleep(100)) {
      const isServing = this.#rig.clients.writer.waitingMs < SERVED_MS
      disturbedAt = isServing ? Math.max(disturbedAt, this.#watch.periods.at(-1).from) : this.#now
      if (this.#now > disturbedAt + QUIET_MS) return true
      if (this.#now > deadline + (isServing ? QUIET_MS : 0)) return isServing
    }
  }

  /**
   * Starts the NameNodes that have ended, ends a safe mode that a full disk has left behind, and waits
   * until the cluster and its clients work.
   */
  async #recover(): Promise<Pick<History, 'servedAt' | 'unsettled' | 'endedSafeModes'>> {
    const { cluster, clients } = this.#rig
    const repairedAt = Date.now()
    const wasDiskFull = this.#schedule.steps.some(({ action }) => action === 'fill')
    const endedSafeModes: string[] = []
    let servedAt: number | undefined
    for (;;) {
      for (const part of cluster.partsOf('nn')) part.start()
      if (wasDiskFull && Date.now() > repairedAt + SAFE_MODE_MS_MAX) {
        endedSafeModes.push(...(await leaveSafeMode(cluster)))
      }
      const [active] = await cluster.probe.active()
      const path = `${this.#root}/probe-${this.#now}`
      const serves =
        active !== undefined && (await cluster.probe.makeDirectory(active, path, 5_000))
      if (serves && servedAt === undefined) {
        servedAt = this.#now
        for (const [, each] of clients.applications) each.work()
      }
      const [name] = clients.waitingSince(repairedAt)
      const unsettled =
        (serves ? undefined : 'no NameNode takes writes') ??
        (name && `the ${name} application does not work`) ??
        (await cluster.problem())
      const isLate = Date.now() > repairedAt + GIVE_UP_MS
      if (unsettled === undefined || isLate) return { servedAt, unsettled, endedSafeModes }
      await sleep(1000)
    }
  }

  /**
   * Makes another NameNode active, because the active one would answer from its memory, and so hide
   * an edit that the JournalNodes have lost. If `baton status` is content, the controllers must do it.
   */
  async #exchangeActive(): Promise<Audit | undefined> {
    const { cluster } = this.#rig
    const answer = await this.#audit('after')
    const hasTakenOver = answer?.exitCode === 0 ? await hasSuccessor(cluster) : undefined
    if (hasTakenOver !== true) await cluster.activateAnother()
    return answer && { ...answer, hasSuccessor: hasTakenOver }
  }

  async #stop(): Promise<void> {
    clearInterval(this.#supervisor)
    const { writer, load, churn } = this.#rig.clients
    await Promise.all([this.#watch?.stop(), writer?.stop(), load?.stop(), churn?.stop()])
  }
}
