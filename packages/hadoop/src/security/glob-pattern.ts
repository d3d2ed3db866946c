import { JavaPattern } from '@baton/security'

const ALWAYS: Readonly<Record<string, string>> = { '*': '.*', '?': '.', '[!': '[^', '{': '(?:' }

/**
 * Compiles a pattern with `*`, `?`, `[a-z]`, `[!a]` and `{nn,jn}`. Like Hadoop's `GlobPattern`, it
 * builds a regular expression, in which an escape such as `\d` keeps its meaning. Throws a
 * `SyntaxError` if the pattern is invalid.
 */
export function globPattern(glob: string): JavaPattern {
  let braceDepth = 0
  let isInClass = false
  const source = glob.replace(/\\.|\[!|./gs, part => {
    if (part.startsWith('[') && isInClass) throw new SyntaxError('the pattern has "[" inside "["')
    if (part.startsWith('[') || part === ']') isInClass = part !== ']'
    if (part === '{') braceDepth++
    if (part === ',' && braceDepth > 0) return '|'
    if (part === '}' && braceDepth > 0) {
      braceDepth--
      return ')'
    }
    const isEscaped = /^[.$()|+]$/.test(part) || (part === '^' && !isInClass)
    return isEscaped ? `\\${part}` : (ALWAYS[part] ?? part)
  })
  if (braceDepth > 0) throw new SyntaxError('the pattern has "{" without "}"')
  return new JavaPattern(`(?s)${source}`)
}
