import { expect, test } from 'vitest'
import { ReadAhead } from './read-ahead.ts'

test('during a SASL login, a server stops reading at its buffer limit, and delivers all input after the login', async () => {
  const piece = new Uint8Array(64 * 1024).fill(7)
  let isPaused = false
  const link = { pause: () => (isPaused = true), resume: () => (isPaused = false) }
  const ahead = new ReadAhead(link)
  let sentCount = 0
  while (!isPaused && sentCount < 100) {
    link.onData(piece)
    sentCount += 1
  }
  expect(sentCount).toBe(2)
  const handedOn = ahead.handOn()
  expect(isPaused).toBe(false)
  const received = new Promise(resolve => (handedOn.onData = resolve))
  expect(await received).toHaveLength(sentCount * piece.length)
})
