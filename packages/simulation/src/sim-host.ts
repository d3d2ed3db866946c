/**
 * Simulated hosts and processes. A host has a network name, a disk and clocks. A process runs code
 * that accesses the outside world only through its `Runtime`.
 *
 * All code of a process runs in turns. A turn is one pass of its event loop, and handles one event.
 * A paused process takes no turns. Its events wait in a queue until it resumes, as timers and
 * socket data do for a real process after SIGSTOP. A dead process never runs again. Promise
 * callbacks that it left behind can still call its `Runtime`, but those calls have no effect,
 * because every runtime method first checks that the process is alive.
 */
import {
  unmarked,
  type Cancel,
  type Clock,
  type ExecOptions,
  type ExecResult,
  type Logger,
  type Runtime,
} from '@baton/runtime'
import { SimDisk } from './sim-disk.ts'
import { SimExec, type Program, type ProgramContext } from './sim-exec.ts'
import type { SimNetwork } from './sim-network.ts'
import { SimProcessDisk, type Mount } from './sim-process-disk.ts'
import { SimProcessNetwork } from './sim-process-network.ts'
import type { SimRandom } from './sim-random.ts'
import type { Machine, Owner, TurnKind, World } from './world.ts'

export interface LogLine {
  readonly atMs: number
  readonly process: SimProcess
  readonly level: 'debug' | 'info' | 'warn' | 'error'
  readonly fields: object
  readonly message: string
}

/** The parts of the simulation that hosts and processes use. */
export interface HostWorld extends World {
  readonly network: SimNetwork
  readonly wallTimeAtStartMs: number
  readonly beforeTurn: ((process: SimProcess, kind: TurnKind, index: number) => void) | undefined
  readonly onLog: ((line: LogLine) => void) | undefined
  pid(): number
  noteCrash(crashed: SimProcess, error: unknown): void
}

/** Simulates the external programs of a host. The test decides what effects they have. */
export type ExecHandler = (
  command: readonly string[],
  options: ExecOptions,
  host: SimHost,
  context: ProgramContext,
) => ExecResult | Promise<ExecResult>

export interface LagOptions {
  /** The probability that a process on this host handles an event only after a random delay. */
  readonly chance: number
  readonly maxMs: number
}

/** A simulated machine with a network name, a disk, clocks and processes. */
export class SimHost implements Machine {
  readonly sim: HostWorld
  readonly name: string
  readonly ip: string
  readonly disk: SimDisk
  readonly cutTo = new Set<Machine>()
  nextClientPort = 32_768
  up = true
  /**
   * The starting value of the monotonic clock. As on real machines, it differs for each host and
   * boot.
   */
  monotonicOffsetMs: number
  wallOffsetMs = 0
  bootCount = 1
  #execHandler: ExecHandler | undefined
  #mounts: readonly Mount[]
  #lag: LagOptions = { chance: 0, maxMs: 0 }
  readonly #processes = new Set<SimProcess>()
  readonly #random: SimRandom

  constructor(sim: HostWorld, name: string, ip: string) {
    this.sim = sim
    this.name = name
    this.ip = ip
    this.disk = new SimDisk(sim, name)
    this.#mounts = [{ at: '/', disk: this.disk }]
    this.#random = sim.random.fork(`host/${name}`)
    this.monotonicOffsetMs = this.#random.int(1_000_000_000)
  }

  get processes(): readonly SimProcess[] {
    return [...this.#processes]
  }

  /** Starts a process. `main` is scheduled as its first event, at the current virtual time. */
  spawn(name: string, main: Main, options: SpawnOptions = {}): SimProcess {
    if (!this.up) throw this.sim.failure(`${this.name} is powered off and cannot start a process`)
    const owner = new SimProcess(this, name, options)
    this.#processes.add(owner)
    this.sim.event(0, () => owner.start(main))
    return owner
  }

  forget(owner: SimProcess): void {
    this.#processes.delete(owner)
  }

  /** Mounts `disk` at the path `at`. Several hosts can mount the same disk. */
  mount(at: string, disk: SimDisk): void {
    const mounts = [...this.#mounts, { at, disk }]
    this.#mounts = mounts.sort((a, b) => b.at.length - a.at.length)
  }

  get mounts(): readonly Mount[] {
    return this.#mounts
  }

  /**
   * Sets the function that simulates all external programs on this host. Without such a function,
   * every program exits with code 127 (command not found).
   */
  onExec(handler: ExecHandler): void {
    this.#execHandler = handler
  }

  get program(): Program | undefined {
    const handler = this.#execHandler
    if (handler === undefined) return undefined
    return (command, options, context) => handler(command, options, this, context)
  }

  /**
   * Simulates a power loss of this host. Its processes end at once, and their peers get no FIN or
   * RST. Data that was not synced to disk can be lost completely or in part.
   */
  crash(): void {
    if (!this.up) return
    this.sim.note(this.name, 'power lost')
    this.up = false
    for (const owner of this.processes) owner.powerOff()
    for (const { disk } of this.#mounts) disk.losePower(this)
  }

  /** Powers the host on again after a power loss. This does not start any process. */
  restart(): void {
    if (this.up) return
    this.sim.note(this.name, 'power back')
    this.up = true
    this.bootCount++
    this.monotonicOffsetMs = this.#random.int(1_000_000_000)
    this.sim.network.kick()
  }

  /** Makes the host's wall clock jump by `deltaMs`. The monotonic clock is not affected. */
  stepWallClock(deltaMs: number): void {
    this.wallOffsetMs += deltaMs
    this.sim.note(this.name, 'wall clock stepped', deltaMs)
  }

  /**
   * Simulates a busy machine. From this call on, the processes of this host handle some of their
   * events only after a random delay.
   */
  lag(options: LagOptions): void {
    this.#lag = options
  }

  sampleLagMs(): number {
    if (!this.#random.chance(this.#lag.chance)) return 0
    return this.#random.between(0, this.#lag.maxMs)
  }
}

export type Main = (runtime: Runtime, self: SimProcess) => void | Promise<void>

export interface Exited {
  readonly kind: 'exit' | 'kill' | 'crash' | 'power'
  readonly code: number
  readonly atMs: number
}

export interface SpawnOptions {
  /** If true, an uncaught exception ends only the process instead of failing the simulation. */
  readonly mayCrash?: boolean
  /** The default is the next pid. It seeds the process's random numbers, so it is part of a run. */
  readonly pid?: number
}

/**
 * The options for killing a simulated process. `sockets` selects whether its peers receive a RST
 * (`reset`) or a FIN (`end`).
 */
export interface KillOptions {
  readonly sockets?: 'reset' | 'end'
}

interface Waiting {
  readonly kind: TurnKind
  readonly run: () => void
  readonly cancelled: () => boolean
}

const INBOX_MAX = 1_000_000
const NEVER_CANCELLED = (): boolean => false

export class SimProcess implements Owner {
  readonly sim: HostWorld
  readonly host: SimHost
  readonly name: string
  readonly label: string
  readonly pid: number
  readonly startedAtMs: number
  readonly mayCrash: boolean
  readonly runtime: Runtime
  readonly network: SimProcessNetwork
  readonly disk: SimProcessDisk
  exited: Exited | undefined
  turnCount = 0
  /** The virtual time at which the process was last resumed after a pause. */
  resumedAtMs = -Infinity
  #paused = false
  #frozen = false
  #waking = false
  readonly #inbox: Waiting[] = []
  readonly #exitWatchers: ((exited: Exited) => void)[] = []

  constructor(host: SimHost, name: string, options: SpawnOptions) {
    this.sim = host.sim
    this.host = host
    this.name = name
    this.label = `${host.name}/${name}`
    this.pid = options.pid ?? host.sim.pid()
    this.startedAtMs = host.sim.now
    this.mayCrash = options.mayCrash ?? false
    this.network = new SimProcessNetwork(this, host.sim.network)
    this.disk = new SimProcessDisk(this, () => host.mounts)
    this.runtime = {
      clock: makeClock(this),
      random: host.sim.random.fork(`process/${this.label}/${this.pid}`),
      network: this.network,
      disk: this.disk,
      exec: new SimExec(this, () => host.program),
      logger: makeLogger(this, {}),
    }
  }

  get alive(): boolean {
    return this.exited === undefined
  }

  get paused(): boolean {
    return this.#paused || this.#frozen
  }

  get frozen(): boolean {
    return this.#frozen
  }

  start(main: Main): void {
    this.turn('main', () => {
      Promise.resolve(main(this.runtime, this)).catch((error: unknown) => this.crash(error))
    })
  }

  /**
   * Simulates kill -9. The process never runs again, and its sockets, timers and locks are
   * released.
   */
  kill(options: KillOptions = {}): void {
    this.#end('kill', 137, options.sockets ?? 'reset')
  }

  /** Exits normally. Data that was already sent is still delivered, followed by FIN. */
  exit(code = 0): void {
    this.#end('exit', code, 'end')
  }

  /** Ends the process because of an uncaught exception. */
  crash(error: unknown): void {
    if (!this.alive) return
    this.#end('crash', 1, 'reset')
    this.sim.noteCrash(this, error)
  }

  /** Ends the process because its host lost power. Its peers receive no FIN or RST. */
  powerOff(): void {
    this.#end('power', 137, 'silent')
  }

  onExit(run: (exited: Exited) => void): void {
    this.#exitWatchers.push(run)
  }

  #end(kind: Exited['kind'], code: number, sockets: 'reset' | 'end' | 'silent'): void {
    if (!this.alive) return
    const exited: Exited = { kind, code, atMs: this.sim.now }
    this.exited = exited
    this.#inbox.length = 0
    this.sim.note(this.label, kind, code)
    this.network.end(sockets)
    this.disk.end()
    this.host.forget(this)
    for (const watch of this.#exitWatchers) watch(exited)
  }

  /**
   * Simulates SIGSTOP. The process finishes its current event, and handles no more until it
   * resumes.
   */
  pause(): void {
    if (!this.alive || this.#paused) return
    this.#paused = true
    this.sim.note(this.label, 'paused')
  }

  /**
   * Simulates SIGCONT. The events that arrived during the pause are handled now. Whether expired
   * timers run before the other events is chosen at random.
   */
  resume(): void {
    if (!this.alive || !this.#paused) return
    this.#paused = false
    this.resumedAtMs = this.sim.now
    this.sim.note(this.label, 'resumed', this.#inbox.length)
    const first = this.sim.random.fork(`resume/${this.label}/${this.sim.now}`).int(3)
    if (first > 0) {
      const isFirst = (item: Waiting): boolean => (item.kind === 'timer') === (first === 1)
      this.#inbox.sort((a, b) => Number(isFirst(b)) - Number(isFirst(a)))
    }
    this.#wake()
  }

  /**
   * Simulates a SIGSTOP that comes from a simulated program, such as a fencing command. The process
   * stays stopped until `thaw` is called. This state is separate from a pause that the test injects
   * with `pause`, so that the test's `resume` call cannot undo the fencing.
   */
  freeze(): void {
    if (!this.alive || this.#frozen) return
    this.#frozen = true
    this.sim.note(this.label, 'frozen')
  }

  thaw(): void {
    if (!this.alive || !this.#frozen) return
    this.#frozen = false
    this.sim.note(this.label, 'thawed', this.#inbox.length)
    this.#wake()
  }

  /** Pauses the process and resumes it after `durationMs`, like a blocked event loop. */
  stall(durationMs: number): void {
    if (this.#paused) return
    this.pause()
    this.sim.event(durationMs, () => this.resume())
  }

  /**
   * Calls `run` as one pass of the process's event loop, which the simulation calls a turn. If the
   * process is paused, or if earlier events are still waiting, `run` is queued and called later.
   */
  turn(kind: TurnKind, run: () => void, cancelled = NEVER_CANCELLED): void {
    if (!this.alive) return
    if (!this.paused && this.#inbox.length === 0) {
      const lagMs = this.host.sampleLagMs()
      if (lagMs > 0) this.stall(lagMs)
    }
    if (this.paused || this.#inbox.length > 0) this.#hold({ kind, run, cancelled })
    else this.#take({ kind, run, cancelled })
  }

  #hold(item: Waiting): void {
    this.#inbox.push(item)
    if (this.#inbox.length > INBOX_MAX) {
      throw this.sim.failure(`${this.label}: more than ${INBOX_MAX} turns are queued`)
    }
  }

  #wake(): void {
    if (this.#waking || this.#inbox.length === 0) return
    this.#waking = true
    this.sim.event(0, () => {
      this.#waking = false
      if (!this.alive || this.paused) return
      const item = this.#inbox.shift()
      if (item !== undefined) this.#take(item)
      this.#wake()
    })
  }

  #take(item: Waiting): void {
    if (item.cancelled()) return
    const { beforeTurn } = this.sim
    if (beforeTurn !== undefined) {
      beforeTurn(this, item.kind, this.turnCount)
      if (!this.alive) return
      if (this.paused) {
        this.#inbox.unshift(item)
        return
      }
    }
    this.turnCount++
    this.sim.note(this.label, item.kind)
    this.sim.noteCodeRan()
    try {
      item.run()
    } catch (error) {
      this.crash(error)
    }
  }
}

function makeClock(owner: SimProcess): Clock {
  const { sim, host } = owner
  const after = (delayMs: number, run: () => void): Cancel => {
    if (!owner.alive) return () => {}
    let cancelled = false
    const isCancelled = (): boolean => cancelled
    const due = (): void => owner.turn('timer', run, isCancelled)
    const event = sim.event(Math.max(0, delayMs), due)
    return () => {
      cancelled = true
      sim.cancel(event)
    }
  }
  const every = (intervalMs: number, run: () => void): Cancel => {
    let cancel: Cancel = () => {}
    const tick = (): void => {
      cancel = after(Math.max(1, intervalMs), tick)
      run()
    }
    cancel = after(Math.max(1, intervalMs), tick)
    return () => cancel()
  }
  const bootMs = host.monotonicOffsetMs
  return {
    now: () => sim.now + bootMs,
    wallTime: () => Math.floor(sim.wallTimeAtStartMs + sim.now + host.wallOffsetMs),
    after,
    every,
    afterTurn: run => void after(0, run),
  }
}

function makeLogger(owner: SimProcess, bound: object): Logger {
  const { sim } = owner
  const log = (level: LogLine['level']) => (fields: object, marked: string) => {
    if (!owner.alive) return
    const message = unmarked(marked)
    const all = { ...bound, ...fields }
    sim.note(owner.label, `log ${level} ${message}`, all)
    sim.onLog?.({ atMs: sim.now, process: owner, level, fields: all, message })
  }
  return {
    debug: log('debug'),
    info: log('info'),
    warn: log('warn'),
    error: log('error'),
    child: fields => makeLogger(owner, { ...bound, ...fields }),
  }
}
