/**
 * The interface through which Baton reads a host. `node/node-host-reader.ts` is the real one.
 * In all texts, a byte that is not part of UTF-8 is a lone surrogate, from U+DC80 to U+DCFF.
 */
import type { Limit } from '@baton/runtime/proc/process-files'

export type Variables = Readonly<Record<string, string | undefined>>

export interface Account {
  readonly uid: number
  readonly gid: number
}

export interface HostProcess extends Account {
  readonly pid: number
  readonly parentPid: number
  readonly args: readonly string[]
  /** The environment and the working directory are empty if this user may not read them. */
  readonly env: Variables
  readonly cwd: string
  /** The control group that systemd has given to the process, such as `/system.slice/ssh.service`. */
  readonly cgroup: string
  readonly startedAtMs: number
  /** True if it is seen to be in another network namespace, which other users cannot see. */
  readonly isInOtherNetwork?: boolean
}

export type { Limit }

/**
 * What a process inherits from whatever starts it. An absent field is unknown. This is stored as
 * JSON, and later releases must read it.
 */
export interface Attributes {
  /** All groups, with the primary one, in ascending order. */
  readonly groups?: readonly number[]
  /** The numbers of the groups that a login would not get. A unit cannot hold every name. */
  readonly extraGroups?: readonly string[]
  /** By the names of `prlimit` and limits.conf, such as `memlock`. */
  readonly limits?: Readonly<Record<string, Limit>>
  readonly umask?: string
  readonly nice?: number
  /** `other`, `batch` or `idle`, or `fifo` or `rr` with a priority, as in `rr:10`. */
  readonly scheduler?: string
  /** `none` or `idle`, or `best-effort` or `realtime` with a priority, as in `best-effort:7`. */
  readonly ioPriority?: string
  readonly oomScoreAdjust?: number
  /** A list such as `0-3,8`, or `all`, which also covers processors that are added later. */
  readonly processors?: string
  /** As in /proc/PID/numa_maps: `default`, or a policy with its nodes, as in `interleave:0-1`. */
  readonly numaPolicy?: string
}

export interface FileFacts extends Account {
  readonly type: 'file' | 'directory' | 'other'
  readonly mode: number
  readonly sizeBytes: number
  readonly modifiedAtMs: number
}

export interface RunOptions {
  /** The default is the account of this program. */
  readonly as?: Account
  /** The whole environment. It may be secret, and it reaches no process of another account. */
  readonly env?: Variables
  readonly cwd?: string
  /** The command gets as many of these as the host allows, and otherwise those of this program. */
  readonly attributes?: Attributes
  /** The default is five minutes, and 0 means no limit. */
  readonly timeoutMs?: number
}

export interface Ran {
  readonly code: number
  readonly stdout: string
  readonly stderr: string
}

export interface HostReader {
  readonly name: string
  /**
   * Lists the processes of this host, without those of its containers. It may leave out those whose
   * command line is not wanted, which saves time.
   */
  processes(isWanted?: (args: readonly string[]) => boolean): Promise<readonly HostProcess[]>
  /** Returns those attributes of a process that this user may read. */
  attributes(pid: number): Promise<Attributes>
  /** Starts a harmless process with these attributes, and returns those that it has got. */
  tryAttributes(account: Account, attributes: Attributes): Promise<Attributes>
  /**
   * Returns undefined for a file that is missing, not regular, or unreadable. If an account's process
   * or files name the path, `as` must be that account, here and in the other functions.
   */
  read(path: string, as?: Account): Promise<string | undefined>
  readBytes(path: string, as?: Account): Promise<Uint8Array | undefined>
  /** Returns the names in a directory, or none if it is missing. */
  list(directory: string, as?: Account): Promise<readonly string[]>
  /** Returns the target of a symbolic link. */
  readLink(path: string): Promise<string | undefined>
  /** Returns the uid of a symbolic link itself. */
  linkOwner(path: string): Promise<number | undefined>
  /** Follows symbolic links. */
  stat(path: string, as?: Account): Promise<FileFacts | undefined>
  /** Runs a command in a session of its own, so that Ctrl-C does not reach it. */
  run(command: readonly string[], options?: RunOptions): Promise<Ran>
  now(): number
  sleep(ms: number): Promise<void>
}
