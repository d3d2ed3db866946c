import type { Teardown } from '../../support/child.ts'
import type { Side } from '../side.ts'

/** What a run can measure, with the words and the unit for the table. Less is always better. */
export const MEASURES = {
  tookMs: ['time', 'ms'],
  waitMs: ["another client's longest wait", 'ms'],
  busyMs: ['time for 10,000 reads of the busy clients', 'ms'],
  cpuMs: ['processor time', 'ms'],
  memoryMB: ['memory', 'MB'],
  expiredCount: ['expired sessions', ''],
} as const

export type Sample = Partial<Record<keyof typeof MEASURES, number>>

/** The daemons of one side. Consecutive loads with the same stage share them. */
export interface Stage<Rig> {
  /** Starts the daemons and warms them up. */
  start(side: Side, teardown: Teardown): Promise<Rig>
  /** Returns the processor time that the daemons have used so far. */
  cpuMs(rig: Rig): number
}

export interface MixedLoad<Rig> {
  /** The name for `--only`. */
  readonly name: string
  /** Describes the load. `N` stands for its size. */
  readonly title: string
  readonly usualSize: number
  readonly stage: Stage<Rig>
  /** Measures once. `teardown` runs afterwards, and must leave the daemons fit for the next run. */
  run(rig: Rig, size: number, teardown: Teardown): Promise<Sample>
}
