/** The errors with which any package can end a command with a message, without a stack trace. */

/** The command could not do its work. `--json` prints `code` and `remedy`. */
export class CommandFailure extends Error {
  readonly code: 'usage' | 'input' | 'failed' = 'failed'
  readonly problem: string
  remedy: string | undefined
  /** The message has both texts, so `problem` ends with the punctuation between them. */
  constructor(problem: string, remedy?: string) {
    super(remedy === undefined ? problem : `${problem} ${remedy}`)
    this.problem = problem
    this.remedy = remedy
  }

  /** Sets a remedy that the message has already, or does not need. */
  advising(remedy: string | undefined): this {
    this.remedy = remedy
    return this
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

type WrongSetting = Partial<Record<'key' | 'file' | 'remedy', string | undefined>>

/** Returns one line of advice for each mistake: its own remedy, or else the place to correct. */
export function remedyOfSettings(mistakes: readonly WrongSetting[]): string | undefined {
  const lines = mistakes.flatMap(({ key, file, remedy }) => {
    const place = [key, file].filter(Boolean).join(' in ')
    return remedy ?? (place === '' ? [] : `Correct ${place}, as the message says.`)
  })
  return [...new Set(lines)].join('\n') || undefined
}
