/** Reads the files under /proc. Each call rejects if the file cannot be read. */
export interface ProcReader {
  read(path: string): Promise<string>
  list(path: string): Promise<readonly string[]>
  link(path: string): Promise<string>
  isSocket(path: string): Promise<boolean>
  /**
   * Synchronous versions of `read` and `list`. The asynchronous ones need Node's thread
   * pool, which a dead disk may block completely.
   */
  readNow(path: string): string
  listNow(path: string): readonly string[]
  /**
   * Read a long file in pieces of whole lines, and the links in a folder of file descriptors. A
   * NameNode can have 50,000 connections, so both read only as far as the caller iterates, and let
   * timers run between two pieces. They do not need the thread pool.
   */
  pieces(path: string): AsyncIterable<string>
  descriptors(folder: string): AsyncIterable<readonly Descriptor[]>
  /** Lets timers run in the middle of many synchronous reads. */
  nextTurn(): Promise<void>
  /** Sends a signal. Throws if this user has no permission. */
  signal(pid: number, signal: ProcessSignal): void
}

/** An open file of a process. `target` is a path, or a name such as `socket:[4711]`. */
export interface Descriptor {
  readonly name: string
  readonly target: string
}

export type ProcessSignal = 'probe' | 'stop' | 'continue' | 'kill'

/** Runs a read from /proc. Resolves to undefined if the read fails with any system error. */
export async function ifReadable<T>(read: () => Promise<T>): Promise<T | undefined> {
  try {
    return await read()
  } catch (error) {
    if (codeOf(error) !== undefined) return undefined
    throw error
  }
}

/** Like `ifReadable`, for a synchronous read. */
export function ifReadableNow<T>(read: () => T): T | undefined {
  try {
    return read()
  } catch (error) {
    if (codeOf(error) !== undefined) return undefined
    throw error
  }
}

/** Runs a read from /proc. Returns undefined if the thread or file no longer exists. */
export function ifThere<T>(read: () => T): T | undefined {
  try {
    return read()
  } catch (error) {
    if (isMissing(error)) return undefined
    throw error
  }
}

/** True if the error means that the process, thread or file does not exist. */
export function isMissing(error: unknown): boolean {
  const code = codeOf(error)
  return code === 'ENOENT' || code === 'ESRCH'
}

/** Returns the code of a system error, or undefined for any other error. */
export function codeOf(error: unknown): string | undefined {
  const { code } = error as { code?: unknown }
  return typeof code === 'string' ? code : undefined
}
