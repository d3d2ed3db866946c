import type { FaultBounds, Row } from '../engine/model.ts'
import type { Disk } from './election-server.ts'

export interface ElectionOptions {
  readonly serverCount: number
  /**
   * The most faults of each kind in one run. `lost` limits the broken connections. `timeouts`
   * limits how often a server resends its vote or gives up its role after a timeout.
   */
  readonly bounds: FaultBounds
  readonly starts: readonly ElectionStart[]
}

export interface ElectionStart {
  readonly disks: readonly Disk[]
  /** The ids of the servers that are running in the initial state. */
  readonly up: readonly number[]
  /** The last acknowledged write, as epoch and zxid. */
  readonly committed: { readonly peerEpoch: number; readonly zxid: number }
  /**
   * If set, the id of the server that the previous leader, an Apache ZooKeeper server, named as its
   * successor in a `reconfig`. The other servers follow that successor without an election.
   */
  readonly heir?: number
}

/** A step that the model can take from a given state. */
export interface Action {
  readonly words: () => string
  readonly run: (row: Row) => void
  /**
   * True for a fault, which is a step that may never happen. A state in which only faults are
   * possible is called "at rest".
   */
  readonly isFault?: boolean
}
