/** The request pipeline without sockets or a disk. The test decides when its log is synced. */
import { encode, OpCode, OPEN_ACL_UNSAFE, Writer } from '@baton/jute'
import type { ACL, AnyType, Id, TxnHeader } from '@baton/jute'
import * as jute from '@baton/jute'
import type { Auditor } from '../../src/core/requests/audit.ts'
import type { QuotaExcess } from '../../src/core/requests/quota-check.ts'
import type { RequestThrottleValues } from '../../src/config/server-settings.ts'
import type { SessionQueue } from '../../src/core/requests/request.ts'
import { PrepRequestProcessor } from '../../src/core/requests/prep-request-processor.ts'
import { RequestPipeline, type SessionCnxn } from '../../src/core/requests/request-pipeline.ts'
import type { Deliveries } from '../../src/core/requests/serving-role.ts'
import { Proposer } from '../../src/core/requests/proposer.ts'
import { OWN_SCHEMES, type AclRules } from '../../src/core/tree/acl.ts'
import { DataTree } from '../../src/core/tree/data-tree.ts'
import { SessionTracker, type Session } from '../../src/core/tree/session-tracker.ts'
import type { Txn } from '../../src/core/tree/txn.ts'
import type { WatchEvent } from '../../src/core/tree/watch-manager.ts'

/** A reply, a watch event or another action that the server directed at a fake connection. */
export type Sent =
  | { kind: 'reply'; xid: number; zxid: number; err: number; body: Buffer }
  | { kind: 'event'; type: number; path: string; zxid: number }
  | { kind: 'established' }
  | { kind: 'closed'; reason: string }

export class FakeCnxn implements SessionCnxn {
  readonly session: Session
  readonly queue: SessionQueue
  ids: Id[] = [{ scheme: 'ip', id: '127.0.0.1' }]
  isClosed = false
  isLocal = false
  sent: Sent[] = []
  #writer = new Writer()
  #reply = { xid: 0, zxid: 0 }

  constructor(session: Session, queue: SessionQueue) {
    this.session = session
    this.queue = queue
    session.owner = this
  }
  get sessionId(): bigint {
    return this.session.id
  }
  beginReply(xid: number, zxid: number): Writer {
    this.#reply = { xid, zxid }
    return (this.#writer = new Writer())
  }
  endReply(err: number): void {
    const body = err === 0 ? this.#writer.finish() : Buffer.alloc(0)
    this.sent.push({ kind: 'reply', ...this.#reply, err, body })
  }
  process(event: WatchEvent): void {
    this.sent.push({ kind: 'event', type: event.type, path: event.path, zxid: event.zxid })
  }
  finishSessionInit(): void {
    this.sent.push({ kind: 'established' })
  }
  onAnswered(): void {}
  close(reason: string): void {
    this.sent.push({ kind: 'closed', reason })
  }
  reject(reason: string): void {
    this.close(reason)
  }
  /** Returns the items that were sent since the last call. */
  take(): Sent[] {
    return this.sent.splice(0)
  }
  /**
   * Returns the items that were sent since the last call, as short texts for assertions. For
   * example, `3:0` is a reply with xid 3 and error code 0, and `event 1 /a` is a watch event of
   * type 1.
   */
  words(): string[] {
    return this.take().map(sent => {
      if (sent.kind === 'reply') return `${sent.xid}:${sent.err}`
      return sent.kind === 'event' ? `event ${sent.type} ${sent.path}` : sent.kind
    })
  }
}

export interface WorldOptions {
  readonly extendedTypes?: boolean
  readonly skipAcl?: boolean
  readonly audit?: Auditor
  readonly enforceQuota?: boolean
  readonly requestThrottle?: Partial<RequestThrottleValues>
}

/** The ACL rules of a server with the default configuration. */
export const OWN_RULES: AclRules = { skipAcl: false, aclSchemes: OWN_SCHEMES }

export const FRAME_BYTES_MAX = 4096

const NO_THROTTLE: RequestThrottleValues = {
  requestsMax: 0,
  waitMsMax: 0,
  largeBytesMin: -1,
  largeBytesMax: 1,
}

export class PipelineWorld {
  readonly tree: DataTree
  readonly sessions = new SessionTracker(1000)
  readonly logged: { header: TxnHeader; txn: Txn }[] = []
  readonly closedSessions: bigint[] = []
  readonly exceeded: QuotaExcess[] = []
  readonly pipeline: RequestPipeline
  readonly proposer: Proposer
  /** The txns that are ordered but not yet synced. */
  readonly #waiting = []
  nowMs = 0
  wallTimeMs = 1_700_000_000_000
  #nextSession = 0x100n

  constructor(options: WorldOptions = {}) {
    const extendedTypes = options.extendedTypes ?? false
    this.tree = new DataTree({ extendedTypes })
    const { tree, sessions } = this
    const aclRules = { ...OWN_RULES, skipAcl: options.skipAcl ?? false }
    this.pipeline = new RequestPipeline({
      readLimits: { multiReadOpsMax: 1000, multiReadBytesMax: FRAME_BYTES_MAX },
      tree,
      aclRules,
      audit: options.audit,
      now: () => this.nowMs,
      applied: {
        onSessionCreated: (id, timeoutMs) => void sessions.commit(id, timeoutMs, this.nowMs),
        onSessionClosed: id => {
          this.closedSessions.push(id)
          sessions.remove(id)
        },
      },
      upgradeSession: () => false,
      outstandingMax: 1000,
      unsyncedBytes: () => 0,
      syncedZxid: () => Infinity,
      requestThrottle: { ...NO_THROTTLE, ...options.requestThrottle },
    })
    const quotaRules = {
      enforceQuota: options.enforceQuota ?? false,
      onQuotaExceeded: (excess: QuotaExcess) => void this.exceeded.push(excess),
    }
    const limits = { reconfigEnabled: false, frameBytesMax: FRAME_BYTES_MAX, quotaRules }
    const prepOptions = { tree, sessions, lastZxid: 0, extendedTypes, aclRules, ...limits }
    this.proposer = new Proposer({
      name: 'standalone',
      claims: undefined,
      prep: new PrepRequestProcessor(prepOptions),
      sessions,
      deliveries: this.pipelineDeliveries,
      onPrepared: request => {
        this.logged.push({ header: request.header, txn: request.txn })
        this.#waiting.push({ header: request.header, txn: request.txn, request })
      },
      onZxidsUsedUp: () => {},
      now: () => this.nowMs,
      wallTime: () => this.wallTimeMs,
      onMoved: () => {},
    })
    this.pipeline.role = this.proposer
  }

  get pipelineDeliveries(): Deliveries {
    return {
      deliver: (header, txn, request) => this.pipeline.commit.deliver(header, txn, request),
      deliverSync: request => this.pipeline.commit.deliverSync(request),
      onRevalidated: () => {},
    }
  }

  /**
   * Returns a connection whose session is in the session tracker, although no createSession txn was
   * submitted for it.
   */
  session(): FakeCnxn {
    const session = this.sessions.track(this.#nextSession++, 10_000, this.nowMs)
    return new FakeCnxn(session, this.pipeline.commit.queueOf(session.id))
  }

  /** Returns a connection with an established session. */
  cnxn(): FakeCnxn {
    const cnxn = this.session()
    this.pipeline.createSession(cnxn, 10_000, this.time())
    this.sync()
    cnxn.take()
    return cnxn
  }

  time(): { nowMs: number; wallTimeMs: number } {
    return { nowMs: this.nowMs, wallTimeMs: this.wallTimeMs }
  }

  request(cnxn: FakeCnxn, xid: number, type: number, body: Buffer = Buffer.alloc(0)): void {
    const header = encode(jute.RequestHeader, { xid, type })
    this.pipeline.onRequest(cnxn, Buffer.concat([header, body]), this.time())
  }

  /** Syncs and applies all logged txns. */
  sync(): void {
    this.syncFirst(this.#waiting.length)
  }

  /** Syncs and applies only the given number of the oldest unsynced txns. */
  syncFirst(count: number): void {
    for (const entry of this.#waiting.splice(0, count)) this.proposer.deliver(entry)
    this.pipeline.resumeThrottled(this.nowMs)
  }

  /** Sends a request, syncs the log, and returns the reply. */
  call(cnxn: FakeCnxn, type: number, body?: Buffer): Extract<Sent, { kind: 'reply' }> {
    this.request(cnxn, 77, type, body)
    this.sync()
    const reply = cnxn.take().find(sent => sent.kind === 'reply')
    if (reply?.kind !== 'reply') throw new Error(`operation ${type} was not answered`)
    return reply
  }

  /** Creates a znode, and returns its path or the error code. */
  create(cnxn: FakeCnxn, path: string, flags = 0, acl: readonly ACL[] | null = OPEN_ACL_UNSAFE) {
    const reply = this.call(cnxn, OpCode.create, create(path, flags, acl))
    return reply.err === 0 ? jute.decode(jute.CreateResponse, reply.body).path : reply.err
  }
}

export function create(path: string, flags = 0, acl: readonly ACL[] | null = OPEN_ACL_UNSAFE) {
  return encode(jute.CreateRequest, { path, data: Buffer.from('x'), acl, flags })
}

export function remove(path: string, version = -1): Buffer {
  return encode(jute.DeleteRequest, { path, version })
}

export function setData(path: string, data: string, version = -1): Buffer {
  return encode(jute.SetDataRequest, { path, data: Buffer.from(data), version })
}

export function path(name: string): Buffer {
  return encode(jute.PathRequest, { path: name })
}

export function read(name: string, watch = false): Buffer {
  return encode(jute.PathAndWatchRequest, { path: name, watch })
}

export function multi(...ops: jute.MultiRequestOp[]): Buffer {
  return encode(jute.MultiRequest, ops)
}

export function bytes<T>(type: AnyType, value: T): Buffer {
  return encode(type, value)
}
