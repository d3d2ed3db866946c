/** Reads the listening TCP sockets of this host from the kernel's tables. */
import { ignoring, DiskError, withFile, type Disk } from '@baton/runtime'
import { decodeIp, LISTEN, parseTcpTable, TCP_TABLES } from '@baton/runtime/proc/tcp-table'
import { ANY_IP } from '../../core/status/evidence/evidence.ts'
import type { Listener } from '../../core/facts/facts.ts'

/** The kernel lists the listeners first, so the many connections of a NameNode need not be read. */
const TABLE_BYTES_MAX = 256 * 1024

/** Resolves with undefined if the list cannot be read completely. */
export async function readListeners(disk: Disk): Promise<readonly Listener[] | undefined> {
  const [v4, v6] = await Promise.all(TCP_TABLES.map(path => readTable(disk, path)))
  // A kernel without IPv6 has no second table.
  const tables = v4 === undefined ? [undefined] : [v4, v6 ?? ''].map(parseListeners)
  return tables.includes(undefined) ? undefined : tables.flatMap(table => table ?? [])
}

async function readTable(disk: Disk, path: string): Promise<string | undefined> {
  // Without a buffer, a long read stops at the size of the file, which is 0 for those in /proc.
  const bytes = await withFile(disk, path, 'read', file =>
    file.read(0, TABLE_BYTES_MAX, new Uint8Array(TABLE_BYTES_MAX)),
  ).catch(ignoring(DiskError))
  return bytes && new TextDecoder().decode(bytes)
}

export function parseListeners(table: string): readonly Listener[] | undefined {
  const sockets = parseTcpTable(table.slice(0, table.lastIndexOf('\n')))
  if (table.length >= TABLE_BYTES_MAX && sockets.at(-1)?.state === LISTEN) return undefined
  return sockets
    .filter(({ state }) => state === LISTEN)
    .map(({ localIp, localPort }) => ({ ip: decodeIp(localIp) ?? ANY_IP, port: localPort }))
}
