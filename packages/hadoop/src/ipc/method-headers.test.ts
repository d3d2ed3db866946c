import { describe, expect, test } from 'vitest'
import { MethodHeaders } from './method-headers.ts'
import { RequestHeaderSchema } from '../protocol/gen/rpc_pb.ts'
import { encodeMessage, ProtocolError } from '../protocol/message-codec.ts'

function header(methodName: string): Uint8Array {
  const declaringClassProtocolName = 'org.example.Protocol'
  const fields = { methodName, declaringClassProtocolName, clientProtocolVersion: 1n }
  return encodeMessage(RequestHeaderSchema, fields)
}

describe('the cache of decoded RPC method headers', () => {
  test('the cache decodes a method header only once if consecutive calls have the same header', () => {
    const headers = new MethodHeaders()
    const first = headers.decode(header('journal'))
    expect(first.methodName).toBe('journal')
    expect(headers.decode(header('journal'))).toBe(first)
  })

  test('the cache tells apart two different method headers that have the same length', () => {
    const headers = new MethodHeaders()
    const names = ['journal', 'journey', 'journal', 'heartbeat', 'journal']
    expect(names.map(name => headers.decode(header(name)).methodName)).toEqual(names)
  })

  test('a cached header stays correct when the caller overwrites the buffer that it came from', () => {
    const headers = new MethodHeaders()
    const bytes = header('journal')
    headers.decode(bytes)
    bytes.set(header('journey'))
    expect(headers.decode(bytes).methodName).toBe('journey')
  })

  test('a malformed header is rejected without corrupting the cache', () => {
    const headers = new MethodHeaders()
    headers.decode(header('journal'))
    expect(() => headers.decode(new Uint8Array(0))).toThrow(ProtocolError)
    expect(() => headers.decode(new Uint8Array([0xff]))).toThrow(ProtocolError)
    expect(headers.decode(header('journal')).methodName).toBe('journal')
  })

  test("a method header above the cache's size limit is decoded but not cached", () => {
    const headers = new MethodHeaders()
    const long = header('x'.repeat(10_000))
    expect(headers.decode(long)).not.toBe(headers.decode(long))
  })
})
