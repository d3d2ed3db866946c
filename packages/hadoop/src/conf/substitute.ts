/**
 * Substitutes `${name}` in a value like Hadoop's `Configuration.substituteVars` (checked against
 * 3.4.3):
 *
 * - The leftmost innermost `${name}` is replaced first, and then the result is scanned again.
 * - A name cannot contain a space, `$` or `}`.
 * - `${env.X}` reads the environment. `${env.X-d}` yields `d` if X is unset, and `${env.X:-d}` if X
 *   is unset or empty. Other names are looked up in the system properties, then in the
 *   configuration.
 * - Substitution stops at the first undefined name. The rest of the value stays unchanged.
 * - If a variable's value contains that same variable, the original text is returned.
 * - At most 19 replacements succeed. Java scans 20 times, and the last scan must find no variable.
 */
export const SUBSTITUTION_ROUNDS_MAX = 20
/**
 * The maximum length of a value after its variables are substituted. Without a limit, nested values
 * such as `${a}${a}` could double the length at each level.
 */
export const SUBSTITUTED_LENGTH_MAX = 1_048_576

export interface SubstitutionSource {
  environment(name: string): string | undefined
  systemProperty(name: string): string | undefined
  raw(key: string): string | undefined
}

const VARIABLE = /\$\{([^} $]+)\}/

/**
 * Substitutes all `${...}` variables in `expression`. Throws `RangeError` if this takes too many
 * replacements or the result is too long.
 */
export function substitute(expression: string, source: SubstitutionSource): string {
  let text = expression
  for (let round = 0; round < SUBSTITUTION_ROUNDS_MAX; round += 1) {
    const found = VARIABLE.exec(text)
    const name = found?.[1]
    if (found === null || name === undefined) return text
    const value = lookUpVariable(name, source)
    if (value === undefined) return text
    if (value.includes(found[0])) return expression
    text = text.slice(0, found.index) + value + text.slice(found.index + found[0].length)
    if (text.length > SUBSTITUTED_LENGTH_MAX) {
      throw new RangeError(
        `substitution makes the value longer than ${SUBSTITUTED_LENGTH_MAX} characters`,
      )
    }
  }
  throw new RangeError(
    `substitution is too deep: ${SUBSTITUTION_ROUNDS_MAX} rounds were not enough` +
      ' (a loop of variables, or 20 or more variables in one value)',
  )
}

function lookUpVariable(name: string, source: SubstitutionSource): string | undefined {
  const special = name.startsWith('env.') && name.length > 4
  const value = special ? fromEnvironment(name.slice(4), source) : source.systemProperty(name)
  return value ?? source.raw(name)
}

/**
 * Looks up the environment variable in `${env.TEXT}`, where `text` is `X`, `X-default` or
 * `X:-default`. The leftmost `:-` or `-` separates the variable's name from its default.
 */
function fromEnvironment(text: string, source: SubstitutionSource): string | undefined {
  const mark = /:-|-/.exec(text)
  if (mark === null) return source.environment(text)
  const value = source.environment(text.slice(0, mark.index))
  const otherwise = text.slice(mark.index + mark[0].length)
  const missing = mark[0] === ':-' ? value === undefined || value === '' : value === undefined
  return missing ? otherwise : value
}
