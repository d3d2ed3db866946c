/** The errors with which any package can end a command with a message, without a stack trace. */

/** The command could not do its work. `--json` prints `code` and `remedy`. */
export class CommandFailure extends Error {
  readonly code: 'usage' | 'input' | 'failed' = 'failed'
  readonly remedy: string | undefined
  /** The message has both texts, so `problem` ends with the punctuation between them. */
  constructor(problem: string, remedy?: string) {
    super(remedy === undefined ? problem : `${problem} ${remedy}`)
    this.remedy = remedy
  }
}

/** The command line is well formed, but names something unusable. The exit code is that for usage. */
export class InputError extends CommandFailure {
  override readonly code = 'input'
}

/** An `InputError` for which the command exits with 1. */
export class UnusableArgument extends InputError {}

/** The command line is wrong. The message is followed by a pointer to `--help`. */
export class UsageError extends CommandFailure {
  override readonly code = 'usage'
}
