/**
 * Tracks sessions and their deadlines (ZooKeeper 3.9 `SessionTrackerImpl`, `ExpiryQueue`).
 *
 * A deadline is rounded up to a whole step: floor((now + timeout) / step + 1) * step. So a session
 * never expires early, and at most one step late. Sessions with the same deadline share a bucket.
 * ZooKeeper's step is `tickTime`. Baton's is much shorter, because a failover waits for the expiry.
 *
 * Every request touches its session, so a touch only updates the deadline and leaves the session in
 * its bucket. When a bucket is due, each session with a later deadline moves to the right bucket.
 * That happens once per timeout instead of once per request. A session's bucket is never later than
 * its deadline, so no expiry is missed.
 *
 * `now` is the monotonic clock in milliseconds. A touch never shortens a deadline.
 *
 * In an ensemble, every server knows every session from the txns, but only the leader expires them.
 * `startExpiring` and `stopExpiring` switch between these modes. A new leader gives every session
 * its full timeout, because it does not know when the old leader last heard from the clients. A
 * learner collects the active sessions for its leader (`takeTouched`).
 */
import { ErrorCode } from '@baton/jute'
import { assert } from '@baton/runtime'

/**
 * A placeholder for the owner of a session that belongs to this server but has no connection at the
 * moment. A client must revalidate the session before it can write again.
 */
export const HERE: object = Object.freeze({ name: 'this server' })

export interface Session {
  readonly id: bigint
  timeoutMs: number
  /**
   * The client connection or learner from which writes of this session are accepted. It is `HERE`
   * if the session belongs to this server but currently has no connection.
   */
  owner: object | undefined
  /** The session's connection to this server, if any. */
  cnxn: { close(reason: string): void; onMoved(sessionTimeoutMs: number): void } | undefined
  /** Whether the session is being closed. Its further requests are refused. */
  closing: boolean
  /** Whether this is a local session, which is not logged and which only this server knows. */
  isLocal: boolean
  /** Whether the session's createSession txn has been applied. */
  committed: boolean
  /**
   * True if the session was active since the last call of `takeTouched`, so that the next call
   * returns it.
   */
  touched: boolean
  /** The expiry time on the monotonic clock, in milliseconds, rounded up to a whole step. */
  deadline: number
}

/** Returns a server's first session id: the server id in the top byte, then the start time. */
export function initialSessionId(serverId: number, wallTimeMs: number): bigint {
  const time = BigInt.asUintN(64, BigInt.asIntN(64, BigInt(Math.floor(wallTimeMs)) << 24n)) >> 8n
  const id = BigInt.asIntN(64, time | (BigInt(serverId) << 56n))
  // Skip Long.MIN_VALUE, because that `ephemeralOwner` marks a container znode.
  return id === -(1n << 63n) ? id + 1n : id
}

const PASSWORD_BYTES = 16
const PASSWORD_SALT = 0xb3415c00n
const LCG_FACTOR = 0x5deece66dn
const LCG_INCREMENT = 0xbn
const LCG_BITS = 48

/**
 * Returns a session's password, computed as in ZooKeeper 3.9 (`ZooKeeperServer.generatePasswd`): 16
 * bytes from a `java.util.Random` with the seed `id ^ 0xB3415C00`. Every server must be able to
 * compute the password from the session id, so it is not a real secret.
 */
export function sessionPassword(id: bigint): Buffer {
  const password = Buffer.alloc(PASSWORD_BYTES)
  let seed = BigInt.asUintN(LCG_BITS, id ^ PASSWORD_SALT ^ LCG_FACTOR)
  for (let at = 0; at < PASSWORD_BYTES; at += 4) {
    seed = BigInt.asUintN(LCG_BITS, seed * LCG_FACTOR + LCG_INCREMENT)
    // Java's `nextBytes` emits each int with its lowest byte first.
    password.writeUInt32LE(Number(seed >> 16n), at)
  }
  return password
}

export function negotiateTimeout(askedMs: number, minMs: number, maxMs: number): number {
  return Math.min(Math.max(askedMs, minMs), maxMs)
}

const EXPIRY_STEP_MS = 50

/** Returns the step to which deadlines are rounded up. */
export function expiryStepMs(tickTimeMs: number): number {
  return Math.min(tickTimeMs, EXPIRY_STEP_MS)
}

export class SessionTracker {
  readonly stepMs: number
  readonly #isLocal: boolean
  readonly #sessions = new Map<bigint, Session>()
  readonly #buckets = new Map<number, Session[]>()
  #expiring = true
  #touched: Session[] | undefined

  /** Creates a tracker for global sessions, or for local sessions if `isLocal` is true. */
  constructor(stepMs: number, isLocal = false) {
    assert(Number.isSafeInteger(stepMs) && stepMs > 0, 'the step must be a positive number of ms')
    this.stepMs = stepMs
    this.#isLocal = isLocal
  }

  get size(): number {
    return this.#sessions.size
  }

  /** Adds a session, or renews the timeout of a known one. A closing session stays closing. */
  track(id: bigint, timeoutMs: number, now: number): Session {
    const known = this.#sessions.get(id)
    if (known !== undefined) {
      known.timeoutMs = timeoutMs
      this.touch(known, now)
      return known
    }
    const session: Session = {
      id,
      timeoutMs,
      owner: undefined,
      cnxn: undefined,
      closing: false,
      isLocal: this.#isLocal,
      committed: false,
      touched: false,
      deadline: this.#deadline(timeoutMs, now),
    }
    this.#sessions.set(id, session)
    this.#enqueue(session)
    return session
  }

  /**
   * Tracks a session and marks it as committed, after its createSession txn or a load from disk.
   */
  commit(id: bigint, timeoutMs: number, now: number): Session {
    const session = this.#sessions.get(id) ?? this.track(id, timeoutMs, now)
    session.timeoutMs = timeoutMs
    session.committed = true
    return session
  }

  get(id: bigint): Session | undefined {
    return this.#sessions.get(id)
  }

  /** Extends a session's deadline. Returns false if the session is closed or closing. */
  touch(session: Session, now: number): boolean {
    if (session.closing) return false
    const deadline = this.#deadline(session.timeoutMs, now)
    if (deadline > session.deadline) session.deadline = deadline
    if (this.#touched !== undefined && !session.touched) {
      session.touched = true
      this.#touched.push(session)
    }
    return true
  }

  /**
   * Stops expiring sessions, because this server is a learner. It collects the active sessions
   * instead, to report them to the leader.
   */
  stopExpiring(): void {
    this.#expiring = false
    this.#buckets.clear()
    this.#touched ??= []
  }

  /** Starts expiring sessions, and gives each its full timeout from `now` on. */
  startExpiring(now: number): void {
    this.takeTouched()
    this.#touched = undefined
    this.#expiring = true
    this.#buckets.clear()
    for (const session of this.#sessions.values()) {
      session.deadline = this.#deadline(session.timeoutMs, now)
      this.#enqueue(session)
    }
  }

  /**
   * Returns the sessions that were active since the last call. Active sessions are collected only
   * after `stopExpiring`, which is the case on a learner.
   */
  takeTouched(): { readonly sessionId: bigint; readonly timeoutMs: number }[] {
    const touched = this.#touched ?? []
    if (this.#touched !== undefined) this.#touched = []
    const known: { readonly sessionId: bigint; readonly timeoutMs: number }[] = []
    for (const session of touched) {
      session.touched = false
      if (this.#sessions.get(session.id) !== session) continue
      known.push({ sessionId: session.id, timeoutMs: session.timeoutMs })
    }
    return known
  }

  /**
   * Discards the uncommitted session state when the leader changes: each session's owner, the
   * `closing` mark of a proposed closeSession, and the sessions whose createSession txn was never
   * committed. Returns the discarded sessions.
   */
  forgetProposed(): readonly Session[] {
    const dropped: Session[] = []
    for (const session of this.#sessions.values()) {
      session.owner = undefined
      session.closing = false
      if (!session.committed) dropped.push(session)
    }
    for (const { id } of dropped) this.remove(id)
    return dropped
  }

  /**
   * Checks whether `owner` may write for a session. Returns the code ok, sessionExpired for an
   * unknown or closing session, or sessionMoved if the session has another owner.
   */
  check(id: bigint, owner: object): number {
    const session = this.#sessions.get(id)
    if (session === undefined || session.closing) return ErrorCode.sessionExpired
    // A session without an owner belongs to the first connection or learner that uses it.
    session.owner ??= owner
    return session.owner === owner ? ErrorCode.ok : ErrorCode.sessionMoved
  }

  /** Removes a session after its closeSession txn has been applied. */
  remove(id: bigint): void {
    const session = this.#sessions.get(id)
    if (session === undefined) return
    // Mark the session as closing, so that `touch` fails for a connection that still refers to it.
    session.closing = true
    this.#sessions.delete(id)
  }

  /** Marks up to `countMax` expired sessions as closing and returns them. Each is returned only once. */
  expire(now: number, countMax = Infinity): readonly Session[] {
    const due: Session[] = []
    for (const at of [...this.#buckets.keys()].filter(at => at <= now).sort((a, b) => a - b)) {
      const bucket = this.#buckets.get(at) ?? []
      for (const [index, session] of bucket.entries()) {
        if (due.length === countMax) {
          bucket.splice(0, index)
          return due
        }
        this.#onBucketDue(session, now, due)
      }
      this.#buckets.delete(at)
    }
    return due
  }

  /** The earliest time at which `expire` may find a session, or Infinity. */
  get nextDueAt(): number {
    let earliest = Infinity
    for (const at of this.#buckets.keys()) earliest = Math.min(earliest, at)
    return earliest
  }

  sessions(): Iterable<Session> {
    return this.#sessions.values()
  }

  /** Returns the timeout of each committed session by id, for a snapshot. */
  timeouts(): Map<bigint, number> {
    const timeouts = new Map<bigint, number>()
    for (const { id, timeoutMs, committed } of this.#sessions.values()) {
      if (committed) timeouts.set(id, timeoutMs)
    }
    return timeouts
  }

  #onBucketDue(session: Session, now: number, due: Session[]): void {
    if (session.closing) return
    if (session.deadline > now) return this.#enqueue(session)
    session.closing = true
    due.push(session)
  }

  #enqueue(session: Session): void {
    if (!this.#expiring) return
    const bucket = this.#buckets.get(session.deadline)
    if (bucket === undefined) this.#buckets.set(session.deadline, [session])
    else bucket.push(session)
  }

  #deadline(timeoutMs: number, now: number): number {
    return Math.floor((now + timeoutMs) / this.stepMs + 1) * this.stepMs
  }
}
