/** Invalid inputs for the election port and the quorum port. */
import { Buffer } from 'node:buffer'

function i32(value: number): Buffer {
  const out = Buffer.alloc(4)
  out.writeInt32BE(value)
  return out
}

function i64(value: bigint): Buffer {
  const out = Buffer.alloc(8)
  out.writeBigInt64BE(value)
  return out
}

const ELECTION_VERSION = -65_536n

function electionHeader(sid: bigint, address = '127.0.0.1:1'): Buffer {
  const text = Buffer.from(address)
  return Buffer.concat([i64(ELECTION_VERSION), i64(sid), i32(text.length), text])
}

function packet(type: number, zxid: bigint, data: Buffer): Buffer {
  return Buffer.concat([i32(type), i64(zxid), i32(data.length), data, i32(-1)])
}

const FOLLOWERINFO = 11
const OBSERVERINFO = 16
const ACK = 3
const PROPOSAL = 2
const SNAP = 15
const PROTOCOL_VERSION = 0x10000

function learnerInfo(sid: bigint, version = PROTOCOL_VERSION): Buffer {
  return Buffer.concat([i64(sid), i32(version), i64(0n)])
}

const follower = (sid: bigint, acceptedEpoch = 0n): Buffer =>
  packet(FOLLOWERINFO, acceptedEpoch << 32n, learnerInfo(sid))

/** A TLS 1.2 ClientHello's first bytes. */
const TLS = Buffer.from('1603010200010001fc0303', 'hex')
const HTTP = Buffer.from('GET / HTTP/1.1\r\nHost: x\r\n\r\n')
/**
 * Bytes that look random. They are computed with a fixed formula, so that every run sends the same
 * bytes and a failure can be repeated.
 */
const NOISE = Buffer.from(Array.from({ length: 4_096 }, (_, at) => (at * at * 31 + at * 7) & 0xff))

const ANYWHERE: readonly (readonly [string, Buffer])[] = [
  ['nothing', Buffer.alloc(0)],
  ['one byte', Buffer.from([0xff])],
  ['noise', NOISE],
  ['an HTTP request', HTTP],
  ['a TLS hello', TLS],
  ['a frame of a client', Buffer.concat([i32(44), Buffer.alloc(44)])],
  ['a four-letter word', Buffer.from('srvr')],
]

export const ELECTION_BYTES: readonly (readonly [string, Buffer])[] = [
  ...ANYWHERE,
  ['half a header', electionHeader(1n).subarray(0, 10)],
  ['an address of 2 GB', Buffer.concat([i64(ELECTION_VERSION), i64(1n), i32(0x7fff_ffff)])],
  ['an address of -1 bytes', Buffer.concat([i64(ELECTION_VERSION), i64(1n), i32(-1)])],
  ['an address that is none', electionHeader(1n, 'no address at all')],
  ['an unknown version', Buffer.concat([i64(-70_000n), i64(1n), i32(1)])],
  ['an id below all ids', electionHeader(-5n)],
  ['a frame of 2 GB behind a known id', Buffer.concat([electionHeader(1n), i32(0x7fff_ffff)])],
  ['a frame of -1 bytes behind a known id', Buffer.concat([electionHeader(1n), i32(-1)])],
  ['noise behind a known id', Buffer.concat([electionHeader(1n), i32(100), NOISE])],
]

/**
 * Returns the invalid inputs that the tests send to the quorum port, each with a name. `leader` is
 * the leader's id, and `known` is the server id that the sender claims to have.
 */
export function quorumBytes(leader: number, known: number): readonly (readonly [string, Buffer])[] {
  return [
    ...ANYWHERE,
    ['half a packet', follower(1n).subarray(0, 9)],
    ['data of 2 GB', Buffer.concat([i32(FOLLOWERINFO), i64(0n), i32(0x7fff_ffff)])],
    ['data of -2 bytes', Buffer.concat([i32(FOLLOWERINFO), i64(0n), i32(-2), i32(-1)])],
    ['an unknown kind of packet', packet(4_711, 0n, Buffer.alloc(4))],
    ['a follower with an id that is in no list', follower(77n)],
    ['a follower with an id below all ids', follower(-3n)],
    ["a follower with the leader's own id", follower(BigInt(leader))],
    ['an observer that is none', packet(OBSERVERINFO, 0n, learnerInfo(99n))],
    ['a follower that says nothing of itself', packet(FOLLOWERINFO, 0n, Buffer.alloc(0))],
    ['a follower that says half of itself', packet(FOLLOWERINFO, 0n, learnerInfo(1n).subarray(3))],
    ['a snapshot', packet(SNAP, 1n << 32n, NOISE)],
    ['a proposal', packet(PROPOSAL, (9n << 32n) + 1n, NOISE)],
    ['an ACK before anything else', packet(ACK, 1n << 32n, Buffer.alloc(0))],
    ['noise behind a known id', Buffer.concat([follower(BigInt(known)), NOISE])],
    [
      'an ACK of what was never proposed, behind a known id',
      Buffer.concat([follower(BigInt(known)), packet(ACK, (1n << 40n) - 1n, Buffer.alloc(0))]),
    ],
  ]
}
