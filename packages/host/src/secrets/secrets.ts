/**
 * Removes secrets from a bug report in two ways. Patterns find a secret by its name or its place.
 * And each value that they find in the configuration is removed wherever else it appears.
 */
import { unescape } from 'node:querystring'
import { escapeXml, hadoopDefault, isSecretName, keysWithDefault, secretKeys } from '@baton/hadoop'
import { decodeText } from '@baton/security'
import { withoutLoggedOutput } from './logged-output.ts'
import { findArguments, findGroups, findOutput, findSecrets } from './secret-patterns.ts'
import type { Span } from './secret-patterns.ts'

export interface Setting {
  readonly name: string
  readonly value: string
  /** True if the value may be secret, whatever its name says. */
  readonly isPrivate?: boolean
}

const REMOVED = '[removed]'
const SENSITIVE_KEYS = 'hadoop.security.sensitive-config-keys'
const FENCING_KEY = /^dfs\.ha\.fencing\.methods/
/** These keys name the parts of the cluster. A report would be useless without their words. */
const NAMING_KEY = /^dfs\.(?:nameservices|ha\.namenodes\.|namenode\.[a-z]+-address)/
const SWITCH = /^\s*(?:true|false|)\s*$/i
const REFERENCE = /\$\{(?:env\.)?([\w.-]+)|\$(\w+)/g
/** Options, variables, paths, and short or usual words, which stand beside the secrets of a command. */
const ORDINARY =
  /^(?:.{0,3}|[a-z]{4,5}|[\d.]{4,5}|--[a-z-]+|\$\{?[a-zA-Z_.]+\}?|(?:\/[\w.-]+){2,}|digest|status|agent-status|active|standby|timeout|services|hadoop|zookeeper)$/
/** A shorter value is removed only where it is a whole word. */
const DISTINCT_LENGTH_MIN = 6
/** A longer value is searched for in pieces, to keep the regular expression within its limits. */
const PIECE = /.{3,1000}/g
const BEYOND_ASCII = /[^\0-\x7f]+/g
/**
 * Each run outside ASCII multiplies the ways in which a garbled piece can match. A rest that is too
 * short for a piece of its own joins the last piece.
 */
const FEW_RUNS = /(?:[\0-\x7f]*[^\0-\x7f]{1,16}){1,2}[\0-\x7f]*(?:.{1,2}$)?/g
const LINE_LENGTH_MAX = 100_000
const PRIVATE_KEY = /-----BEGIN [A-Z ]*PRIVATE KEY-----[^]*?(?:-----END [A-Z ]*-----|$)/g

export class Secrets {
  readonly #settings: readonly Setting[]
  readonly #isSecretKey: (key: string) => boolean
  readonly #clusterWords: ReadonlySet<string>
  /** The settings to which a secret refers, as in `${name}`. */
  readonly #referenced = new Set<string>()
  readonly #values = new Set<string>()
  readonly #recurrences: readonly RegExp[]

  constructor(settings: readonly Setting[]) {
    this.#settings = settings
    const added = settings.filter(({ name }) => name === SENSITIVE_KEYS).map(({ value }) => value)
    const patterns = [hadoopDefault(SENSITIVE_KEYS) ?? '', ...added].join(',')
    this.#isSecretKey = secretKeys({
      getRaw: key => (key === SENSITIVE_KEYS ? patterns : undefined),
    })
    const naming = settings.filter(({ name }) => NAMING_KEY.test(name))
    this.#clusterWords = new Set(naming.flatMap(({ value }) => value.split(/[\s,:]+/)))
    for (const setting of settings) this.#learnSetting(setting)
    const keyNames = [...keysWithDefault(), ...settings.map(({ name }) => name)].join()
    this.#recurrences = [...compile(this.#values, keyNames), ...compileGarbled(this.#values)]
  }

  /** Returns the value of a setting as the report may show it. */
  cleanValue(setting: Setting): string {
    const { name, value, isPrivate } = setting
    if (isPrivate || this.#isSecret(setting)) return REMOVED
    return this.#cleanText(value, FENCING_KEY.test(name) ? findStrayLines(value) : [])
  }

  /** Cleans a log or a command's output. JSON is decoded first, so that escapes hide nothing. */
  clean(text: string): string {
    const whole = this.#cleanJson(text, 2)
    if (whole !== undefined) return `${whole}\n`
    const lines = text.replace(PRIVATE_KEY, REMOVED).split('\n')
    return lines.map(line => this.#cleanLine(line)).join('\n')
  }

  #cleanLine(line: string): string {
    const start = line.indexOf('{"')
    const json = start < 0 ? undefined : this.#cleanJson(line.slice(start), 0)
    return json === undefined ? this.#cleanText(line) : this.#cleanText(line.slice(0, start)) + json
  }

  /** Returns undefined if the text is not JSON. */
  #cleanJson(text: string, indent: number): string | undefined {
    const cleanField = (name: string, value: unknown): unknown => {
      if (isSecretName(name) && typeof value !== 'boolean') return REMOVED
      if (isSecretProperty(value)) return { ...value, value: REMOVED }
      if (isLogRecord(value)) return withoutLoggedOutput(value)
      return typeof value === 'string' ? this.#cleanText(value) : value
    }
    try {
      // The second pass covers names of fields, and numbers.
      const json = JSON.stringify(JSON.parse(text), cleanField, indent)
      return remove(json, findGroups(json, this.#recurrences))
    } catch (error) {
      if (error instanceof SyntaxError || error instanceof RangeError) return undefined
      throw error
    }
  }

  #cleanText(text: string, more: readonly Span[] = []): string {
    if (text.length > LINE_LENGTH_MAX) return `[removed: ${text.length} characters]`
    const known = findGroups(text, this.#recurrences)
    const spans = [
      ...more,
      ...known,
      ...findSecrets(text),
      ...findArguments(text),
      ...findOutput(text),
    ]
    return remove(text, spans).replace(PRIVATE_KEY, REMOVED)
  }

  #isSecret({ name, value }: Setting): boolean {
    if (SWITCH.test(value) || name === SENSITIVE_KEYS) return false
    return isSecretName(name) || this.#isSecretKey(name) || this.#referenced.has(asVariable(name))
  }

  #learnSetting(setting: Setting): void {
    const { name, value, isPrivate } = setting
    const slice = ([start, end]: Span): string => value.slice(start, end)
    if (this.#isSecret(setting)) this.#learn(value)
    else if (isPrivate) this.#learnWords(value)
    for (const span of findSecrets(value)) this.#learn(slice(span))
    const stray = FENCING_KEY.test(name) ? findStrayLines(value) : []
    for (const span of [...findArguments(value), ...stray]) {
      this.#learnWords(slice(span))
      this.#followReferences(slice(span))
    }
  }

  #learn(secret: string): void {
    if (SWITCH.test(secret) || this.#clusterWords.has(secret)) return
    this.#values.add(secret.trim())
    this.#learnWords(secret)
    this.#followReferences(secret)
  }

  /** Learns each word that may be a secret, and its parts, such as the password in `user:password`. */
  #learnWords(text: string): void {
    const isTelling = (word: string): boolean =>
      !ORDINARY.test(word) && !this.#clusterWords.has(word)
    for (const [all, double, single] of text.matchAll(/"([^"]*)"|'([^']*)'|[^\s"'()]+/g)) {
      const word = double ?? single ?? all.replace(/^-\w|^[\w-]+=(?=[^=])/, '')
      if (!isTelling(word)) continue
      const parts = word.split(/[\s,;:=@?&]+/).filter(isTelling)
      const segments = parts.flatMap(part => part.split('/')).filter(isTelling)
      for (const part of [word, word.replaceAll('\\', ''), ...parts, ...segments])
        this.#values.add(part)
    }
  }

  #followReferences(text: string): void {
    for (const [, braced, bare] of text.matchAll(REFERENCE)) {
      const variable = asVariable(braced ?? bare ?? '')
      if (this.#referenced.has(variable)) continue
      this.#referenced.add(variable)
      for (const { name, value } of this.#settings) {
        if (asVariable(name) === variable) this.#learn(value)
      }
    }
  }
}

function isLogRecord(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === 'object' && value !== null && 'msg' in value
}

/** Recognizes a secret in the JSON form of Hadoop's configuration. */
function isSecretProperty(value: unknown): value is object {
  if (typeof value !== 'object' || value === null || !('value' in value)) return false
  const name = 'key' in value ? value.key : 'name' in value && value.name
  return typeof name === 'string' && isSecretName(name)
}

/** A fencing command gets the key `a.b` as the variable `a_b`. */
function asVariable(name: string): string {
  return name.replace(/\W/g, '_')
}

/** Finds the lines in a list of fencing methods that are none: comments, typos and wrapped commands. */
function findStrayLines(methods: string): readonly Span[] {
  const method = /^(?:sshfence(?:\([\w.:-]*\))?|shell\([^#]*\))$/
  return findGroups(methods, [/(\S.*)/dg]).filter(
    ([start, end]) => !method.test(methods.slice(start, end).trim()),
  )
}

/** Returns the ways in which programs write a value into their logs. */
function spellingsOf(value: string): readonly string[] {
  const bytes = Buffer.from(value)
  const utf16 = [Buffer.from(value, 'utf16le'), Buffer.from(value, 'utf16le').swap16()]
  return [
    value,
    JSON.stringify(value).slice(1, -1),
    unescape(value),
    encodeURIComponent(bytes.toString()),
    escapeXml(value),
    bytes.toString('base64').replace(/=+$/, ''),
    bytes.toString('latin1'),
    // A log that mixes encodings is read in one of them, and loses its zeros.
    ...[bytes, ...utf16]
      .flatMap(written => [written.toString(), readAsLatin1(written)])
      .map(text => text.replaceAll('\0', '')),
    // Java writes this if its locale lacks a character.
    value.replace(/[^\0-\x7f]/g, '?'),
  ]
}

/** The space keeps the first bytes from counting as a byte-order mark. */
function readAsLatin1(bytes: Buffer): string {
  return decodeText(Buffer.concat([Buffer.from(' '), bytes]), 'windows-1252').slice(1)
}

function compile(values: ReadonlySet<string>, keyNames: string): readonly RegExp[] {
  const pieces = new Set([...values].flatMap(spellingsOf).flatMap(text => text.match(PIECE) ?? []))
  const choices = [...pieces]
    .sort((a, b) => b.length - a.length)
    .map(piece => {
      const literal = escapePattern(piece)
      // `org.apache.[removed].hdfs` would give away the password `hadoop`.
      if (keyNames.includes(piece)) return `(?<![\\w./-])${literal}(?![./-]?\\w)`
      return piece.length < DISTINCT_LENGTH_MIN ? `(?<!\\w)${literal}(?!\\w)` : literal
    })
  return choices.length === 0 ? [] : [new RegExp(`(${choices.join('|')})`, 'dg')]
}

/**
 * Finds the values in a log whose encoding is unknown, such as GBK or KOI8-R. Such a log is read as
 * Latin-1, which garbles the characters outside ASCII, but keeps their bytes for anybody to decode.
 */
function compileGarbled(values: ReadonlySet<string>): readonly RegExp[] {
  const highBytes = readAsLatin1(Buffer.from(Array.from({ length: 0x80 }, (_, at) => 0x80 + at)))
  // A character has up to three such bytes, and ASCII may follow each. Java writes `?` if it has none.
  // No encoding has `?` inside a character, and two ways to match it would take exponential time.
  const garbled = (run: string): string =>
    `(?:[${highBytes}][0->@-~]?|\\?){${Array.from(run).length},${3 * run.length}}`
  return [...values]
    .flatMap(value => value.match(PIECE) ?? [])
    .flatMap(piece => piece.match(FEW_RUNS) ?? [])
    .filter(piece => piece.length >= 3)
    .map(piece => new RegExp(`(${escapePattern(piece).replace(BEYOND_ASCII, garbled)})`, 'dg'))
}

function escapePattern(text: string): string {
  return text.replace(/[\\^$.*+?()[\]{}|]/g, '\\$&')
}

/** Replaces the spans, which may overlap. */
function remove(text: string, spans: readonly Span[]): string {
  let result = ''
  let done = 0
  for (const [start, end] of spans.toSorted(([a], [b]) => a - b)) {
    if (start >= done) result += text.slice(done, start) + REMOVED
    done = Math.max(done, end)
  }
  return result + text.slice(done)
}
