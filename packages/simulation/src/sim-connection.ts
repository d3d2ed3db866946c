/**
 * One end of a simulated TCP connection. The methods that simulate the kernel (`arrive`, `fail`,
 * `abandon`) keep working while the process is paused. The process's handlers are called only when
 * its event loop runs. The states are:
 *
 * - open: data flows in both directions.
 * - closing: this side has sent FIN. Data that still arrives is discarded.
 * - dead: the kernel no longer has the socket, and answers incoming segments with RST.
 */
import {
  type Address,
  type CloseCause,
  type Connection,
  SEND_MARK_BYTES,
  SEND_QUEUE_BYTES_MAX,
  SEND_QUEUE_REASON,
} from '@baton/runtime'
import type { SimEvent } from './event-queue.ts'
import type { LinkEnd, SimNetwork } from './sim-network.ts'
import type { Owner } from './world.ts'

/** The size of the kernel's send buffer. */
const KERNEL_BYTES = 256 * 1024
/** The size of the kernel's receive buffer. The TCP window closes when it is full. */
const RECEIVE_BYTES_MAX = 256 * 1024
/** The most bytes that libuv reads at once. */
const READ_BYTES_MAX = 64 * 1024

type Segment = { at: number } & (
  | { readonly kind: 'open'; readonly accept: () => boolean }
  | { readonly kind: 'data'; readonly bytes: Uint8Array }
  | { readonly kind: 'fin' }
  | { readonly kind: 'reset'; readonly reason: string }
)
type Unsent<T> = T extends unknown ? Omit<T, 'at'> : never

export class SimConnection implements Connection, LinkEnd {
  readonly process: Owner
  readonly remote: Address
  readonly local: Address
  readonly out: SimFlow
  peer: SimConnection | undefined
  receivedBytes = 0
  isForgotten = false
  readonly #network: SimNetwork
  #state: 'open' | 'closing' | 'dead' = 'open'
  #received: Uint8Array[] = []
  #powerless = false
  #finSent = false
  #finArrived = false
  #failure: string | undefined
  #paused = false
  #settled = false
  #turnDue = false
  #drainDue = false
  #sentBytes = 0
  #undelivered: CloseCause | undefined
  #data: ((bytes: Uint8Array) => void) | undefined
  #close: ((cause: CloseCause) => void) | undefined
  onDrain: () => void = () => {}

  constructor(network: SimNetwork, owner: Owner, local: Address, remote: Address) {
    this.process = owner
    this.local = local
    this.remote = remote
    this.#network = network
    this.out = new SimFlow(this.#network, this, () => this.peer as SimConnection)
    this.#network.connections.add(this)
  }

  get onData(): (bytes: Uint8Array) => void {
    return this.#data ?? (() => {})
  }

  set onData(run: (bytes: Uint8Array) => void) {
    this.#data = run
    this.#wake()
  }

  get onClose(): (cause: CloseCause) => void {
    return this.#close ?? (() => {})
  }

  set onClose(run: (cause: CloseCause) => void) {
    this.#close = run
    if (this.#undelivered !== undefined) this.#closeTurn()
  }

  get queuedBytes(): number {
    return Math.max(0, this.out.queuedBytes - KERNEL_BYTES)
  }

  get writtenBytes(): number {
    return this.#sentBytes - this.queuedBytes
  }

  get isDead(): boolean {
    return this.#state === 'dead'
  }

  /**
   * True if the host at this end of the connection has lost power. TCP segments that it had sent
   * and that did not arrive are then never retransmitted.
   */
  get isPowerless(): boolean {
    return this.#powerless
  }

  send(bytes: Uint8Array): boolean {
    if (!this.process.alive || this.#settled || this.#state !== 'open') return false
    if (bytes.length > 0) this.out.push({ kind: 'data', bytes })
    this.#sentBytes += bytes.length
    if (this.queuedBytes <= SEND_MARK_BYTES) return true
    this.#drainDue = true
    if (this.queuedBytes > SEND_QUEUE_BYTES_MAX) {
      this.#settle({ kind: 'reset', reason: SEND_QUEUE_REASON })
      this.#sendReset('ECONNRESET')
    }
    return false
  }

  pause(): void {
    this.#paused = true
  }

  resume(): void {
    this.#paused = false
    this.#wake()
  }

  close(reason?: string): void {
    if (!this.process.alive || this.#settled) return
    this.#settle(localCause(reason))
    this.#sendFin()
  }

  destroy(reason?: string): void {
    if (!this.process.alive || this.#state === 'dead') return
    if (!this.#settled) this.#settle(localCause(reason))
    this.#sendReset('ECONNRESET')
  }

  // The following methods simulate the kernel. They run even while the process is paused.

  arrive(segment: Segment): void {
    if (segment.kind === 'reset') return this.fail(segment.reason)
    if (segment.kind === 'open') {
      if (!segment.accept()) this.#sendReset('ECONNRESET')
      return
    }
    if (this.#state === 'dead') return this.out.push({ kind: 'reset', reason: 'ECONNRESET' })
    if (segment.kind === 'fin') {
      this.#finArrived = true
      if (this.#state === 'closing') this.#forgetIfDone()
      else this.#wake()
      return
    }
    if (this.#state === 'closing') return
    this.#received.push(segment.bytes)
    this.receivedBytes += segment.bytes.length
    this.#wake()
  }

  /** Breaks this end of the connection, because a RST arrived or retransmission timed out. */
  fail(reason: string): void {
    if (this.#state === 'dead') return
    this.#die()
    this.out.drop()
    if (this.#settled) return
    this.#failure = reason
    this.#wake()
  }

  /** Breaks both ends of the connection at once. */
  breakLink(reason: string): void {
    this.fail(reason)
    this.peer?.fail(reason)
  }

  /**
   * Closes the socket of a process that has ended. `how` selects what the peer receives: a RST
   * ('reset'), a FIN ('end'), or nothing, as after a power loss ('silent').
   */
  abandon(how: 'reset' | 'end' | 'silent'): void {
    if (this.#state === 'dead') return
    if (how === 'reset') this.#sendReset('ECONNRESET')
    else if (how === 'end') this.#sendFin()
    else this.#powerless = true
    this.#die()
  }

  /**
   * Called when sent data has reached the receiver's kernel. Runs the sender's `onDrain` handler if
   * its send queue has room again.
   */
  onMoved(): void {
    if (!this.#drainDue || this.queuedBytes > SEND_MARK_BYTES / 2) return
    this.#drainDue = false
    this.process.turn('data', () => {
      if (!this.#settled) this.onDrain()
    })
  }

  #sendFin(): void {
    if (this.#state !== 'open' || this.#finSent) return
    this.#finSent = true
    this.#state = 'closing'
    this.#received = []
    this.receivedBytes = 0
    this.out.push({ kind: 'fin' })
    this.peer?.out.onWindow()
    this.#forgetIfDone()
  }

  #sendReset(reason: string): void {
    this.out.drop()
    this.out.push({ kind: 'reset', reason })
    this.#die()
  }

  #forgetIfDone(): void {
    if (this.#finSent && this.#finArrived) this.#die()
  }

  #die(): void {
    this.#state = 'dead'
    if (this.peer === undefined || this.peer.isDead) {
      this.#network.connections.delete(this)
      if (this.peer !== undefined) this.#network.connections.delete(this.peer)
    }
  }

  // The following methods deliver received data and events to the process's handlers.

  #hasWork(): boolean {
    if (this.#settled || this.#paused || this.#data === undefined) return false
    return this.#received.length > 0 || this.#finArrived || this.#failure !== undefined
  }

  #wake(): void {
    if (this.#turnDue || !this.#hasWork()) return
    this.#turnDue = true
    // Deliver the data in a later pass of the process's event loop. This code can be reached from
    // inside a data handler that calls `resume` or sets `onData`, and delivering the data
    // immediately would call that handler again before it has returned.
    this.process.sim.event(0, () => {
      this.process.turn('data', () => {
        this.#turnDue = false
        if (this.#hasWork()) this.#read()
        this.#wake()
      })
    })
  }

  #read(): void {
    if (this.#received.length > 0) {
      const bytes = this.#take()
      this.peer?.out.onWindow()
      this.process.sim.note(this.process.label, 'received', bytes.length)
      this.#data?.(bytes)
      return
    }
    if (this.#failure !== undefined) this.#settle({ kind: 'reset', reason: this.#failure }, true)
    else {
      this.#settle({ kind: 'end' }, true)
      this.#sendFin()
    }
  }

  /**
   * Removes and returns the data for one read: all buffered bytes, up to 64 KiB. With the
   * probability `splitChance`, it returns only some of those bytes.
   */
  #take(): Uint8Array {
    const { splitChance } = this.#network
    const here = this.process.host
    const random = this.#network.randomOf(here, this.peer?.process.host ?? here)
    let length = Math.min(this.receivedBytes, READ_BYTES_MAX)
    if (length > 1 && random.chance(splitChance)) length = 1 + random.int(length - 1)
    const taken = new Uint8Array(length)
    let at = 0
    while (at < length) {
      const first = this.#received[0] as Uint8Array
      const part = first.subarray(0, length - at)
      taken.set(part, at)
      at += part.length
      if (part.length === first.length) this.#received.shift()
      else this.#received[0] = first.subarray(part.length)
    }
    this.receivedBytes -= length
    return taken
  }

  #settle(cause: CloseCause, inTurn = false): void {
    this.#settled = true
    this.#received = []
    this.receivedBytes = 0
    this.process.sim.note(this.process.label, `closed ${cause.kind}`, cause.reason)
    if (inTurn && this.#close !== undefined) return this.#close(cause)
    this.#undelivered = cause
    if (this.#close !== undefined) this.#closeTurn()
  }

  #closeTurn(): void {
    this.process.sim.event(0, () => {
      this.process.turn('close', () => {
        const cause = this.#undelivered
        this.#undelivered = undefined
        if (cause !== undefined) this.#close?.(cause)
      })
    })
  }
}

function localCause(reason: string | undefined): CloseCause {
  return reason === undefined ? { kind: 'local' } : { kind: 'local', reason }
}

/** One direction of a connection: an ordered queue of the segments in flight. */
class SimFlow {
  /** The number of data bytes that have not yet reached the receiver's kernel. */
  queuedBytes = 0
  readonly #network: SimNetwork
  readonly #from: SimConnection
  readonly #to: () => SimConnection
  #queue: Segment[] = []
  #pumping: SimEvent | undefined
  #givingUp: SimEvent | undefined
  #lastAt = 0

  constructor(network: SimNetwork, from: SimConnection, to: () => SimConnection) {
    this.#network = network
    this.#from = from
    this.#to = to
  }

  push(segment: Unsent<Segment>): void {
    const { sim } = this.#network
    const from = this.#from.process.host
    const to = this.#to().process.host
    const delayMs = this.#network.sampleDelayMs(from, to)
    if (delayMs === undefined) {
      // This TCP segment was lost on every retransmission. Break the connection with a timeout, as
      // TCP does.
      sim.event(0, () => this.#from.breakLink('ETIMEDOUT'))
      return
    }
    const { bytesPerMs = Infinity } = this.#network.link(from, to)
    const sendingMs = segment.kind === 'data' ? segment.bytes.length / bytesPerMs : 0
    this.#lastAt = Math.max(this.#lastAt, sim.now + delayMs) + sendingMs
    this.#queue.push({ ...segment, at: this.#lastAt } as Segment)
    if (segment.kind === 'data') this.queuedBytes += segment.bytes.length
    this.#arm()
  }

  /** Discards all segments that have not arrived yet. */
  drop(): void {
    this.#queue = []
    this.queuedBytes = 0
    this.#stop()
  }

  #stop(): void {
    const { sim } = this.#network
    if (this.#pumping !== undefined) sim.cancel(this.#pumping)
    if (this.#givingUp !== undefined) sim.cancel(this.#givingUp)
    this.#pumping = undefined
    this.#givingUp = undefined
  }

  /**
   * Retransmits the TCP segments that were held back while the link between the two hosts was cut.
   * Does nothing if the link is still cut.
   */
  kick(): void {
    const head = this.#queue[0]
    if (head === undefined || this.#pumping !== undefined || this.#isBlocked()) return
    const { sim } = this.#network
    this.#stop()
    const at = sim.now + this.#network.sampleRetransmitMs()
    for (const segment of this.#queue) segment.at = Math.max(segment.at, at)
    this.#lastAt = Math.max(this.#lastAt, at)
    this.#arm()
  }

  /** Resumes delivery after the receiver's window has reopened. */
  onWindow(): void {
    this.#arm()
  }

  #isBlocked(): boolean {
    if (this.#from.isForgotten) return true
    return this.#network.blocked(this.#from.process.host, this.#to().process.host)
  }

  #arm(): void {
    const head = this.#queue[0]
    if (head === undefined || this.#pumping !== undefined) return
    const { sim } = this.#network
    this.#pumping = sim.event(Math.max(0, head.at - sim.now), () => this.#pump())
  }

  #pump(): void {
    this.#pumping = undefined
    const { sim } = this.#network
    let moved = false
    for (;;) {
      const head = this.#queue[0]
      if (head === undefined || head.at > sim.now) break
      if (this.#isBlocked()) return this.#hold()
      if (head.kind === 'data' && this.#to().receivedBytes >= RECEIVE_BYTES_MAX) break
      this.#queue.shift()
      if (head.kind === 'data') {
        this.queuedBytes -= head.bytes.length
        moved = true
      }
      this.#to().arrive(head)
    }
    if (moved) this.#from.onMoved()
    const head = this.#queue[0]
    if (head !== undefined && head.at > sim.now) this.#arm()
  }

  /**
   * Handles TCP segments that cannot be delivered because the link is cut. They stay queued until
   * the link is healed or the TCP timeout expires. In two cases nothing would retransmit them, so
   * they are dropped: if the next segment is a RST, and if the sending host has lost power.
   */
  #hold(): void {
    if (this.#from.isPowerless || this.#queue[0]?.kind === 'reset') return this.drop()
    if (this.#givingUp !== undefined) return
    const { sim, tcpTimeoutMs } = this.#network
    this.#givingUp = sim.event(tcpTimeoutMs, () => {
      this.#givingUp = undefined
      if (this.#queue.length === 0 || !this.#isBlocked()) return
      this.drop()
      this.#from.fail('ETIMEDOUT')
    })
  }
}
