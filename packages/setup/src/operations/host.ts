/** Everything that the operations in this folder need from a host. `node/node-host.ts` is the real one. */
import type { Account, HostReader } from '@baton/host/access/host-reader'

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

export interface Host extends HostReader {
  /**
   * Replaces a file atomically and durably, and creates its directory. Throws `CommandFailure` if there
   * is a `writeProblem`.
   */
  write(file: WrittenFile): Promise<void>
  /** Removes a file or an empty directory, if it exists. */
  remove(path: string): Promise<void>
  /** Runs a command if this program is killed before it has called the returned function. */
  ifKilled(command: readonly string[]): () => void
}
