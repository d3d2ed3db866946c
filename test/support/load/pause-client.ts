/*
 * A client that keeps writing one znode through one server, to measure pauses of the service. After
 * a lost connection it resumes its session, syncs, and reads the znode to learn whether the
 * unanswered write was applied. Each write increments the znode's version. So the version reveals
 * writes that were lost, applied twice, or made by another client.
 */
import type { Address } from '@baton/runtime'
import { createFrame, getDataFrame, REPLY_HEADER_BYTES, setDataFrame, syncFrame } from './frames.ts'
import type { Credentials } from './frames.ts'
import { RawConnection, SESSION_GONE } from './raw-connection.ts'

export interface PauseClientOptions {
  readonly server: Address
  readonly path: string
  readonly sessionTimeoutMs?: number
  /** The delay between a reply and the next write. */
  readonly thinkMs: number
}

const RECONNECT_EVERY_MS = 5
const VALUE = Buffer.alloc(100, 'p')
/** The offset of the version in a stat. It follows czxid, mzxid, ctime and mtime. */
const VERSION_IN_STAT = 32

type Asked = 'create' | 'write' | 'sync' | 'look'

export class PauseClient {
  /** The number of writes that were acknowledged, or found to be applied after a lost reply. */
  written = 0
  reconnects = 0
  /** The number of writes that were unanswered when a connection was lost. */
  inDoubt = 0
  /** A description of each violated guarantee. */
  readonly violations: string[] = []
  readonly #options: PauseClientOptions
  readonly #asked: Asked[] = []
  #link: RawConnection
  #session: Credentials | undefined
  #lastZxid = 0
  #hasNode = false
  #xid = 0
  #running = true
  #timer: NodeJS.Timeout | undefined
  #lastAnswerAt = performance.now()
  #longestPauseMs = 0
  #onFirst: () => void = () => {}
  #onIdle: () => void = () => {}

  constructor(options: PauseClientOptions) {
    this.#options = options
    this.#link = this.#connect()
  }

  /** Waits until the server has acknowledged this client's first write. */
  async ready(): Promise<void> {
    if (this.written > 0) return
    await new Promise<void>(resolve => (this.#onFirst = resolve))
  }

  /**
   * Returns the longest time between two acknowledged writes since the last call, including the
   * current wait.
   */
  takeLongestPauseMs(): number {
    const longest = Math.max(this.#longestPauseMs, performance.now() - this.#lastAnswerAt)
    this.#longestPauseMs = 0
    return longest
  }

  /** Waits for the outstanding reply, then drops the connection and lets the session expire. */
  async stop(withinMs = 30_000): Promise<void> {
    this.#running = false
    if (this.#asked.length > 0 || this.#link.isClosed) {
      const idle = new Promise<void>(resolve => (this.#onIdle = resolve))
      const late = setTimeout(() => {
        this.violations.push(`${this.#options.path}: no answer within ${withinMs} ms at the end`)
        this.#onIdle()
      }, withinMs)
      await idle
      clearTimeout(late)
    }
    clearTimeout(this.#timer)
    this.#link.onClose = () => {}
    this.#link.destroy()
  }

  #connect(): RawConnection {
    const { server, sessionTimeoutMs = 10_000 } = this.#options
    const link = new RawConnection(server, {
      sessionTimeoutMs,
      lastZxidSeen: this.#lastZxid,
      ...(this.#session === undefined ? {} : { session: this.#session }),
    })
    link.onReply = (xid, err, frame) => this.#onReply(xid, err, frame)
    link.onClose = cause => this.#onClose(cause)
    link.granted.then(granted => this.#onGranted(granted)).catch(() => {})
    return link
  }

  #onGranted(granted: Credentials): void {
    this.#session = granted
    if (!this.#hasNode) this.#ask('create')
    else {
      this.#ask('sync')
      this.#ask('look')
    }
  }

  #onClose(cause: string): void {
    if (cause === SESSION_GONE) {
      this.violations.push(`${this.#options.path}: the session was lost`)
      this.#onIdle()
      return
    }
    this.#lastZxid = Math.max(this.#lastZxid, this.#link.lastZxid)
    if (this.#session !== undefined && this.#asked.includes('write')) this.inDoubt += 1
    this.#asked.length = 0
    clearTimeout(this.#timer)
    this.#timer = setTimeout(() => {
      this.reconnects += 1
      this.#link = this.#connect()
    }, RECONNECT_EVERY_MS)
  }

  #ask(what: Asked): void {
    const { path } = this.#options
    this.#xid += 1
    this.#asked.push(what)
    const frame = {
      create: () => createFrame(path, VALUE, 0, this.#xid),
      write: () => setDataFrame(path, VALUE, this.#xid),
      sync: () => syncFrame(path, this.#xid),
      look: () => getDataFrame(path, this.#xid),
    }[what]()
    this.#link.write(frame)
  }

  #onReply(xid: number, err: number, frame: Buffer): void {
    if (xid < 0) return
    const what = this.#asked.shift()
    const nodeExists = -110
    if (err !== 0 && !(what === 'create' && err === nodeExists)) {
      this.violations.push(`${this.#options.path}: ${what} was answered with ${err}`)
    }
    if (what === 'create') {
      this.#hasNode = true
      if (err === nodeExists) return this.#ask('look')
      this.#next(0)
    } else if (what === 'write') {
      this.#seen(frame.readInt32BE(REPLY_HEADER_BYTES + VERSION_IN_STAT), 1)
      this.#next(this.#options.thinkMs)
    } else if (what === 'look') {
      const dataBytes = frame.readInt32BE(REPLY_HEADER_BYTES)
      this.#seen(frame.readInt32BE(REPLY_HEADER_BYTES + 4 + dataBytes + VERSION_IN_STAT), 0)
      this.#next(0)
    }
  }

  /**
   * Checks the znode's version against the number of writes that this client has counted. `least`
   * is the smallest allowed difference. The largest allowed difference is 1, because one unanswered
   * write may have been applied.
   */
  #seen(version: number, least: 0 | 1): void {
    const more = version - this.written
    if (more < least || more > 1) {
      const { path } = this.#options
      this.violations.push(`${path}: version ${version} after ${this.written} counted writes`)
    }
    this.written = version
    if (more === 0) return
    const now = performance.now()
    this.#longestPauseMs = Math.max(this.#longestPauseMs, now - this.#lastAnswerAt)
    this.#lastAnswerAt = now
    this.#onFirst()
  }

  #next(afterMs: number): void {
    if (!this.#running) return this.#onIdle()
    if (afterMs === 0) return this.#ask('write')
    this.#timer = setTimeout(() => this.#ask('write'), afterMs)
  }
}
