/**
 * Declares the interfaces through which the simulation's hosts, disks and network use each other.
 * Importing the classes directly would create circular imports.
 */
import type { Runtime } from '@baton/runtime'
import type { SimEvent } from './event-queue.ts'
import type { SimRandom } from './sim-random.ts'

/** The simulation's virtual time, random generator and event trace. */
export interface World {
  /** Virtual milliseconds since the start. */
  readonly now: number
  readonly random: SimRandom
  event(delayMs: number, run: () => void): SimEvent
  cancel(event: SimEvent): void
  /**
   * Records that code of a simulated process has run. That code might have queued promise
   * callbacks, so the simulation lets them run before it starts the next event.
   */
  noteCodeRan(): void
  note(who: string, what: string, detail?: unknown): void
  /** Creates an error that includes the seed, the virtual time and the most recent events. */
  failure(message: string, cause?: unknown): Error
  /**
   * Fails the simulation because of an error outside the simulated processes, for example in the
   * test code that checks invariants.
   */
  fail(what: string, error: unknown): void
}

/** The properties of a simulated host that the simulated disks and the simulated network need. */
export interface Machine {
  readonly name: string
  readonly ip: string
  readonly up: boolean
  /** How many times the host has been powered on, including the first time. */
  readonly bootCount: number
  /** The hosts to which this host cannot send packets. Change it only through `sim.network`. */
  readonly cutTo: Set<Machine>
  nextClientPort: number
}

export type TurnKind = 'main' | 'timer' | 'accept' | 'connect' | 'data' | 'disk' | 'exec' | 'close'

/** The process that a socket, an open file or a started program belongs to. */
export interface Owner {
  readonly sim: World
  readonly host: Machine
  readonly label: string
  readonly alive: boolean
  readonly runtime: Runtime
  /** Calls `run` as one pass of the process's event loop, or queues it if the process is paused. */
  turn(kind: TurnKind, run: () => void): void
}
