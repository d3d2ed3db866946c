/** The interface between a running server, standalone or in an ensemble, and its program. */
import type { Address, Runtime } from '@baton/runtime'
import type { ServerConfig } from './config/config.ts'
import type { ServerProcess } from './storage/directory-lock.ts'
import type { SaslAcceptor } from './clients/sasl-acceptor.ts'
import type { ServerNetworks } from './networks.ts'
import type { ProcessFacts } from './clients/process-facts.ts'
import type { Auditor } from './core/requests/audit.ts'
import type { ServerView } from './admin/admin-commands.ts'
import type { SnapshotInfo } from './storage/file-snap.ts'
import type { ServerStatus } from './clients/server-status.ts'

export type ServerRuntime = Pick<Runtime, 'clock' | 'random' | 'network' | 'disk' | 'logger'>

export interface ServerOptions {
  readonly runtime: ServerRuntime
  readonly config: ServerConfig
  /**
   * The pid and host name to write into the directory's lock file. A second server that finds the
   * directory locked shows them in its error message.
   */
  readonly owner?: ServerProcess
}

/** The options plus the resources that `startServer` has opened. */
export interface OpenedOptions extends ServerOptions {
  readonly facts: ProcessFacts
  /** The audit log, or undefined if auditing is off. */
  readonly audit: Auditor | undefined
  readonly saslAcceptor: SaslAcceptor | undefined
  readonly networks: ServerNetworks
}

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
