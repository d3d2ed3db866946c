import fc from 'fast-check'
import { JuteError } from '@baton/jute'
import { describe, expect, test } from 'vitest'
import {
  decodeElectionHeader,
  decodeNotification,
  encodeElectionHeader,
  encodeNotification,
} from './election-message.ts'
import { LONG_MIN, NO_VOTE, type Notification } from '../core/election/vote.ts'

const MESSAGE: Notification = {
  state: 'leading',
  leader: 3,
  zxid: 0x5_0000_0007,
  electionEpoch: 9,
  peerEpoch: 6,
  version: 2,
  config: 'server.3=c:2888:3888:participant\nversion=0',
}

const long = fc.oneof(fc.maxSafeInteger(), fc.constant(LONG_MIN), fc.constant(-1))
const notification = fc.record<Notification>({
  state: fc.constantFrom('looking', 'following', 'leading', 'observing'),
  leader: long,
  zxid: long,
  electionEpoch: long,
  peerEpoch: long,
  version: fc.integer({ min: 2, max: 9 }),
  config: fc.string({ unit: 'grapheme', maxLength: 200 }),
})

describe('a notification', () => {
  test('an election notification is unchanged after encoding and decoding', () => {
    fc.assert(
      fc.property(notification, message => {
        const bytes = Buffer.from(encodeNotification(message))
        expect(bytes.readInt32BE(0)).toBe(bytes.length - 4)
        expect(decodeNotification(bytes.subarray(4))).toEqual(message)
      }),
    )
  })

  test('the notification of an observer encodes "no vote" as exactly Long.MIN_VALUE', () => {
    const message: Notification = { ...MESSAGE, ...NO_VOTE, state: 'looking' }
    const bytes = Buffer.from(encodeNotification(message))
    expect(bytes.readBigInt64BE(8)).toBe(-(2n ** 63n))
    expect(decodeNotification(bytes.subarray(4))).toEqual(message)
  })

  const whole = Buffer.from(encodeNotification(MESSAGE)).subarray(4)
  const rows: readonly (readonly [string, number, Partial<Notification>])[] = [
    [
      '28 bytes: the epoch is that of the zxid',
      28,
      { peerEpoch: 5, version: 0, config: undefined },
    ],
    ['36 bytes, without a version,', 36, { version: 0, config: undefined }],
    ['40 bytes, whose version is read as 0,', 40, { version: 0, config: undefined }],
    ['44 bytes or more, with a quorum configuration,', whole.length, {}],
  ]
  for (const [name, length, changed] of rows) {
    test(`a notification in the format of ${name} is decoded`, () => {
      expect(decodeNotification(whole.subarray(0, length))).toEqual({ ...MESSAGE, ...changed })
    })
  }

  test('a notification is refused if its length matches no known format', () => {
    for (let length = 0; length < whole.length; length++) {
      if ([28, 36, 40].includes(length)) continue
      expect(() => decodeNotification(whole.subarray(0, length)), `${length}`).toThrow(JuteError)
    }
  })

  test('arbitrary bytes are either decoded as a notification or refused with a JuteError', () => {
    fc.assert(
      fc.property(fc.uint8Array({ maxLength: 80 }), bytes => {
        try {
          decodeNotification(bytes)
        } catch (error) {
          expect(error).toBeInstanceOf(JuteError)
        }
      }),
    )
  })

  test('a notification is refused if a server id in it cannot be represented exactly as a JavaScript number', () => {
    const bytes = Buffer.from(whole)
    for (const value of [2n ** 53n, -(2n ** 63n) + 1n, 2n ** 63n - 1n]) {
      bytes.writeBigInt64BE(value, 4)
      expect(() => decodeNotification(bytes), `${value}`).toThrow('is out of range for a server id')
    }
  })
})

describe('the header of an election connection', () => {
  const address = { host: 'zk1.example.org', port: 3888 }
  const bytes = encodeElectionHeader(7, address)

  test('the encoded header has the same bytes as the one that a Java server sends', () => {
    const text = Buffer.from('zk1.example.org:3888')
    const expected = Buffer.alloc(20)
    expected.writeBigInt64BE(-65_536n, 0)
    expected.writeBigInt64BE(7n, 8)
    expected.writeInt32BE(text.length, 16)
    expect(Buffer.from(bytes)).toEqual(Buffer.concat([expected, text]))
  })

  test('decoding a header does not consume the bytes after it', () => {
    const more = Buffer.concat([bytes, Buffer.from([1, 2, 3])])
    const header = { sid: 7, addresses: [address], bytes: bytes.length }
    expect(decodeElectionHeader(more)).toEqual(header)
  })

  test('an incomplete header is not decoded until its remaining bytes arrive', () => {
    for (let length = 0; length < bytes.length; length++) {
      expect(decodeElectionHeader(bytes.subarray(0, length)), `${length}`).toBeUndefined()
    }
  })

  test('a header with several addresses is decoded', () => {
    const text = Buffer.from('a:1|[::1]:2')
    const buffer = Buffer.alloc(20)
    buffer.writeBigInt64BE(-65_535n, 0)
    buffer.writeBigInt64BE(2n, 8)
    buffer.writeInt32BE(text.length, 16)
    expect(decodeElectionHeader(Buffer.concat([buffer, text]))?.addresses).toEqual([
      { host: 'a', port: 1 },
      { host: '::1', port: 2 },
    ])
  })

  test('a header from ZooKeeper before 3.4.6, which has only the server id, is decoded', () => {
    const buffer = Buffer.alloc(8)
    buffer.writeBigInt64BE(2n, 0)
    expect(decodeElectionHeader(buffer)).toEqual({ sid: 2, addresses: [], bytes: 8 })
  })

  const bad: readonly (readonly [string, (buffer: Buffer) => unknown, string])[] = [
    ['an unknown version', b => b.writeBigInt64BE(-5n, 0), 'protocol version -5'],
    ['an id out of range', b => b.writeBigInt64BE(2n ** 60n, 8), 'server id 1152921504606846976'],
    ['a negative id', b => b.writeBigInt64BE(-1n, 8), 'server id -1'],
    ['no address', b => b.writeInt32BE(0, 16), 'address of 0 bytes'],
    ['a negative length', b => b.writeInt32BE(-4, 16), 'address of -4 bytes'],
    ['a huge length', b => b.writeInt32BE(0x7fff_ffff, 16), 'address of 2147483647 bytes'],
    ['an address without a port', b => b.fill(0x61, 20), 'election address'],
  ]
  for (const [name, damage, message] of bad) {
    test(`a header with ${name} is refused with a clear message`, () => {
      const buffer = Buffer.from(bytes)
      damage(buffer)
      expect(() => decodeElectionHeader(buffer)).toThrow(message)
    })
  }
})
