import {
  HostNames,
  isIpLiteral,
  isLoopback,
  type Address,
  type Connection,
  type ConnectOptions,
  formatAddress,
  type Listener,
  type Network,
  NetworkError,
  type LookupResult,
  type ResolveOptions,
  type SlowLookup,
} from '@baton/runtime'
import { SimConnection } from './sim-connection.ts'
import type { Listening, SimNetwork } from './sim-network.ts'
import type { Machine, Owner } from './world.ts'

const WILDCARDS = new Set(['0.0.0.0', '::'])
const BACKLOG_MAX = 511
const SYN_RETRIES_MAX = 6
const SYN_RETRY_MS = 1_000
const LOOKUP_MS = 0.5
const LOOKUP_TIMEOUT_MS = 20_000
const EPHEMERAL_PORT_MIN = 32_768
const PORT_MAX = 65_535

/** Implements the runtime's `Network` for one simulated process. */
export class SimProcessNetwork implements Network {
  readonly process: Owner
  readonly #network: SimNetwork
  #hostNames: HostNames | undefined

  constructor(owner: Owner, network: SimNetwork) {
    this.process = owner
    this.#network = network
  }

  listen(address: Address, onConnection: (connection: Connection) => void): Promise<Listener> {
    return this.#answer(() => {
      const { host } = this.process
      const refuse = (code: string, why: string): never => {
        throw new NetworkError(
          code,
          address,
          `could not listen on ${formatAddress(address)}: ${why}`,
        )
      }
      if (!isLocal(this.#network, host, address.host))
        refuse('EADDRNOTAVAIL', 'not an address of this host')
      const port = address.port === 0 ? freePort(this.#network, host) : address.port
      const bound = { host: address.host, port }
      if (findListening(this.#network, host, bound, overlaps) !== undefined)
        refuse('EADDRINUSE', 'in use')
      const owner = this.process
      const entry = { owner, address: bound, onConnection, backlogCount: 0, open: true }
      this.#network.listening.add(entry)
      owner.sim.note(owner.label, 'listens', port)
      return { address: bound, close: () => this.#unlisten(entry) }
    })
  }

  #unlisten(entry: Listening): Promise<void> {
    entry.open = false
    this.#network.listening.delete(entry)
    return this.#answer(() => undefined)
  }

  connect(address: Address, options: ConnectOptions): Promise<Connection> {
    const ips = this.#names?.resolveToConnect(address.host)
    if (ips === undefined) return this.#connectTo(address.host, address, options)
    return ips.then(([ip = address.host]) => this.#connectTo(ip, address, options))
  }

  #connectTo(host: string, address: Address, options: ConnectOptions): Promise<Connection> {
    return new Promise((resolve, reject) => {
      const owner = this.process
      if (!owner.alive) return
      const { sim } = owner
      let settled = false
      const settle = (error: NetworkError | undefined, made?: SimConnection): void => {
        owner.turn('connect', () => {
          if (settled) return made?.destroy('no longer wanted')
          settled = true
          cancelLimit()
          options.signal?.removeEventListener('abort', onAbort)
          if (error !== undefined) return reject(error)
          options.onReached?.()
          if (made !== undefined) resolve(made)
        })
      }
      const fail = (code: string): void => settle(failed(code, address))
      const cancelLimit = owner.runtime.clock.after(options.timeoutMs, () => fail('ETIMEDOUT'))
      const onAbort = (): void => {
        sim.event(0, () => fail('ABORTED'))
      }
      if (options.signal?.aborted === true) return onAbort()
      options.signal?.addEventListener('abort', onAbort, { once: true })
      const attempt: Attempt = {
        network: this.#network,
        owner,
        address,
        done: () => settled || !owner.alive,
        established: made => settle(undefined, made),
        failed: fail,
      }
      startAttempt(attempt, host)
    })
  }

  resolve(host: string, options?: ResolveOptions): Promise<readonly string[]> {
    const inHostsFile = (): readonly string[] => {
      const found = isIpLiteral(host) ? [host] : this.#find(host)
      if (found.length > 0) return found
      const message = `the host name "${host}" does not resolve`
      throw new NetworkError('ENOTFOUND', { host, port: 0 }, message)
    }
    return this.#names?.resolve(host, options) ?? this.#answer(inHostsFile)
  }

  reverse(ip: string): Promise<string> {
    const inHostsFile = (): string => (isIpLiteral(ip) ? this.#find(ip)[0] : undefined) ?? ip
    return this.#names?.reverse(ip) ?? this.#answer(inHostsFile)
  }

  slowLookups(): readonly SlowLookup[] {
    return this.#names?.slowLookups() ?? []
  }

  /** The same memory of names as in production. Undefined if the network has no name servers. */
  get #names(): HostNames | undefined {
    if (this.#network.lookupMs === undefined) return undefined
    this.#hostNames ??= new HostNames(this.process.runtime, name => this.#askNameServer(name))
    return this.#hostNames
  }

  #askNameServer(name: string): Promise<LookupResult> {
    const { lookupMs = LOOKUP_MS } = this.#network
    const hasFailed = lookupMs > LOOKUP_TIMEOUT_MS
    const result = (): LookupResult => ({ found: hasFailed ? [] : this.#find(name), hasFailed })
    return this.#answer(result, Math.min(lookupMs, LOOKUP_TIMEOUT_MS))
  }

  /** Returns the address of a host name, or the host name of an address. */
  #find(name: string): readonly string[] {
    if (isLoopback(name)) return [name === 'localhost' ? '127.0.0.1' : 'localhost']
    const host = this.#network.find(name)
    return host === undefined ? [] : [isIpLiteral(name) ? host.name : host.ip]
  }

  isOwnAddress(ip: string): boolean {
    return isLoopback(ip) || ip === this.process.host.ip
  }

  /** TLS is not simulated, so this returns the plain network. */
  secured(): Network {
    return this
  }

  /** Closes the listeners and connections of a process that has ended. */
  end(sockets: 'reset' | 'end' | 'silent'): void {
    const { connections, listening } = this.#network
    for (const entry of listening) {
      if (entry.owner !== this.process) continue
      entry.open = false
      listening.delete(entry)
    }
    for (const connection of [...connections]) {
      if (connection.process === this.process) connection.abandon(sockets)
    }
  }

  #answer<T>(run: () => T, delayMs = LOOKUP_MS): Promise<T> {
    return new Promise((resolve, reject) => {
      const owner = this.process
      if (!owner.alive) return
      owner.sim.event(delayMs, () => {
        owner.turn('connect', () => {
          try {
            resolve(run())
          } catch (error) {
            reject(error as Error)
          }
        })
      })
    })
  }
}

interface Attempt {
  readonly network: SimNetwork
  readonly owner: Owner
  readonly address: Address
  readonly done: () => boolean
  readonly established: (connection: SimConnection) => void
  readonly failed: (code: string) => void
}

function startAttempt(attempt: Attempt, host: string): void {
  const { network, owner } = attempt
  const target = isLoopback(host) ? owner.host : network.find(host)
  if (target === undefined) {
    owner.sim.event(LOOKUP_MS, () => attempt.failed('ENOTFOUND'))
    return
  }
  sendSyn(attempt, target, 0)
}

/** Sends a SYN, and repeats it after 1, 3, 7, … seconds until there is a response. */
function sendSyn(attempt: Attempt, target: Machine, tries: number): void {
  if (attempt.done()) return
  const { network, owner } = attempt
  const { sim, host } = owner
  if (tries < SYN_RETRIES_MAX) {
    sim.event(SYN_RETRY_MS * 2 ** tries, () => sendSyn(attempt, target, tries + 1))
  }
  crossWire(attempt, host, target, () => {
    const listening = findListening(network, target, attempt.address, accepts)
    if (listening === undefined) {
      crossWire(attempt, target, host, () => attempt.failed('ECONNREFUSED'))
    } else if (listening.backlogCount < BACKLOG_MAX) {
      crossWire(attempt, target, host, () => {
        if (!attempt.done()) establish(attempt, listening)
      })
    }
  })
}

/**
 * Sends one packet of the TCP handshake. Calls `arrive` after the link's delay, unless the packet
 * is lost.
 */
function crossWire({ network }: Attempt, from: Machine, to: Machine, arrive: () => void): void {
  const link = network.link(from, to)
  if (network.blocked(from, to) || network.random.chance(link.loss)) return
  network.sim.event(network.random.between(link.minMs, link.maxMs), () => {
    if (!network.blocked(from, to)) arrive()
  })
}

function establish(attempt: Attempt, listening: Listening): void {
  const { network, owner, address } = attempt
  if (!listening.open) return attempt.failed('ECONNREFUSED')
  const loopback = isLoopback(address.host)
  const from = loopback ? address.host : owner.host.ip
  const here: Address = { host: from, port: ephemeralPort(owner.host) }
  const there = loopback ? address.host : listening.owner.host.ip
  const client = new SimConnection(network, owner, here, address)
  const local = { host: there, port: address.port }
  const server = new SimConnection(network, listening.owner, local, here)
  client.peer = server
  server.peer = client
  client.out.push({ kind: 'open', accept: () => accept(listening, server) })
  attempt.established(client)
}

function accept(listening: Listening, server: SimConnection): boolean {
  if (!listening.open) return false
  listening.backlogCount++
  listening.owner.turn('accept', () => {
    listening.backlogCount--
    if (listening.open) listening.onConnection(server)
    else server.destroy('the listener is closed')
  })
  return true
}

function isLocal(network: SimNetwork, host: Machine, name: string): boolean {
  if (isLoopback(name) || WILDCARDS.has(name)) return true
  return network.find(name) === host
}

type Match = (bound: string, wanted: string) => boolean

/**
 * True if a listener that is bound to the address `bound` accepts a connection to the address
 * `wanted` on the same host. A listener on a wildcard address accepts all connections. A listener
 * on loopback accepts only connections to loopback, and any other listener accepts only connections
 * that are not to loopback.
 */
const accepts: Match = (bound, wanted) =>
  WILDCARDS.has(bound) || isLoopback(bound) === isLoopback(wanted)

const overlaps: Match = (bound, wanted) => WILDCARDS.has(wanted) || accepts(bound, wanted)

function findListening(
  network: SimNetwork,
  host: Machine,
  wanted: Address,
  match: Match,
): Listening | undefined {
  for (const entry of network.listening) {
    const { owner, address } = entry
    if (owner.host !== host || address.port !== wanted.port) continue
    if (match(address.host, wanted.host)) return entry
  }
  return undefined
}

function freePort(network: SimNetwork, host: Machine): number {
  for (let port = EPHEMERAL_PORT_MIN; port <= PORT_MAX; port++) {
    if (findListening(network, host, { host: '0.0.0.0', port }, overlaps) === undefined) return port
  }
  throw network.sim.failure(`${host.name} has no free port`)
}

function ephemeralPort(host: Machine): number {
  const port = host.nextClientPort
  host.nextClientPort = port === PORT_MAX ? EPHEMERAL_PORT_MIN : port + 1
  return port
}

function failed(code: string, address: Address): NetworkError {
  return new NetworkError(code, address, `could not connect to ${formatAddress(address)}: ${code}`)
}
