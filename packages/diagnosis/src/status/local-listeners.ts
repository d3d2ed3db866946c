/** Reads the listening TCP sockets of this host from the kernel's tables. */
import { DiskError, withFile, type Disk } from '@baton/runtime'
import { ANY_IP } from '../core/status/evidence/evidence.ts'
import type { Listener } from '../core/status/facts/facts.ts'

/** The kernel lists the listeners first, so the many connections of a NameNode need not be read. */
const TABLE_BYTES_MAX = 256 * 1024
const SOCKET = /^ *\d+: (\w+):(\w+) \w+:\w+ (\w\w) /gm
const LISTEN = '0A'

/** Resolves with undefined if the list cannot be read completely. */
export async function readListeners(disk: Disk): Promise<readonly Listener[] | undefined> {
  const [v4, v6] = await Promise.all(['tcp', 'tcp6'].map(name => readTable(disk, name)))
  // A kernel without IPv6 has no second table.
  const tables = v4 === undefined ? [undefined] : [v4, v6 ?? ''].map(parseListeners)
  return tables.includes(undefined) ? undefined : tables.flatMap(table => table ?? [])
}

async function readTable(disk: Disk, name: string): Promise<string | undefined> {
  try {
    // Without a buffer, a long read stops at the size of the file, which is 0 for those in /proc.
    const bytes = await withFile(disk, `/proc/net/${name}`, 'read', file =>
      file.read(0, TABLE_BYTES_MAX, new Uint8Array(TABLE_BYTES_MAX)),
    )
    return new TextDecoder().decode(bytes)
  } catch (error) {
    if (error instanceof DiskError) return undefined
    throw error
  }
}

export function parseListeners(table: string): readonly Listener[] | undefined {
  const sockets = [...table.matchAll(SOCKET)]
  if (table.length >= TABLE_BYTES_MAX && sockets.at(-1)?.[3] === LISTEN) return undefined
  return sockets
    .filter(([, , , state]) => state === LISTEN)
    .map(([, ip = '', port = '']) => ({ ip: decodeIp(ip), port: Number.parseInt(port, 16) }))
}

/** The kernel prints words of 32 bits, which are little-endian on all supported processors. */
function decodeIp(words: string): string {
  const pairs = (words.match(/.{8}/g) ?? []).flatMap(word => word.match(/../g)?.reverse() ?? [])
  // Java listens at IPv4 addresses with sockets of IPv6.
  const hex = pairs.join('').replace(/^0{20}FFFF/, '')
  if (/^0+$/.test(hex)) return ANY_IP
  if (hex.length === 8) return (hex.match(/../g) ?? []).map(one => Number(`0x${one}`)).join('.')
  return new URL(`http://[${hex.match(/.{4}/g)?.join(':')}]`).hostname.slice(1, -1)
}
