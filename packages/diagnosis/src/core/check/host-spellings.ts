/** Compares hosts that the files may spell differently: a short name, a full name, or an address. */
import { isIpLiteral } from '@baton/hadoop'
import { isWildcard } from '@baton/server'

/** The IP addresses of each host name, by its lower case. A name that does not resolve has none. */
export type HostAddresses = ReadonlyMap<string, readonly string[]>

function addressesOf(known: HostAddresses, host: string): readonly string[] {
  return isIpLiteral(host) ? [host] : (known.get(host.toLowerCase()) ?? [])
}

/** True if the two share an address, or if one is the other with its domain. */
export function isSameHost(known: HostAddresses, one: string, other: string): boolean {
  if (addressesOf(known, one).some(ip => addressesOf(known, other).includes(ip))) return true
  if (isIpLiteral(one) || isIpLiteral(other)) return false
  const [a, b] = [one, other].map(host => host.toLowerCase().replace(/\.?$/, '.'))
  return a !== undefined && b !== undefined && (a.startsWith(b) || b.startsWith(a))
}

/** Like `isSameHost`, but also true for an address beside a name that does not resolve here. */
export function mayBeSameHost(known: HostAddresses, one: string, other: string): boolean {
  if (isWildcard(one) !== isWildcard(other)) return false
  const isUnknown = [one, other].some(host => addressesOf(known, host).length === 0)
  return isSameHost(known, one, other) || (isUnknown && [one, other].some(isIpLiteral))
}

/** Returns the hosts of all lists, or none if the lists spell the same hosts alike and need no lookup. */
export function unlessAlike(lists: readonly (readonly string[])[]): readonly string[] {
  const all = lists.flat()
  const hostCount = new Set(all).size
  return lists.every(list => new Set(list).size === hostCount) ? [] : all
}

/** The `server.N` lines of one server, each as `server.N=HOST:PORTS`, without the client address. */
export interface ServerLines {
  readonly name: string
  readonly myId: number | undefined
  readonly lines: readonly string[]
}

const LINE = /^server\.(\d+)=(?:\[([^\]]*)\]|([^:]*))(.*)$/

export function parseServerLine(line: string): { sid: number; host: string; ports: string } {
  const [, sid, bracketed, host = bracketed ?? '', ports = line] = LINE.exec(line) ?? []
  return { sid: Number(sid ?? -1), host, ports }
}

/** Returns the lines that a server lacks. In a server's own line, 0.0.0.0 stands for any host. */
export function findOddLines(known: HostAddresses, lists: readonly ServerLines[]): string[] {
  const parsed = lists.map(({ myId, lines }) =>
    lines.map(line => {
      const { sid, host, ports } = parseServerLine(line)
      return { line, sid, host, ports, isAny: isWildcard(host) && (myId ?? sid) === sid }
    }),
  )
  const odd = parsed.flat().filter(one =>
    parsed.some(list => {
      const other = list.find(({ sid }) => sid === one.sid)
      if (other?.ports !== one.ports) return true
      return !one.isAny && !other.isAny && !mayBeSameHost(known, one.host, other.host)
    }),
  )
  return [...new Set(odd.map(({ line }) => line))]
}
