import { connect, createServer } from 'node:net'
import type { Server, Socket } from 'node:net'
import type { Address } from '@baton/runtime'
import { freePorts } from './child.ts'
import type { CuttableFabric } from './cuttable-fabric.ts'
import type { PeerAddress } from './ensemble.ts'

const HOST = '127.0.0.1'
/** The delay that a lost packet causes: TCP's minimum retransmission timeout. */
const SENT_AGAIN_AFTER_MS = 200
/**
 * How long the proxy keeps trying to connect to a server. It has to retry, because it accepts a
 * connection before it knows whether that server is listening.
 */
const LISTENS_WITHIN_MS = 1_000
const DIAL_EVERY_MS = 10
/**
 * The size of an election connection's header: version, server id, and the length of the sender's
 * address.
 */
const ELECTION_HEADER_BYTES = 20

/** The faults on the path from one server to another. */
class Path {
  isCut = false
  delayMs = 0
  lossShare = 0
  /** Callbacks that run when a cut ends. */
  readonly waiting = new Set<() => void>()

  heal(): void {
    this.isCut = false
    this.delayMs = 0
    this.lossShare = 0
    for (const go of [...this.waiting]) go()
  }
}

/**
 * A test network in which all servers run on loopback, with a TCP proxy for each ordered pair of
 * servers. Each zoo.cfg names the proxies instead of the other servers, so a proxy knows which two
 * servers each of its connections links.
 *
 * While a link is cut, its proxy holds back data and close events until the link is repaired. That
 * imitates TCP retransmissions. The proxy still accepts new connections, but forwards nothing.
 */
export class ProxyFabric implements CuttableFabric {
  readonly name = 'proxy'
  readonly #count: number
  readonly #ports: readonly number[]
  readonly #roads = new Map<string, Path>()
  readonly #listeners: Server[] = []
  readonly #sockets = new Set<Socket>()

  private constructor(count: number, ports: readonly number[]) {
    this.#count = count
    this.#ports = ports
  }

  static async create(count: number): Promise<ProxyFabric> {
    const fabric = new ProxyFabric(count, await freePorts(3 * count + 2 * count * count))
    for (const [from, to] of fabric.#pairs()) await fabric.#listen(from, to)
    return fabric
  }

  clientAddress(sid: number): Address {
    return { host: HOST, port: this.#own(sid, 0) }
  }

  peerAddress(viewer: number, sid: number): PeerAddress {
    const [quorumPort, electionPort] =
      viewer === sid
        ? [this.#own(sid, 1), this.#own(sid, 2)]
        : [this.#proxy(viewer, sid, 0), this.#proxy(viewer, sid, 1)]
    return { host: HOST, quorumPort, electionPort }
  }

  command(_sid: number, command: readonly string[]): readonly string[] {
    return command
  }

  cut(from: number, to: number): void {
    this.#road(from, to).isCut = true
  }

  lose(share: number): void {
    for (const [from, to] of this.#pairs()) this.#road(from, to).lossShare = share
  }

  /**
   * Delays all data between servers by `ms`. Only the proxy network offers this, because not every
   * kernel can delay packets between network namespaces.
   */
  delay(ms: number): void {
    for (const [from, to] of this.#pairs()) this.#road(from, to).delayMs = ms
  }

  heal(): void {
    for (const road of this.#roads.values()) road.heal()
  }

  async close(): Promise<void> {
    for (const socket of this.#sockets) socket.destroy()
    await Promise.all(
      this.#listeners.map(server => new Promise<void>(resolve => server.close(() => resolve()))),
    )
  }

  #own(sid: number, which: 0 | 1 | 2): number {
    return this.#ports[3 * (sid - 1) + which] ?? 0
  }

  #proxy(viewer: number, sid: number, which: 0 | 1): number {
    const at = 2 * (this.#count * (viewer - 1) + (sid - 1)) + which
    return this.#ports[3 * this.#count + at] ?? 0
  }

  #pairs(): readonly (readonly [number, number])[] {
    const sids = Array.from({ length: this.#count }, (_, at) => at + 1)
    return sids.flatMap(from => sids.filter(to => to !== from).map(to => [from, to] as const))
  }

  #road(from: number, to: number): Path {
    const key = `${from}>${to}`
    const road = this.#roads.get(key) ?? new Path()
    this.#roads.set(key, road)
    return road
  }

  async #listen(from: number, to: number): Promise<void> {
    for (const which of [0, 1] as const) {
      const server = createServer({ allowHalfOpen: true }, socket =>
        this.#join(socket, which, from, to),
      )
      this.#listeners.push(server)
      const port = this.#proxy(from, to, which)
      await new Promise<void>(resolve => server.listen(port, HOST, resolve))
    }
  }

  #join(incoming: Socket, which: 0 | 1, from: number, to: number): void {
    this.#keep(incoming)
    const port = this.#own(to, which === 0 ? 1 : 2)
    const deadline = performance.now() + LISTENS_WITHIN_MS
    const dial = (): void => {
      if (incoming.destroyed) return
      const outgoing = connect({ host: HOST, port, allowHalfOpen: true })
      this.#keep(outgoing)
      const refused = (): void => {
        if (performance.now() > deadline) incoming.resetAndDestroy()
        else setTimeout(dial, DIAL_EVERY_MS)
      }
      outgoing.once('error', refused)
      outgoing.once('connect', () => {
        outgoing.off('error', refused)
        this.#wire({ incoming, outgoing, which }, from, to)
      })
    }
    incoming.on('error', () => incoming.destroy())
    dial()
  }

  #wire(
    pair: { readonly incoming: Socket; readonly outgoing: Socket; readonly which: 0 | 1 },
    from: number,
    to: number,
  ): void {
    const { incoming, outgoing, which } = pair
    const there = carry(incoming, outgoing, this.#road(from, to))
    outgoing.on('data', carry(outgoing, incoming, this.#road(to, from)))
    const self = `${HOST}:${this.#own(from, 2)}`
    const seen = `${HOST}:${this.#proxy(to, from, 1)}`
    incoming.on('data', which === 0 ? there : withAddress({ self, seen }, there))
  }

  #keep(socket: Socket): void {
    socket.setNoDelay(true)
    this.#sockets.add(socket)
    socket.on('close', () => this.#sockets.delete(socket))
  }
}

/**
 * Forwards data in order, with the delay that applied when it arrived, and returns the function
 * that accepts the data. Closes and errors are delayed in the same way.
 */
function carry(source: Socket, target: Socket, road: Path): (bytes: Buffer) => void {
  const steps: { readonly dueAt: number; readonly run: () => void }[] = []
  let timer: NodeJS.Timeout | undefined
  const move = (): void => {
    timer = undefined
    road.waiting.delete(move)
    for (let step = steps[0]; step !== undefined; step = steps[0]) {
      if (road.isCut) return void road.waiting.add(move)
      const waitMs = step.dueAt - performance.now()
      if (waitMs > 0) return void (timer = setTimeout(move, waitMs))
      steps.shift()
      step.run()
    }
  }
  const push = (run: () => void): void => {
    const lostMs = Math.random() < road.lossShare ? SENT_AGAIN_AFTER_MS : 0
    steps.push({ run, dueAt: performance.now() + road.delayMs + lostMs })
    if (timer === undefined) move()
  }
  source.on('end', () => push(() => target.end()))
  source.on('error', () => push(() => target.destroy()))
  source.on('close', () => push(() => target.end()))
  return bytes => push(() => void (target.destroyed || target.write(bytes)))
}

/**
 * Replaces the sender's address in the header of an election connection with that of the proxy.
 * Otherwise the peer would connect back directly. All addresses here have the same length.
 */
function withAddress(
  address: { readonly self: string; readonly seen: string },
  pass: (bytes: Buffer) => void,
): (bytes: Buffer) => void {
  let header: Buffer | undefined = Buffer.alloc(0)
  return bytes => {
    if (header === undefined) return pass(bytes)
    header = Buffer.concat([header, bytes])
    if (header.length < ELECTION_HEADER_BYTES + address.self.length) return
    const text = header.toString('latin1').replace(address.self, address.seen)
    header = undefined
    pass(Buffer.from(text, 'latin1'))
  }
}
