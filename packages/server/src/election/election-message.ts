/**
 * The wire format of the election port (ZooKeeper 3.9 `QuorumCnxManager.InitialMessage`,
 * `FastLeaderElection.buildMsg`). All integers are big-endian.
 *
 * The side that connects first sends a header:
 *   version i64 (-65536, or -65535 with several addresses) · sid i64 · length i32 (1..2048)
 *   · UTF-8 `host:port`, with `|` between several addresses
 * A server before 3.4.6 sends only its sid, which is recognized because it is not negative.
 *
 * Then both sides send frames, each a length i32 (1..524288) and a notification:
 *   state i32 · leader i64 · zxid i64 · electionEpoch i64      28 bytes, before 3.4
 *   · peerEpoch i64                                            36 bytes, before 3.4.6
 *   · version i32                                              40 bytes, 3.4.6 and later 3.4
 *   · length i32 · configuration, UTF-8                        44 bytes and more, since 3.5
 * As in Java, a message of 40 bytes counts as version 0.
 *
 * A Baton server that sees two servers with the same id sends this frame to the one that it drops:
 *   length i32 (4..27) · mark i32 · UTF-8 `host:port` of the other server, if it fits
 * A Java server logs that a payload under 28 bytes is too short, and ignores it.
 */
import { frame, JuteError, Reader, Writer } from '@baton/jute'
import { formatAddress, parseAddress } from '@baton/runtime'
import type { Address } from '@baton/runtime'
import { epochOf } from '../core/tree/zxid.ts'
import { SID_MAX } from '../core/membership/quorum-verifier.ts'
import { LONG_MIN } from '../core/election/vote.ts'
import type { Notification, PeerState } from '../core/election/vote.ts'

export const ELECTION_FRAME_BYTES_MAX = 512 * 1024
const ADDRESS_BYTES_MAX = 2048
const HEADER_FIXED_BYTES = 20
const PROTOCOL_VERSION = -65_536
/** The protocol version in a header with several addresses. It needs ZooKeeper 3.6 or later. */
const PROTOCOL_VERSION_MULTI = -65_535

export interface ElectionHeader {
  readonly sid: number
  /** The sender's election addresses. Empty for ZooKeeper before 3.4.6. */
  readonly addresses: readonly Address[]
  /** The length of the header. The bytes after it belong to frames. */
  readonly bytes: number
}

export function encodeElectionHeader(sid: number, ...addresses: readonly Address[]): Uint8Array {
  const writer = new Writer(HEADER_FIXED_BYTES + 32)
  writer.long(addresses.length > 1 ? PROTOCOL_VERSION_MULTI : PROTOCOL_VERSION)
  writer.long(sid)
  writer.string(addresses.map(formatAddress).join('|'))
  return writer.finish()
}

/**
 * Decodes the header at the start of `bytes`, or returns undefined if it is incomplete. Throws
 * `JuteError` as soon as the bytes cannot be a header.
 */
export function decodeElectionHeader(bytes: Uint8Array): ElectionHeader | undefined {
  const reader = new Reader(bytes)
  if (reader.remaining < 8) return undefined
  const version = reader.long64()
  if (version >= 0n) return { sid: checkedSid(version), addresses: [], bytes: 8 }
  if (version !== BigInt(PROTOCOL_VERSION) && version !== BigInt(PROTOCOL_VERSION_MULTI)) {
    throw new JuteError(`protocol version ${version} of an election connection is not known`)
  }
  if (reader.remaining < 8) return undefined
  const sid = checkedSid(reader.long64())
  if (reader.remaining < 4) return undefined
  const length = reader.int()
  if (length < 1 || length > ADDRESS_BYTES_MAX) {
    throw new JuteError(`address of ${length} bytes; 1 to ${ADDRESS_BYTES_MAX} are allowed`)
  }
  if (reader.remaining < length) return undefined
  const addresses = readText(reader, length, 'address').split('|').map(parseElectionAddress)
  return { sid, addresses, bytes: HEADER_FIXED_BYTES + length }
}

function checkedSid(sid: bigint): number {
  if (sid < 0n || sid > BigInt(SID_MAX)) {
    throw new JuteError(`server id ${sid} is not in the range 0 to ${SID_MAX}`)
  }
  return Number(sid)
}

function parseElectionAddress(text: string): Address {
  try {
    return parseAddress(text)
  } catch (error) {
    if (error instanceof RangeError) throw new JuteError(`election address: ${error.message}`)
    throw error
  }
}

const STATES: readonly PeerState[] = ['looking', 'following', 'leading', 'observing']
const BYTES_WITHOUT_PEER_EPOCH = 28
const BYTES_WITHOUT_VERSION = 36
const BYTES_WITHOUT_CONFIG = 40
const FIRST_VERSION_WITH_CONFIG = 2

/** Encodes a frame with its length prefix, always in the format of ZooKeeper 3.5 and later. */
export function encodeNotification(message: Notification): Uint8Array {
  const { state, leader, zxid, electionEpoch, peerEpoch, version, config } = message
  const writer = new Writer(64 + (config?.length ?? 0))
  writer.int(STATES.indexOf(state))
  writer.long(leader)
  writer.long(zxid)
  writer.long(electionEpoch)
  writer.long(peerEpoch)
  writer.int(version)
  writer.string(config ?? '')
  return frame(writer.finish())
}

/** Decodes the payload of a frame. Throws `JuteError` if it is not a notification. */
export function decodeNotification(payload: Uint8Array): Notification {
  const reader = new Reader(payload)
  const length = payload.byteLength
  if (length < BYTES_WITHOUT_PEER_EPOCH) {
    throw new JuteError(`a notification has ${length} bytes, but at least 28 are required`)
  }
  const stateNumber = reader.int()
  const state = STATES[stateNumber]
  if (state === undefined) throw new JuteError(`state ${stateNumber} of a server is not known`)
  const leader = readLong(reader)
  const zxid = readLong(reader)
  const electionEpoch = readLong(reader)
  const hasPeerEpoch = length > BYTES_WITHOUT_PEER_EPOCH
  const peerEpoch = hasPeerEpoch ? readLong(reader) : zxid < 0 ? zxid : epochOf(zxid)
  const hasVersion = length !== BYTES_WITHOUT_CONFIG && length > BYTES_WITHOUT_VERSION
  const version = hasVersion ? reader.int() : 0
  const hasConfig = version >= FIRST_VERSION_WITH_CONFIG
  const config = hasConfig ? readText(reader, reader.int(), 'configuration') : undefined
  return { state, leader, zxid, electionEpoch, peerEpoch, version, config }
}

const RIVAL_MARK = 0x52_49_56_4c
const RIVAL_ADDRESS_BYTES_MAX = BYTES_WITHOUT_PEER_EPOCH - 1 - 4
/** The maximum payload of a frame that reports another server with the receiver's id. */
export const RIVAL_FRAME_BYTES_MAX = 4 + RIVAL_ADDRESS_BYTES_MAX

/** Encodes a frame that reports the address of another server with the receiver's id. */
export function encodeRival(address: Address): Uint8Array {
  const text = new TextEncoder().encode(formatAddress(address))
  const writer = new Writer(RIVAL_FRAME_BYTES_MAX)
  writer.int(RIVAL_MARK)
  if (text.length <= RIVAL_ADDRESS_BYTES_MAX) writer.raw(text)
  return frame(writer.finish())
}

/**
 * Decodes a frame in which a peer reports that another server uses this server's id. Returns that
 * other server's address, '' if the frame has no address, or undefined if the payload is another
 * kind of frame.
 */
export function decodeRival(payload: Uint8Array): string | undefined {
  const { byteLength } = payload
  if (byteLength < 4 || byteLength > RIVAL_FRAME_BYTES_MAX) return undefined
  const reader = new Reader(payload)
  if (reader.int() !== RIVAL_MARK) return undefined
  return readText(reader, reader.remaining, 'address').replaceAll(/[^ -~]/g, '?')
}

/**
 * Reads a 64-bit integer as a JavaScript number. That is exact, because servers send only values up
 * to 2^53 and Long.MIN_VALUE.
 */
function readLong(reader: Reader): number {
  const value = reader.long64()
  const number = Number(value)
  if (Number.isSafeInteger(number) || value === BigInt(LONG_MIN)) return number
  throw new JuteError(`${value} is out of range for a server id, zxid, round or epoch`)
}

function readText(reader: Reader, length: number, what: string): string {
  const at = reader.take(length, what)
  return reader.buffer.toString('utf8', at, at + length)
}
