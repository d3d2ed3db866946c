/** Everything that the operations in this folder need from a host. `node/node-host.ts` is the real one. */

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

export interface FileFacts extends Account {
  readonly mode: number
  readonly modifiedAtMs: number
}

export interface HostFile {
  readonly path: string
  readonly text: string
  readonly mode: number
  /** The default is root. */
  readonly owner?: Account
  /** True if the file's directory must be no symbolic link, because another account could replace it. */
  readonly refusesLink?: boolean
}

export type WrittenFile = Omit<HostFile, 'text'> & { readonly text: string | Uint8Array }

export interface FileContent {
  readonly bytes: Uint8Array
  readonly mode: number
}

/** Files by their relative paths. */
export type Files = ReadonlyMap<string, FileContent>

export interface RunOptions {
  /** The default is the account of this program. */
  readonly as?: Account
  /** The whole environment. It may be secret, and it reaches no process of another account. */
  readonly env?: Variables
  readonly cwd?: string
  /** The limit of open files for a command that runs `as` another account. */
  readonly openFilesMax?: number
  /** The default is five minutes, and 0 means no limit. */
  readonly timeoutMs?: number
}

export interface Ran {
  readonly code: number
  readonly stdout: string
  readonly stderr: string
}

export interface Host {
  readonly name: string
  /**
   * Lists the processes of this host, without those of its containers. It may leave out those whose
   * command line is not wanted, which saves time.
   */
  processes(isWanted?: (args: readonly string[]) => boolean): Promise<readonly HostProcess[]>
  /** Returns undefined for a file that is missing, or that this user may not read. */
  read(path: string): Promise<string | undefined>
  /** Returns the names in a directory, or none if it is missing. */
  list(directory: string): Promise<readonly string[]>
  /** Returns the target of a symbolic link. */
  readLink(path: string): Promise<string | undefined>
  /** Follows symbolic links. */
  stat(path: string): Promise<FileFacts | undefined>
  /** Replaces a file atomically and durably, and creates its directory. */
  write(file: WrittenFile): Promise<void>
  /** Removes a file or an empty directory, if it exists. */
  remove(path: string): Promise<void>
  /** Runs a command in a session of its own, so that Ctrl-C does not reach it. */
  run(command: readonly string[], options?: RunOptions): Promise<Ran>
  /** Runs a command if this program is killed before it has called the returned function. */
  ifKilled(command: readonly string[]): () => void
  now(): number
  sleep(ms: number): Promise<void>
}
