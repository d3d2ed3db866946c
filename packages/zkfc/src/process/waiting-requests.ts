const ESTABLISHED = '01'

/**
 * True if a connection from another host to one of `ports` has unread data. `table` is the text of
 * `/proc/net/tcp` or `tcp6`, which also lists the connections that wait for `accept`.
 */
export function hasUnreadBytes(table: string, ports: readonly number[]): boolean {
  return table.split('\n').some(line => {
    const [, local = '', remote = '', state, queues = ''] = line.trim().split(/\s+/)
    const [localIp, port = ''] = local.split(':')
    const [remoteIp = ''] = remote.split(':')
    const unreadBytes = Number.parseInt(queues.split(':')[1] ?? '', 16)
    const isRemote = remoteIp !== localIp && !LOOPBACK.test(remoteIp)
    const isOurs = ports.includes(Number.parseInt(port, 16))
    return state === ESTABLISHED && isOurs && isRemote && unreadBytes > 0
  })
}

/** 127.0.0.0/8, also mapped into IPv6, in the little-endian words that the kernel prints. */
const LOOPBACK = /^(0{16}FFFF0000)?[0-9A-F]{6}7F$/
