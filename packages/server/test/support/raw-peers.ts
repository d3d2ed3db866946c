/** Scripted peers of an ensemble. The test controls every packet that they send. */
import { PacketType, QuorumPacketDecoder, writeQuorumPacket, Writer } from '@baton/jute'
import type { QuorumPacket } from '@baton/jute'
import type { Connection, Runtime } from '@baton/runtime'
import { QuorumCnxnManager } from '../../src/election/quorum-cnxn-manager.ts'
import { NOTIFICATION_VERSION, type Notification } from '../../src/core/election/vote.ts'
import { ack, ackEpoch, hello } from '../zab/packets.ts'

const TIMEOUT_MS = 5_000
const DATA_BYTES_MAX = 8 * 1024 * 1024

/** One end of a connection on the quorum port. */
export class RawPeer {
  readonly connection: Connection
  closed = false
  #packets: QuorumPacket[] = []
  #waiting: ((packet: QuorumPacket | undefined) => void) | undefined

  constructor(connection: Connection) {
    this.connection = connection
    const decoder = new QuorumPacketDecoder(DATA_BYTES_MAX)
    connection.onClose = () => {
      this.closed = true
      this.#waiting?.(undefined)
    }
    connection.onData = bytes => decoder.push(Buffer.from(bytes), packet => this.#onPacket(packet))
  }

  #onPacket(packet: QuorumPacket): void {
    const waiting = this.#waiting
    this.#waiting = undefined
    if (waiting === undefined) this.#packets.push(packet)
    else waiting(packet)
  }

  send(type: number, zxid = -1, data: Uint8Array | null = null): void {
    const writer = new Writer()
    writeQuorumPacket(writer, type, zxid, data)
    this.connection.send(writer.finish())
  }

  /** Returns the next packet, or undefined after the connection has closed. */
  next(): Promise<QuorumPacket | undefined> {
    const first = this.#packets.shift()
    if (first !== undefined || this.closed) return Promise.resolve(first)
    return new Promise(resolve => (this.#waiting = resolve))
  }

  /** Returns the next packet of this type, and skips all packets before it. */
  async until(type: number): Promise<QuorumPacket> {
    for (;;) {
      const packet = await this.next()
      if (packet === undefined) throw new Error('the peer closed the link')
      if (packet.type === type) return packet
    }
  }

  /**
   * Sends a packet that is given as a `QuorumPacket` object, as the helpers in `packets.ts` build
   * it.
   */
  say({ type, zxid, data }: QuorumPacket): void {
    this.send(type, zxid, data)
  }
}

export async function dialQuorumPort(runtime: Runtime, sid: number): Promise<RawPeer> {
  const address = { host: `s${sid}`, port: 2888 }
  return new RawPeer(await runtime.network.connect(address, { timeoutMs: TIMEOUT_MS }))
}

/** Joins a leader as server `sid` with an empty history. Resolves when it is in sync. */
export async function joinAs(runtime: Runtime, leader: number, sid: number): Promise<RawPeer> {
  const peer = await dialQuorumPort(runtime, leader)
  peer.say(hello(sid, 0))
  const { zxid } = await peer.until(PacketType.leaderInfo)
  peer.say(ackEpoch(0, 0))
  await peer.until(PacketType.newLeader)
  peer.say(ack(zxid))
  await peer.until(PacketType.upToDate)
  peer.say(ack(zxid))
  return peer
}

/**
 * Plays the leader `sid`: makes the real servers elect it, and passes each learner's connection to
 * the test.
 */
export async function leadAs(
  runtime: Runtime,
  sid: number,
  others: readonly number[],
  onLearner: (peer: RawPeer) => void,
  history = (): { zxid: number; peerEpoch: number } => ({ zxid: 0, peerEpoch: 0 }),
): Promise<void> {
  const manager: QuorumCnxnManager = new QuorumCnxnManager({
    runtime,
    sid,
    electionAddress: { host: `s${sid}`, port: 3888 },
    peers: new Map(others.map(other => [other, { host: `s${other}`, port: 3888 }])),
    onMessage: (from, { state, electionEpoch }: Notification) => {
      if (state !== 'looking') return
      const vote = { leader: sid, ...history(), electionEpoch }
      const all = { ...vote, version: NOTIFICATION_VERSION, config: undefined }
      manager.send(from, { ...all, state: 'looking' })
      manager.send(from, { ...all, state: 'leading' })
    },
    onConnected: () => {},
    onDown: () => {},
  })
  const address = { host: `s${sid}`, port: 2888 }
  await runtime.network.listen(address, link => onLearner(new RawPeer(link)))
  await manager.start()
  manager.connectAll()
}
