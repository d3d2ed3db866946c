/** Thrown if a zkcli command line has invalid arguments or options. */
export class ArgumentError extends Error {
  override readonly name = 'ArgumentError'
}

/** Thrown when a zkcli command fails. The message is shown to the user. */
export class CommandError extends Error {
  override readonly name = 'CommandError'
}
