import { afterEach, beforeEach, expect, test, vi } from 'vitest'
import { GssError } from '../gssapi.ts'
import { HungKdcs } from './hung-kdcs.ts'

beforeEach(() => void vi.useFakeTimers())
afterEach(() => void vi.useRealTimers())

/** Plays MIT Kerberos 1.22. A request gets the time that each KDC needs, and says who answered. */
function playLibrary() {
  let findConnections = () => []
  const hung = new HungKdcs(() => findConnections())
  const ask = (peer, delayMs) =>
    new Promise(resolve => {
      const sentMs = Date.now()
      if (delayMs < Infinity) setTimeout(resolve, delayMs, true)
      findConnections = () => [{ peer, waitedMs: Date.now() - sentMs, end: () => resolve(false) }]
    })
  return async delays => {
    const startedMs = Date.now()
    const call = hung.watch(async () => {
      for (const peer in delays) if (await ask(peer, delays[peer])) return peer
      throw new GssError('nobody', false, true)
    })
    const result = call.catch(error => error.message).then(who => [who, Date.now() - startedMs])
    await vi.runAllTimersAsync()
    return result
  }
}

test('a hung KDC is left after 9 s, then sooner, and later gets its full time again', async () => {
  const request = playLibrary()
  expect(await request({ a: Infinity, b: 10 })).toEqual(['b', 9_010])
  expect(await request({ a: Infinity, b: 10 })).toEqual(['b', 510])
  vi.advanceTimersByTime(600_000)
  expect(await request({ a: 5_000, b: 10 })).toEqual(['a', 5_000])
})

test('if all KDCs are slow, the next request waits as long as Java does', async () => {
  const request = playLibrary()
  expect(await request({ a: 25_000, b: 25_000 })).toEqual(['nobody', 18_000])
  expect(await request({ a: 25_000, b: 25_000 })).toEqual(['a', 25_000])
  expect(await request({ a: Infinity, b: Infinity })).toEqual(['nobody', 60_000])
})
