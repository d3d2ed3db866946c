import { ipv6Groups, type Network } from '@baton/runtime'
import { canonicalHostName, isIpLiteral } from '../conf/index.ts'
import { splitTrimmed } from '../conf/value-parsers.ts'

/**
 * A list of IP addresses, CIDR ranges and host names, or `*` (Java `MachineList`). Commas or line
 * breaks separate the entries.
 */
export class MachineList {
  readonly #isForAll: boolean
  readonly #ips: ReadonlySet<string>
  readonly #ranges: readonly (readonly [number, number])[]
  readonly #hostNames: ReadonlySet<string>

  /** Throws `RangeError` if the list contains an invalid CIDR range. */
  constructor(text: string) {
    const entries = splitTrimmed(text)
    this.#isForAll = entries.length > 0 && entries.every(entry => entry === '*')
    this.#ips = new Set(entries.filter(isIpLiteral).map(normalIp))
    this.#ranges = entries.filter(entry => entry.includes('/')).map(parseRange)
    this.#hostNames = new Set(entries.filter(entry => !entry.includes('/') && !isIpLiteral(entry)))
  }

  async has(ip: string, network: Pick<Network, 'resolve' | 'reverse'>): Promise<boolean> {
    if (this.#isForAll || this.#ips.has(normalIp(ip))) return true
    const number = ipv4ToNumber(ip)
    if (this.#ranges.some(([from, to]) => number >= from && number <= to)) return true
    if (this.#hostNames.size === 0) return false
    if (this.#hostNames.has(await canonicalHostName(ip, network))) return true
    for (const name of this.#hostNames) {
      const ips = await network.resolve(name).catch(() => [] as readonly string[]) // no such name
      if (ips.includes(ip)) return true
    }
    return false
  }
}

/** Gives all spellings of an IP address the same text. A dual-stack socket maps IPv4 to `::ffff:`. */
export function normalIp(ip: string): string {
  const plain = ip.replace(/^::ffff:(?=\d+\.)/i, '').replace(/%.*/, '')
  return (
    ipv6Groups(plain)
      ?.map(group => group.toString(16))
      .join(':') ?? plain
  )
}

/** Parses a CIDR range and returns its first and last address as numbers. */
function parseRange(text: string): readonly [number, number] {
  const [, ip = '', bits = ''] = /^([\d.]+)\/(\d{1,2})$/.exec(text) ?? []
  const first = ipv4ToNumber(ip)
  if (Number.isNaN(first) || Number(bits) > 32) {
    throw new RangeError(`"${text}" is not a CIDR range such as 10.0.0.0/8`)
  }
  const size = 2 ** (32 - Number(bits))
  const from = first - (first % size)
  return [from, from + size - 1]
}

/** Converts an IPv4 address to a number. Returns NaN for any other text. */
function ipv4ToNumber(ip: string): number {
  const parts = ip.split('.').map(Number)
  const isIpv4 = parts.length === 4 && parts.every(part => part >= 0 && part < 256)
  return isIpv4 ? parts.reduce((sum, part) => sum * 256 + part, 0) : Number.NaN
}
