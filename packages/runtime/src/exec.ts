export interface Exec {
  /**
   * Runs `command` (a program and its arguments, without a shell) in its own process group. The
   * whole group is killed after `timeoutMs` or when `signal` aborts. Resolves when the program
   * exits, or two seconds after a kill that it survived. A missing program gives exit code 127.
   * Never rejects.
   */
  run(command: readonly string[], options: ExecOptions): Promise<ExecResult>
}

export interface ExecOptions {
  readonly timeoutMs: number
  /** The whole environment of the child; nothing is inherited. */
  readonly env: Readonly<Record<string, string>>
  /** Text for the child's standard input, which is then closed. The default is no input. */
  readonly stdin?: string
  readonly signal?: AbortSignal
  /** Called for each line of output as it arrives. */
  readonly onLine?: (line: string, stream: 'stdout' | 'stderr') => void
}

export interface ExecResult {
  /** If a signal killed the child, this is 128 plus the signal number. */
  readonly exitCode: number
  /** Each stream is truncated after 64 KiB, and a marker is appended if that happens. */
  readonly stdout: string
  readonly stderr: string
  readonly timedOut: boolean
}
