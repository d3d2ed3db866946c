/** The errors that a command throws to end with a message for the user, without a stack trace. */

/** The command line is wrong. The message is followed by a pointer to `--help`. */
export class UsageError extends Error {
  override readonly name = 'UsageError'
}

/** The command line is well formed, but names something unusable. The exit code is that for usage. */
export class InputError extends Error {
  override readonly name = 'InputError'
}

/** The command could not do its work. The exit code is 1. */
export class CommandFailure extends Error {
  override readonly name = 'CommandFailure'
}
