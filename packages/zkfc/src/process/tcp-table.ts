/** Reads the kernel's tables of TCP sockets, and judges the connections of a NameNode. */
import type { CallPorts } from '@baton/hadoop'
import {
  CLOSE_WAIT,
  ESTABLISHED,
  LISTEN,
  parseTcpTable,
  SYN_SENT,
  TCP_TABLES,
  type TcpSocket,
} from '@baton/runtime/proc/tcp-table'
import type { FrozenSockets } from '../core/lease/unsynced-edits.ts'
import { isMissing, type ProcReader } from './proc-files.ts'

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
