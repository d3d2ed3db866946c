import { commaList, messageOf, parseAddress } from '@baton/runtime'
import type { Address } from '@baton/runtime'
import { describeValue } from './core/options.ts'
import { describeRepeatedChroot, pathProblem } from './core/paths.ts'

/** The port that is used if a connect string gives none. */
export const DEFAULT_PORT = 2181

export interface ConnectString {
  readonly servers: readonly Address[]
  /** The chroot path without a trailing slash, or '' if there is none. */
  readonly chroot: string
}

/**
 * Parses `h1:p1,h2:p2[/chroot]`, with IPv6 addresses in brackets (ZooKeeper `ConnectStringParser`).
 * Throws a `RangeError` that names the invalid part.
 */
export function parseConnectString(text: string): ConnectString {
  if (typeof text !== 'string') {
    const expected = "expected a text such as 'zk1:2181,zk2:2181'"
    throw new RangeError(`the connect string is ${describeValue(text)}; ${expected}`)
  }
  const slash = text.indexOf('/')
  const hosts = slash < 0 ? text : text.slice(0, slash)
  const path = slash < 0 ? '' : text.slice(slash).trim()
  const chroot = path === '/' ? '' : path
  const problem = chroot === '' ? undefined : pathProblem(chroot)
  if (problem !== undefined) {
    const mistake = describeRepeatedChroot(chroot) ?? `chroot "${chroot}" ${problem}`
    throw new RangeError(`connect string "${text}": ${mistake}`)
  }
  const parts = commaList(hosts)
  if (parts.length === 0) throw new RangeError(`connect string "${text}" names no server`)
  return { servers: parts.map(part => parseServer(part, text)), chroot }
}

function parseServer(part: string, text: string): Address {
  try {
    return parseAddress(part, DEFAULT_PORT)
  } catch (cause) {
    const detail = messageOf(cause)
    throw new RangeError(`connect string "${text}": ${detail}`, { cause })
  }
}
