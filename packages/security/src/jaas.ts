/**
 * Parses Java's login configuration files (JAAS), which ZooKeeper servers and clients use. A file
 * consists of sections, and each section lists login modules with their options:
 *
 *     Server {
 *       com.sun.security.auth.module.Krb5LoginModule required
 *       useKeyTab=true keyTab="/etc/zookeeper.keytab" principal="zookeeper/host1@EXAMPLE.ORG";
 *     };
 *
 * `${name}` in the value of an option stands for a system property, as in the JDK's `ConfigFile`.
 * Java expands the whole file. Baton expands only the sections that it uses, because another
 * program's section may name a property that only a JVM has.
 */
import type { DigestIdentity } from './digest-md5.ts'
import type { InitiatorCredential } from './gssapi.ts'
import { jvmProperty } from './node/jvm-properties.ts'
import { plainText } from './text-file.ts'

/** An error in a JAAS file. The message names the file, and the section or line. */
export class JaasError extends Error {
  override readonly name = 'JaasError'
}

/** A client's credentials: Kerberos, or a user name and password. */
export type ClientIdentity =
  | { readonly kind: 'kerberos'; readonly credential: InitiatorCredential }
  | { readonly kind: 'digest'; readonly identity: DigestIdentity }

/** The credentials with which a server authenticates its clients. */
export type ServerIdentity =
  /**
   * The server uses Kerberos. If `keytab` is undefined, it uses the system keytab. If `principal`
   * is undefined, it accepts tickets for any principal in the keytab.
   */
  | {
      readonly kind: 'kerberos'
      readonly keytab: string | undefined
      readonly principal: string | undefined
    }
  | { readonly kind: 'digest'; readonly passwords: ReadonlyMap<string, string> }

interface Module {
  readonly className: string
  readonly options: ReadonlyMap<string, string>
}

/** Returns the value of a `-D` flag of the JVM that Baton replaces. */
export type SystemProperties = (name: string) => string | undefined

const USER_PREFIX = 'user_'

/** Matches `${name}`, or `${{…}}`, which is no placeholder (the JDK's `PropertyExpander`). */
const PLACEHOLDER = /\$\{\{[^]*?(?:\}\}|$)|\$\{([^}]*)\}/g

/**
 * Matches the next token of a JAAS file. The alternatives are, in order: white space, a comment, a
 * quoted string, punctuation, a word, and a quote that is never closed.
 */
const TOKEN =
  /\s+|\/\/.*|\/\*[^]*?\*\/|#.*|"((?:[^"\\\n]|\\[^])*)"|'((?:[^'\\\n]|\\[^])*)'|([{}=;])|((?:(?!\/\/|\/\*)[^\s{}=;"'])+)|([^])/gy

interface Token {
  readonly kind: 'sign' | 'word'
  readonly text: string
  readonly line: number
}

function readable(text: string, name: string): string {
  try {
    return plainText(text)
  } catch (error) {
    if (error instanceof RangeError) throw new JaasError(`${name}: ${error.message}`)
    throw error
  }
}

export class JaasFile {
  readonly #name: string
  readonly #properties: SystemProperties
  /**
   * The login modules of each section. The field is private so that logging this object cannot
   * reveal the passwords in the modules' options.
   */
  readonly #sections = new Map<string, readonly Module[]>()

  /** Parses `text`, using `name` in error messages. Throws `JaasError` on a syntax error. */
  constructor(text: string, name: string, properties: SystemProperties = () => undefined) {
    this.#name = name
    this.#properties = properties
    const tokens = tokenize(readable(text, name), name)
    const next = (what: string, sign?: string): string => {
      const token = tokens.shift()
      const isRight =
        sign === undefined ? token?.kind === 'word' : token?.kind === 'sign' && token.text === sign
      if (token !== undefined && isRight) return token.text
      const found =
        token === undefined ? 'the file ends' : `line ${token.line} has ${describeToken(token)}`
      throw new JaasError(`${name}: ${found} where ${what} is expected`)
    }
    const isNext = (sign: string): boolean => {
      const [token] = tokens
      return token?.kind === 'sign' && token.text === sign
    }
    while (tokens.length > 0) {
      const section = next('the name of a section')
      next('{', '{')
      const modules: Module[] = []
      while (!isNext('}')) {
        const className = next('the class of a login module')
        next('required, requisite, sufficient or optional')
        const options = new Map<string, string>()
        while (!isNext(';')) {
          const option = next('an option, or the ; after the last option,')
          next('=', '=')
          options.set(option, next(`the value of ${option}`))
        }
        next(';', ';')
        modules.push({ className, options })
      }
      next('}', '}')
      next('the ; after a section', ';')
      if (this.#sections.has(section))
        throw new JaasError(`${name}: duplicate section "${section}"`)
      this.#sections.set(section, modules)
    }
  }

  has(section: string): boolean {
    return this.#sections.has(section)
  }

  /** Reads a client's credentials. Throws `JaasError` if the section is missing or invalid. */
  client(section: string): ClientIdentity {
    const { className, options, isKerberos } = this.#module(section)
    if (isKerberos) {
      const principal = options.get('principal')
      const keytab = options.get('keyTab')?.replace(/^FILE:/, '')
      if (!isOn(options, 'useKeyTab')) {
        if (!options.has('ticketCache')) return { kind: 'kerberos', credential: 'ticketCache' }
        const remedy = 'remove the option, and set the environment variable KRB5CCNAME to the file'
        throw new JaasError(`${this.#name}: "${section}": ticketCache is not supported: ${remedy}`)
      }
      if (keytab !== undefined && principal !== undefined) {
        return { kind: 'kerberos', credential: { keytab, principal } }
      }
      throw this.#lacks(section, className, keytab === undefined ? 'keyTab' : 'principal')
    }
    const username = options.get('username')
    const password = options.get('password')
    if (username !== undefined && password !== undefined) {
      return { kind: 'digest', identity: { username, password } }
    }
    throw this.#lacks(section, className, username === undefined ? 'username' : 'password')
  }

  /** Reads a server's credentials. Throws `JaasError` if the section is missing or invalid. */
  server(section: string): ServerIdentity {
    const { className, options, isKerberos } = this.#module(section)
    if (isKerberos) {
      const principal = options.get('principal')
      if (principal === undefined) throw this.#lacks(section, className, 'principal')
      const keytab = options.get('keyTab')?.replace(/^FILE:/, '')
      return { kind: 'kerberos', keytab, principal: principal === '*' ? undefined : principal }
    }
    const users = [...options].filter(([name]) => name.startsWith(USER_PREFIX))
    const passwords = users.map(([name, value]) => [name.slice(USER_PREFIX.length), value] as const)
    return { kind: 'digest', passwords: new Map(passwords) }
  }

  /**
   * Returns the login module to use from a section of the JAAS file. If the section has both a
   * Kerberos module and a DIGEST-MD5 module, the Kerberos module is used, as in ZooKeeper.
   */
  #module(section: string): Module & { readonly isKerberos: boolean } {
    const modules = this.#sections.get(section)?.map(({ className, options }) => ({
      className,
      options: new Map([...options].map(([key, text]) => [key, this.#expand(section, key, text)])),
    }))
    if (modules === undefined) throw new JaasError(`${this.#name} has no section "${section}"`)
    const kerberos = modules.find(({ className }) => className.endsWith('Krb5LoginModule'))
    if (kerberos !== undefined) return { ...kerberos, isKerberos: true }
    const [first] = modules
    if (first === undefined) throw new JaasError(`${this.#name}: "${section}" has no login module`)
    const digest = modules.filter(({ className }) => className.endsWith('DigestLoginModule'))
    if (digest.length === 0) {
      const remedy = 'use Krb5LoginModule or DigestLoginModule'
      const what = `login module ${first.className} is not supported; ${remedy}`
      throw new JaasError(`${this.#name}: "${section}": ${what}`)
    }
    const options = new Map(digest.flatMap(each => [...each.options]))
    return { className: first.className, options, isKerberos: false }
  }

  #expand(section: string, option: string, text: string): string {
    const where = `${this.#name}: "${section}": the value of ${option}`
    const value = text.replace(PLACEHOLDER, (all, name?: string) => {
      if (name === undefined) return all
      const found = name === '/' ? '/' : (this.#properties(name) ?? jvmProperty(name))
      if (found !== undefined) return found
      // A password may contain `${…}` by chance, so the message must not quote it.
      const shown = option === 'password' || option.startsWith(USER_PREFIX) ? 'NAME' : name
      throw new JaasError(
        `${where} contains \${${shown}}, but that property is not set: add -D${shown}=VALUE to the JVM flags`,
      )
    })
    if (value === '' && text !== '') throw new JaasError(`${where} is empty after its expansion`)
    return value
  }

  #lacks(section: string, className: string, option: string): JaasError {
    const module = className.split('.').at(-1)
    return new JaasError(`${this.#name}: "${section}": ${module} needs the option ${option}`)
  }
}

/**
 * Describes an unexpected token for an error message. Only punctuation is shown, because any other
 * token might be a password.
 */
function describeToken({ kind, text }: Token): string {
  return kind === 'sign' ? `"${text}"` : 'a word'
}

function isOn(options: Module['options'], name: string): boolean {
  return options.get(name)?.toLowerCase() === 'true'
}

function tokenize(text: string, name: string): Token[] {
  const found: Token[] = []
  let line = 1
  for (const [all, double, single, sign, word, wrong] of text.matchAll(TOKEN)) {
    if (wrong !== undefined) {
      throw new JaasError(`${name}: line ${line}: a quoted string is not closed on the same line`)
    }
    const inQuotes = double ?? single
    if (inQuotes !== undefined) found.push({ kind: 'word', text: unescape(inQuotes), line })
    else if (sign !== undefined) found.push({ kind: 'sign', text: sign, line })
    else if (word !== undefined) found.push({ kind: 'word', text: word, line })
    line += all.split('\n').length - 1
  }
  return found
}

const ESCAPED: Readonly<Record<string, string>> = {
  a: '\u0007',
  b: '\b',
  f: '\f',
  n: '\n',
  r: '\r',
  t: '\t',
  v: '\v',
}

function unescape(text: string): string {
  return text.replace(/\\(?:([0-3]?[0-7]{1,2})|([^]))/g, (_, octal?: string, letter = '') =>
    octal === undefined
      ? (ESCAPED[letter as string] ?? (letter as string))
      : String.fromCharCode(Number.parseInt(octal, 8)),
  )
}
