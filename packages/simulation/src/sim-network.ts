/**
 * The simulated network between hosts. It simulates delay, packet loss and cut links (links that
 * pass no packets), as a program experiences them over TCP.
 *
 * An open connection never loses bytes. Packet loss appears as a delay, or at worst as a connection
 * reset. While a link is cut, the data in flight is held back. When the test restores the link with
 * `heal`, that data arrives late, unless the sender has timed out (`tcpTimeoutMs`). Each direction
 * of a connection delivers its data in order, but independently of the other direction.
 */
import type { Address, Connection } from '@baton/runtime'
import type { SimRandom } from './sim-random.ts'
import type { Machine, Owner, World } from './world.ts'

export interface LinkOptions {
  readonly minMs: number
  readonly maxMs: number
  /**
   * The probability that a TCP segment is lost. The first loss delays the segment by 200 ms, and
   * the delay doubles with each further loss.
   */
  readonly loss: number
  /** The speed of each connection, in each direction. By default it is unlimited. */
  readonly bytesPerMs?: number
}

export interface CutOptions {
  /**
   * If true, only packets from the first host to the second are blocked. Otherwise both directions
   * are blocked.
   */
  readonly oneWay?: boolean
}

/** The part of the simulation in which the network looks up hosts. */
interface Hosts extends World {
  readonly hosts: readonly Machine[]
  host(name: string): Machine
}

/** One end of a connection, as the network sees it. */
export interface LinkEnd {
  readonly process: Owner
  readonly peer: LinkEnd | undefined
  readonly local: Address
  readonly remote: Address
  /** The queue of segments in flight from this end. */
  readonly out: { kick(): void }
  /** True if a firewall drops all packets that this end sends. */
  isForgotten: boolean
  breakLink(reason: string): void
  abandon(how: 'reset' | 'end' | 'silent'): void
}

/** A port that a process listens on. */
export interface Listening {
  readonly owner: Owner
  readonly address: Address
  readonly onConnection: (connection: Connection) => void
  backlogCount: number
  open: boolean
}

const DEFAULT_LINK: LinkOptions = { minMs: 0.2, maxMs: 1, loss: 0 }
const LOOPBACK: LinkOptions = { minMs: 0.02, maxMs: 0.08, loss: 0 }
const RETRANSMIT_MS_MIN = 200
const RETRANSMIT_COUNT_MAX = 8
const TCP_TIMEOUT_MS = 900_000
const SPLIT_CHANCE = 0.05

export class SimNetwork {
  readonly sim: Hosts
  /** If data stays unacknowledged for this long, the connection is reset at the sender. */
  tcpTimeoutMs = TCP_TIMEOUT_MS
  /** The probability that a read returns only a part of the available data. */
  splitChance = SPLIT_CHANCE
  /**
   * How long a lookup takes. With Infinity no name server answers, and the lookup fails after 20 s.
   * While this is undefined, all names are in /etc/hosts.
   */
  lookupMs: number | undefined
  readonly connections = new Set<LinkEnd>()
  readonly listening = new Set<Listening>()
  readonly random: SimRandom
  #defaultLink = DEFAULT_LINK
  readonly #links = new Map<Machine, Map<Machine, LinkOptions>>()
  readonly #aliases = new Map<string, Machine>()
  readonly #apart = new Map<Machine, SimRandom>()

  constructor(sim: Hosts) {
    this.sim = sim
    this.random = sim.random.fork('network')
  }

  /**
   * Sets the default delay and packet loss of all links. `setLink` overrides them for one pair of
   * hosts.
   */
  setDefault(options: Partial<LinkOptions>): void {
    this.#defaultLink = { ...this.#defaultLink, ...options }
  }

  /** Sets the delay and loss for both directions between two hosts. */
  setLink(a: Machine | string, b: Machine | string, options: Partial<LinkOptions>): void {
    for (const [from, to] of bothWays(this.#host(a), this.#host(b))) {
      const links = this.#links.get(from) ?? new Map<Machine, LinkOptions>()
      links.set(to, { ...this.link(from, to), ...options })
      this.#links.set(from, links)
    }
  }

  /**
   * Gives the links of this host a separate random generator for their delays. The host's traffic
   * then takes no numbers from the shared generator, so it does not change the delays on other
   * links.
   */
  setApart(host: Machine | string): void {
    const found = this.#host(host)
    this.#apart.set(found, this.random.fork(`apart/${found.name}`))
  }

  link(from: Machine, to: Machine): LinkOptions {
    if (from === to) return LOOPBACK
    return this.#links.get(from)?.get(to) ?? this.#defaultLink
  }

  cut(a: Machine | string, b: Machine | string, options: CutOptions = {}): void {
    const from = this.#host(a)
    const to = this.#host(b)
    from.cutTo.add(to)
    if (options.oneWay !== true) to.cutTo.add(from)
    this.sim.note('network', options.oneWay === true ? 'cut one way' : 'cut', pair(from, to))
  }

  /** Restores the link between two hosts after it was cut, in both directions. */
  heal(a: Machine | string, b: Machine | string): void {
    for (const [from, to] of bothWays(this.#host(a), this.#host(b))) from.cutTo.delete(to)
    this.sim.note('network', 'healed', pair(this.#host(a), this.#host(b)))
    this.kick()
  }

  healAll(): void {
    for (const host of this.sim.hosts) host.cutTo.clear()
    this.sim.note('network', 'healed all')
    this.kick()
  }

  /** Cuts the links between this host and all other hosts. */
  isolate(host: Machine | string): void {
    const alone = this.#host(host)
    for (const other of this.sim.hosts) if (other !== alone) this.cut(alone, other)
  }

  /** Cuts every link between hosts of different groups; hosts in no group keep all their links. */
  partition(groups: readonly (readonly (Machine | string)[])[]): void {
    groups.forEach((group, at) => {
      for (const other of groups.slice(at + 1)) {
        for (const a of group) for (const b of other) this.cut(a, b)
      }
    })
  }

  /** Resets both ends of every connection between two hosts. */
  reset(a: Machine | string, b: Machine | string): void {
    this.sim.note('network', 'reset', pair(this.#host(a), this.#host(b)))
    for (const end of this.#endsBetween(a, b)) end.breakLink('ECONNRESET')
  }

  /**
   * Makes a firewall forget the present connections between two hosts, or only those that have an
   * end at `port`. It drops their packets for ever, and tells neither end. New connections work.
   */
  forget(a: Machine | string, b: Machine | string, { port }: { port?: number } = {}): void {
    this.sim.note('network', 'forgot', pair(this.#host(a), this.#host(b)))
    for (const end of this.#endsBetween(a, b)) {
      end.isForgotten ||= port === undefined || end.local.port === port || end.remote.port === port
    }
  }

  #endsBetween(a: Machine | string, b: Machine | string): readonly LinkEnd[] {
    const [one, two] = [this.#host(a), this.#host(b)]
    return [...this.connections].filter(({ process: { host: from }, peer }) => {
      const to = peer?.process.host
      return (from === one && to === two) || (from === two && to === one)
    })
  }

  /** Adds another host name for a host. */
  alias(name: string, host: Machine | string): void {
    this.#aliases.set(name, this.#host(host))
  }

  // The methods below are internal to the simulation.

  /** Finds a host by its name, alias or IP address. */
  find(name: string): Machine | undefined {
    const alias = this.#aliases.get(name)
    if (alias !== undefined) return alias
    return this.sim.hosts.find(host => host.name === name || host.ip === name)
  }

  /** True if no packets can currently pass from `from` to `to`. */
  blocked(from: Machine, to: Machine): boolean {
    return !to.up || (from.cutTo.size > 0 && from.cutTo.has(to))
  }

  /** Returns the random generator for the link between two hosts. */
  randomOf(a: Machine, b: Machine): SimRandom {
    return this.#apart.get(a) ?? this.#apart.get(b) ?? this.random
  }

  /**
   * Picks a random delay for one TCP segment, including the time for retransmissions. Returns
   * undefined if the segment is lost so many times that the connection breaks.
   */
  sampleDelayMs(from: Machine, to: Machine): number | undefined {
    const link = this.link(from, to)
    const random = this.randomOf(from, to)
    let delayMs = random.between(link.minMs, link.maxMs)
    if (link.loss === 0) return delayMs
    for (let tries = 0; random.chance(link.loss); tries++) {
      if (tries === RETRANSMIT_COUNT_MAX) return undefined
      delayMs += RETRANSMIT_MS_MIN * 2 ** tries
    }
    return delayMs
  }

  /**
   * Picks a random delay between the moment a cut link is restored and the retransmission of the
   * data that was held back.
   */
  sampleRetransmitMs(): number {
    return this.random.between(1, RETRANSMIT_MS_MIN)
  }

  /**
   * Makes every connection try again to deliver the data that it has held back. It is called after
   * a cut link has been restored or a host has restarted.
   */
  kick(): void {
    for (const connection of this.connections) connection.out.kick()
  }

  #host(host: Machine | string): Machine {
    return typeof host === 'string' ? this.sim.host(host) : host
  }
}

function bothWays(a: Machine, b: Machine): readonly (readonly [Machine, Machine])[] {
  return [
    [a, b],
    [b, a],
  ]
}

function pair(a: Machine, b: Machine): string {
  return `${a.name} ${b.name}`
}
