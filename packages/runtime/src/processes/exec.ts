export interface Exec {
  /**
   * Runs `command`, which is a program and its arguments, without a shell and in its own process
   * group. The whole group is killed after `timeoutMs` or when `signal` aborts. The promise
   * resolves when the program exits. If the program does not exit after being killed, the promise
   * resolves two seconds later anyway. It never rejects: a missing program gives the exit code 127.
   *
   * As under a JVM, the program's standard streams are pipes, which it can open as `/dev/stderr`.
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
  /** How much of `stdout` is kept, for a caller that needs more than 64 KiB. */
  readonly stdoutBytesMax?: number
  /** Called for each line of output as it arrives. */
  readonly onLine?: (line: string, stream: 'stdout' | 'stderr') => void
}

export interface ExecResult {
  /**
   * The exit code of the child process. If a signal killed it, this is 128 plus the signal number.
   */
  readonly exitCode: number
  /**
   * The output of the child process. `stdout` and `stderr` are each cut off after 64 KiB, and then
   * end with a note that says so.
   */
  readonly stdout: string
  readonly stderr: string
  readonly timedOut: boolean
  /**
   * Says why the program could not be started, for example for lack of descriptors, processes or
   * memory. The exit code is then 126. A program that is only missing or forbidden has no such text.
   */
  readonly whyNotStarted?: string
}
