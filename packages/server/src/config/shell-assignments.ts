/** Evaluates the plain variable assignments in a shell script, without running a shell. */

export type Variables = Readonly<Record<string, string | undefined>>

/** A piece of a shell word: text in double quotes, in single quotes, or without quotes. */
const PIECE = /"((?:\\[^]|[^"\\])*)"|'([^']*)'|((?:\\[^]|[^ \t\n"'\\;&|<>()])+)/g
const WORD = `(?:${PIECE.source.replace(/\((?![?)])/g, '(?:')})*`
const ASSIGNMENT = new RegExp(`[ \\t]*(?:export[ \\t]+)?([A-Za-z_]\\w*)(\\+?)=(${WORD})`, 'y')
/** The end of a line, with an optional comment. */
const LINE_END = /(?:[ \t]+#[^\n]*|[ \t]*)(?:\n|$)/y
/** A line without effect on any value: an empty line, a comment, or `export NAME`. */
const IDLE_LINE = /[ \t]*(?:#[^\n]*|export[ \t]+(\w+)[ \t]*)?(?:\n|$)/y
const ANY_LINE = /[^\n]*\n?/y
/** An escaped character, `$NAME`, `${NAME}`, `${NAME:-text}`, or any other special character. */
const EXPANSION = /\\([^])|\$([A-Za-z_]\w*)|\$\{([A-Za-z_]\w*)(?::-([^}$`'"\\~]*))?\}|[$`~]/g
/** Bash sets these variables itself. */
const SET_BY_BASH = /^(BASH\w*|HOSTNAME|HOSTTYPE|OSTYPE|MACHTYPE|E?UID|PPID|PWD|RANDOM|PATH)$/

/**
 * Applies each assignment that starts a line to `variables`. Returns undefined if a shell would get
 * the same values. Otherwise returns the number of the first line that needs a shell, and the
 * values are only a guess. A line that assigns or exports a `special` variable needs a shell too.
 */
export function applyAssignments(
  script: string,
  variables: Record<string, string | undefined>,
  special: readonly string[],
): number | undefined {
  let offset = 0
  const take = (pattern: RegExp): RegExpExecArray | null => {
    pattern.lastIndex = offset
    const found = pattern.exec(script)
    if (found !== null) offset = pattern.lastIndex
    return found
  }
  /** Consumes one line, and returns whether it was understood completely. */
  const applyLine = (): boolean => {
    const idle = take(IDLE_LINE)
    if (idle !== null) return !special.includes(idle[1] ?? '')
    const [, name, plus, word = ''] = take(ASSIGNMENT) ?? []
    const { value, isExact } = evaluateWord(word, variables)
    if (name !== undefined) {
      variables[name] = plus === '+' ? (variables[name] ?? '') + value : value
      if (take(LINE_END) !== null) return isExact && !special.includes(name)
    }
    take(ANY_LINE)
    return false
  }
  let firstInexact: number | undefined
  while (offset < script.length) {
    const start = offset
    if (!applyLine()) firstInexact ??= script.slice(0, start).split('\n').length
  }
  return firstInexact
}

function evaluateWord(
  word: string,
  variables: Variables,
): { readonly value: string; readonly isExact: boolean } {
  let isExact = true
  const expand = (text: string, isQuoted: boolean): string =>
    text.replace(EXPANSION, (all, escaped?: string, plain?: string, braced?: string, or = '') => {
      if (escaped === '\n') return ''
      if (escaped !== undefined) return isQuoted && !'$`"\\'.includes(escaped) ? all : escaped
      const name = plain ?? braced
      if (name === undefined || SET_BY_BASH.test(name)) isExact = false
      return name === undefined ? all : variables[name] || (or as string)
    })
  const value = word.replace(
    PIECE,
    (_, double?: string, single?: string, bare = '') =>
      single ?? expand(double ?? (bare as string), double !== undefined),
  )
  return { value, isExact }
}
