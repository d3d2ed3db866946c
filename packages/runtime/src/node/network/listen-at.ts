/**
 * Opens a listening port; all of Baton's servers use this. The configured host decides which
 * addresses are bound:
 * - `0.0.0.0` or `::`: every interface, over IPv6 and IPv4, as in Java.
 * - `localhost`: both loopback addresses, because clients may try `::1` first.
 * - Another name: its IPv4 address as in Hadoop, or its IPv6 address if it has no other.
 * - Another IP address: that address.
 *
 * On a machine without IPv6, only IPv4 is used.
 */
import {
  createServer,
  type ListenOptions,
  type Server,
  type ServerOpts,
  type Socket,
} from 'node:net'
import { formatAddress, preferredIp, type Address } from '../../network/address.ts'
import type { Logger } from '../../logging/logger.ts'
import { NetworkError } from '../../network/network.ts'
import { acceptTurns } from '../node-clock.ts'
import { leavesFiles, openFilesMax } from './open-files.ts'
import { Refusals } from './refusals.ts'

const EVERY_INTERFACE: ReadonlySet<string> = new Set(['0.0.0.0', '::'])
const LOOPBACK = ['127.0.0.1', '::1']
/** Error codes that mean that the machine lacks the address or its address family. */
const ABSENT: ReadonlySet<string> = new Set(['EADDRNOTAVAIL', 'EAFNOSUPPORT'])
/**
 * How often the listener tries to find a free port for `localhost` when port 0 is requested. The
 * same port must be bound on 127.0.0.1 and on ::1, and a port that is free on one of these
 * addresses may be in use on the other.
 */
const FREE_PORT_TRIES = 10

interface Options {
  readonly logger: Logger
  readonly resolve: (host: string) => Promise<readonly string[]>
  readonly sockets: ServerOpts
  readonly backlog?: number | undefined
  readonly onConnection: (socket: Socket) => void
}

export interface Bound {
  readonly port: number
  /** Stops accepting connections. Existing connections stay open. */
  close(): void
}

/** Listens on `address`. Rejects with a `NetworkError` if the address cannot be bound. */
export async function listenAt(address: Address, options: Options): Promise<Bound> {
  const hosts = await resolveBindHosts(address.host, options)
  const accept = acceptor(address, options)
  for (let triesLeft = FREE_PORT_TRIES; ; triesLeft--) {
    const servers: Server[] = []
    const close = (): void => {
      for (const server of servers) if (server.listening) server.close()
    }
    try {
      await listenAtEach(hosts, address, { ...options, accept, servers })
      return { port: portOf(servers[0]) ?? address.port, close }
    } catch (error) {
      close()
      const isOtherTaken = address.port === 0 && servers.length > 0
      if (!isOtherTaken || triesLeft === 0) throw error
    }
  }
}

/**
 * Returns the handler for a listener's new connections. The handler passes each connection to
 * `onConnection`, but refuses it if the process is close to its limit of open files.
 */
function acceptor(address: Address, { logger, onConnection }: Options): (socket: Socket) => void {
  const refusals = new Refusals(refusedCount => {
    const fields = { address: formatAddress(address), refusedCount, openFilesMax: openFilesMax() }
    const text = 'connections were refused: this process is close to its limit of open files'
    logger.error(
      fields,
      `${text}. If you need that many, raise the limit (ulimit -n, LimitNOFILE of its unit)`,
    )
  })
  return socket => {
    acceptTurns.onAccepted()
    if (leavesFiles(socket)) return onConnection(socket)
    refusals.add()
    socket.on('error', () => {}) // Errors of a refused socket do not matter.
    socket.destroy()
  }
}

/**
 * Returns the hosts to bind. An undefined entry makes Node bind `::`, or `0.0.0.0` on a machine
 * without IPv6.
 */
async function resolveBindHosts(
  host: string,
  { resolve }: Options,
): Promise<readonly (string | undefined)[]> {
  if (host === 'localhost') return LOOPBACK
  const ip = preferredIp(await resolve(host)) ?? host
  return [EVERY_INTERFACE.has(ip) ? undefined : ip]
}

interface Listening {
  readonly accept: (socket: Socket) => void
  /** Each server that starts listening is added to this array. */
  readonly servers: Server[]
}

async function listenAtEach(
  hosts: readonly (string | undefined)[],
  address: Address,
  { sockets, backlog, accept, logger, servers }: Options & Listening,
): Promise<void> {
  let absent: NetworkError | undefined
  for (const host of hosts) {
    const server = createServer(sockets, accept)
    try {
      await listen(server, { host, port: portOf(servers[0]) ?? address.port, backlog })
    } catch (error) {
      const failure = networkError(error as Error, { ...address, host: host ?? address.host })
      if (!ABSENT.has(failure.code)) throw failure
      absent = failure
      continue
    }
    server.on('error', error => {
      // An error at this point means that one connection could not be accepted, usually because the
      // process has too many open files. The listener keeps working, so only log the error.
      const fields = { address: formatAddress(address), error: error.message }
      logger.error(fields, 'could not accept a connection')
    })
    servers.push(server)
  }
  if (servers.length === 0 && absent !== undefined) throw absent
}

function listen(server: Server, options: ListenOptions): Promise<void> {
  return new Promise((resolve, reject) => {
    server.once('error', reject)
    server.listen({ ...options, exclusive: true }, () => {
      server.off('error', reject)
      resolve()
    })
  })
}

function portOf(server: Server | undefined): number | undefined {
  const bound = server?.address()
  return typeof bound === 'object' ? bound?.port : undefined
}

function networkError(error: Error, address: Address): NetworkError {
  const code = (error as NodeJS.ErrnoException).code ?? 'EIO'
  return new NetworkError(code, address, `could not listen on ${formatAddress(address)}: ${code}`)
}
