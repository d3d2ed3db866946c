import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import {
  decodeActiveNodeInfo,
  encodeActiveNodeInfo,
  HAServiceProtocol,
  ProtocolError,
  REQUEST_SOURCES,
  SERVICE_STATES,
  ZKFCProtocol,
} from './index.ts'

const hex = (bytes: Uint8Array): string => Buffer.from(bytes).toString('hex')
const bytes = (text: string): Uint8Array => new Uint8Array(Buffer.from(text, 'hex'))

/** Recorded content of ActiveStandbyElectorLock, and the example of Hadoop's own documentation. */
const ZNODES = [
  {
    content: '0a096d79636c757374657212036e6e311a096c6f63616c686f737420ef8c0128838d01',
    info: {
      nameserviceId: 'mycluster',
      namenodeId: 'nn1',
      hostname: 'localhost',
      port: 18031,
      zkfcPort: 18051,
    },
  },
  {
    content:
      '0a096d79636c757374657212036e6e311a146d616368696e65312e6578616d706c652e636f6d20d43e28d33e',
    info: {
      nameserviceId: 'mycluster',
      namenodeId: 'nn1',
      hostname: 'machine1.example.com',
      port: 8020,
      zkfcPort: 8019,
    },
  },
] as const

describe('ActiveNodeInfo', () => {
  test.each(ZNODES)(
    'ActiveNodeInfo for the host $info.hostname is encoded with the same bytes as in Java',
    ({ content, info }) => {
      expect(hex(encodeActiveNodeInfo(info))).toBe(content)
      expect(decodeActiveNodeInfo(bytes(content))).toEqual(info)
    },
  )

  test('the encoder writes required fields even if they have the default value, as Java does', () => {
    const info = { nameserviceId: '', namenodeId: '', hostname: '', port: 0, zkfcPort: 0 }
    expect(hex(encodeActiveNodeInfo(info))).toBe('0a0012001a0020002800')
  })

  test('decoding an ActiveNodeInfo ignores unknown protobuf fields', () => {
    for (const { content, info } of ZNODES) {
      expect(decodeActiveNodeInfo(bytes(`${content}3203616263`))).toEqual(info)
    }
  })

  test('NameNodes that still need fencing are stored in an extra field that Java ignores', () => {
    const [{ info, content }] = ZNODES
    const named = { ...info, unfenced: [{ ...info, namenodeId: 'nn2' }] }
    const bytesOfBoth = encodeActiveNodeInfo(named)
    expect(hex(bytesOfBoth).startsWith(`${content}c23e`)).toBe(true)
    expect(decodeActiveNodeInfo(bytesOfBoth)).toEqual(named)
  })

  test('the decoding error names every required field that is missing', () => {
    expect(() => decodeActiveNodeInfo(bytes('12036e6e31'))).toThrow(
      new ProtocolError('Message missing required fields: nameserviceId, hostname, port, zkfcPort'),
    )
  })

  test('any ActiveNodeInfo is unchanged after it is encoded and decoded', () => {
    const port = fc.integer({ min: -(2 ** 31), max: 2 ** 31 - 1 })
    const text = fc.string({ unit: 'grapheme' })
    const infos = fc.record({
      nameserviceId: text,
      namenodeId: text,
      hostname: text,
      port,
      zkfcPort: port,
    })
    fc.assert(
      fc.property(infos, info => {
        expect(decodeActiveNodeInfo(encodeActiveNodeInfo(info))).toEqual(info)
      }),
    )
  })

  test('a name that starts with U+FEFF keeps that character when it is decoded', () => {
    const info = { ...ZNODES[0].info, namenodeId: '\ufeffnn1' }
    expect(decodeActiveNodeInfo(encodeActiveNodeInfo(info))).toEqual(info)
  })
})

describe('cedeActive carries a Java int in an unsigned field', () => {
  test.each([
    [-1, '08ffffffff0f'],
    [10_000, '08904e'],
    [0, '0800'],
    [-(2 ** 31), '088080808008'],
  ])(
    'a cedeActive request with millisToCede = %i is encoded and decoded correctly',
    (millisToCede, content) => {
      const { encodeRequest, decodeRequest } = ZKFCProtocol.cedeActive
      expect(hex(encodeRequest({ millisToCede }))).toBe(content)
      expect(decodeRequest(bytes(content))).toEqual({ millisToCede })
    },
  )
})

describe('HAServiceProtocol', () => {
  test.each(REQUEST_SOURCES.map((source, number) => [source, number] as const))(
    'a transition request from the source %s is encoded and decoded correctly',
    (source, number) => {
      const { encodeRequest, decodeRequest } = HAServiceProtocol.transitionToActive
      expect(hex(encodeRequest({ source }))).toBe(`0a02080${number}`)
      expect(decodeRequest(encodeRequest({ source }))).toEqual({ source })
    },
  )

  test('an unknown request source or HA state is reported as a missing field, as in Java', () => {
    expect(() => HAServiceProtocol.transitionToActive.decodeRequest(bytes('0a020807'))).toThrow(
      'Message missing required fields: reqInfo.reqSource',
    )
    expect(() => HAServiceProtocol.transitionToActive.decodeRequest(bytes('0a00'))).toThrow(
      'Message missing required fields: reqInfo.reqSource',
    )
    expect(() => HAServiceProtocol.getServiceStatus.decodeResponse(bytes('0809'))).toThrow(
      'Message missing required fields: state',
    )
  })

  test("a NameNode's status, including its reason for not being ready, is unchanged after it is encoded and decoded", () => {
    const { encodeResponse, decodeResponse } = HAServiceProtocol.getServiceStatus
    expect(decodeResponse(bytes('08021001'))).toEqual({
      state: 'standby',
      readyToBecomeActive: true,
    })
    const notReady = {
      state: 'observer',
      readyToBecomeActive: false,
      notReadyReason: 'State is observer',
    } as const
    expect(hex(encodeResponse(notReady))).toBe('080310001a115374617465206973206f62736572766572')
    for (const state of SERVICE_STATES) {
      const status = { state, readyToBecomeActive: state === 'active' }
      expect(decodeResponse(encodeResponse(status))).toEqual(status)
    }
  })
})
