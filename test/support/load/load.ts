/*
 * A load generator for a ZooKeeper ensemble that needs little processor time itself. Each
 * connection keeps `inFlight` requests outstanding. After each read from the socket, it sends one
 * new request for each reply, all in a single write. Replies arrive in the order of their requests,
 * so a request's latency is the time from its socket write to the socket read that contains its
 * reply.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import type { ConnectionOptions } from 'node:tls'
import type { Address } from '@baton/runtime'
import {
  closeFrame,
  createFrame,
  getDataFrame,
  REPLY_HEADER_BYTES,
  setDataFrame,
  XID_AT,
} from './frames.ts'
import { Histogram } from './histogram.ts'
import { RawConnection } from './raw-connection.ts'

export type LoadKind = 'write' | 'read' | 'mixed' | 'create'

export interface LoadOptions {
  /** The connections are distributed over these servers round-robin. */
  readonly servers: readonly Address[]
  readonly kind: LoadKind
  readonly connections: number
  /** The number of outstanding requests on each connection. */
  readonly inFlight: number
  /** How long to measure, after the warm-up. */
  readonly forMs: number
  readonly warmMs?: number
  readonly valueBytes?: number
  /** If set, the load stops after this many replies, even if `forMs` has not passed. */
  readonly operationsMax?: number
  /** TLS options. By default the connections are plain. */
  readonly tls?: ConnectionOptions | undefined
}

export interface LoadResult {
  readonly operations: number
  readonly perSecond: number
  readonly p50Ms: number
  readonly p99Ms: number
  readonly maxMs: number
  /** The number of replies with an error code. */
  readonly failed: number
  /** How many processor cores the load generator itself used. */
  readonly generatorCores: number
}

const SESSION_TIMEOUT_MS = 30_000
const STAT_BYTES = 68
/** In the mixed load, every tenth request is a write and the others are reads. */
const MIXED_WRITE_EVERY = 10

/** Runs the load and returns its statistics. Fails if a connection is refused or lost. */
export async function runLoad(options: LoadOptions): Promise<LoadResult> {
  const { servers, connections, warmMs = 0, forMs } = options
  const streams = Array.from({ length: connections }, (_, at) => {
    const address = servers[at % servers.length]
    if (address === undefined) throw new RangeError('load for no server')
    return new LoadStream(address, `/load-${at}`, options)
  })
  const ended = new AbortController()
  const pause = (ms: number): Promise<void> => sleep(ms, undefined, ended).catch(ignoreAbort)
  try {
    await Promise.all(streams.map(stream => stream.prepare()))
    const lost = Promise.race(streams.map(stream => stream.lost))
    const meter = new Meter(options.operationsMax ?? Number.POSITIVE_INFINITY)
    for (const stream of streams) stream.start(meter)
    await Promise.race([pause(warmMs), lost])
    meter.begin()
    await Promise.race([pause(forMs), meter.full, lost])
    const result = meter.result()
    await Promise.race([Promise.all(streams.map(stream => stream.finish())), lost])
    return result
  } finally {
    ended.abort()
    for (const stream of streams) stream.destroy()
  }
}

/** Ignores the error of a sleep that was aborted, and rethrows any other error. */
function ignoreAbort(error: unknown): void {
  if ((error as Error).name !== 'AbortError') throw error
}

class Meter {
  readonly full: Promise<void>
  #histogram = new Histogram()
  #failed = 0
  #beganAt = performance.now()
  #cpu = process.cpuUsage()
  readonly #operationsMax: number
  #onFull: () => void = () => {}

  constructor(operationsMax: number) {
    this.#operationsMax = operationsMax
    this.full = new Promise(resolve => (this.#onFull = resolve))
  }

  begin(): void {
    // Discard the measurements of the warm-up. A run with a fixed number of operations has no
    // warm-up, so it keeps all its measurements.
    if (this.#operationsMax !== Number.POSITIVE_INFINITY) return
    this.#histogram = new Histogram()
    this.#failed = 0
    this.#beganAt = performance.now()
    this.#cpu = process.cpuUsage()
  }

  add(ms: number, failed: boolean): void {
    this.#histogram.add(ms)
    if (failed) this.#failed += 1
    if (this.#histogram.count >= this.#operationsMax) this.#onFull()
  }

  result(): LoadResult {
    const seconds = (performance.now() - this.#beganAt) / 1_000
    const { user, system } = process.cpuUsage(this.#cpu)
    return {
      operations: this.#histogram.count,
      perSecond: this.#histogram.count / seconds,
      p50Ms: this.#histogram.percentileMs(0.5),
      p99Ms: this.#histogram.percentileMs(0.99),
      maxMs: this.#histogram.maxMs,
      failed: this.#failed,
      generatorCores: (user + system) / 1_000_000 / seconds,
    }
  }
}

/** One connection of the load generator. It keeps sending requests until it is told to finish. */
class LoadStream {
  readonly lost: Promise<never>
  readonly #link: RawConnection
  readonly #path: string
  readonly #data: Buffer
  readonly #requests: readonly Request[]
  readonly #inFlight: number
  readonly #sentAt: Float64Array
  #batch: Buffer
  #sent = 0
  #received = 0
  /**
   * The number of replies that arrived in the current read from the socket. The next write to the
   * socket sends one new request for each of these replies.
   */
  #due = 0
  #scheduled = false
  #now = 0
  #meter: Meter | undefined
  #onDrained: () => void = () => {}

  constructor(address: Address, path: string, options: LoadOptions) {
    this.#path = path
    this.#inFlight = options.inFlight
    this.#data = Buffer.alloc(options.valueBytes ?? 100, 'v')
    this.#requests = requestsOf(options.kind, path, this.#data)
    this.#sentAt = new Float64Array(options.inFlight)
    this.#batch = this.#newBatch()
    this.#link = new RawConnection(address, {
      sessionTimeoutMs: SESSION_TIMEOUT_MS,
      tls: options.tls,
    })
    this.lost = new Promise((_, reject) => {
      this.#link.onClose = cause =>
        reject(new Error(`load on ${address.host}:${address.port}: ${cause}`))
    })
    this.lost.catch(() => {})
  }

  /** Opens the session and creates this connection's znode. */
  async prepare(): Promise<void> {
    await this.#link.granted
    const created = new Promise<void>(resolve => (this.#link.onReply = () => resolve()))
    this.#link.write(createFrame(this.#path, this.#data))
    await Promise.race([created, this.lost])
  }

  start(meter: Meter): void {
    this.#meter = meter
    this.#link.onReply = (xid, err, frame) => this.#onReply(xid, err, frame.length)
    this.#due = this.#inFlight
    this.#send()
  }

  /** Stops sending, waits for the outstanding replies, and closes the session. */
  async finish(): Promise<void> {
    this.#meter = undefined
    if (this.#received < this.#sent) {
      await new Promise<void>(resolve => (this.#onDrained = resolve))
    }
    const closed = new Promise<void>(resolve => (this.#link.onClose = () => resolve()))
    this.#link.onReply = () => {}
    this.#link.write(closeFrame(1))
    await closed
  }

  destroy(): void {
    this.#link.destroy()
  }

  /**
   * Records a reply. If its xid or length is not the expected one, the request counts as failed.
   */
  #onReply(xid: number, err: number, bytes: number): void {
    if (xid < 0) return
    if (!this.#scheduled) {
      this.#scheduled = true
      this.#now = performance.now()
      process.nextTick(this.#send)
    }
    const sentAt = this.#sentAt[this.#received % this.#inFlight] ?? 0
    const { replyBytes } = this.#requests[this.#received % this.#requests.length] as Request
    this.#received += 1
    this.#due += 1
    const isOurs = xid === xidOf(this.#received) && (replyBytes === 0 || replyBytes === bytes)
    this.#meter?.add(this.#now - sentAt, err !== 0 || !isOurs)
  }

  readonly #send = (): void => {
    this.#scheduled = false
    if (this.#meter === undefined) {
      if (this.#received === this.#sent) this.#onDrained()
      return
    }
    if (!this.#link.isFlushed) this.#batch = this.#newBatch()
    const now = performance.now()
    let at = 0
    for (; this.#due > 0; this.#due--) {
      const { frame } = this.#requests[this.#sent % this.#requests.length] as Request
      this.#batch.set(frame, at)
      this.#sentAt[this.#sent % this.#inFlight] = now
      this.#sent += 1
      this.#batch.writeInt32BE(xidOf(this.#sent), at + XID_AT)
      at += frame.length
    }
    this.#link.write(this.#batch.subarray(0, at))
  }

  #newBatch(): Buffer {
    const longest = Math.max(...this.#requests.map(({ frame }) => frame.length))
    return Buffer.allocUnsafeSlow(longest * this.#inFlight)
  }
}

interface Request {
  readonly frame: Buffer
  /** The expected length of the reply frame, or 0 if it is not known in advance. */
  readonly replyBytes: number
}

/** Returns the xid of the nth request. Requests are counted from 1. */
function xidOf(nth: number): number {
  return nth & 0x3fff_ffff
}

/**
 * Returns the requests for this kind of load. A connection sends them in order, again and again.
 */
function requestsOf(kind: LoadKind, path: string, data: Buffer): readonly Request[] {
  const stat = REPLY_HEADER_BYTES + STAT_BYTES
  const write = { frame: setDataFrame(path, data), replyBytes: stat }
  const read = { frame: getDataFrame(path), replyBytes: stat + 4 + data.length }
  switch (kind) {
    case 'write':
      return [write]
    case 'read':
      return [read]
    case 'mixed':
      return [write, ...Array.from({ length: MIXED_WRITE_EVERY - 1 }, () => read)]
    case 'create':
      return [{ frame: createFrame(`${path}/n-`, data, 2), replyBytes: 0 }]
  }
}
