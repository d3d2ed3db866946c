import { once } from 'node:events'
import { connect, type Socket } from 'node:net'
import type { Address } from '@baton/runtime'
import koffi from 'koffi'
import type { Teardown } from '../../support/child.ts'
import { SESSION_TIMEOUT_MS } from '../../support/load/burst.ts'
import { connectFrame } from '../../support/load/frames.ts'

/**
 * Linux's level, name and value of the options with which loopback resembles Ethernet. Otherwise
 * the kernel would take megabytes for each client, and run out of memory before the server does.
 */
const OPTIONS = {
  TCP_MAXSEG: [6, 2, 1460],
  SO_RCVBUF: [1, 8, 16_384],
}

/** Opens a session whose client reads nothing after the connect response. */
export async function openStuckClient(server: Address, teardown: Teardown): Promise<Socket> {
  const onread = { buffer: Buffer.alloc(64), callback: () => !socket.emit('granted') }
  // A socket with a local address has its descriptor before it connects.
  const socket = connect({ ...server, localAddress: server.host, onread })
  teardown.add(() => socket.destroy())
  socket.once('connectionAttempt', () => setOptions(socket._handle.fd))
  socket.write(connectFrame({ sessionTimeoutMs: SESSION_TIMEOUT_MS }))
  await once(socket, 'granted')
  // A server may reset a client that does not read.
  return socket.on('error', () => socket.destroy())
}

let setsockopt

function setOptions(fd: number): void {
  setsockopt ??= koffi.load('libc.so.6').func('int setsockopt(int, int, int, const int *, int)')
  for (const [name, [level, option, value]] of Object.entries(OPTIONS)) {
    if (setsockopt(fd, level, option, [value], 4) !== 0) throw new Error(`cannot set ${name}`)
  }
}
