/**
 * Reports all mistakes in the configuration at once. Each entry in `problems` describes one mistake
 * and names the key, its value and the file that set it.
 */
export class ConfigurationError extends Error {
  override readonly name = 'ConfigurationError'
  readonly problems: readonly string[]
  constructor(problems: readonly string[]) {
    super(problems.join('\n'))
    this.problems = problems
  }
}

/**
 * Collects the errors that occur while several settings are read, so that an operator sees every
 * mistake in one run. The `read` method returns a setting's value, or `fallback` if the setting is
 * invalid. Call `throwIfAny` after the last setting.
 */
export class ProblemCollector {
  readonly #problems: string[] = []

  get problems(): readonly string[] {
    return this.#problems
  }

  add(problem: string): void {
    if (!this.#problems.includes(problem)) this.#problems.push(problem)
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
    for (const problem of error.problems) this.add(problem)
  }
}
