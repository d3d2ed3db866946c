import { expect, test } from 'vitest'
import { ReplyWriter } from '../../core/requests/reply-writer.ts'
import { UnreadMemory } from './unread-memory.ts'

const VALUE = new Uint8Array(100_000)

/** Sends 20 bytes and then the value to a client that has not read them yet. */
function send(memory, cnxn = { sentBytes: 0, queuedBytes: 0 }, isCopied = false) {
  const output = new ReplyWriter()
  output.reserve(20)
  output.constant(VALUE)
  cnxn.sentBytes += output.length
  cnxn.queuedBytes += output.length
  memory.onSent(cnxn, isCopied ? undefined : output)
  return cnxn
}

test('a shared value counts once, until its last reply is read or its connection closes', () => {
  const memory = new UnreadMemory()
  const [twice, once] = [send(memory, send(memory)), send(memory)]
  expect(memory.bytes).toBe(100_060)
  twice.queuedBytes = 50_000
  memory.measureAll()
  expect([memory.bytesOf(twice), memory.bytesOf(once)]).toEqual([50_000, 50_020])
  memory.forget(once)
  expect(memory.bytes).toBe(100_000)
  twice.queuedBytes = 0
  memory.measureAll()
  expect([memory.bytes, [...memory.cnxns]]).toEqual([0, []])
})

test('with TLS, each reply counts in full', () => {
  const memory = new UnreadMemory()
  send(memory, undefined, true)
  send(memory, undefined, true)
  expect(memory.bytes).toBe(200_040)
})
