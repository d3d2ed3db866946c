import { randomInt } from 'node:crypto'
import { createServer } from 'node:net'
import type { Server } from 'node:net'

/**
 * The lowest port that `freePorts` uses. All its ports lie below the kernel's range of ephemeral
 * ports (32768 and up on Linux). A client that repeatedly connects to a closed port in the
 * ephemeral range can be given that same port as its source port, and so connect to itself. A
 * daemon could then not bind the port.
 */
const FIRST_PORT = 10_000
const BLOCK_PORTS = 50
const BLOCKS = 400
const TRIES_MAX = 1_000

/** The ports that this process has reserved and that `freePorts` has not returned yet, in order. */
const left: number[] = []

/**
 * Returns distinct loopback ports that are free now, and never returns a port twice.
 *
 * Ports come in blocks, and a process reserves a block by listening on its first port. Other
 * processes that call this function therefore get different ports, even while a port is unused
 * because its daemon has not started yet or was killed.
 */
export async function freePorts(count: number): Promise<number[]> {
  const found: number[] = []
  while (found.length < count) {
    const port = left.shift()
    if (port === undefined) for (const one of await takeBlock()) left.push(one)
    else if (await isFree(port)) found.push(port)
  }
  return found
}

async function takeBlock(): Promise<number[]> {
  for (let tries = 0; tries < TRIES_MAX; tries++) {
    const first = FIRST_PORT + BLOCK_PORTS * randomInt(BLOCKS)
    const holder = await listenOn(first)
    if (holder === undefined) continue
    // This listener reserves the block of ports until the process exits. It must not keep the
    // process alive.
    holder.unref()
    return Array.from({ length: BLOCK_PORTS - 1 }, (_, index) => first + 1 + index)
  }
  throw new Error(`there are not enough free ports on 127.0.0.1 above ${FIRST_PORT}`)
}

async function isFree(port: number): Promise<boolean> {
  const server = await listenOn(port)
  if (server === undefined) return false
  await new Promise(resolve => server.close(resolve))
  return true
}

/**
 * Listens on a port and closes all incoming connections. Returns undefined if the port is in use.
 */
function listenOn(port: number): Promise<Server | undefined> {
  return new Promise(resolve => {
    const server = createServer(socket => socket.destroy())
    server.once('error', () => resolve(undefined))
    server.listen(port, '127.0.0.1', () => resolve(server))
  })
}
