/** Reads the characters and character classes of a Java regular expression, for `JavaPattern`. */

/** The first and the last code point of each range, in ascending order. */
type Ranges = readonly (readonly [number, number])[]

const CODE_POINT_MAX = 0x10_ffff
const CONTROLS: Readonly<Record<string, number>> = { t: 9, n: 10, f: 12, r: 13, a: 7, e: 27 }
/** Java's named classes contain only ASCII. Each pair of characters is one range. */
const CLASSES: ReadonlyMap<string, string> = new Map([
  ['d', '09'],
  ['s', '\t\r  '],
  ['w', '09AZ__az'],
  ['{Lower}', 'az'],
  ['{Upper}', 'AZ'],
  ['{Alpha}', 'AZaz'],
  ['{Digit}', '09'],
  ['{Alnum}', '09AZaz'],
  ['{XDigit}', '09AFaf'],
  ['{Punct}', '!/:@[`{~'],
  ['{Graph}', '!~'],
  ['{Print}', ' ~'],
  ['{Blank}', '\t\t  '],
  ['{Space}', '\t\r  '],
  ['{ASCII}', '\0\x7f'],
])

export class Reader {
  readonly #pattern: string
  readonly #text: string
  #at = 0

  /** Like Java, it first replaces each `\Q…\E` by the escaped characters. */
  constructor(pattern: string) {
    this.#pattern = pattern
    this.#text = pattern.replace(/\\Q(.*?)(?:\\E|$)|\\./gs, (escape, quoted?: string) =>
      quoted === undefined ? escape : quoted.replace(/./gsu, one => `\\x{${hex(codeOf(one))}}`),
    )
  }

  get isAtEnd(): boolean {
    return this.#at >= this.#text.length
  }

  /** `expected` must have the flag `y`, here and in `take`. */
  sees(expected: RegExp): boolean {
    expected.lastIndex = this.#at
    return expected.test(this.#text)
  }

  take(expected: RegExp): readonly (string | undefined)[] | undefined {
    expected.lastIndex = this.#at
    const found = expected.exec(this.#text) ?? undefined
    this.#at += found?.[0].length ?? 0
    return found
  }

  refuse(what: string): SyntaxError {
    return new SyntaxError(
      `the regular expression "${this.#pattern}" has ${what}, which is invalid or not supported. Write it in a simpler way`,
    )
  }
}

/** Reads one character, or a named class such as `\d`. */
export function readEscape(reader: Reader, ignoresCase: boolean): Ranges {
  const [escape = '', short, long = ''] = reader.take(/\\(?:([dswDSW])|[pP](\{\w*\}))/y) ?? []
  if (escape === '') {
    const code = readCharacter(reader)
    return [[code, code]]
  }
  const pairs = CLASSES.get(short?.toLowerCase() ?? long)
  if (pairs === undefined) throw reader.refuse(`"${escape}"`)
  // Java 8 and Java 9 disagree about these two.
  if (ignoresCase && /Lower|Upper/.test(long)) throw reader.refuse(`"${escape}" after "(?i)"`)
  const ranges = (pairs.match(/../gs) ?? []).map(pair => [codeOf(pair), codeOf(pair, 1)] as const)
  return /^\\[A-Z]/.test(escape) ? complement(ranges) : ranges
}

function readCharacter(reader: Reader): number {
  const [, ...digits] =
    reader.take(
      /\\(?:x\{([\da-fA-F]{1,5})\}|x([\da-fA-F]{2})|u(?![dD][89a-fA-F])([\da-fA-F]{4}))/y,
    ) ?? []
  if (digits.length > 0) return Number.parseInt(digits.join(''), 16)
  const [, control] = reader.take(/\\([tnfrae])/y) ?? []
  if (control !== undefined) return CONTROLS[control] ?? 0
  const [, plain, escaped] = reader.take(/([^\\])|\\([^a-zA-Z\d])/uy) ?? []
  const character = plain ?? escaped
  if (character === undefined) throw reader.refuse(`"${reader.take(/.{0,2}/sy)?.[0]}"`)
  return codeOf(character)
}

/** Reads a character class after its `[`, and returns it in JavaScript's syntax. */
export function readClass(reader: Reader, ignoresCase: boolean): string {
  const isNegated = reader.take(/\^/y) !== undefined
  let ranges: Ranges = []
  // A `]` at the beginning is an ordinary character.
  while (ranges.length === 0 || !reader.take(/\]/y)) {
    if (reader.isAtEnd) throw reader.refuse('"[" without "]"')
    if (reader.sees(/\[|&&/y)) throw reader.refuse('a union or intersection of classes')
    ranges = [...ranges, ...readRange(reader, ignoresCase)]
  }
  return characterSet(ranges, { ignoresCase, isNegated })
}

function readRange(reader: Reader, ignoresCase: boolean): Ranges {
  if (reader.sees(/\\[dswpDSWP]/y)) return readEscape(reader, ignoresCase)
  const first = readCharacter(reader)
  const last = reader.take(/-(?![[\]])/y) ? readCharacter(reader) : first
  if (last < first) throw reader.refuse('a range that ends before it begins')
  return [[first, last]]
}

/** Writes a character class in JavaScript's syntax. */
export function characterSet(
  ranges: Ranges,
  {
    ignoresCase,
    isNegated = false,
  }: { readonly ignoresCase: boolean; readonly isNegated?: boolean },
): string {
  const all = ignoresCase
    ? [...ranges, ...otherCase(ranges, 'a'), ...otherCase(ranges, 'A')]
    : ranges
  const parts = all.map(([first, last]) => `\\u{${hex(first)}}-\\u{${hex(last)}}`)
  return `[${isNegated ? '^' : ''}${parts.join('')}]`
}

/** Returns the letters in `ranges` of the alphabet that begins with `letter`, in the other case. */
function otherCase(ranges: Ranges, letter: 'a' | 'A'): Ranges {
  const a = codeOf(letter)
  return ranges
    .map(([first, last]) => [Math.max(first, a), Math.min(last, a + 25)] as const)
    .filter(([first, last]) => first <= last)
    .map(([first, last]) => [first ^ 0x20, last ^ 0x20])
}

function complement(ranges: Ranges): Ranges {
  const firsts = [0, ...ranges.map(([, last]) => last + 1)]
  return firsts
    .map((first, at) => [first, (ranges[at]?.[0] ?? CODE_POINT_MAX + 1) - 1] as const)
    .filter(([first, last]) => first <= last)
}

function codeOf(text: string, at = 0): number {
  return text.codePointAt(at) ?? 0
}

function hex(code: number): string {
  return code.toString(16)
}
