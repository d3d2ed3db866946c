import { remedyOfSettings } from '@baton/runtime/command-errors'

/** One error in a configuration file, with the key that it concerns, if there is a single one. */
export interface ConfigProblem {
  readonly text: string
  readonly key?: string | undefined
  readonly remedy?: string | undefined
}

/** An invalid configuration file. `details` lists all its errors, ordered by line. */
export class ConfigError extends Error {
  override readonly name = 'ConfigError'
  readonly file: string
  readonly details: readonly ConfigProblem[]
  readonly remedy: string | undefined
  constructor(file: string, problems: readonly (string | ConfigProblem)[]) {
    const details = problems.map(one => (typeof one === 'string' ? { text: one } : one))
    super(`${file} cannot be used:\n${details.map(({ text }) => `  ${text}`).join('\n')}`)
    this.file = file
    this.details = details
    this.remedy = remedyOfSettings(details.map(one => ({ ...one, file })))
  }

  get problems(): readonly string[] {
    return this.details.map(({ text }) => text)
  }
}
