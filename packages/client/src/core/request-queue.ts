/**
 * Holds a session's unanswered requests in two ordered queues, unsent and sent, with a shared limit
 * on count and bytes. A sent request fails if its connection drops. It is never sent again, because
 * its outcome is unknown.
 */
import { RequestHeader, Writer } from '@baton/jute'
import { assert, Fifo } from '@baton/runtime'
import type { Operation, Reply } from './operation.ts'

/** A queued request. `operation` is a string for the requests that the client sends by itself. */
export interface Packet {
  readonly xid: number
  readonly operation: Operation | 'setWatches' | 'closeSession' | 'lengthTest'
  /** The caller's callback, or undefined if no caller is waiting for the reply. */
  reply: Reply<unknown> | undefined
  readonly bytes: Buffer
  /** The monotonic send time in ms, or 0 if the request has not been sent. */
  sentAt: number
}

const XID_MAX = 0x7fffffff

export class RequestQueue {
  readonly countMax: number
  readonly bytesMax: number
  readonly #waiting = new Fifo<Packet>()
  readonly #sent = new Fifo<Packet>()
  #bytes = 0
  #xid: number

  constructor(countMax: number, bytesMax: number, lastXid = 0) {
    this.#xid = lastXid
    this.countMax = countMax
    this.bytesMax = bytesMax
  }

  get count(): number {
    return this.#waiting.length + this.#sent.length
  }

  get bytes(): number {
    return this.#bytes
  }

  /** Returns the next xid. It wraps around to 1, because negative xids have special meanings. */
  nextXid(): number {
    this.#xid = this.#xid === XID_MAX ? 1 : this.#xid + 1
    return this.#xid
  }

  /**
   * Returns the reason why the queue has no room for a request of this size, or undefined if it has
   * room.
   */
  refusal(bytes: number): string | undefined {
    if (this.count >= this.countMax) {
      return `the queue is full: ${this.count} operations have no answer yet`
    }
    if (this.#bytes + bytes > this.bytesMax) {
      return `the queue is full: ${this.#bytes} bytes of operations have no answer yet`
    }
    return undefined
  }

  wait(packet: Packet): void {
    this.#bytes += sizeOf(packet)
    this.#waiting.push(packet)
  }

  sent(packet: Packet, now: number): void {
    packet.sentAt = now
    this.#bytes += sizeOf(packet)
    this.#sent.push(packet)
  }

  /** Marks all unsent requests as sent and returns them in order. */
  sendWaiting(now: number): readonly Packet[] {
    const packets = this.takeWaiting()
    for (const packet of packets) this.sent(packet, now)
    return packets
  }

  get oldestSent(): Packet | undefined {
    return this.#sent.peek()
  }

  answered(): void {
    const packet = this.#sent.shift()
    assert(packet !== undefined, 'a reply must belong to a packet that was sent')
    this.#bytes -= sizeOf(packet)
  }

  /** Removes an unsent request from the queue. */
  withdraw(reply: Reply<unknown>): Packet | undefined {
    const packet = this.#waiting.find(each => each.reply === reply)
    if (packet === undefined) return undefined
    this.#waiting.remove(packet)
    this.#bytes -= sizeOf(packet)
    return packet
  }

  findSent(isIt: (packet: Packet) => boolean): Packet | undefined {
    return this.#sent.find(isIt)
  }

  takeSent(): readonly Packet[] {
    return this.#release(this.#sent.takeAll())
  }

  takeWaiting(): readonly Packet[] {
    return this.#release(this.#waiting.takeAll())
  }

  #release(packets: readonly Packet[]): readonly Packet[] {
    for (const packet of packets) this.#bytes -= sizeOf(packet)
    return packets
  }
}

/** Setting many watches again after a reconnect must not make the client refuse calls. */
function sizeOf({ operation, bytes }: Packet): number {
  return operation === 'setWatches' ? 0 : bytes.length
}

/** Encodes a request frame: length, request header and body. */
export function requestFrame(xid: number, type: number, body?: (writer: Writer) => void): Buffer {
  const writer = new Writer()
  writer.int(0)
  RequestHeader.write(writer, { xid, type })
  body?.(writer)
  const bytes = writer.finish()
  bytes.writeInt32BE(bytes.length - 4, 0)
  return bytes
}
