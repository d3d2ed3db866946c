import { describe, expect, test } from 'vitest'
import {
  decodePaxosData,
  encodeJournaledEdits,
  encodePaxosData,
  InterQJournalProtocol,
  INVALID_TXID,
  ProtocolError,
  QJournalProtocol,
} from './index.ts'
import type { Method } from './index.ts'
import { CAPTURED_CALLS } from '../../test/protocol/captured-qjournal-calls.ts'

const hex = (bytes: Uint8Array): string => Buffer.from(bytes).toString('hex')
const bytes = (text: string): Uint8Array => new Uint8Array(Buffer.from(text, 'hex'))

const METHODS = new Map<string, Method<object, object>>()
for (const protocol of [QJournalProtocol, InterQJournalProtocol]) {
  for (const method of Object.values(protocol)) {
    if (typeof method === 'string') continue
    METHODS.set(method.name, method as unknown as Method<object, object>)
  }
}

function methodOf(name: string): Method<object, object> {
  const method = METHODS.get(name)
  if (method === undefined) throw new Error(`no method ${name}`)
  return method
}

test.each([[[]], [[8, 30]], [[8, 20_000, 1]]])(
  'an edit log in pieces of %j bytes is encoded like a whole one',
  sizes => {
    const pieces = sizes.map((size, at) => Buffer.alloc(size, at))
    const whole = { txnCount: 300, editLog: Buffer.concat(pieces) }
    expect(hex(Buffer.concat(encodeJournaledEdits(300, pieces)))).toBe(
      hex(QJournalProtocol.getJournaledEdits.encodeResponse(whole)),
    )
  },
)

describe('calls recorded between Hadoop NameNodes and JournalNodes', () => {
  test.each(CAPTURED_CALLS)(
    'a recorded $method call is decoded and encoded back to the same bytes',
    call => {
      const method = methodOf(call.method)
      const request = method.decodeRequest(bytes(call.request))
      const response = method.decodeResponse(bytes(call.response))
      expect(hex(method.encodeRequest(request))).toBe(call.request)
      expect(hex(method.encodeResponse(response))).toBe(call.response)
    },
  )

  test.each(CAPTURED_CALLS)('decoding a $method call ignores an unknown field', call => {
    const { decodeRequest } = methodOf(call.method)
    expect(decodeRequest(bytes(`${call.request}fa0700`))).toEqual(
      decodeRequest(bytes(call.request)),
    )
  })

  test('there is a recorded call for every JournalNode RPC method except discardSegments and getStorageInfo', () => {
    const recorded = new Set(CAPTURED_CALLS.map(({ method }) => method))
    const missing = [...METHODS.keys()].filter(name => !recorded.has(name))
    expect(missing).toEqual(['discardSegments', 'getStorageInfo'])
  })
})

describe('fields have the same values as in Java', () => {
  test('the invalid txid -12345 is encoded in ten bytes and decoded as a negative number', () => {
    const request = QJournalProtocol.heartbeat.encodeRequest({
      reqInfo: {
        journalId: { identifier: 'j' },
        epoch: 1,
        ipcSerialNumber: 0,
        committedTxId: INVALID_TXID,
      },
    })
    expect(hex(request)).toBe('0a140a030a016a1001180020c79fffffffffffffff01')
    expect(QJournalProtocol.heartbeat.decodeRequest(request).reqInfo.committedTxId).toBe(-12345)
  })

  test('a negative layout version is decoded correctly from both uint32 and sint32 fields', () => {
    const storage = { layoutVersion: -67, namespceID: 7, clusterID: 'c', cTime: 0 }
    const { getStorageInfo } = InterQJournalProtocol
    const response = getStorageInfo.encodeResponse(storage)
    expect(hex(response)).toBe('08bdffffff0f10071a01632000')
    expect(getStorageInfo.decodeResponse(response)).toEqual(storage)
    const reqInfo = { journalId: { identifier: 'j' }, epoch: 1, ipcSerialNumber: 0 }
    const { startLogSegment } = QJournalProtocol
    const start = startLogSegment.encodeRequest({ reqInfo, txid: 1, layoutVersion: -67 })
    expect(hex(start)).toBe('0a090a030a016a100118001001188501')
    expect(startLogSegment.decodeRequest(start).layoutVersion).toBe(-67)
  })

  test('a field that is not set is absent from the decoded object', () => {
    expect(QJournalProtocol.newEpoch.decodeResponse(bytes(''))).toEqual({})
    expect(QJournalProtocol.newEpoch.decodeResponse(bytes('0801'))).toEqual({ lastSegmentTxId: 1 })
  })

  test('a number above 2^53 is rejected with an error that names the field', () => {
    const request = bytes('0a110a030a016a10ffffffffffffffff7f1800')
    const read = (): unknown => QJournalProtocol.heartbeat.decodeRequest(request)
    expect(read).toThrow(ProtocolError)
    expect(read).toThrow(/epoch is 9223372036854775807/)
  })

  test('the decoder reports a missing required field with the same error text as Java', () => {
    const read = (): unknown => QJournalProtocol.heartbeat.decodeRequest(bytes('0a021005'))
    const text = 'reqInfo.journalId, reqInfo.ipcSerialNumber'
    expect(read).toThrow(new ProtocolError(`Message missing required fields: ${text}`))
  })

  test('if a list element lacks a required field, the decoding error includes the index of that element', () => {
    const { decodeResponse } = QJournalProtocol.getEditLogManifest
    const read = (): unknown => decodeResponse(bytes('0a0a0a0408011002' + '0a020803' + '1005'))
    const text = 'Message missing required fields: manifest.logs[1].endTxId'
    expect(read).toThrow(new ProtocolError(text))
  })

  test.each([
    ['a message that ends in the middle of a field', '0a080a030a016a10051801', /RequestInfo ends/],
    [
      'a number field with the wire type of a string',
      '0a090a030a016a12021801',
      /epoch has the unexpected wire type 2/,
    ],
  ])('the decoder rejects %s, as Java does', (_, request, why) => {
    expect(() => QJournalProtocol.heartbeat.decodeRequest(bytes(request))).toThrow(why)
  })

  test.each([NaN, 1.5, 1000.5])('the encoder refuses to encode %d as a txid', startTxId => {
    const { encodeRequest } = QJournalProtocol.discardSegments
    expect(() => encodeRequest({ jid: { identifier: 'j' }, startTxId })).toThrow(RangeError)
  })
})

test('the Paxos record of an accepted recovery is unchanged after it is encoded and decoded', () => {
  const segmentState = { startTxId: 4, endTxId: 9, isInProgress: true }
  const data = { segmentState, acceptedInEpoch: 3 }
  expect(hex(encodePaxosData(data))).toBe('0a06080410091801' + '1003')
  expect(decodePaxosData(encodePaxosData(data))).toEqual(data)
})
