import { ConnectRequest, ConnectResponse, Reader } from '@baton/jute'
import { ZOOKEEPER_PORT } from './cluster-conf.ts'

const LENGTH_BYTES = 4

/**
 * Reads the handshake of each ZooKeeper client connection, to learn which session the client asked
 * for and which session the server granted.
 */
export class SessionAnswers {
  #onAnswer
  #asked = new WeakMap()
  #received = new WeakMap()

  constructor(onAnswer) {
    this.#onAnswer = onAnswer
  }

  /**
   * Records the session id that a client asks for. No buffering is needed, because the connect
   * request is the first write on a connection and is always sent in one piece.
   */
  onSend(bytes, link) {
    if (link.remote.port !== ZOOKEEPER_PORT || this.#asked.has(link)) return
    if (Buffer.from(bytes).toString('latin1').startsWith('srvr')) return
    const { sessionId } = ConnectRequest.read(new Reader(bytes.subarray(LENGTH_BYTES)))
    this.#asked.set(link, sessionId)
    this.#received.set(link, Buffer.alloc(0))
  }

  onReceive(bytes, link) {
    const before = this.#received.get(link)
    if (before === undefined) return
    const all = Buffer.concat([before, bytes])
    this.#received.set(link, all)
    if (all.length < LENGTH_BYTES || all.length < LENGTH_BYTES + all.readInt32BE(0)) return
    this.#received.delete(link)
    const { sessionId } = ConnectResponse.read(new Reader(all.subarray(LENGTH_BYTES)))
    this.#onAnswer(this.#asked.get(link) ?? 0n, sessionId)
  }
}
