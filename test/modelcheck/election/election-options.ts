import type { FaultBounds, Row } from '../engine/model.ts'
import type { Disk } from './election-server.ts'

export interface ElectionOptions {
  readonly serverCount: number
  /** `lost` counts broken connections. `timeouts` counts repeated votes and roles that time out. */
  readonly bounds: FaultBounds
  readonly starts: readonly ElectionStart[]
}

export interface ElectionStart {
  readonly disks: readonly Disk[]
  /** The servers that run at the start. */
  readonly up: readonly number[]
  /** The last acknowledged write, as epoch and zxid. */
  readonly committed: { readonly peerEpoch: number; readonly zxid: number }
  /**
   * The server that a Java leader named as its successor in a `reconfig`. The other servers follow
   * it without an election.
   */
  readonly heir?: number
}

/** A step that is enabled in a state. */
export interface Action {
  readonly words: () => string
  readonly run: (row: Row) => void
  /**
   * True for a fault, which is a step that may never happen. A state in which only faults are
   * possible is called "at rest".
   */
  readonly isFault?: boolean
}
