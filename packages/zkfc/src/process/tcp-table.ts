/** Reads the kernel's tables of TCP sockets, `/proc/net/tcp` and `/proc/net/tcp6`. */
import type { CallPorts } from '@baton/hadoop'
import type { FrozenSockets } from '../core/lease/unsynced-edits.ts'
import { isMissing, type ProcReader } from './proc-files.ts'

export const TCP_TABLES = ['/proc/net/tcp', '/proc/net/tcp6'] as const
export const ESTABLISHED = '01'
const SYN_SENT = '02'
const CLOSE_WAIT = '08'
export const LISTEN = '0A'

/** One line of a table. The IP address and the state are in the kernel's hexadecimal form. */
export interface TcpSocket {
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

/**
 * Returns a pattern for the lines of sockets that have unread bytes, or lead to one of
 * `remotePorts`. Matching a line costs far less than parsing it, and most connections are idle.
 */
export function unreadOrLeadingTo(remotePorts: readonly number[]): RegExp {
  const ports = remotePorts.map(port => `|${port.toString(16).padStart(4, '0')} `).join('')
  return new RegExp(`^ *\\d+: \\S+ \\w+:(?:\\w+ \\w+ \\w+:0*[1-9A-F]${ports}).*`, 'gim')
}

export async function* readSockets(
  proc: ProcReader,
  wanted: RegExp,
): AsyncIterable<readonly TcpSocket[]> {
  for (const table of TCP_TABLES) {
    for await (const piece of readTable(proc, table)) yield parseTcpTable(piece, wanted)
  }
}

export async function* readTable(proc: ProcReader, path: string): AsyncIterable<string> {
  try {
    yield* proc.pieces(path)
  } catch (error) {
    // A kernel without IPv6 has no tcp6 table.
    if (!path.endsWith('6') || !isMissing(error)) throw error
  }
}

export function parseTcpTable(table: string, wanted = ANY_SOCKET): readonly TcpSocket[] {
  const hex = (digits = ''): number => Number.parseInt(digits, 16)
  return (table.match(wanted) ?? []).map(line => {
    const [, local = '', remote = '', state = '', queues = '', ...rest] = line.trim().split(/\s+/)
    const [, localPort] = local.split(':')
    const [remoteIp = '', remotePort] = remote.split(':')
    const [unacknowledged, unread] = queues.split(':')
    return {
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
 * True if a client may have given up a call. At the clients' ports, anything unread counts: the
 * NameNode may have read the call just before the freeze, or the client's close may have been lost.
 * The other ports carry the traffic of DataNodes and controllers, so only a request followed by a
 * close counts there. A controller resets its connection instead, which removes it from the table.
 */
export function hasAbandonedCalls(sockets: readonly TcpSocket[], ports: CallPorts): boolean {
  // The kernel counts the end of the stream as one unread byte.
  return sockets.some(({ localPort, state, unreadBytes }) =>
    ports.ofClients.includes(localPort)
      ? state !== LISTEN && unreadBytes > 0
      : ports.others.includes(localPort) && state === CLOSE_WAIT && unreadBytes > 1,
  )
}

/**
 * Counts the JournalNodes by the state of `sockets`, which lead from the NameNode to them. A
 * NameNode may have several connections to one JournalNode.
 */
export function countJournalConnections(
  sockets: readonly TcpSocket[],
): Omit<FrozenSockets, 'hasAbandonedCalls'> {
  const peersWhere = (holds: (socket: TcpSocket) => boolean): ReadonlySet<string> =>
    new Set(sockets.filter(holds).map(({ remoteIp, remotePort }) => `${remoteIp}:${remotePort}`))
  const isSending = (socket: TcpSocket): boolean =>
    socket.state === SYN_SENT || (socket.state === ESTABLISHED && socket.unacknowledgedBytes > 0)
  const busy = peersWhere(
    socket => isSending(socket) || (socket.state === ESTABLISHED && socket.unreadBytes > 0),
  )
  const stuck = peersWhere(socket => isSending(socket) || socket.state === CLOSE_WAIT)
  const open = peersWhere(({ state }) => state === ESTABLISHED)
  const deliveredCount = [...open].filter(peer => !stuck.has(peer)).length
  return { busyCount: busy.size, stuckCount: stuck.size, deliveredCount }
}
