/** The errors with which any package can end a command with a message, without a stack trace. */

/** The command line is well formed, but names something unusable. The exit code is that for usage. */
export class InputError extends Error {
  override readonly name = 'InputError'
}

/** The command could not do its work. The exit code is 1. */
export class CommandFailure extends Error {
  override readonly name = 'CommandFailure'
}
