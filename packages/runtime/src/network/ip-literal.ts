/** Parses IP address literals. The functions return undefined for text that is not an address. */

export function ipv4Bytes(text: string): readonly number[] | undefined {
  if (!/^\d{1,3}(\.\d{1,3}){3}$/.test(text)) return undefined
  const bytes = text.split('.').map(Number)
  return bytes.every(byte => byte <= 255) ? bytes : undefined
}

/**
 * Removes the leading zeros from an IPv4 address, and returns any other host unchanged. To Java,
 * 192.0.2.010 is 192.0.2.10. The C library and Node's URLs take that last number for octal.
 */
export function withoutLeadingZeros(host: string): string {
  return ipv4Bytes(host)?.join('.') ?? host
}

/** Returns the eight 16-bit groups of an IPv6 address, which may embed an IPv4 address. */
export function ipv6Groups(text: string): readonly number[] | undefined {
  const [left = '', right, more] = text.split('::')
  const head = parseGroups(left)
  const tail = parseGroups(right ?? '')
  const missing = 8 - head.length - tail.length
  if (more !== undefined || (right === undefined ? missing !== 0 : missing < 1)) return undefined
  const all = [...head, ...Array<number>(missing).fill(0), ...tail]
  return all.includes(NO_GROUP) ? undefined : all
}

/** True if `host` is an IP address rather than a name. An IPv6 address may end with a zone. */
export function isIpLiteral(host: string): boolean {
  return (ipv4Bytes(host) ?? ipv6Groups(host.replace(/%.*/, ''))) !== undefined
}

/** Whether the host is `localhost` or a loopback address. Other names are not resolved. */
export function isLoopback(host: string): boolean {
  if (host === 'localhost' || ipv4Bytes(host)?.[0] === 127) return true
  return ipv6Groups(host)?.join(':') === '0:0:0:0:0:0:0:1'
}

const NO_GROUP = -1

function parseGroups(part: string): readonly number[] {
  if (part === '') return []
  return part.split(':').flatMap(group => {
    if (/^[0-9a-f]{1,4}$/i.test(group)) return Number.parseInt(group, 16)
    const [a, b = 0, c = 0, d = 0] = ipv4Bytes(group) ?? []
    return a === undefined ? NO_GROUP : [a * 256 + b, c * 256 + d]
  })
}
