/** Asks the kernel about single TCP connections: which account has opened one, and who its peer is. */
import { ipv4Bytes, ipv6Groups, type Address } from '@baton/runtime'
import { numbersOf } from '@baton/runtime/proc/process-files'
import { ESTABLISHED, SYN_RECEIVED } from '@baton/runtime/proc/tcp-table'
import { ifReadable, type ProcReader } from './proc-files.ts'
import { readSockets } from './tcp-table.ts'

const ROOT = 0
/** In the table of IPv6 sockets, this precedes an IPv4 address. */
const MAPPED_PREFIX = '0000000000000000FFFF0000'

/**
 * True if root or the account of this process has opened the connection from `client` to `server`.
 * The socket of another host is in no table here. Only an established socket counts, because the
 * kernel lists a closed one as root's.
 */
export async function isOwnConnection(
  proc: ProcReader,
  client: Address,
  server: Address,
): Promise<boolean> {
  const line = new RegExp(
    `^ *\\d+: ${toPattern(client)} ${toPattern(server)} ${ESTABLISHED} .*`,
    'gim',
  )
  const isOwn = await ifReadable(async () => {
    const [, ownUid] = numbersOf('Uid', proc.readNow('/proc/self/status'))
    for await (const [socket] of readSockets(proc, line)) {
      if (socket !== undefined) return socket.inode !== '0' && [ROOT, ownUid].includes(socket.uid)
    }
    return false
  })
  return isOwn === true
}

/**
 * Returns the source ports of the connections from `peerIps` to `port` of this host, including those
 * whose handshake is not complete. Returns undefined if a table cannot be read.
 */
export function listPeerPorts(
  proc: ProcReader,
  port: number,
  peerIps: readonly string[],
): Promise<readonly number[] | undefined> {
  const ends = `\\w+:${toHex(port, 4)} (?:${peerIps.map(toIpPattern).join('|')}):\\w+`
  const line = new RegExp(`^ *\\d+: ${ends} (?:${ESTABLISHED}|${SYN_RECEIVED}) .*`, 'gim')
  return ifReadable(async () => {
    const ports: number[] = []
    for await (const sockets of readSockets(proc, line)) {
      for (const { remotePort } of sockets) ports.push(remotePort)
    }
    return ports
  })
}

function toPattern({ host, port }: Address): string {
  return `${toIpPattern(host)}:${toHex(port, 4)}`
}

/** The tables show an IP address as little-endian words of four bytes. */
function toIpPattern(host: string): string {
  const ipv4 = ipv4Bytes(host)
  const groups = ipv6Groups(host.replace(/%.*/, '')) ?? []
  const digits = ipv4?.map(byte => toHex(byte, 2)) ?? groups.map(group => toHex(group, 4))
  const ip = digits.join('').replaceAll(/(..)(..)(..)(..)/g, '$4$3$2$1')
  return `${ipv4 ? `(?:${MAPPED_PREFIX})?` : ''}${ip}`
}

function toHex(value: number, length: number): string {
  return value.toString(16).padStart(length, '0')
}
