/**
 * Sends requests and handles replies and events on an established connection (ZooKeeper 3.9
 * `ClientCnxn.SendThread.readResponse`). This is part of the core: it emits effects and returns an
 * `Outcome` when `client-cnxn.ts` must drop the connection or end the session.
 *
 * Replies arrive in request order. Three kinds of frames are outside that order and have special
 * xids: watch events (-1), pings (-2) and authentication (-4).
 */
import { AuthPacket, ErrorCode, errorName, OpCode, PathAndWatchRequest } from '@baton/jute'
import { PathRequest, Reader, SaslToken } from '@baton/jute'
import { ReplyHeader, WatcherEvent, WatcherType, Xid } from '@baton/jute'
import type { EventType } from '@baton/jute'
import { Fifo } from '@baton/runtime'
import type { Effects } from '@baton/runtime'
import type { AuthInfo, Effect, GiveUp } from './inputs-and-effects.ts'
import { opCodeOf, pathOf, findOperationProblem } from './operation-table.ts'
import { readResult, findWatchRegistration, writeOperation } from './operation-table.ts'
import type { Operation, Reply, WatchMode } from './operation.ts'
import { describeMissingChroot, type Chroot } from './paths.ts'
import { requestFrame, RequestQueue } from './request-queue.ts'
import type { Packet } from './request-queue.ts'
import { WatchManager } from './watch-manager.ts'
import type { Watch } from './watch-manager.ts'
import { AbortError, ZooKeeperError } from './zookeeper-error.ts'
import type { ErrorContext } from './zookeeper-error.ts'

export interface ConversationOptions {
  readonly chroot: Chroot
  readonly auth: readonly AuthInfo[]
  readonly outstandingMax: number
  readonly outstandingBytesMax: number
  readonly requestBytesMax: number
  readonly responseBytesMax: number
}

/** Identifies the current connection, and collects the effects that the driver will carry out. */
export interface Link {
  readonly generation: number
  readonly server: string
  readonly effects: Effects<Effect>
  readonly now: number
}

/**
 * What the client must do after it has received a frame: drop the connection (`broken`) or end the
 * session. Undefined means that the connection and the session both continue.
 */
export type Outcome =
  | { readonly kind: 'broken'; readonly reason: string }
  | { readonly kind: 'authFailed'; readonly reason: string }
  | { readonly kind: 'sessionClosed' }
  | undefined

interface Ping {
  reply: Reply<undefined> | undefined
  readonly sentAt: number
}

/**
 * One set of credentials of the session. `reply` is the callback of the `addAuth` call. It is
 * cleared when a server accepts the credentials for the first time.
 */
interface AuthEntry {
  readonly info: AuthInfo
  reply: Reply<undefined> | undefined
  /** The time at which the credentials were sent, or 0 if they have never been sent. */
  sentAt: number
}

const AUTH_MAX = 64
const AVERAGED_REPLIES = 8

export class Conversation {
  readonly watches = new WatchManager()
  /**
   * The highest zxid seen in a reply. After a reconnect, the new server must have at least this
   * zxid.
   */
  lastZxidSeen = 0
  /** True if the server has no quorum. Its replies then do not prove that the session is alive. */
  isReadOnly = false
  /**
   * The send time of the newest request that a server has answered. The server renewed the session
   * when it received that request, so the session cannot expire before this time plus the session
   * timeout.
   */
  lastAcknowledgedSendMs = Number.NEGATIVE_INFINITY
  /** A moving average of the size of the latest replies. */
  replyBytes = 0
  readonly #options: ConversationOptions
  readonly #queue: RequestQueue
  readonly #pings = new Fifo<Ping>()
  readonly #auth: AuthEntry[]
  readonly #authSent = new Fifo<AuthEntry>()
  /** The xid of a SASL or `sync` request that is sent before ordinary requests are allowed. */
  #earlyXid: number | undefined
  /**
   * The largest request that was unanswered when a server closed the connection. Servers close the
   * connection if a request exceeds their `jute.maxbuffer`. To find out whether that was the cause,
   * the client sends a harmless request of the same size on the next connection.
   */
  #suspect: Packet | undefined

  constructor(options: ConversationOptions) {
    this.#options = options
    this.#auth = options.auth.map(info => ({ info, reply: undefined, sentAt: 0 }))
    this.#queue = new RequestQueue(options.outstandingMax, options.outstandingBytesMax)
  }

  get outstandingCount(): number {
    return this.#queue.count
  }

  get outstandingBytes(): number {
    return this.#queue.bytes
  }

  /** The send time of the oldest unanswered request or ping, or undefined if there is none. */
  get oldestSentAt(): number | undefined {
    const request = this.#queue.oldestSent?.sentAt
    const ping = this.#pings.peek()?.sentAt
    if (request === undefined || ping === undefined) return request ?? ping
    return Math.min(request, ping)
  }

  /** Starts a new connection by sending the credentials, the watches and the queued requests. */
  open(link: Link): void {
    for (const entry of this.#auth) this.#sendAuth(entry, link)
    for (const request of this.watches.rearm(this.lastZxidSeen)) {
      const bytes = requestFrame(Xid.setWatches, request.opCode, writer => request.write(writer))
      this.#send(ownPacket('setWatches', Xid.setWatches, bytes), link)
    }
    if (this.#suspect !== undefined) this.#sendLengthTest(this.#suspect.bytes.length, link)
    for (const packet of this.#queue.sendWaiting(link.now)) sendBytes(packet.bytes, link)
  }

  /** Tests the server's size limit with a harmless `exists` request of the given size. */
  #sendLengthTest(bytes: number, link: Link): void {
    const xid = this.#queue.nextXid()
    const frame = (length: number): Buffer =>
      requestFrame(xid, OpCode.exists, writer => {
        PathAndWatchRequest.write(writer, { path: `/${'x'.repeat(length)}`, watch: false })
      })
    this.#send(ownPacket('lengthTest', xid, frame(bytes - frame(0).length)), link)
  }

  /** Sends an operation if the connection is `live`, and otherwise queues it. */
  submit(operation: Operation, reply: Reply<unknown>, link: Link, live: boolean): void {
    const refused = this.#refusal(operation)
    if (refused !== undefined) return answer(reply, refused, link)
    const packet = this.#buildPacket(operation, reply)
    const full = this.#sizeRefusal(operation, packet.bytes.length)
    if (full !== undefined) return answer(reply, full, link)
    if (live) this.#send(packet, link)
    else this.#queue.wait(packet)
  }

  #buildPacket(operation: Operation, reply: Reply<unknown> | undefined): Packet {
    const xid = this.#queue.nextXid()
    const bytes = requestFrame(xid, opCodeOf(operation), writer => {
      writeOperation(writer, operation, this.#options.chroot)
    })
    return { xid, operation, reply, bytes, sentAt: 0 }
  }

  #refusal(operation: Operation): ZooKeeperError | undefined {
    const problem = findOperationProblem(operation)
    if (problem !== undefined) return buildError(ErrorCode.badArguments, operation, problem)
    if (operation.kind !== 'removeWatches') return undefined
    const path = this.#options.chroot.toServer(operation.path)
    if (this.watches.has(WatcherType[operation.type], path)) return undefined
    return buildError(ErrorCode.noWatcher, operation, 'this client has no such watch')
  }

  /**
   * Returns an error if the request queue is full, or if the request is so large that the server
   * would close the connection. Returns undefined if the request may be sent.
   */
  #sizeRefusal(operation: Operation, bytes: number): ZooKeeperError | undefined {
    const most = this.#options.requestBytesMax
    if (bytes - 4 > most) {
      const detail = `the request has ${bytes - 4} bytes; the option requestBytesMax allows ${most}`
      return buildError(ErrorCode.marshallingError, operation, detail)
    }
    const full = this.#queue.refusal(bytes)
    return full === undefined ? undefined : buildError(ErrorCode.throttledOp, operation, full)
  }

  /**
   * Fails a call after a timeout or abort. A request that was already sent may still take effect.
   */
  giveUp(reply: Reply<unknown>, why: GiveUp, link: Link): void {
    const packet =
      this.#queue.withdraw(reply) ??
      this.#queue.findSent(each => each.reply === reply) ??
      (this.#suspect?.reply === reply ? this.#suspect : undefined)
    const entry = this.#auth.find(each => each.reply === reply)
    const ping = this.#pings.find(each => each.reply === reply)
    const asked = packet ?? entry ?? ping
    if (asked === undefined) return // The call has already been answered.
    asked.reply = undefined
    const about = {
      operation: entry === undefined ? 'ping' : `addAuth ${entry.info.scheme}`,
      // The client keeps credentials, and sends them on its next connection.
      isUnanswered: asked.sentAt > 0 || entry !== undefined,
      ...(packet === undefined || typeof packet.operation === 'string'
        ? {}
        : { operation: packet.operation.kind, path: pathOf(packet.operation) }),
    }
    answer(reply as Reply<undefined>, givenUp(why, about), link)
  }

  /**
   * Removes one watch function. If no other persistent watch of the same mode remains on the path,
   * also sends `removeWatches` to the server.
   */
  unwatch(path: string, watch: Watch, link: Link, live: boolean): void {
    const at = this.#options.chroot.toServer(path)
    for (const kind of this.watches.drop(at, watch)) {
      const mode: WatchMode = kind === 'persistent' ? kind : 'persistentRecursive'
      const isWanted = (packet: Packet): boolean => {
        const { operation } = packet
        if (typeof operation === 'string' || operation.kind !== 'addWatch') return false
        return operation.mode === mode && operation.path === path
      }
      // While the client is disconnected, no server holds the watch, so `removeWatches` is not
      // needed. The client simply does not set the watch again after it reconnects.
      if (!live || this.#queue.findSent(isWanted) !== undefined) continue
      this.#send(this.#buildPacket({ kind: 'removeWatches', path, type: mode }, undefined), link)
    }
  }

  /**
   * Removes the server's watches on a path, unless this client has a watch there or has requested
   * one. The request is never queued, because a server forgets its watches with the connection.
   */
  pruneWatches(path: string, reply: Reply<unknown>, link: Link, live: boolean): void {
    const { chroot } = this.#options
    const at = chroot.toServer(path)
    const setsWatch = (sent: Packet): boolean =>
      typeof sent.operation !== 'string' &&
      sent.reply !== undefined &&
      findWatchRegistration(sent.operation, ErrorCode.ok, chroot)?.path === at
    const operation = { kind: 'removeWatches', path, type: 'any' } as const
    const isNeeded =
      this.watches.has(WatcherType.any, at) || this.#queue.findSent(setsWatch) !== undefined
    if (!live || isNeeded || findOperationProblem(operation) !== undefined) {
      return answer(reply, undefined, link)
    }
    this.#send(this.#buildPacket(operation, reply), link)
  }

  /**
   * Sends a ping. Without a connection the ping is not queued but fails at once, because its
   * purpose is to test the current connection.
   */
  ping(reply: Reply<undefined> | undefined, link: Link, live: boolean): void {
    if (!live) return failPing(reply, ErrorCode.connectionLoss, link, 'there is no connection')
    if (this.#pings.length >= this.#options.outstandingMax) {
      const full = `the queue is full: ${this.#pings.length} pings have no answer yet`
      return failPing(reply, ErrorCode.throttledOp, link, full)
    }
    this.#pings.push({ reply, sentAt: link.now })
    sendBytes(requestFrame(Xid.ping, OpCode.ping), link)
  }

  /** Adds credentials, which are sent again on every later connection. */
  addAuth(info: AuthInfo, reply: Reply<undefined>, link: Link, live: boolean): void {
    if (this.#auth.length >= AUTH_MAX) {
      const detail = `a session holds at most ${AUTH_MAX} credentials`
      return answer(reply, new ZooKeeperError(ErrorCode.badArguments, { detail }), link)
    }
    const entry: AuthEntry = { info, reply, sentAt: 0 }
    this.#auth.push(entry)
    if (live) this.#sendAuth(entry, link)
  }

  closeSession(link: Link): void {
    const xid = this.#queue.nextXid()
    this.#send(ownPacket('closeSession', xid, requestFrame(xid, OpCode.closeSession)), link)
  }

  #sendAuth(entry: AuthEntry, link: Link): void {
    this.#authSent.push(entry)
    entry.sentAt = link.now
    const { scheme, auth } = entry.info
    const bytes = requestFrame(Xid.auth, OpCode.auth, writer => {
      AuthPacket.write(writer, { type: 0, scheme, auth })
    })
    sendBytes(bytes, link)
  }

  #send(packet: Packet, link: Link): void {
    this.#queue.sent(packet, link.now)
    sendBytes(packet.bytes, link)
  }

  /**
   * Builds a SASL request. The SASL login comes before all other requests, so this request does not
   * go through the request queue.
   */
  saslFrame(token: Uint8Array): Buffer {
    const xid = this.#nextEarlyXid()
    return requestFrame(xid, OpCode.sasl, writer => SaslToken.write(writer, { token }))
  }

  #nextEarlyXid(): number {
    const xid = this.#queue.nextXid()
    this.#earlyXid = xid
    return xid
  }

  /** Asks for the newest zxid with a `sync`, which makes the server catch up with the leader. */
  askNewestZxid(link: Link): void {
    const bytes = requestFrame(this.#nextEarlyXid(), OpCode.sync, writer => {
      PathRequest.write(writer, { path: '/' })
    })
    sendBytes(bytes, link)
  }

  /**
   * Finishes the check whether the ensemble has lost data. Returns the server's newest zxid from
   * the reply to `sync`, and closes the temporary session that was opened for the check.
   */
  endDataLossCheck(payload: Buffer, link: Link): number | Outcome {
    const header = ReplyHeader.read(new Reader(payload))
    if (header.xid !== this.#earlyXid)
      return broken(`a reply with the wrong xid ${header.xid} after a sync request`)
    if (header.err !== ErrorCode.ok)
      return broken(`the error ${errorName(header.err)} in reply to a sync request`)
    sendBytes(requestFrame(this.#nextEarlyXid(), OpCode.closeSession), link)
    this.#earlyXid = undefined
    return header.zxid
  }

  /** Reads the server's next SASL challenge, which is empty if the server has finished. */
  readChallenge(payload: Buffer): Uint8Array | Outcome {
    const reader = new Reader(payload)
    const header = ReplyHeader.read(reader)
    if (header.xid !== this.#earlyXid) {
      return broken(`a reply to xid ${header.xid} during the login`)
    }
    this.#earlyXid = undefined
    if (header.err !== ErrorCode.ok) {
      const reason = `the server refused the SASL login (${errorName(header.err)})`
      return { kind: 'authFailed', reason }
    }
    return Uint8Array.from(SaslToken.read(reader).token ?? [])
  }

  /** Handles a frame on a live connection. Throws a `JuteError` if the frame is malformed. */
  onFrame(payload: Buffer, link: Link): Outcome {
    const reader = new Reader(payload)
    const header = ReplyHeader.read(reader)
    switch (header.xid) {
      case Xid.notification:
        this.#onEvent(header.zxid, reader, link)
        return undefined
      case Xid.ping:
        return this.#onPing(header, link)
      case Xid.auth:
        return this.#onAuth(header, link)
      default:
        this.replyBytes += (payload.length - this.replyBytes) / AVERAGED_REPLIES
        return this.#onReply(header, reader, link)
    }
  }

  #onEvent(zxid: number, reader: Reader, link: Link): void {
    const { type, path } = WatcherEvent.read(reader)
    const event = {
      type: type as EventType,
      path: this.#options.chroot.toClient(path),
      zxid: zxid > 0 ? zxid : -1,
    }
    for (const watch of this.watches.take(event.type, path)) {
      link.effects.emit({ kind: 'event', watch, event })
    }
  }

  #onPing(header: ReplyHeader, link: Link): Outcome {
    const ping = this.#pings.shift()
    if (ping === undefined) return broken('an unexpected ping reply')
    this.#acknowledged(ping.sentAt)
    if (header.err !== ErrorCode.ok) failPing(ping.reply, header.err, link)
    else if (ping.reply !== undefined) answer(ping.reply, undefined, link)
    return undefined
  }

  #onAuth(header: ReplyHeader, link: Link): Outcome {
    const entry = this.#authSent.shift()
    if (entry === undefined) return broken('an unexpected authentication reply')
    if (header.err !== ErrorCode.ok) {
      const words = `the server refused the credentials of scheme "${entry.info.scheme}"`
      return { kind: 'authFailed', reason: words }
    }
    if (entry.reply !== undefined) answer(entry.reply, undefined, link)
    entry.reply = undefined
    return undefined
  }

  #onReply(header: ReplyHeader, reader: Reader, link: Link): Outcome {
    const packet = this.#queue.oldestSent
    if (packet === undefined) return broken(`a reply to xid ${header.xid}, which was never sent`)
    if (packet.xid !== header.xid) {
      return broken(`a reply to xid ${header.xid} where ${packet.xid} was expected`)
    }
    const answered = this.#readAnswer(packet, header, reader, link)
    this.#queue.answered()
    this.#acknowledged(packet.sentAt)
    if (header.zxid > this.lastZxidSeen) this.lastZxidSeen = header.zxid
    if (packet.operation === 'closeSession') return { kind: 'sessionClosed' }
    if (packet.operation === 'setWatches') return rearmed(header.err)
    // The previous connection was closed while a large request was unanswered. The server has now
    // answered a test request of the same size, so the size was not the cause. Fail the large
    // request with an ordinary connection loss.
    if (packet.operation === 'lengthTest') return this.failSuspect(ErrorCode.connectionLoss, link)
    const { reply } = packet
    this.#afterReply(packet.operation, header.err, link, reply !== undefined)
    if (reply !== undefined) link.effects.emit({ kind: 'reply', reply, ...answered })
    return undefined
  }

  /** Fails the call whose reply exceeds `responseBytesMax`. `payload` is only the reply header. */
  onTooLong(payload: Buffer, bytes: number, link: Link): Outcome {
    const header = ReplyHeader.read(new Reader(payload))
    const packet = this.#queue.oldestSent
    if (packet?.xid !== header.xid || typeof packet.operation === 'string') {
      return broken(`a frame of ${bytes} bytes that matches no request`)
    }
    this.#queue.answered()
    this.#acknowledged(packet.sentAt)
    if (header.zxid > this.lastZxidSeen) this.lastZxidSeen = header.zxid
    const most = this.#options.responseBytesMax
    const detail = `the answer has ${bytes} bytes; the option responseBytesMax allows ${most}`
    // The reply is too large to read, but the server has set the request's watch. Register the
    // watch here too, so that the caller learns when the data changes.
    this.#afterReply(packet.operation, header.err, link, packet.reply !== undefined)
    // The server did answer, so the error must say that the request may have taken effect.
    failPacket(packet, ErrorCode.marshallingError, link, true, detail)
    return undefined
  }

  #readAnswer(packet: Packet, header: ReplyHeader, reader: Reader, link: Link): Answer {
    const { operation } = packet
    if (typeof operation === 'string') return NOTHING
    if (header.err !== ErrorCode.ok) {
      const absent = operation.kind === 'exists' && header.err === ErrorCode.noNode
      if (absent) return NOTHING
      const isNoNode = header.err === ErrorCode.noNode
      const detail = isNoNode ? blameChroot(operation, this.#options.chroot) : undefined
      return { error: buildError(header.err, operation, detail, link.server), value: undefined }
    }
    try {
      return { error: undefined, value: readResult(reader, operation, this.#options.chroot) }
    } catch (error) {
      if (error instanceof ZooKeeperError) return { error, value: undefined }
      throw error
    }
  }

  /**
   * Updates the client's watch tables after a reply. If the caller has stopped waiting for the
   * reply (`isAwaited` is false), its watch is not added. The server has still set that watch, and
   * the client ignores the event that it causes.
   */
  #afterReply(operation: Operation, code: number, link: Link, isAwaited: boolean): void {
    const { chroot } = this.#options
    const left = isAwaited ? findWatchRegistration(operation, code, chroot) : undefined
    if (left !== undefined) this.watches.add(left.table, left.path, left.watch)
    if (operation.kind !== 'removeWatches' || code !== ErrorCode.ok) return
    const { path } = operation
    const removed = this.watches.remove(WatcherType[operation.type], chroot.toServer(path))
    for (const { watch, type } of removed) {
      link.effects.emit({ kind: 'event', watch, event: { type, path, zxid: -1 } })
    }
  }

  #acknowledged(sentAt: number): void {
    if (this.isReadOnly) return
    if (sentAt > this.lastAcknowledgedSendMs) this.lastAcknowledgedSendMs = sentAt
  }

  /**
   * Fails all requests that were sent but not answered; their outcome is unknown. If the server
   * closed the connection (`isClosedByServer`), a request may have exceeded its `jute.maxbuffer`.
   * The error for the largest request is then delayed until a test request of the same size on the
   * next connection shows whether the size was the cause.
   */
  failSent(code: number, link: Link, isClosedByServer = false): void {
    const sent = this.#queue.takeSent()
    if (sent.some(({ operation }) => operation === 'lengthTest')) {
      if (isClosedByServer) this.#failTooLong(link)
      else this.failSuspect(code, link)
    }
    if (isClosedByServer) this.#suspect ??= findOversizedPacket(sent)
    for (const packet of sent) if (packet !== this.#suspect) failPacket(packet, code, link, true)
    for (const { reply } of this.#pings.takeAll()) failPing(reply, code, link)
    for (const entry of this.#authSent.takeAll()) failAuth(entry, code, link, true)
  }

  failSuspect(code: number, link: Link, detail?: string): undefined {
    if (this.#suspect !== undefined) failPacket(this.#suspect, code, link, true, detail)
    this.#suspect = undefined
  }

  #failTooLong(link: Link): void {
    if (this.#suspect === undefined) return
    const bytes = this.#suspect.bytes.length - 4
    const detail =
      `the request has ${bytes} bytes, and the server closes the connection at that size: its limit, ` +
      'jute.maxbuffer, is too low'
    // The client blames the size because two connections in a row were closed, but two unrelated
    // outages would look the same. In that case the first server may have carried out the request.
    // The error therefore still says that the request may have taken effect.
    this.failSuspect(ErrorCode.marshallingError, link, detail)
  }

  /** Fails the requests that were never sent. */
  failWaiting(code: number, link: Link, detail?: string): void {
    for (const packet of this.#queue.takeWaiting()) failPacket(packet, code, link, false, detail)
    for (const entry of this.#auth) failAuth(entry, code, link, false)
  }
}

interface Answer {
  readonly error: ZooKeeperError | undefined
  readonly value: unknown
}

const NOTHING: Answer = { error: undefined, value: undefined }

/**
 * When a server closes the connection, a request below this size is never suspected of having
 * exceeded the server's `jute.maxbuffer`.
 */
const TOO_LONG_BYTES_MIN = 4096

function findOversizedPacket(sent: readonly Packet[]): Packet | undefined {
  const isAsked = ({ operation, reply, bytes }: Packet): boolean =>
    typeof operation !== 'string' && reply !== undefined && bytes.length >= TOO_LONG_BYTES_MIN
  const [longest] = sent.filter(isAsked).toSorted((a, b) => b.bytes.length - a.bytes.length)
  return longest
}

function ownPacket(
  operation: Exclude<Packet['operation'], Operation>,
  xid: number,
  bytes: Buffer,
): Packet {
  return { xid, operation, reply: undefined, bytes, sentAt: 0 }
}

function sendBytes(bytes: Uint8Array, link: Link): void {
  link.effects.emit({ kind: 'send', generation: link.generation, bytes })
}

function answer(reply: Reply<undefined>, error: ZooKeeperError | undefined, link: Link): void {
  link.effects.emit({ kind: 'reply', reply: reply as Reply<unknown>, error, value: undefined })
}

function broken(words: string): Outcome {
  return { kind: 'broken', reason: `the server sent ${words}` }
}

/**
 * Handles the reply to `setWatches`. An error drops the connection, because the client would
 * otherwise miss watch events without noticing.
 */
function rearmed(code: number): Outcome {
  if (code === ErrorCode.ok) return undefined
  return { kind: 'broken', reason: `the watches could not be set again: ${errorName(code)}` }
}

/** Returns a message if `noNode` for this operation can only mean that the chroot is missing. */
function blameChroot(operation: Operation, chroot: Chroot): string | undefined {
  const path = pathOf(operation)
  const isCreate = operation.kind === 'create' || operation.kind === 'create2'
  const needsOnlyRoot = isCreate ? path !== '/' && path?.lastIndexOf('/') === 0 : path === '/'
  return needsOnlyRoot && chroot.prefix !== '' ? describeMissingChroot(chroot.prefix) : undefined
}

export function givenUp(why: GiveUp, context: ErrorContext): ZooKeeperError {
  const code = ErrorCode.requestTimeout
  if (why.kind === 'timeout') {
    const detail = `there was no answer within ${why.timeoutMs} ms`
    return new ZooKeeperError(code, { ...context, detail })
  }
  return new AbortError(code, { ...context, detail: 'it was aborted', cause: why.reason })
}

function buildError(
  code: number,
  operation: Operation,
  detail?: string,
  server?: string,
  isUnanswered = false,
): ZooKeeperError {
  const context = { operation: operation.kind, path: pathOf(operation), server, isUnanswered }
  return new ZooKeeperError(code, { ...context, detail })
}

function failPacket(
  packet: Packet,
  code: number,
  link: Link,
  wasSent: boolean,
  detail?: string,
): void {
  const { operation, reply } = packet
  if (reply === undefined || typeof operation === 'string') return
  answer(reply, buildError(code, operation, detail, link.server, wasSent), link)
}

function failPing(
  reply: Reply<undefined> | undefined,
  code: number,
  link: Link,
  detail?: string,
): void {
  if (reply === undefined) return
  answer(reply, new ZooKeeperError(code, { operation: 'ping', server: link.server, detail }), link)
}

function failAuth(entry: AuthEntry, code: number, link: Link, isUnanswered: boolean): void {
  const { reply } = entry
  entry.reply = undefined
  const operation = `addAuth ${entry.info.scheme}`
  if (reply !== undefined)
    answer(reply, new ZooKeeperError(code, { operation, isUnanswered }), link)
}
