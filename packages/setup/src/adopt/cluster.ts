/** What an adoption needs to know about the rest of the cluster. The command line implements it. */
import type { CoordinationServerFacts, Observation } from '@baton/diagnosis/spare'
import type { Account, Variables } from '@baton/host/access/host-reader'
import type { Host } from '../operations/host.ts'
import type { Part } from './parts.ts'

/** How to run `baton` with the account, files and settings of a daemon. */
export interface Identity {
  readonly part: Part
  readonly user: string
  readonly account: Account
  /** The directory of the site files, or the path of zoo.cfg. */
  readonly conf: string
  readonly env: Variables
  readonly cwd: string
  /** Options of `baton`, such as `-D key=value`. */
  readonly options: readonly string[]
}

/** What Baton's daemon would do with the files and settings of the Java daemon. */
export interface Trial {
  /** Why Baton's daemon would not start, or would lack a protection. */
  readonly problems: readonly string[]
  /** The real paths of the directories for its data. */
  readonly directories: readonly string[]
  /** The ports that a server would open on only some interfaces, and the keys for their addresses. */
  readonly narrowPorts: readonly { readonly key: string; readonly port: number }[]
  /** The options with which Baton's daemon does what Java's does with these files. */
  readonly options?: readonly string[]
  /** What Hadoop's controller could not do with the fencing methods. */
  readonly hadoopFencing: readonly {
    readonly text: string
    readonly remedy: string
    readonly isFatal: boolean
  }[]
}

export interface Failed {
  readonly failure: string
}

export interface Lock {
  /** The host that is adopting, if that is another one. */
  readonly holder?: string
  /** The znodes at the root of the ensemble. */
  readonly znodes: readonly string[]
}

export interface Cluster {
  /**
   * The name of a nameservice is empty if the site files have only one, because commands then need
   * none. A coordination server sees one nameservice without NameNodes.
   */
  view(identity: Identity): Promise<Observation | Failed>
  /** Tries the start of Baton's daemon, without opening a port or changing a file. */
  trial(identity: Identity): Promise<Trial | Failed>
  /** Asks the active NameNodes to begin a new segment of the edit log. They may refuse. */
  rollEdits(identity: Identity): Promise<unknown>
  /** Reads the lock that lets one host adopt at a time. `take` also takes it, until the command ends. */
  lock(servers: readonly string[], how: 'read' | 'take'): Promise<Lock | Failed>
}

export interface Surroundings {
  readonly host: Host
  readonly cluster: Cluster
  /** The text of deploy/shellprofile.d/baton-units.sh. */
  readonly profile: string
}

/** Returns the coordination servers that the daemon's files name. */
export function listServers(
  view: Observation | Failed | undefined,
): readonly CoordinationServerFacts[] {
  if (view === undefined || 'failure' in view) return []
  return view.nameservices[0]?.coordinationServers ?? []
}
