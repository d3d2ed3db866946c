/**
 * Lists and destroys the TCP sockets of one network namespace, through Linux's `sock_diag` netlink
 * interface (`linux/inet_diag.h`). `ss -K` uses the same interface, but selects sockets by their
 * ports, which a new socket can have too. Here the kernel compares the socket's cookie.
 *
 * The kernel computes each response inside the system call, so no call blocks.
 */
import { readdirSync, readlinkSync } from 'node:fs'
import { constants } from 'node:os'
import { getSystemErrorName } from 'node:util'
import type { Address, Network } from '@baton/runtime'
import { CommandFailure } from '@baton/runtime/command-errors'
import type { ClientSocket } from '../core/reset-decision.ts'
import { loadSystemCalls, type SystemCalls } from './system-calls.ts'

export interface ListedSocket extends ClientSocket {
  /** The start of the kernel's `inet_diag_msg`, which has the family and the `inet_diag_sockid`. */
  readonly identity: Buffer
  /** True for a socket of the agent itself. */
  readonly isOwn: boolean
  readonly inode: number
  /** The control group in which the socket was created. Linux tells it since 5.8. */
  readonly cgroupId: bigint | undefined
  /** True while the kernel repeats data that the peer has not acknowledged. */
  readonly isRetransmitting: boolean
  /** The time since the socket has last received data. */
  readonly quietMs: number
}

export type Listener = Pick<ClientSocket, 'cookie' | 'local' | 'uid'>

export interface SocketTable {
  /** Lists the sockets that are connected or connecting to one of the ports, on any host. */
  connectedTo(ports: readonly number[]): readonly ListedSocket[]
  /** Lists the sockets that listen on one of the ports. */
  listeningOn(ports: readonly number[]): readonly Listener[]
  /** Ends the connection with ECONNABORTED. Returns false if the socket no longer exists. */
  destroy(socket: ListedSocket): boolean
}

const AF_INET = 2
const NETLINK = { family: 16, type: 3 | 0x8_0000, protocol: 4 } // SOCK_RAW | SOCK_CLOEXEC
const MSG_DONTWAIT = 0x40
const IPPROTO_TCP = 6
/** TCPDIAG_GETSOCK lists IPv4 and IPv6 in one pass over the kernel's table, unlike its successor. */
const TYPE = { error: 2, done: 3, list: 18, destroy: 21 }
const FLAGS = { list: 0x301, destroy: 0x5 } // NLM_F_REQUEST with NLM_F_DUMP, or with NLM_F_ACK
const STATE = { established: 1, synSent: 2, listen: 10 }
const FILTER = { attribute: 1, jump: 1, sourceMatches: 7, destinationMatches: 8 }
const INET_DIAG_INFO = 2
const INET_DIAG_CGROUP_ID = 21
const HEADER_BYTES = 16
/** All tables share this buffer, because each exchange is synchronous. */
const RESPONSE = Buffer.alloc(32 * 1024)
/** Offsets in `inet_diag_msg`. Its `inet_diag_sockid` reaches from `id` to `idEnd`. */
const AT = { state: 1, id: 4, ips: 8, cookie: 44, idEnd: 52, uid: 64, inode: 68, attributes: 72 }
/** The offsets of `tcpi_bytes_received` and `tcpi_segs_in` in `tcp_info`, since Linux 4.2. */
const BYTES_IN_AT = 128
const SEGMENTS_IN_AT = 140
/** The offsets of `tcpi_retransmits` and `tcpi_last_data_recv`. */
const RETRANSMITS_AT = 2
const QUIET_MS_AT = 52

const REMEDIES: Readonly<Record<string, string>> = {
  EPERM: 'The agent needs the capability CAP_NET_ADMIN, which baton-client-agent.service grants',
}
const OTHER_REMEDY =
  'The agent needs a kernel with CONFIG_INET_DIAG_DESTROY, such as that of RHEL 8.10 or 9.3, Debian 10 ' +
  'or Ubuntu 18.04. Upgrade the kernel, or use baton client-config --fast instead'

/** Sends a request, and passes each message of the response to `read`. Returns 0 or an errno. */
type Exchange = (request: Buffer, read: (message: Buffer) => void) => number

/** Opens the table for the rest of the process. It and its methods throw `CommandFailure`. */
export async function openSocketTable(): Promise<SocketTable> {
  const calls = await loadSystemCalls()
  return socketTableOn(calls, openNetlink(calls), ownSocketTest)
}

/** Returns a test whether this process has the socket with an inode, as of now. */
export function ownSocketTest(): (inode: number) => boolean {
  let ownFiles: ReadonlySet<string> | undefined
  return inode => (ownFiles ??= openFiles('self')).has(`socket:[${inode}]`)
}

/** Returns the descriptor of a netlink socket, which belongs to the thread's current namespace. */
export function openNetlink(calls: SystemCalls): number {
  const descriptor = calls.socket(NETLINK.family, NETLINK.type, NETLINK.protocol)
  if (descriptor < 0) throw failure('list', calls.errno())
  return descriptor
}

/** Returns the table behind a descriptor of `openNetlink`. Each listing calls `newOwnTest` once. */
export function socketTableOn(
  calls: SystemCalls,
  descriptor: number,
  newOwnTest: typeof ownSocketTest,
): SocketTable {
  const exchange = exchangeOn(calls, descriptor)
  const list = (request: Buffer, read: (message: Buffer) => void): void => {
    const errno = exchange(request, read)
    if (errno !== 0) throw failure('list', errno)
  }
  /** The previous listing. Only a new socket has to be parsed, and looked for among our own. */
  let known = new Map<bigint, ListedSocket>()
  return {
    connectedTo(ports) {
      const found = new Map<bigint, ListedSocket>()
      const owns = newOwnTest()
      const states = (1 << STATE.established) | (1 << STATE.synSent)
      list(listRequest(states, FILTER.destinationMatches, ports), message => {
        const cookie = message.readBigUInt64LE(AT.cookie)
        const { identity, local, remote, uid, isOwn, inode, cgroupId } =
          known.get(cookie) ?? parse(message, owns)
        const isConnecting = message[AT.state] === STATE.synSent
        const { receivedCount, receivedBytes, isRetransmitting, quietMs } = parseTraffic(message)
        found.set(cookie, {
          cookie,
          identity,
          local,
          remote,
          uid,
          isOwn,
          inode,
          cgroupId,
          isConnecting,
          receivedCount,
          receivedBytes,
          isRetransmitting,
          quietMs,
        })
      })
      known = found
      return [...found.values()]
    },
    listeningOn(ports) {
      const found: Listener[] = []
      list(listRequest(1 << STATE.listen, FILTER.sourceMatches, ports), message => {
        const cookie = message.readBigUInt64LE(AT.cookie)
        found.push({ cookie, local: parseEnd(message, 0), uid: message.readUInt32LE(AT.uid) })
      })
      return found
    },
    destroy({ identity }) {
      // The body is an `inet_diag_req_v2`: family, protocol, six unused bytes, and the socket's id.
      const start = Buffer.of(identity.readUInt8(0), IPPROTO_TCP, 0, 0, 0, 0, 0, 0)
      const request = withHeader('destroy', [start, identity.subarray(AT.id)])
      const errno = exchange(request, () => {})
      if (errno === constants.errno.ENOENT || errno === constants.errno.ESTALE) return false
      if (errno !== 0) throw failure('destroy', errno)
      return true
    },
  }
}

function failure(action: 'list' | 'destroy', errno: number): CommandFailure {
  const name = getSystemErrorName(-errno)
  const remedy = REMEDIES[name] ?? OTHER_REMEDY
  return new CommandFailure(`the kernel refuses to ${action} sockets (${name}). ${remedy}`)
}

function exchangeOn({ send, receive, errno }: SystemCalls, descriptor: number): Exchange {
  return (request, read) => {
    if (send(descriptor, request, request.length, 0) < 0) return errno()
    for (;;) {
      const length = Number(receive(descriptor, RESPONSE, RESPONSE.length, MSG_DONTWAIT))
      if (length < 0) return errno()
      for (let at = 0; at < length; at += aligned(RESPONSE.readUInt32LE(at))) {
        const type = RESPONSE.readUInt16LE(at + 4)
        const body = RESPONSE.subarray(at + HEADER_BYTES, at + RESPONSE.readUInt32LE(at))
        if (type === TYPE.done || type === TYPE.error) return Math.abs(body.readInt32LE(0))
        read(body)
      }
    }
  }
}

function aligned(length: number): number {
  return (length + 3) & ~3
}

function withHeader(kind: keyof typeof FLAGS, parts: readonly Buffer[]): Buffer {
  const request = Buffer.concat([Buffer.alloc(HEADER_BYTES), ...parts])
  request.writeUInt32LE(request.length, 0)
  request.writeUInt16LE(TYPE[kind], 4)
  request.writeUInt16LE(FLAGS[kind], 6)
  return request
}

/**
 * Returns an `inet_diag_req` with a filter program. Each instruction has a code, and the distances to
 * jump if it holds and if it does not. A jump to the end accepts the socket, and one beyond rejects it.
 */
function listRequest(states: number, comparison: number, ports: readonly number[]): Buffer {
  const body = Buffer.alloc(60)
  body.writeUInt8(1 << (INET_DIAG_INFO - 1), 3)
  body.writeUInt32LE(states, 52)
  // Each port has a comparison of 12 bytes. Between two comparisons stands a jump to the end.
  const filter = Buffer.alloc(16 * ports.length)
  filter.writeUInt16LE(filter.length, 0)
  filter.writeUInt16LE(FILTER.attribute, 2)
  for (const [index, port] of ports.entries()) {
    const at = 4 + 16 * index
    filter.set([comparison, 12, 16, 0], at)
    filter.writeInt32LE(port, at + 8)
    if (index === ports.length - 1) break
    filter.set([FILTER.jump, 4], at + 12)
    filter.writeUInt16LE(filter.length - (at + 12), at + 14)
  }
  return withHeader('list', [body, filter])
}

/** Returns the fields of a socket that never change. */
function parse(
  message: Buffer,
  owns: (inode: number) => boolean,
): Omit<ListedSocket, 'cookie' | 'isConnecting' | keyof Traffic> {
  const inode = message.readUInt32LE(AT.inode)
  const cgroupAt = findAttribute(message, INET_DIAG_CGROUP_ID)
  return {
    identity: Buffer.from(message.subarray(0, AT.idEnd)),
    local: parseEnd(message, 0),
    remote: parseEnd(message, 1),
    uid: message.readUInt32LE(AT.uid),
    isOwn: owns(inode),
    inode,
    cgroupId: cgroupAt === undefined ? undefined : message.readBigUInt64LE(cgroupAt + 4),
  }
}

/** Returns the local (0) or the remote (1) end. Java uses IPv6 sockets for IPv4 addresses too. */
function parseEnd(message: Buffer, end: 0 | 1): Address {
  const port = message.readUInt16BE(AT.id + 2 * end)
  const bytes = message.subarray(AT.ips + 16 * end, AT.ips + 16 * end + 16)
  if (message[0] === AF_INET) return { host: bytes.subarray(0, 4).join('.'), port }
  const groups = Array.from({ length: 8 }, (_, at) => bytes.readUInt16BE(2 * at).toString(16))
  const host = groups.join(':')
  return { host: host.startsWith('0:0:0:0:0:ffff:') ? bytes.subarray(12).join('.') : host, port }
}

type Traffic = Pick<
  ListedSocket,
  'receivedCount' | 'receivedBytes' | 'isRetransmitting' | 'quietMs'
>

/** Returns the offset of an attribute, which has its length and type in four bytes before its value. */
function findAttribute(message: Buffer, type: number): number | undefined {
  for (let at = AT.attributes; at < message.length; at += aligned(message.readUInt16LE(at)))
    if (message.readUInt16LE(at + 2) === type) return at
  return undefined
}

function parseTraffic(message: Buffer): Traffic {
  const at = findAttribute(message, INET_DIAG_INFO)
  if (at !== undefined && message.readUInt16LE(at) > 4 + SEGMENTS_IN_AT) {
    return {
      receivedCount: message.readUInt32LE(at + 4 + SEGMENTS_IN_AT),
      receivedBytes: Number(message.readBigUInt64LE(at + 4 + BYTES_IN_AT)),
      isRetransmitting: message.readUInt8(at + 4 + RETRANSMITS_AT) > 0,
      quietMs: message.readUInt32LE(at + 4 + QUIET_MS_AT),
    }
  }
  throw new CommandFailure(`the kernel does not count the packets of a socket. ${OTHER_REMEDY}`)
}

/** Returns what the descriptors of a process refer to, such as `socket:[4711]`. */
export function openFiles(pid: string): ReadonlySet<string> {
  const targets = readdirSync(`/proc/${pid}/fd`).flatMap(descriptor => {
    try {
      return [readlinkSync(`/proc/${pid}/fd/${descriptor}`)]
    } catch (error) {
      // The descriptor has been closed meanwhile.
      if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error
      return []
    }
  })
  return new Set(targets)
}

/** Destroys a connection of the agent to itself. Throws `CommandFailure` if the kernel refuses. */
export async function testKernel(sockets: SocketTable, network: Network): Promise<void> {
  const listener = await network.listen({ host: '127.0.0.1', port: 0 }, () => {})
  const link = await network.connect(listener.address, { timeoutMs: 10_000 })
  try {
    const own = sockets.connectedTo([listener.address.port]).find(({ isOwn }) => isOwn)
    if (own !== undefined && sockets.destroy(own)) return
    throw new CommandFailure("the kernel does not find the agent's own test connection")
  } finally {
    link.destroy()
    await listener.close()
  }
}
