import { PassThrough } from 'node:stream'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { expect, test } from 'vitest'
import { BACKLOG_BYTES_MAX, Output } from './output.ts'

const MIB = 'x'.repeat(1024 * 1024)

test.each([
  ['the program at the other end reads from the pipe', ({ stream }) => stream.resume(), false],
  ['the program at the other end exits', ({ stream }) => stream.destroy(new Error('EPIPE')), true],
  ['its abort signal fires', ({ stop }) => stop.abort(), false],
])('when the output pipe is full, a command waits until %s', async (_, release, hasFailed) => {
  const stream = new PassThrough()
  const stop = new AbortController()
  const output = new Output(stream)
  output.write(MIB)
  const waiting = output.drained(stop.signal).then(() => 'released')
  expect(await Promise.race([waiting, nextTurn('waiting')])).toBe('waiting')
  release({ stream, stop })
  expect(await waiting).toBe('released')
  expect(output.hasFailed).toBe(hasFailed)
})

test('messages are dropped once too much output is unread, and the number of dropped messages is printed later', async () => {
  const stream = new PassThrough({ encoding: 'utf8' })
  const output = new Output(stream)
  for (let count = 0; count < 10; count++) output.writeOrDrop(MIB)
  expect(stream.writableLength).toBe(BACKLOG_BYTES_MAX)
  let last = ''
  stream.on('data', text => (last = text))
  await expect.poll(() => last.slice(0, 80)).toMatch(/^WARN: 6 messages were dropped/)
})
