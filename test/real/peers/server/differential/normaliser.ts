import * as jute from '@baton/jute'
import { encode } from '@baton/jute'

const UNORDERED: ReadonlySet<string> = new Set(['children', 'ephemerals', 'clientInfo'])
const ZXID_FIELDS: ReadonlySet<string> = new Set(['czxid', 'mzxid', 'pzxid'])

/**
 * Rewrites the values that naturally differ between two servers, such as session ids, times and
 * zxids, so that the replies of both servers can be compared.
 */
export class Normaliser {
  readonly #owners = new Map<bigint, string>()
  readonly #times = new Map<number, number>()
  #base: number | undefined
  #isPastHidden = false

  /**
   * Sets the zxid at which the comparison starts. The transcript shows each later zxid as an offset
   * from this one.
   */
  startAt(zxid: number): void {
    this.#base = zxid
  }

  /**
   * From now on, the transcript shows every zxid up to the one given to `startAt` as the word
   * `earlier`. Use this if the two servers processed different writes before the comparison, so
   * that their old zxids differ.
   */
  hidePast(): void {
    this.#isPastHidden = true
  }

  zxid(zxid: number): string {
    const base = this.#base ?? 0
    if (zxid > 0 && zxid > base) return `+${zxid - base}`
    return this.#isPastHidden && zxid > 0 ? 'earlier' : `${zxid}`
  }

  /**
   * Replaces an ephemeral owner's session id with a name, numbered in the order of first
   * appearance. The special owner values of TTL znodes and containers stay unchanged.
   */
  owner(owner: bigint): string {
    if (owner <= 0n) return `${owner}`
    let name = this.#owners.get(owner)
    if (name === undefined) {
      // Keep the high byte of the session id in the name. It is the server's id, which must be the
      // same for Baton and Apache ZooKeeper.
      name = `session-${this.#owners.size + 1}-of-server-${owner >> 56n}`
      this.#owners.set(owner, name)
    }
    return name
  }

  request(value: unknown): string {
    return value === undefined ? '' : JSON.stringify(this.#walk(value, '', false))
  }

  /**
   * Decodes the body of a reply into text for the transcript. If the decoded value does not encode
   * back to the same bytes, the text includes the raw bytes too.
   */
  body(body: Buffer, type: jute.AnyType | undefined): string {
    if (type === undefined) return `bytes ${body.toString('hex')}`
    try {
      const value: unknown = jute.decode(type, body)
      const again = encode(type, value)
      const exact = again.equals(body) ? '' : ` but the bytes are ${body.toString('hex')}`
      return JSON.stringify(this.#walk(value, '', true)) + exact
    } catch (error) {
      return `not a ${type.name} (${(error as Error).message}): ${body.toString('hex')}`
    }
  }

  #walk(value: unknown, key: string, reply: boolean): unknown {
    if (typeof value === 'bigint') return this.owner(value)
    if (typeof value === 'number') {
      if (ZXID_FIELDS.has(key) || (key === 'relativeZxid' && !reply)) return this.zxid(value)
      return value
    }
    if (value instanceof Uint8Array) return show(Buffer.from(value))
    if (Array.isArray(value)) {
      const walked = value.map(each => this.#walk(each, '', reply))
      if (reply && key === 'acl') return sortExpanded(walked as jute.ACL[])
      return reply && UNORDERED.has(key) ? walked.map(each => JSON.stringify(each)).sort() : walked
    }
    if (typeof value !== 'object' || value === null) return value
    const entries = Object.entries(value).map(([name, each]) => [
      name,
      this.#walk(each, name, reply),
    ])
    const out = Object.fromEntries(entries) as Record<string, unknown>
    if ('ctime' in out) this.#statTimes(value as jute.Stat, out)
    return out
  }

  /**
   * Replaces the ctime and mtime of a stat with the result of a consistency check. The times
   * themselves cannot be compared, because they differ between the two servers. The check is that
   * the same zxid has the same time in every stat.
   */
  #statTimes(stat: jute.Stat, out: Record<string, unknown>): void {
    out['ctime'] = this.#time(stat.czxid, stat.ctime)
    out['mtime'] = this.#time(stat.mzxid, stat.mtime)
  }

  #time(zxid: number, time: number): string {
    if (time === 0) return '0'
    const first = this.#times.get(zxid)
    if (first === undefined) {
      this.#times.set(zxid, time)
      const age = Math.abs(Date.now() - time)
      return age < 600_000 ? 'time of its txn' : `${age} ms off the wall clock`
    }
    return first === time ? 'time of its txn' : `${time - first} ms off the time of its txn`
  }
}

function show(bytes: Buffer): string {
  if (bytes.length > 64) return `${bytes.length} bytes ${bytes.subarray(0, 16).toString('hex')}`
  return bytes.every(byte => byte >= 0x20 && byte < 0x7f)
    ? `"${bytes.toString()}"`
    : bytes.toString('hex')
}

/**
 * Sorts the ACL entries that the server created from one entry with the scheme `auth`. The server
 * creates one entry for each identity of the client, in an unspecified order.
 */
function sortExpanded(list: readonly jute.ACL[]): unknown[] {
  const out: string[] = []
  let begin = 0
  list.forEach((entry, at) => {
    const first = list[begin]
    if (first?.id.scheme !== entry.id.scheme || first.perms !== entry.perms) begin = at
    out.push(`${entry.perms} ${entry.id.scheme}:${entry.id.id}`)
    out.splice(begin, out.length, ...out.slice(begin).sort())
  })
  return out
}
