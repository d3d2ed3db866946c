import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { JournalRequestSchema, RemoteEditLogManifestSchema } from './gen/qjournal_pb.ts'
import { encodeMessage } from './message-codec.ts'
import { quickCodec } from './quick-codec.ts'

const { encode, decode } = quickCodec(JournalRequestSchema)
const long = fc.oneof(fc.nat(), fc.maxSafeInteger())
/** Long enough that the length prefix of a nested message sometimes needs a second byte. */
const text = fc.string({ unit: 'grapheme', maxLength: 150 })

const journalRequest = fc.record({
  reqInfo: fc.record(
    {
      journalId: fc.record({ identifier: text }),
      epoch: long,
      ipcSerialNumber: long,
      committedTxId: long,
      nameServiceId: text,
    },
    { requiredKeys: ['journalId', 'epoch', 'ipcSerialNumber'] },
  ),
  firstTxnId: long,
  numTxns: fc.integer(),
  records: fc.uint8Array({ maxLength: 300 }),
  segmentTxnId: long,
})

test('the fast codec encodes like the protobuf library, and decodes all messages with safe integers', () => {
  fc.assert(
    fc.property(journalRequest, request => {
      const { reqInfo } = request
      const wire = value => BigInt.asUintN(64, BigInt(value))
      const general = encodeMessage(JournalRequestSchema, {
        ...request,
        reqInfo: {
          ...reqInfo,
          epoch: wire(reqInfo.epoch),
          ipcSerialNumber: wire(reqInfo.ipcSerialNumber),
          ...(reqInfo.committedTxId !== undefined && {
            committedTxId: wire(reqInfo.committedTxId),
          }),
        },
        firstTxnId: wire(request.firstTxnId),
        segmentTxnId: wire(request.segmentTxnId),
        numTxns: request.numTxns >>> 0,
      })
      const bytes = encode(request)
      expect(Buffer.from(bytes)).toEqual(Buffer.from(general))
      expect(decode(bytes)).toEqual(request)
    }),
  )
})

test('the fast codec decodes lists, because the library needs seconds for a long manifest', () => {
  const manifests = quickCodec(RemoteEditLogManifestSchema)
  const log = fc.record({ startTxId: long, endTxId: long, isInProgress: fc.boolean() })
  fc.assert(
    fc.property(fc.record({ logs: fc.array(log), committedTxnId: long }), manifest => {
      expect(manifests.decode(manifests.encode(manifest))).toEqual(manifest)
    }),
  )
})
