/** The interface between a running server, standalone or in an ensemble, and its program. */
import type { Address } from '@baton/runtime'
import type { ServerView } from './admin/admin-commands.ts'
import type { SnapshotInfo } from './storage/snapshots/file-snap.ts'
import type { ServerStatus } from './metrics/server-status.ts'

/** How a server ended. `error` is the fatal error, or undefined after `stop`. */
export interface ServerEnd {
  readonly error: Error | undefined
}

export interface RunningServer {
  /** The address of the client port, with the port number that was actually bound. */
  readonly clientAddress: Address
  /** Resolves when the server has stopped. */
  readonly whenEnded: Promise<ServerEnd>
  /** Closes the ports and connections, and finishes pending disk writes. Sessions stay alive. */
  stop(): Promise<void>
  /** Returns the status that the four-letter words and the metrics report. */
  status(): ServerStatus
  /** Returns the state that the AdminServer reads. */
  view(): ServerView
  /** Writes a snapshot now, even if none is due. */
  takeSnapshot(): Promise<SnapshotInfo>
}
