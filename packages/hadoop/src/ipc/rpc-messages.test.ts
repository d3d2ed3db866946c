import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { DelimitedReader, encodeFrame } from './delimited.ts'
import { FrameCutter } from './frame-cutter.ts'
import { encodeSuccess } from './rpc-messages.ts'
import { RpcResponseHeaderSchema } from '../protocol/gen/rpc_pb.ts'
import { encodeMessage } from '../protocol/message-codec.ts'

const anyIdentity = fc.record({
  callId: fc.integer(),
  clientId: fc.uint8Array({ maxLength: 200 }),
  retryCount: fc.integer(),
})

describe('the response header', () => {
  test('the hand-written encoder for response headers produces the same bytes as the protobuf library', () => {
    fc.assert(
      fc.property(anyIdentity, identity => {
        const frame = encodeSuccess(identity, new Uint8Array(0))
        const header = new DelimitedReader(frame.subarray(4)).next('header')
        const general = encodeMessage(RpcResponseHeaderSchema, {
          callId: identity.callId >>> 0,
          status: 0,
          serverIpcVersionNum: 9,
          clientId: identity.clientId,
          retryCount: identity.retryCount,
        })
        expect(Buffer.from(header)).toEqual(Buffer.from(general))
      }),
    )
  })
})

describe('a frame', () => {
  /** Sizes on both sides of each boundary at which a varint grows by one byte. */
  const sizes = [0, 1, 127, 128, 16_383, 16_384, 2_097_151, 2_097_152]

  test.each(sizes)('a frame with a message of %i bytes is read back unchanged', size => {
    const messages = [new Uint8Array([1, 2, 3]), new Uint8Array(size).fill(7), new Uint8Array(0)]
    const frames = new FrameCutter({ frameBytesMax: 4 * 1024 * 1024 })
    frames.push(encodeFrame(...messages))
    const frame = frames.next()
    expect(frames.heldBytes).toBe(0)
    const reader = new DelimitedReader(frame ?? new Uint8Array(0))
    for (const message of messages) {
      expect(Buffer.compare(reader.next('message'), message)).toBe(0)
    }
    expect(reader.atEnd).toBe(true)
  })

  test('the FrameCutter keeps no reference to a frame that it has returned', async () => {
    setFlagsFromString('--expose-gc')
    const collect = runInNewContext('gc')
    const frames = new FrameCutter({ frameBytesMax: 1_000 })
    const arrived = new WeakRef(encodeFrame(new Uint8Array(100)))
    frames.push(arrived.deref())
    frames.next()
    await new Promise(resolve => setImmediate(resolve))
    collect()
    expect(arrived.deref()).toBeUndefined()
    expect(frames.heldBytes).toBe(0)
  })
})
