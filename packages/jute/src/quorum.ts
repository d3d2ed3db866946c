/**
 * The packets between a leader and its learners (ZooKeeper 3.9 `QuorumPacket`, `Leader`,
 * `LearnerInfo`). A packet has this layout:
 *
 *   type i32, zxid i64, data buffer, authinfo vector of Id (-1 if absent)
 *
 * Packets have no length prefix, so the end of a packet is found only by parsing it. A snapshot can
 * be sent on the same stream between two packets.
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
  /** Baton's extension. A leader sends it only to a learner whose ACKEPOCH has `hostTimeoutMs`. */
  hostTimeout: 100,
} as const

const packetNames = new Map<number, string>(
  Object.entries(PacketType).map(([name, type]) => [type, name.toUpperCase()]),
)

/** Returns the name of a packet type as in ZooKeeper's logs, such as PROPOSAL or ACK. */
export function packetTypeName(type: number): string {
  return packetNames.get(type) ?? `type ${type}`
}

export interface QuorumPacket {
  readonly type: number
  /** The packet's zxid, or -1 for packet types that have no zxid. */
  readonly zxid: number
  readonly data: Buffer | null
  readonly authinfo: readonly Id[] | null
}

/** The protocol version since ZooKeeper 3.4 ("ZAB 1.0"). */
export const ZAB_PROTOCOL_VERSION = 0x10000

/**
 * The records below describe the `data` field of quorum packets. A field marked `trailing` is
 * optional and comes at the end of its record. Except for `configVersion`, the optional fields are
 * Baton's extensions. ZooKeeper's Java servers never send these extensions and ignore them.
 */

/**
 * The data of FOLLOWERINFO and OBSERVERINFO. The packet's zxid carries the learner's
 * `acceptedEpoch`.
 */
export const LearnerInfo = record('LearnerInfo', {
  serverId: long64,
  protocolVersion: int,
  /** The version of the learner's quorum configuration. ZooKeeper sends it since 3.5. */
  configVersion: trailing(long),
  /**
   * True if the learner knows that its txn history is valid. The flag matters if the history is
   * empty. That is normal in a newly created ensemble, but without this flag it could also mean
   * that the learner has lost its data.
   */
  isFounded: trailing(boolean),
})

/** The data of LEADERINFO. The packet's zxid carries the new epoch. */
export const LeaderInfo = record('LeaderInfo', {
  protocolVersion: int,
  /**
   * An extension that only a Baton leader sends. With it, the leader assures the learner that no
   * leader has served clients in any epoch between `historyEpoch` and the new epoch.
   */
  ours: trailing(record('OurLeaderInfo', { isOurs: boolean, historyEpoch: int })),
  /**
   * The time at which the leader's ensemble was first created, in ms since 1970, if it is known.
   */
  foundedAtMs: trailing(long),
})

/**
 * The value that a learner sends as `currentEpoch` in ACKEPOCH if it had already accepted the new
 * epoch earlier. Such an acknowledgement does not count toward the quorum.
 */
export const PROMISED_BEFORE = -1

/** The data of ACKEPOCH. The packet's zxid is the last zxid in the learner's log. */
export const AckEpoch = record('AckEpoch', {
  currentEpoch: int,
  /**
   * The zxid of the learner's oldest snapshot. The learner cannot undo txns that this snapshot
   * contains, so the leader must not send a TRUNC to an earlier zxid.
   */
  baseZxid: trailing(long),
  /** The learner offers to give up on a leader whose host is unreachable for this long. 0: never. */
  hostTimeoutMs: trailing(int),
  /** After a false alarm, the learner's host timeout applies only when this time has passed. */
  hostTimeoutDelayMs: trailing(int),
})

/** The data of HOSTTIMEOUT: the timeout that the leader and its learners use from now on. */
export const HostTimeout = record('HostTimeout', { timeoutMs: int })

/**
 * The data of the packets COMMITANDACTIVATE and INFORMANDACTIVATE, which commit a reconfiguration.
 * `leader` is the ID of the server that is designated to lead the new configuration. Only
 * INFORMANDACTIVATE has a `txn`, in the same format as in an INFORM packet.
 */
export const ConfigActivation = record('ConfigActivation', { leader: long64, txn: rest })

/**
 * The data of a REQUEST packet, with which a learner forwards a client's request to the leader. The
 * packet's `authinfo` field carries the client's authenticated identities.
 */
export const ForwardedRequest = record('ForwardedRequest', {
  sessionId: long64,
  cxid: int,
  type: int,
  body: rest,
})

/**
 * The data of a REVALIDATE packet, with which a learner asks the leader whether a session is still
 * valid. `keeps` is true if the session's client has stayed connected to the learner, and false if
 * the client has just reconnected.
 */
export const Revalidate = record('Revalidate', {
  sessionId: long64,
  timeoutMs: int,
  keeps: trailing(boolean),
})

/** The data of the leader's response to REVALIDATE. */
export const Revalidated = record('Revalidated', {
  sessionId: long64,
  isValid: boolean,
  keeps: trailing(boolean),
})

/** The data of a learner's PING: the sessions that have been active since its previous PING. */
export const TouchedSessions = toTheEnd(
  record('TouchedSession', { sessionId: long64, timeoutMs: int }),
)

const AuthInfo = nullableVector(Id)
const NONE = -1
/** The size of the type, the zxid and the data length at the start of a packet. */
const HEAD_BYTES = 16
const ZXID_AT = 4
const DATA_LENGTH_AT = 12
const INT_BYTES = 4
/**
 * The size limit for a packet's `authinfo` field. The limit is high because a client can add any
 * number of identities to its connection, and a Java learner forwards all of them to the leader.
 */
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

/**
 * Splits the byte stream between a leader and a learner into quorum packets. A snapshot in that
 * stream is not a packet. To read it, stop the decoding and get the undecoded bytes with
 * `takeRest`.
 */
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

  /** Returns the end offset of the packet at `at`, or undefined if it is incomplete. */
  #packetEnd(all: Buffer, at: number): number | undefined {
    const left = all.length - at
    if (left < HEAD_BYTES) return this.#need(HEAD_BYTES)
    const dataLength = all.readInt32BE(at + DATA_LENGTH_AT)
    if (!packetNames.has(all.readInt32BE(at))) {
      throw new JuteError(`quorum packet: unknown type ${all.readInt32BE(at)}`)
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
      throw new JuteError(`quorum packet: invalid number of identities: ${count}`)
    }
    for (let string = 0; string < 2 * count; string++) {
      if (all.length < end + INT_BYTES) return this.#need(end + INT_BYTES - at)
      const length = all.readInt32BE(end)
      if (length < NONE || end + length > endMax) {
        throw new JuteError(`quorum packet: invalid length of an identity: ${length} bytes`)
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

/**
 * Reads a 64-bit zxid as a number. A JavaScript number cannot represent a value beyond 2^53
 * exactly. For such a zxid the function returns `UNREADABLE_ZXID`, and the caller decides how to
 * react.
 */
function readZxid(buffer: Buffer, at: number): number {
  const value = buffer.readInt32BE(at) * 0x1_0000_0000 + buffer.readUInt32BE(at + 4)
  return Number.isSafeInteger(value) ? value : UNREADABLE_ZXID
}

const UNREADABLE_ZXID = -2
