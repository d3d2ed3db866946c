/** Parses the kernel's tables of TCP sockets. The callers read the files. */

export const TCP_TABLES = ['/proc/net/tcp', '/proc/net/tcp6'] as const
export const ESTABLISHED = '01'
export const SYN_SENT = '02'
export const SYN_RECEIVED = '03'
export const CLOSE_WAIT = '08'
export const LISTEN = '0A'

/** One line of a table. The IP addresses and the state are in the kernel's hexadecimal form. */
export interface TcpSocket {
  readonly localIp: string
  readonly localPort: number
  readonly remoteIp: string
  readonly remotePort: number
  readonly state: string
  readonly unacknowledgedBytes: number
  readonly unreadBytes: number
  /** The user who created the socket. */
  readonly uid: number
  readonly inode: string
}

const ANY_SOCKET = /^ *\d+: .*/gm
export const LISTENERS = /^ *\d+: \S+ \S+ 0A .*/gm

/**
 * Returns a pattern for the lines of sockets that have unread bytes, or lead to one of
 * `remotePorts`. Matching a line costs far less than parsing it, and most connections are idle.
 */
export function unreadOrLeadingTo(remotePorts: readonly number[]): RegExp {
  const ports = remotePorts.map(port => `|${port.toString(16).padStart(4, '0')} `).join('')
  return new RegExp(`^ *\\d+: \\S+ \\w+:(?:\\w+ \\w+ \\w+:0*[1-9A-F]${ports}).*`, 'gim')
}

export function parseTcpTable(table: string, wanted = ANY_SOCKET): readonly TcpSocket[] {
  const hex = (digits = ''): number => Number.parseInt(digits, 16)
  return (table.match(wanted) ?? []).map(line => {
    const [, local = '', remote = '', state = '', queues = '', ...rest] = line.trim().split(/\s+/)
    const [localIp = '', localPort] = local.split(':')
    const [remoteIp = '', remotePort] = remote.split(':')
    const [unacknowledged, unread] = queues.split(':')
    return {
      localIp,
      localPort: hex(localPort),
      remoteIp,
      remotePort: hex(remotePort),
      state,
      unacknowledgedBytes: hex(unacknowledged),
      unreadBytes: hex(unread),
      uid: Number(rest[2]),
      inode: rest[4] ?? '',
    }
  })
}

/**
 * Turns an address of a table into its usual form. Returns undefined for the address of all
 * interfaces. The kernel prints words of 32 bits, which are little-endian on all supported processors.
 */
export function decodeIp(words: string): string | undefined {
  const pairs = (words.match(/.{8}/g) ?? []).flatMap(word => word.match(/../g)?.reverse() ?? [])
  // Java listens at IPv4 addresses with sockets of IPv6.
  const hex = pairs.join('').replace(/^0{20}FFFF/, '')
  if (/^0+$/.test(hex)) return undefined
  if (hex.length === 8) return (hex.match(/../g) ?? []).map(one => Number(`0x${one}`)).join('.')
  return new URL(`http://[${hex.match(/.{4}/g)?.join(':')}]`).hostname.slice(1, -1)
}
