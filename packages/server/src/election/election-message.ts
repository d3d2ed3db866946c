/**
 * The bytes of the election port (ZooKeeper 3.9 `QuorumCnxManager.InitialMessage`,
 * `FastLeaderElection.buildMsg`). All integers are big-endian.
 *
 * Header, once, from the side that connected:
 *   version i64 (-65536, or -65535 where addresses may be many) · sid i64 · length i32 (1..2048)
 *   · UTF-8 `host:port`, several joined by `|`. A first long that is not negative is the sid of a
 *   server before 3.4.6 and all there is.
 * Then, both ways, frames of length i32 (1..524288) and a notification:
 *   state i32 · leader i64 · zxid i64 · electionEpoch i64      28 bytes, before 3.4
 *   · peerEpoch i64                                            36 bytes, before 3.4.6
 *   · version i32                                              40 bytes, 3.4.6 and later 3.4
 *   · length i32 · configuration, UTF-8                        44 bytes and more, since 3.5
 * As in Java, the version of a message of 40 bytes counts as 0.
 * In the place of a notification, between servers of ours, from one that refuses a second server with
 * one id:
 *   length i32 (4..27) · mark i32 · UTF-8 `host:port` of the first, none where it does not fit.
 * A Java server logs a payload of less than 28 bytes as too short and passes over it.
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
/** Of a server that has several addresses; those before 3.6 do not understand it. */
const PROTOCOL_VERSION_MULTI = -65_535

export interface ElectionHeader {
  readonly sid: number
  /** Where it says it can be reached; none where it is older than 3.4.6. */
  readonly addresses: readonly Address[]
  /** How many bytes it took; what follows belongs to frames. */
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
 * The header at the start of `bytes`, undefined while it is not whole. Throws `JuteError` on what
 * is no header, as soon as that can be told.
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
    throw new JuteError(`server id ${sid}; 0 to ${SID_MAX} are allowed`)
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

/** A frame, length included. The layout is that of 3.5 and later, whatever `version` says. */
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

/** The payload of a frame. Throws `JuteError`: the bytes are no notification. */
export function decodeNotification(payload: Uint8Array): Notification {
  const reader = new Reader(payload)
  const length = payload.byteLength
  if (length < BYTES_WITHOUT_PEER_EPOCH) {
    throw new JuteError(`notification of ${length} bytes; the shortest has 28`)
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
/** Of the payload that tells of another server with the reader's id. */
export const RIVAL_FRAME_BYTES_MAX = 4 + RIVAL_ADDRESS_BYTES_MAX

/** A frame that tells who else has the reader's id, length included. */
export function encodeRival(address: Address): Uint8Array {
  const text = new TextEncoder().encode(formatAddress(address))
  const writer = new Writer(RIVAL_FRAME_BYTES_MAX)
  writer.int(RIVAL_MARK)
  if (text.length <= RIVAL_ADDRESS_BYTES_MAX) writer.raw(text)
  return frame(writer.finish())
}

/** Where the other is connected from, '' where that is not told; undefined: another payload. */
export function decodeRival(payload: Uint8Array): string | undefined {
  const { byteLength } = payload
  if (byteLength < 4 || byteLength > RIVAL_FRAME_BYTES_MAX) return undefined
  const reader = new Reader(payload)
  if (reader.int() !== RIVAL_MARK) return undefined
  return readText(reader, reader.remaining, 'address').replaceAll(/[^ -~]/g, '?')
}

/** A double holds all that servers really send: up to 2^53, and Long.MIN_VALUE. */
function readLong(reader: Reader): number {
  const value = reader.long64()
  const number = Number(value)
  if (Number.isSafeInteger(number) || value === BigInt(LONG_MIN)) return number
  throw new JuteError(`${value} is no id, zxid, round or epoch of a server`)
}

function readText(reader: Reader, length: number, what: string): string {
  const at = reader.take(length, what)
  return reader.buffer.toString('utf8', at, at + length)
}
