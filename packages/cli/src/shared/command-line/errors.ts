/** The errors that a command throws to end with a message for the user, without a stack trace. */
import { CommandFailure } from '@baton/runtime/command-errors'

export { CommandFailure, InputError, UnusableArgument } from '@baton/runtime/command-errors'

/** The command line is wrong. The message is followed by a pointer to `--help`. */
export class UsageError extends CommandFailure {
  override readonly code = 'usage'
}
