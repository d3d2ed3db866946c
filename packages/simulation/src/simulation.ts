/**
 * A deterministic simulation of a cluster in a single thread.
 *
 * All events are in one queue, ordered by virtual time. After an event, all pending promise
 * callbacks run before the next event starts, so they see the same virtual time as the event that
 * triggered them. All randomness comes from generators that are derived from the seed, and nothing
 * reads the real clock. The same seed therefore repeats a run exactly, provided that the code under
 * test accesses the outside world only through its `Runtime`.
 */
import { yieldToEventLoop, microtasksEnd, watchRejections } from './event-loop.ts'
import { EventQueue, type SimEvent } from './event-queue.ts'
import { SimDisk } from './sim-disk.ts'
import { SimHost, type HostWorld, type LogLine, type SimProcess } from './sim-host.ts'
import { SimNetwork } from './sim-network.ts'
import { SimRandom } from './sim-random.ts'
import { Trace } from './trace.ts'
import type { TurnKind } from './world.ts'

export interface SimulationOptions {
  readonly seed: number | string
  /** Wall time at virtual time 0, in ms since 1970. */
  readonly wallTimeAtStartMs?: number
  /** How many recent events are kept for the failure report. */
  readonly traceMax?: number
  /** If true (the default), an uncaught exception in a simulated process fails the simulation. */
  readonly failOnCrash?: boolean
}

export interface RunOptions {
  /** The limit on the virtual time that `runUntil` may spend on reaching its goal. */
  readonly limitMs?: number
}

/**
 * This error is thrown when a simulation fails. Its message includes the seed and the latest
 * events.
 */
export class SimulationFailure extends Error {
  override readonly name = 'SimulationFailure'
}

const LIMIT_MS = 600_000
const EVENTS_MAX = 20_000_000
const TRACE_MAX = 2_000
const REPORT_LINES = 80
/**
 * The simulation yields to the real event loop after this many events, so that the test runner
 * stays responsive.
 */
const EVENTS_PER_YIELD = 8_192
const WALL_TIME_MS = 1_750_000_000_000

export class Simulation implements HostWorld {
  readonly seed: string
  readonly random: SimRandom
  readonly trace: Trace
  readonly network: SimNetwork
  readonly wallTimeAtStartMs: number
  /**
   * A hook that is called before each pass of a process's event loop, which the simulation calls a
   * turn. If the hook pauses the process, the turn is postponed. If it kills the process, the turn
   * is dropped. `index` is the number of the turn within that process, starting at 0.
   */
  beforeTurn: ((process: SimProcess, kind: TurnKind, index: number) => void) | undefined
  onLog: ((line: LogLine) => void) | undefined
  readonly #failOnCrash: boolean
  readonly #queue = new EventQueue()
  readonly #hosts = new Map<string, SimHost>()
  readonly #disks = new Map<string, SimDisk>()
  #now = 0
  #pidNext = 1000
  #failure: Error | undefined
  #codeRan = false
  #running = false

  constructor(options: SimulationOptions) {
    this.seed = String(options.seed)
    this.random = new SimRandom(this.seed)
    this.trace = new Trace(options.traceMax ?? TRACE_MAX)
    this.wallTimeAtStartMs = options.wallTimeAtStartMs ?? WALL_TIME_MS
    this.#failOnCrash = options.failOnCrash ?? true
    this.network = new SimNetwork(this)
  }

  /** Virtual milliseconds since the start. */
  get now(): number {
    return this.#now
  }

  get hosts(): readonly SimHost[] {
    return [...this.#hosts.values()]
  }

  /** Returns the host with this name, creating it on first use. The name is also its host name. */
  host(name: string): SimHost {
    let host = this.#hosts.get(name)
    if (host === undefined) {
      host = new SimHost(this, name, `10.0.0.${this.#hosts.size + 1}`)
      this.#hosts.set(name, host)
    }
    return host
  }

  /**
   * Returns a disk that belongs to no host, creating it on first use. Attach it with `host.mount`.
   */
  sharedDisk(name: string): SimDisk {
    let disk = this.#disks.get(name)
    if (disk === undefined) {
      disk = new SimDisk(this, name)
      this.#disks.set(name, disk)
    }
    return disk
  }

  /**
   * Calls `run` at the virtual time `atMs`, or right away if that time has passed. `run` does not
   * belong to any simulated process.
   */
  schedule(atMs: number, run: () => void): () => void {
    const event = this.event(Math.max(0, atMs - this.#now), () => {
      this.#codeRan = true
      run()
    })
    return () => this.cancel(event)
  }

  /**
   * Resolves after `delayMs` of virtual time. This method is for test code and for simulated
   * external programs. Code in a simulated process must use the clock of its `Runtime` instead.
   */
  sleep(delayMs: number): Promise<void> {
    return new Promise(resolve => {
      this.schedule(this.#now + delayMs, resolve)
    })
  }

  /**
   * Runs the simulation until `goal` is reached. The goal is either a virtual time or a predicate
   * that is checked after each event.
   */
  async runUntil(goal: number | (() => boolean), options: RunOptions = {}): Promise<void> {
    if (this.#running) throw new SimulationFailure('runUntil is already under way')
    this.#running = true
    // In production, an unhandled promise rejection ends the process. Here it fails the simulation.
    // Node reports a rejection only when the real event loop runs, so the failure can appear later
    // than the simulated event that caused it.
    const unwatch = watchRejections(error => this.fail('an async handler', error))
    try {
      if (typeof goal === 'number') await this.#runToTime(goal)
      else await this.#runToGoal(goal, options)
      await yieldToEventLoop()
      this.#throwFailure()
    } finally {
      this.#running = false
      unwatch()
    }
  }

  runFor(durationMs: number, options: RunOptions = {}): Promise<void> {
    return this.runUntil(this.#now + durationMs, options)
  }

  async #runToTime(timeMs: number): Promise<void> {
    await this.#settle()
    for (let count = 0; ; count++) {
      const next = this.#queue.peek()
      if (next === undefined || next.at > timeMs) break
      await this.#step(count)
    }
    this.#now = Math.max(this.#now, timeMs)
  }

  async #runToGoal(goal: () => boolean, options: RunOptions): Promise<void> {
    await this.#settle()
    const limitMs = options.limitMs ?? LIMIT_MS
    const endMs = this.#now + limitMs
    for (let count = 0; !goal(); count++) {
      const next = this.#queue.peek()
      if (next === undefined) throw this.failure('the goal is not reached and no events are left')
      if (next.at > endMs) throw this.failure(`the goal is not reached within ${limitMs} ms`)
      await this.#step(count)
    }
  }

  async #step(count: number): Promise<void> {
    if (count >= EVENTS_MAX) throw this.failure(`the run exceeds the limit of ${EVENTS_MAX} events`)
    const event = this.#queue.pop() as SimEvent
    const { run } = event
    event.run = undefined
    this.#now = event.at
    run?.()
    if (count % EVENTS_PER_YIELD === EVENTS_PER_YIELD - 1) await yieldToEventLoop()
    if (this.#codeRan) await this.#settle()
  }

  /** Empties the microtask queue. */
  async #settle(): Promise<void> {
    this.#codeRan = false
    await microtasksEnd()
    this.#throwFailure()
  }

  #throwFailure(): void {
    const failure = this.#failure
    this.#failure = undefined
    if (failure !== undefined) throw failure
  }

  /** Creates an error that includes the seed, the virtual time and the most recent events. */
  failure(message: string, cause?: unknown): SimulationFailure {
    const head = `${message} (seed ${this.seed}, at ${this.#now.toFixed(3)} ms)`
    const text = `${head}\n${this.trace.text(REPORT_LINES)}`
    return new SimulationFailure(text, cause === undefined ? {} : { cause })
  }

  // The methods below are internal to the simulation.

  event(delayMs: number, run: () => void): SimEvent {
    return this.#queue.push(this.#now + delayMs, run)
  }

  cancel(event: SimEvent): void {
    this.#queue.cancel(event)
  }

  /**
   * Records that code of a simulated process has run. That code might have queued promise
   * callbacks, so the simulation lets them run before it starts the next event.
   */
  noteCodeRan(): void {
    this.#codeRan = true
  }

  note(who: string, what: string, detail?: unknown): void {
    this.trace.add(this.#now, who, what, detail)
  }

  pid(): number {
    return this.#pidNext++
  }

  noteCrash(crashed: SimProcess, error: unknown): void {
    const text = error instanceof Error ? (error.stack ?? error.message) : String(error)
    this.note(crashed.label, 'crashed', text.split('\n')[0])
    if (!this.#failOnCrash || crashed.mayCrash) return
    this.#failure ??= this.failure(`${crashed.label} crashed: ${text}`, error)
  }

  /**
   * Fails the simulation because of an error outside the simulated processes, for example in the
   * test code that checks invariants.
   */
  fail(what: string, error: unknown): void {
    const text = error instanceof Error ? (error.stack ?? error.message) : String(error)
    this.#failure ??= this.failure(`${what} failed: ${text}`, error)
    this.#codeRan = true
  }
}
