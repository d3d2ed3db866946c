/**
 * What servers of an ensemble tell each other once one leads (ZooKeeper 3.9 `QuorumPacket`,
 * `Leader`, `LearnerInfo`). Packets follow one another on the stream without a length before them:
 *
 *   type i32, zxid i64, data buffer, authinfo vector of Id (-1: none)
 *
 * so that only the parser knows where one ends, and a snapshot may lie between two of them.
 */
import { JuteError, Reader } from './reader.ts'
import { Id } from './records.ts'
import { StreamDecoder } from './stream-decoder.ts'
import {
  boolean,
  int,
  long,
  long64,
  nullableVector,
  record,
  rest,
  toTheEnd,
  trailing,
} from './types.ts'
import type { Writer } from './writer.ts'

/** Packet types (ZooKeeper 3.9 `Leader`). */
export const PacketType = {
  request: 1,
  proposal: 2,
  ack: 3,
  commit: 4,
  ping: 5,
  revalidate: 6,
  sync: 7,
  inform: 8,
  commitAndActivate: 9,
  newLeader: 10,
  followerInfo: 11,
  upToDate: 12,
  diff: 13,
  trunc: 14,
  snap: 15,
  observerInfo: 16,
  leaderInfo: 17,
  ackEpoch: 18,
  informAndActivate: 19,
} as const

const packetNames = new Map<number, string>(
  Object.entries(PacketType).map(([name, type]) => [type, name.toUpperCase()]),
)

/** PROPOSAL, ACK, … as ZooKeeper's logs have them. */
export function packetTypeName(type: number): string {
  return packetNames.get(type) ?? `type ${type}`
}

export interface QuorumPacket {
  readonly type: number
  /** -1 where a type has none. */
  readonly zxid: number
  readonly data: Buffer | null
  readonly authinfo: readonly Id[] | null
}

/** The protocol since ZooKeeper 3.4 ("ZAB 1.0"). */
export const ZAB_PROTOCOL_VERSION = 0x10000

/*
 * The data of packets. What stands last and may be missing is said by servers of ours alone; Java's
 * read what they know and pass over the rest.
 */

/** Of FOLLOWERINFO and OBSERVERINFO. The packet's zxid has the epoch it accepted. */
export const LearnerInfo = record('LearnerInfo', {
  serverId: long64,
  protocolVersion: int,
  /** Since 3.5. */
  configVersion: trailing(long),
  /** Its history is its own, also where that is empty. */
  isFounded: trailing(boolean),
})

/** Of LEADERINFO. The packet's zxid has the new epoch. */
export const LeaderInfo = record('LeaderInfo', {
  protocolVersion: int,
  /** No leader served between that epoch and this one. */
  ours: trailing(record('OurLeaderInfo', { isOurs: boolean, historyEpoch: int })),
  /** When its ensemble was founded, in ms since 1970, where that is known. */
  foundedAtMs: trailing(long),
})

/** For `currentEpoch` in ACKEPOCH: the promise does not count, it was given before. */
export const PROMISED_BEFORE = -1

/** Of ACKEPOCH. The packet's zxid is the end of the learner's log. */
export const AckEpoch = record('AckEpoch', {
  currentEpoch: int,
  /** Nothing up to there can be taken back by a TRUNC: it is in the oldest snapshot. */
  baseZxid: trailing(long),
})

/**
 * Of COMMITANDACTIVATE and INFORMANDACTIVATE: who is to lead from then on and, in the latter, the txn
 * that INFORM has.
 */
export const Activation = record('Activation', { leader: long64, txn: rest })

/** Of REQUEST, with who asks as the packet's authinfo. */
export const ForwardedRequest = record('ForwardedRequest', {
  sessionId: long64,
  cxid: int,
  type: int,
  body: rest,
})

/** Of REVALIDATE to a leader. `keeps`: for a connection that has the session already. */
export const Revalidate = record('Revalidate', {
  sessionId: long64,
  timeoutMs: int,
  keeps: trailing(boolean),
})

/** Of REVALIDATE, the leader's answer. */
export const Revalidated = record('Revalidated', {
  sessionId: long64,
  isValid: boolean,
  keeps: trailing(boolean),
})

/** Of PING to a leader: whom the learner heard since the last one. */
export const TouchedSessions = toTheEnd(
  record('TouchedSession', { sessionId: long64, timeoutMs: int }),
)

const AuthInfo = nullableVector(Id)
const NONE = -1
/** type, zxid, and the length of data. */
const HEAD_BYTES = 16
const ZXID_AT = 4
const DATA_LENGTH_AT = 12
const INT_BYTES = 4
/** Of all identities in a packet: Java's learners pass on as many as a client likes to prove. */
const AUTHINFO_BYTES_MAX = 16 * 1024 * 1024

export function writeQuorumPacket(
  writer: Writer,
  type: number,
  zxid: number,
  data: Uint8Array | null = null,
  authinfo: readonly Id[] | null = null,
): void {
  writer.int(type)
  writer.long(zxid)
  writer.bytes(data)
  if (authinfo === null) writer.int(NONE)
  else AuthInfo.write(writer, authinfo)
}

/** Cuts a stream into packets; a snapshot between them is taken over by `takeRest`. */
export class QuorumPacketDecoder extends StreamDecoder<QuorumPacket> {
  readonly #dataBytesMax: number

  constructor(dataBytesMax: number) {
    super()
    this.#dataBytesMax = dataBytesMax
  }

  protected cut(all: Buffer, onPacket: (packet: QuorumPacket) => boolean | void): number {
    let at = 0
    for (;;) {
      const end = this.#packetEnd(all, at)
      if (end === undefined) return at
      const dataLength = all.readInt32BE(at + DATA_LENGTH_AT)
      const dataAt = at + HEAD_BYTES
      const dataEnd = dataAt + Math.max(0, dataLength)
      const packet = {
        type: all.readInt32BE(at),
        zxid: readZxid(all, at + ZXID_AT),
        data: dataLength < 0 ? null : all.subarray(dataAt, dataEnd),
        authinfo: end - dataEnd === INT_BYTES ? null : AuthInfo.read(new Reader(all, dataEnd, end)),
      }
      at = end
      if (onPacket(packet) === false) return at
    }
  }

  /** undefined where the packet is not whole yet. */
  #packetEnd(all: Buffer, at: number): number | undefined {
    const left = all.length - at
    if (left < HEAD_BYTES) return this.#need(HEAD_BYTES)
    const dataLength = all.readInt32BE(at + DATA_LENGTH_AT)
    if (!packetNames.has(all.readInt32BE(at))) {
      throw new JuteError(`quorum packet: there is no type ${all.readInt32BE(at)}`)
    }
    if (dataLength < NONE || dataLength > this.#dataBytesMax) {
      throw new JuteError(
        `quorum packet: ${dataLength} bytes of data; at most ${this.#dataBytesMax} are allowed`,
      )
    }
    let end = at + HEAD_BYTES + Math.max(0, dataLength) + INT_BYTES
    if (all.length < end) return this.#need(end - at)
    const count = all.readInt32BE(end - INT_BYTES)
    const endMax = end + AUTHINFO_BYTES_MAX
    if (count < NONE || end + 2 * INT_BYTES * count > endMax) {
      throw new JuteError(`quorum packet: ${count} identities`)
    }
    for (let string = 0; string < 2 * count; string++) {
      if (all.length < end + INT_BYTES) return this.#need(end + INT_BYTES - at)
      const length = all.readInt32BE(end)
      if (length < NONE || end + length > endMax) {
        throw new JuteError(`quorum packet: an identity of ${length} bytes`)
      }
      end += INT_BYTES + Math.max(0, length)
      if (all.length < end) return this.#need(end - at)
    }
    return end
  }

  #need(bytes: number): undefined {
    this.neededBytes = bytes
    return undefined
  }
}

/** A zxid no server of ours can have is garbage, but the parser does not judge that: -2. */
function readZxid(buffer: Buffer, at: number): number {
  const value = buffer.readInt32BE(at) * 0x1_0000_0000 + buffer.readUInt32BE(at + 4)
  return Number.isSafeInteger(value) ? value : UNREADABLE_ZXID
}

const UNREADABLE_ZXID = -2
