import { withoutLeadingZeros } from './ip-literal.ts'

/** A TCP endpoint. `host` is a name or an IP address as configured; it is never looked up. */
export interface Address {
  readonly host: string
  readonly port: number
}

/** Formats an address as `host:port`, with brackets around an IPv6 address. */
export function formatAddress(address: Address): string {
  const host = address.host.includes(':') ? `[${address.host}]` : address.host
  return `${host}:${address.port}`
}

/**
 * Parses `host:port`, or `[address]:port` for IPv6. The port is optional if `defaultPort` is given.
 * Throws a `RangeError` for invalid text. The error does not say which key or option the text came
 * from, so the caller should add that.
 */
export function parseAddress(text: string, defaultPort?: number): Address {
  const trimmed = text.trim()
  const match = /^(?:\[([^\]]+)\]|([^:[\]\s]+))(?::(\d+))?$/.exec(trimmed)
  const host = match?.[1] ?? match?.[2]
  if (match === null || host === undefined) {
    throw new RangeError(`"${text}" is not host:port`)
  }
  if (match[3] === undefined && defaultPort === undefined) {
    throw new RangeError(`"${text}" names no port: expected host:port`)
  }
  const port = match[3] === undefined ? (defaultPort ?? 0) : Number(match[3])
  if (port > 65_535) throw new RangeError(`port ${match[3]} of "${text}" is out of range 0-65535`)
  return { host: withoutLeadingZeros(host), port }
}

export function sameAddress(a: Address, b: Address): boolean {
  return a.host === b.host && a.port === b.port
}

/**
 * Picks one of a host's IP addresses, preferring IPv4 as Java does. Returns undefined if the list
 * is empty.
 */
export function preferredIp(ips: readonly string[]): string | undefined {
  return ips.find(ip => !ip.includes(':')) ?? ips[0]
}
