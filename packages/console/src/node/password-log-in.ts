/** HTTP Basic authentication (RFC 7617) against a file of user names and passwords. */
import { createHash, timingSafeEqual } from 'node:crypto'
import { textAnswer } from '@baton/runtime'
import type { HttpRequest } from '@baton/runtime'
import type { Admission } from './console-server.ts'

const BASIC = /^Basic +([A-Za-z0-9+/=]+)$/i
/** Matches the hashes that htpasswd writes: apr1, bcrypt, SHA and crypt. */
const HASHED = /^(\$(apr1|2[aby]|[156])\$|\{SHA\})/

export class PasswordLogIn {
  readonly #known: ReadonlySet<string>

  private constructor(known: ReadonlySet<string>) {
    this.#known = known
  }

  /**
   * Parses `name:password` lines. For an invalid file it throws `RangeError`, whose message never
   * quotes the file because that could reveal a password.
   */
  static read(text: string): PasswordLogIn {
    const known = new Set<string>()
    for (const [at, spaced] of text.split(/\r?\n/).entries()) {
      // `trim` also removes a byte order mark.
      const line = spaced.trim()
      if (line === '' || line.startsWith('#')) continue
      const [, name = '', password = ''] = /^([^:]*):(.*)$/.exec(line) ?? []
      if (name.trim() === '' || password === '') {
        throw new RangeError(`line ${at + 1} is not name:password`)
      }
      if (HASHED.test(password)) {
        throw new RangeError(
          `line ${at + 1} has an htpasswd hash, which is not supported: write the password as plain text`,
        )
      }
      known.add(`${name.trim()}:${password}`)
    }
    if (known.size === 0) throw new RangeError('it has no line name:password')
    return new PasswordLogIn(known)
  }

  async identify(_target: string, request: Pick<HttpRequest, 'header'>): Promise<Admission> {
    const [, token = ''] = BASIC.exec(request.header('authorization') ?? '') ?? []
    const said = digest(Buffer.from(token, 'base64').toString('utf8'))
    // Compare with every entry, even after a match, so that the response time does not reveal which
    // entry matched.
    const hits = [...this.#known].filter(one => timingSafeEqual(digest(one), said))
    if (hits.length > 0) return { headers: {} }
    const answer = textAnswer(401, 'A user name and a password are required\n')
    const asked = { 'WWW-Authenticate': 'Basic realm="Baton", charset="UTF-8"' }
    return { ...answer, headers: { ...answer.headers, ...asked } }
  }
}

function digest(text: string): Buffer {
  return createHash('sha256').update(text).digest()
}
