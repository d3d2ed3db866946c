/**
 * Compiles a regular expression from Hadoop's or ZooKeeper's configuration (`java.util.regex`).
 * JavaScript reads many of Java's constructs differently without any error, such as `\Q`, `\A`,
 * `\p{Alpha}` and `$0`. So nothing is passed on as written: each construct is either translated, or
 * refused with a `SyntaxError`.
 */
import { characterSet, readClass, readEscape, Reader } from './java-characters.ts'

interface Flags {
  /** `(?i)`, which covers only ASCII letters. */
  ignoresCase: boolean
  /** `(?s)`. */
  dotAll: boolean
}

/** A translated part of the pattern. */
interface Part {
  readonly source: string
  readonly canBeEmpty: boolean
  /** True if the part has a capturing group inside it. */
  readonly hasGroups?: boolean
}

const LINE_END = String.raw`\n\r\u0085\u2028\u2029`
/** Java's `$` also matches before a final line break. */
const END = String.raw`(?=(?:\r\n|(?!(?<=\r)\n)[${LINE_END}])?$)`
/** Up to Java 18, `\b` knows the letters of all languages. */
const LETTER = String.raw`[\p{L}\p{Nd}]`
const WORD = String.raw`(?:_|${LETTER}|(?<=${LETTER}\p{Mn}*)\p{Mn})`
const BOUNDARY = `(?<=${WORD})(?!${WORD})|(?<!${WORD})(?=${WORD})`
const ANCHORS: Readonly<Record<string, string>> = {
  '^': '^',
  $: END,
  '\\A': '^',
  '\\Z': END,
  '\\z': '$',
  '\\b': `(?=${BOUNDARY})`,
  '\\B': `(?!${BOUNDARY})`,
}

export class JavaPattern {
  readonly #anywhere: RegExp
  readonly #whole: RegExp
  readonly #groups: readonly (string | undefined)[]

  /** Throws a `SyntaxError` that names the construct which is invalid or not supported. */
  constructor(pattern: string) {
    const translator = new Translator(pattern)
    const source = translator.translate()
    this.#anywhere = new RegExp(source, 'u')
    this.#whole = new RegExp(`^(?:${source})$`, 'u')
    this.#groups = translator.groups
  }

  /** True if the pattern matches the whole text. */
  matches(text: string): boolean {
    return this.#whole.test(text)
  }

  /** True if the pattern matches a part of the text. */
  find(text: string): boolean {
    return this.#anywhere.test(text)
  }

  /**
   * Java's `replaceFirst` or `replaceAll`. As there, an invalid replacement is noticed only if the
   * pattern matches. It throws a `RangeError`.
   */
  replace(text: string, replacement: string, which: 'first' | 'all'): string {
    const expression = which === 'all' ? new RegExp(this.#anywhere, 'gu') : this.#anywhere
    return text.replace(expression, (...found: (string | undefined)[]) =>
      this.#expand(replacement, found),
    )
  }

  #expand(replacement: string, found: readonly (string | undefined)[]): string {
    const parts = /\\(.)|\$\{(\w+)\}|\$(\d+)|[\\$]/gsu
    return replacement.replace(parts, (part, escaped?: string, name?: string, digits = '') => {
      if (escaped !== undefined) return escaped
      // Digits belong to the number as long as the pattern has such a group.
      let length = digits.length
      while (length > 1 && Number(digits.slice(0, length)) >= this.#groups.length) length--
      const group =
        name === undefined ? Number.parseInt(digits.slice(0, length)) : this.#groups.indexOf(name)
      if (group >= 0 && group < this.#groups.length) {
        return `${found[group] ?? ''}${digits.slice(length)}`
      }
      throw new RangeError(`"${part}" in the replacement "${replacement}" names no group`)
    })
  }
}

class Translator {
  /** The name of each capturing group, by its number. Group 0 is the whole match. */
  readonly groups: (string | undefined)[] = [undefined]
  readonly #reader: Reader
  #lookBehindDepth = 0

  constructor(pattern: string) {
    this.#reader = new Reader(pattern)
  }

  translate(): string {
    const { source } = this.#alternatives({ ignoresCase: false, dotAll: false })
    if (!this.#reader.isAtEnd) throw this.#reader.refuse('")" without "("')
    return source
  }

  /** Reads up to the end of the current group. `(?i)` changes `flags` for the rest of it. */
  #alternatives(flags: Flags): Part {
    const reader = this.#reader
    const branches: Part[][] = [[]]
    while (!reader.isAtEnd && !reader.sees(/\)/y)) {
      if (reader.take(/\|/y)) branches.push([])
      else branches.at(-1)?.push(this.#term(flags))
    }
    return {
      source: branches.map(parts => parts.map(({ source }) => source).join('')).join('|'),
      canBeEmpty: branches.some(parts => parts.every(({ canBeEmpty }) => canBeEmpty)),
    }
  }

  #term(flags: Flags): Part {
    const reader = this.#reader
    const [anchor] = reader.take(/[$^]|\\[AZzbB]/y) ?? []
    if (anchor !== undefined) return { source: ANCHORS[anchor] ?? '', canBeEmpty: true }
    const [, letters] = reader.take(/\(\?([is]*(?:-[is]*)?)\)/y) ?? []
    if (letters !== undefined) {
      Object.assign(flags, changedFlags(flags, letters))
      return { source: '', canBeEmpty: true }
    }
    const [look] = reader.take(/\(\?<?[=!]/y) ?? []
    return look === undefined ? this.#repeated(this.#atom(flags)) : this.#lookAround(look, flags)
  }

  #lookAround(opening: string, flags: Flags): Part {
    const depth = opening.includes('<') ? 1 : 0
    this.#lookBehindDepth += depth
    const { source, hasGroups } = this.#restOfGroup(opening, flags)
    this.#lookBehindDepth -= depth
    // Java keeps what such a group has captured, even if the match goes another way.
    if (hasGroups === true) throw this.#reader.refuse(`a capturing group inside "${opening}"`)
    return { source, canBeEmpty: true }
  }

  #atom(flags: Flags): Part {
    const reader = this.#reader
    const [, letters] = reader.take(/\(\?([is]*(?:-[is]*)?):/y) ?? []
    if (letters !== undefined) return this.#restOfGroup('(?:', changedFlags(flags, letters))
    const group = reader.take(/\((?:\?<([a-zA-Z][a-zA-Z\d]*)>|(?!\?))/y)
    if (group !== undefined) {
      const [, name] = group
      if (name !== undefined && this.groups.includes(name)) {
        throw reader.refuse(`a second group named ${name}`)
      }
      this.groups.push(name)
      return this.#restOfGroup('(', flags)
    }
    const [other] = reader.take(/\(\?.?|[*+?{]/y) ?? []
    if (other !== undefined) throw reader.refuse(`"${other}" at this place`)
    if (reader.take(/\./y)) {
      return { source: flags.dotAll ? '[^]' : `[^${LINE_END}]`, canBeEmpty: false }
    }
    const { ignoresCase } = flags
    const source = reader.take(/\[/y)
      ? readClass(reader, ignoresCase)
      : characterSet(readEscape(reader, ignoresCase), { ignoresCase })
    return { source, canBeEmpty: false }
  }

  #restOfGroup(opening: string, flags: Flags): Part {
    const groupCount = this.groups.length
    const { source, canBeEmpty } = this.#alternatives({ ...flags })
    if (!this.#reader.take(/\)/y)) throw this.#reader.refuse('"(" without ")"')
    return {
      source: `${opening}${source})`,
      canBeEmpty,
      hasGroups: this.groups.length > groupCount,
    }
  }

  #repeated(atom: Part): Part {
    const reader = this.#reader
    const [, count, lazy = ''] = reader.take(/([*+?]|\{\d{1,9}(?:,\d{0,9})?\})(\??)/y) ?? []
    if (count === undefined) return atom
    if (reader.sees(/\+/y)) throw reader.refuse(`the possessive quantifier "${count}+"`)
    if (count === '?') {
      // JavaScript's own `?` would not let the group match an empty text.
      const source = lazy === '' ? `(?:${atom.source}|)` : `(?:|${atom.source})`
      return { source, canBeEmpty: true }
    }
    // The two languages disagree on when such a repetition ends, and on what it has captured.
    if (atom.canBeEmpty) throw reader.refuse(`"${count}" after a group that can be empty`)
    if (atom.hasGroups === true) throw reader.refuse(`"${count}" after nested capturing groups`)
    if (this.#lookBehindDepth > 0) throw reader.refuse(`"${count}" inside a look-behind`)
    return { source: `${atom.source}${count}${lazy}`, canBeEmpty: /^(?:\*|\{0+\b)/.test(count) }
  }
}

/** Applies the letters of `(?i-s)`. */
function changedFlags(flags: Flags, letters: string): Flags {
  const [on = '', off = ''] = letters.split('-')
  const value = (letter: string, was: boolean): boolean =>
    !off.includes(letter) && (was || on.includes(letter))
  return { ignoresCase: value('i', flags.ignoresCase), dotAll: value('s', flags.dotAll) }
}
