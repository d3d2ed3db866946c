import fc from 'fast-check'
import { expect, test } from 'vitest'
import { frame, FrameDecoder, JuteError } from './index.ts'

const payloads = ['', 'a', 'ping', 'x'.repeat(300)].map(text => Buffer.from(text))
const stream = Buffer.concat(payloads.map(frame))

function cut(pieces: readonly Uint8Array[], decoder = new FrameDecoder()): string[] {
  const found: string[] = []
  for (const piece of pieces) decoder.push(piece, payload => void found.push(payload.toString()))
  return found
}

const expected = payloads.map(payload => payload.toString())

test('FrameDecoder returns the same frames regardless of where the byte stream is split into chunks', () => {
  for (let at = 0; at <= stream.length; at++) {
    expect(cut([stream.subarray(0, at), stream.subarray(at)])).toEqual(expected)
  }
})

test('FrameDecoder returns the same frames and keeps nothing buffered if the stream arrives byte by byte', () => {
  const decoder = new FrameDecoder()
  const bytes = [...stream].map(byte => Uint8Array.of(byte))
  expect(cut(bytes, decoder)).toEqual(expected)
  expect(decoder.pendingBytes).toBe(0)
})

test('FrameDecoder returns the same frames if the stream arrives in random chunks', () => {
  const pieces = fc.array(fc.integer({ min: 1, max: 40 }), { minLength: 60, maxLength: 60 })
  fc.assert(
    fc.property(pieces, lengths => {
      let at = 0
      const parts = lengths.map(length => stream.subarray(at, (at += length)))
      expect(cut([...parts, stream.subarray(at)])).toEqual(expected)
    }),
  )
})

test('an incomplete frame stays buffered and is counted in pendingBytes', () => {
  const decoder = new FrameDecoder()
  expect(cut([frame(Buffer.from('half')).subarray(0, 6)], decoder)).toEqual([])
  expect(decoder.pendingBytes).toBe(6)
})

test('a frame at the size limit is accepted, and a frame one byte longer is rejected', () => {
  const decoder = () => new FrameDecoder(8)
  expect(cut([frame(Buffer.from('12345678'))], decoder())).toEqual(['12345678'])
  expect(() => cut([frame(Buffer.from('123456789'))], decoder())).toThrow(
    'frame of 9 bytes; at most 8 are allowed',
  )
})

test('FrameDecoder rejects a frame with a negative length', () => {
  expect(() => cut([Buffer.from('ffffffff', 'hex')])).toThrow(JuteError)
})

test('after the callback of FrameDecoder.push has stopped the decoding, the next push resumes it', () => {
  const decoder = new FrameDecoder()
  const found: string[] = []
  const stop = (payload: Buffer): boolean => {
    found.push(payload.toString())
    return false
  }
  decoder.push(stream, stop)
  expect(found).toEqual([''])
  decoder.push(new Uint8Array(0), stop)
  expect(found).toEqual(['', 'a'])
})

test('frames that FrameDecoder.keep has buffered are counted as pending and decoded by the next push', () => {
  const decoder = new FrameDecoder()
  const stream = Buffer.concat([
    frame(Buffer.from('one')),
    frame(Buffer.alloc(0)),
    frame(Buffer.from('three')),
  ])
  decoder.keep(stream.subarray(0, 5))
  expect(decoder.countPending()).toBe(0)
  decoder.keep(stream.subarray(5, stream.length - 1))
  expect([decoder.countPending(), decoder.pendingBytes]).toEqual([2, stream.length - 1])
  const seen: string[] = []
  decoder.push(stream.subarray(-1), payload => void seen.push(payload.toString()))
  expect([seen, decoder.pendingBytes]).toEqual([['one', '', 'three'], 0])
  decoder.keep(Buffer.concat([frame(Buffer.from('one')), Buffer.from('ffffffff00', 'hex')]))
  expect(decoder.countPending(), 'counting stops at a negative length').toBe(1)
})
