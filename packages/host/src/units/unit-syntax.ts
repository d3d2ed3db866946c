/** Parses the files of systemd's units, as systemd.syntax(7) and systemd.exec(5) describe them. */

export type Settings = ReadonlyMap<string, readonly string[]>

const ESCAPES: Readonly<Record<string, string>> = { n: '\n', r: '\r', t: '\t', s: ' ' }
const WORD = /(?:"(?:[^"\\]|\\.)*"|'(?:[^'\\]|\\.)*'|\\.|[^\s\\])+/g
const WORD_PART = /"((?:[^"\\]|\\.)*)"|'((?:[^'\\]|\\.)*)'|((?:\\.|[^\\])[^"'\\]*)/g
const VARIABLE = /\$\$|\$\{(\w+)\}/g
const QUOTED = String.raw`"(?:[^"\\]|\\[^])*"|'[^']*'`
const ASSIGNMENT = new RegExp(
  String.raw`^[ \t]*([A-Za-z_]\w*)[ \t]*=[ \t]*((?:${QUOTED})*)((?:\\[^]|[^\r\n\\])*)`,
  'gm',
)

/** Returns all values of each setting in a unit's file and its drop-ins. An empty value clears them. */
export function parseSettings(texts: readonly string[]): Settings {
  const settings = new Map<string, readonly string[]>()
  const text = texts
    .join('\n\n')
    .replaceAll('\r\n', '\n')
    .replaceAll(/^[ \t]*[#;].*\n?/gm, '')
    .replaceAll('\\\n', ' ')
  for (const [, key = '', given = ''] of text.matchAll(/^[ \t]*(\w+)[ \t]*=(.*)$/gm)) {
    const value = given.trim()
    const [family] = /^(?:Condition|Assert)/.exec(key) ?? []
    if (value === '' && family !== undefined) {
      for (const other of settings.keys()) if (other.startsWith(family)) settings.delete(other)
    }
    settings.set(key, value === '' ? [] : [...(settings.get(key) ?? []), value])
  }
  return settings
}

/** Splits a value into words, and removes their quotes. */
export function wordsOf(value: string): readonly string[] {
  const unescape = (text: string): string =>
    text.replaceAll(/\\(.)/g, (_, letter: string) => ESCAPES[letter] ?? letter)
  return (value.match(WORD) ?? []).map(word =>
    word.replaceAll(WORD_PART, (_, double, single, bare) => unescape(double ?? single ?? bare)),
  )
}

/** Replaces the variables in a word of a command. `$NAME` alone may become several words. */
export function expandVariables(
  word: string,
  env: Readonly<Record<string, string>>,
): readonly string[] {
  const [, alone] = /^\$(\w+)$/.exec(word) ?? []
  if (alone !== undefined) return wordsOf(env[alone] ?? '')
  return [word.replaceAll(VARIABLE, (_, name) => (name ? (env[name] ?? '') : '$'))]
}

/** True if a word of a command contains a `${NAME}` that `env` lacks. */
export function hasUnknownVariable(word: string, env: Readonly<Record<string, string>>): boolean {
  return [...word.matchAll(VARIABLE)].some(([, name]) => name !== undefined && !(name in env))
}

/** Parses a file that `EnvironmentFile=` names. */
export function parseEnvironmentFile(text: string): Record<string, string> {
  const unquote = (part: string): string =>
    part.startsWith("'")
      ? part.slice(1, -1)
      : part.slice(1, -1).replaceAll(/\\\n|\\(["\\$`])/g, '$1')
  const entries = [...text.matchAll(ASSIGNMENT)].map(([, name, quoted = '', bare = '']) => [
    name,
    quoted.replaceAll(new RegExp(QUOTED, 'g'), unquote) +
      bare.trimEnd().replaceAll(/\\\n|\\([^])/g, '$1'),
  ])
  return Object.fromEntries(entries)
}

/** Splits a word such as `NAME=value`. */
export function toVariable(word: string): readonly [string, string] {
  const [name = '', ...rest] = word.split('=')
  return [name, rest.join('=')]
}
