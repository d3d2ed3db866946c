/**
 * Finds the TCP connections on which the Kerberos library waits. GSSAPI does not hand them out, so
 * they are recognized among the descriptors of this process. Two independent marks rule out any
 * connection of Baton: those all have TCP_NODELAY, and Node waits for them with epoll.
 */
import { readdirSync, readFileSync } from 'node:fs'
import type { LibraryHandle } from 'koffi'

const IPPROTO_TCP = 6
const TCP_NODELAY = 1
const TCP_INFO = 11
const ESTABLISHED = 1
/** The offset of `tcpi_last_data_sent` in `struct tcp_info`, whose first byte is the state. */
const LAST_SENT_AT = 44
const SOCKADDR_IN6_BYTES = 28
const SHUT_RDWR = 2
const STDERR = 2

export interface KdcConnection {
  /** Identifies the address and port of the other side. */
  readonly peer: string
  /** The time since the request was sent. */
  readonly waitedMs: number
  /** Makes the library see the connection as closed by the KDC. Call it in the same turn. */
  end(): void
}

export function kdcConnectionFinder(libc: LibraryHandle): () => readonly KdcConnection[] {
  const getOption = libc.func('getsockopt', 'int', ['int', 'int', 'int', 'void *', 'void *'])
  const getPeer = libc.func('getpeername', 'int', ['int', 'void *', 'void *'])
  const shutDown = libc.func('shutdown', 'int', ['int', 'int'])
  const option = (descriptor: number, name: number, bytes: number): Buffer | undefined =>
    fill(bytes, (value, length) => getOption(descriptor, IPPROTO_TCP, name, value, length))

  return () => {
    const found = new Map<number, KdcConnection>()
    const notTcp: number[] = []
    for (const descriptor of readProc(() => readdirSync('/proc/self/fd'))?.map(Number) ?? []) {
      const noDelay = option(descriptor, TCP_NODELAY, 4)?.readInt32LE()
      if (noDelay === undefined) notTcp.push(descriptor)
      if (noDelay !== 0 || descriptor <= STDERR) continue
      const info = option(descriptor, TCP_INFO, LAST_SENT_AT + 4)
      const peer = fill(SOCKADDR_IN6_BYTES, (value, length) => getPeer(descriptor, value, length))
      if (info?.[0] !== ESTABLISHED || peer === undefined) continue
      found.set(descriptor, {
        peer: peer.toString('hex'),
        waitedMs: info.readUInt32LE(LAST_SENT_AT),
        end: () => void shutDown(descriptor, SHUT_RDWR),
      })
    }
    if (found.size > 0) for (const watched of notTcp.flatMap(watchedBy)) found.delete(watched)
    return [...found.values()]
  }
}

/** Returns the bytes that a C function has written, or undefined if it has failed. */
function fill(
  bytes: number,
  call: (value: Buffer, length: Uint32Array) => number,
): Buffer | undefined {
  const value = Buffer.alloc(bytes)
  return call(value, Uint32Array.of(bytes)) === 0 ? value : undefined
}

/** Returns the descriptors that an epoll instance watches, and none for any other file. */
function watchedBy(descriptor: number): readonly number[] {
  const text = readProc(() => readFileSync(`/proc/self/fdinfo/${descriptor}`, 'latin1')) ?? ''
  return [...text.matchAll(/^tfd:\s*(\d+)/gm)].map(([, watched]) => Number(watched))
}

/** A descriptor can be closed meanwhile, or none may be free. The search is repeated anyway. */
function readProc<T>(read: () => T): T | undefined {
  try {
    return read()
  } catch (error) {
    if ((error as NodeJS.ErrnoException).syscall === undefined) throw error
    return undefined
  }
}
