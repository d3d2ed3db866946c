/**
 * Maps a Kerberos principal to a short name (Java `KerberosName`, which Hadoop and ZooKeeper both
 * use). The rules are tried in order. A rule is either DEFAULT, which matches the principals of the
 * default realm, or has this form:
 *
 *     RULE:[components:format](whole match)s/from/to/g/L
 *
 * Everything after the square brackets is optional. In the format, `$0` is the realm and `$1` is
 * the first component of the principal.
 */
import { JavaPattern } from './java-pattern.ts'

const RULE =
  /\s*(?:(?<isDefault>DEFAULT)|RULE:\[(?<count>\d*):(?<format>[^\]]*)\](?:\((?<match>[^)]*)\))?(?:s\/(?<from>[^/]*)\/(?<to>[^/]*)\/(?<all>g)?)?)\/?(?<lower>L)?/y
const PRINCIPAL = /^([^/@]+)(?:\/([^/@]+))?@([^/@]+)$/

interface Rule {
  /** The rule as written in the configuration. */
  readonly text: string
  /**
   * Returns the short name, or undefined if the rule does not match. `parts` has the realm,
   * followed by the components of the principal.
   */
  apply(parts: readonly string[]): string | undefined
}

export interface AuthToLocalOptions {
  readonly rules: string
  readonly defaultRealm: string
  /**
   * If false, a short name may contain `/` and `@`, and a principal that matches no rule is
   * returned unchanged. If true, both cases are errors.
   */
  readonly isStrict: boolean
}

export class AuthToLocal {
  readonly #rules: readonly Rule[]
  readonly #isStrict: boolean

  /**
   * Parses the `auth_to_local` rules. Throws a `RangeError` or a `SyntaxError` if one is invalid.
   */
  constructor({ rules, defaultRealm, isStrict }: AuthToLocalOptions) {
    this.#rules = parseRules(rules, defaultRealm)
    this.#isStrict = isStrict
  }

  /**
   * Returns the short user name for a Kerberos principal. If no rule yields a name, throws a
   * `RangeError` with the same text as Java's error.
   */
  shortName(principal: string): string {
    const [, first, host, realm] = PRINCIPAL.exec(principal) ?? []
    if (first === undefined || realm === undefined) {
      throw new RangeError(`Malformed Kerberos name: ${principal}`)
    }
    const parts = host === undefined ? [realm, first] : [realm, first, host]
    for (const rule of this.#rules) {
      const found = rule.apply(parts)
      if (found === undefined) continue
      if (this.#isStrict && /[/@]/.test(found)) {
        throw new RangeError(`Non-simple name ${found} after auth_to_local rule ${rule.text}`)
      }
      return found
    }
    if (this.#isStrict) throw new RangeError(`No rules applied to ${principal}`)
    return principal
  }
}

function parseRules(text: string, defaultRealm: string): readonly Rule[] {
  const rules: Rule[] = []
  const parser = new RegExp(RULE)
  while (parser.lastIndex < text.length) {
    const rest = text.slice(parser.lastIndex)
    const found = parser.exec(text)
    if (found === null) throw new RangeError(`Invalid rule: ${rest}`)
    rules.push(compileRule(found[0].trim(), found.groups ?? {}, defaultRealm))
  }
  return rules
}

function compileRule(
  text: string,
  groups: Readonly<Record<string, string | undefined>>,
  defaultRealm: string,
): Rule {
  const { isDefault, count, format = '', match, from, to = '', all, lower } = groups
  if (isDefault !== undefined) {
    return { text, apply: ([realm, first]) => (realm === defaultRealm ? first : undefined) }
  }
  const whole = match === undefined ? undefined : new JavaPattern(match)
  const part = from === undefined ? undefined : new JavaPattern(from)
  const apply: Rule['apply'] = parts => {
    if (parts.length - 1 !== Number(count)) return undefined
    const base = format.replace(/\$(\d*)/g, (name, index: string) => {
      const value = parts[Number.parseInt(index)]
      if (value === undefined) throw new RangeError(`${name} names no component, in ${text}`)
      return value
    })
    if (whole !== undefined && !whole.matches(base)) return undefined
    const found = part?.replace(base, to, all === undefined ? 'first' : 'all') ?? base
    return lower === undefined ? found : found.toLowerCase()
  }
  return { text, apply }
}
