import { ConfigurationError } from '@baton/hadoop'
import { CommandFailure, InputError } from '@baton/runtime/command-errors'

/** Collects the reasons to refuse, so that the operator gets them in one list. */
export class Problems {
  readonly #remedies = new Map<string, string | undefined>()

  add(problem: string | CommandFailure | ConfigurationError): void {
    if (typeof problem === 'string') this.#remedies.set(problem, undefined)
    else this.#remedies.set(problem.message, problem.remedy)
  }

  /** Returns the result of `work`, or undefined after adding the problem that it throws. */
  async attempt<T>(work: () => T | Promise<T>): Promise<T | undefined> {
    try {
      return await work()
    } catch (error) {
      if (!(error instanceof ConfigurationError || error instanceof CommandFailure)) throw error
      this.add(error)
      return undefined
    }
  }

  /** Runs `work`, and throws one error with all problems that it adds or throws. */
  static async collect<T extends object>(work: (problems: Problems) => Promise<T>): Promise<T> {
    const problems = new Problems()
    const result = await problems.attempt(() => work(problems))
    const texts = [...problems.#remedies.keys()]
    if (result !== undefined && texts.length === 0) return result
    const remedy = [...problems.#remedies.values()].filter(Boolean).join('\n')
    const head = texts.length > 1 ? [`correct these ${texts.length} problems first:`] : []
    throw new InputError([...head, ...texts].join('\n- ')).advising(remedy || undefined)
  }
}
