import { afterEach, beforeEach, expect, test, vi } from 'vitest'
import { connectWithEitherVersion } from './ip-versions.ts'

beforeEach(() => void vi.useFakeTimers())
afterEach(() => void vi.useRealTimers())

const DROPPED = ['ETIMEDOUT', 20_000]

test.each([
  [['IPv4', 10], DROPPED, 'IPv4', 10],
  [['IPv4', 1_000], DROPPED, 'IPv4', 1_000],
  [['IPv4', 1_000], ['ECONNREFUSED', 10], 'IPv4', 1_000],
  [['ECONNREFUSED', 10], DROPPED, 'ECONNREFUSED', 260],
  [['ECONNREFUSED', 10], ['IPv6', 10], 'IPv6', 20],
  [['ENETUNREACH', 10], ['IPv6', 1_000], 'IPv6', 1_010],
  [DROPPED, ['IPv6', 10], 'IPv6', 260],
  [DROPPED, DROPPED, 'ETIMEDOUT', 20_000],
])(
  'if IPv4 ends with %j and IPv6 with %j, the result is %s after %i ms',
  async (ipv4, ipv6, expected, expectedMs) => {
    let lastEventMs
    const attempt = (version, signal, onReached) =>
      new Promise((resolve, reject) => {
        const [code, delayMs] = version === 4 ? ipv4 : ipv6
        const timer = setTimeout(() => {
          lastEventMs = Date.now()
          if (code.startsWith('E')) return reject({ code })
          onReached()
          resolve({ code })
        }, delayMs)
        signal.addEventListener('abort', () => {
          clearTimeout(timer)
          reject({ code: 'ABORTED' })
        })
      })
    const startedMs = Date.now()
    const ended = connectWithEitherVersion(undefined, attempt)
      .catch(error => error)
      .finally(() => (lastEventMs = Date.now()))
    await vi.advanceTimersByTimeAsync(60_000)
    expect((await ended).code).toBe(expected)
    // An attempt that is left behind would end later.
    expect(lastEventMs - startedMs).toBeCloseTo(expectedMs, -1)
  },
)
