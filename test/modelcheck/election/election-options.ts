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
   * A Java leader named this server in a `reconfig`, so the others follow it without an election.
   */
  readonly heir?: number
}

/** A step that is enabled in a state. */
export interface Action {
  readonly words: () => string
  readonly run: (row: Row) => void
  /** True for a step that may never happen. A state with only such steps is at rest. */
  readonly isFault?: boolean
}
