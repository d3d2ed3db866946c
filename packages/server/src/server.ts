/** What a started server is to its program, whether it stands alone or in an ensemble. */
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
  /** Told to a second server on the same directory; undefined: nobody is told. */
  readonly owner?: ServerProcess
}

/** With what `startServer` has opened. */
export interface OpenedOptions extends ServerOptions {
  readonly facts: ProcessFacts
  /** undefined: nobody keeps an audit log. */
  readonly audit: Auditor | undefined
  readonly saslAcceptor: SaslAcceptor | undefined
  readonly networks: ServerNetworks
}

/** How a server ended: by `stop`, or with the error that kept it from going on. */
export interface ServerEnd {
  readonly error: Error | undefined
}

export interface RunningServer {
  /** Where clients connect, with the port that was really bound. */
  readonly clientAddress: Address
  /** Resolves once the server serves no more. */
  readonly whenEnded: Promise<ServerEnd>
  /** Stops listening, lets what is being written end, closes every connection. Sessions live on. */
  stop(): Promise<void>
  /** What the four-letter words tell. */
  status(): ServerStatus
  /** What the AdminServer may look at. */
  view(): ServerView
  /** Writes a snapshot, whether one is due or not. */
  takeSnapshot(): Promise<SnapshotInfo>
}
