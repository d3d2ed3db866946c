import { remedyOfSettings } from '@baton/runtime/command-errors'

/** One mistake in the configuration. The fields beside `text` are present if they are known. */
export interface ConfigurationProblem {
  /** The whole message. */
  readonly text: string
  readonly key?: string
  readonly file?: string
  /** The message without the key and the file. */
  readonly why?: string
  readonly remedy?: string
  /** The error code of a file that could not be read, such as `EACCES`. */
  readonly code?: string
}

/** Describes a mistake in the file `file` that concerns no single key. */
export function problemOfFile(file: string, why: string, separator = ':'): ConfigurationProblem {
  return { text: `${file}${separator} ${why}`, file, why }
}

const toProblem = (given: ConfigurationProblem | string): ConfigurationProblem =>
  typeof given === 'string' ? { text: given } : given

/**
 * Reports all mistakes in the configuration at once. Each entry in `problems` describes one mistake
 * and names the key, its value and the file that set it.
 */
export class ConfigurationError extends Error {
  override readonly name = 'ConfigurationError'
  readonly problems: readonly string[]
  /** The same problems as typed values. */
  readonly details: readonly ConfigurationProblem[]
  readonly remedy: string | undefined
  constructor(problems: readonly (ConfigurationProblem | string)[]) {
    const details = problems.map(toProblem)
    const texts = details.map(({ text }) => text)
    super(texts.join('\n'))
    this.problems = texts
    this.details = details
    this.remedy = remedyOfSettings(details)
  }
}

/**
 * Collects the errors that occur while several settings are read, so that an operator sees every
 * mistake in one run. The `read` method returns a setting's value, or `fallback` if the setting is
 * invalid. Call `throwIfAny` after the last setting.
 */
export class ProblemCollector {
  readonly #problems: ConfigurationProblem[] = []

  get problems(): readonly string[] {
    return this.#problems.map(({ text }) => text)
  }

  add(given: ConfigurationProblem | string): void {
    const problem = toProblem(given)
    if (!this.problems.includes(problem.text)) this.#problems.push(problem)
  }

  read<T>(run: () => T, fallback: T): T {
    try {
      return run()
    } catch (error) {
      this.take(error)
      return fallback
    }
  }

  async readLater<T>(run: () => Promise<T>, fallback: T): Promise<T> {
    try {
      return await run()
    } catch (error) {
      this.take(error)
      return fallback
    }
  }

  throwIfAny(): void {
    if (this.#problems.length > 0) throw new ConfigurationError(this.#problems)
  }

  /** Records the problems of a `ConfigurationError`, and rethrows any other error. */
  take(error: unknown): void {
    if (!(error instanceof ConfigurationError)) throw error
    for (const problem of error.details) this.add(problem)
  }
}
