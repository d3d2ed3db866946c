import { expect, onTestFinished, test, vi } from 'vitest'
import { GssError } from './gssapi.ts'
import { TicketKeeper } from './ticket-keeper.ts'

const HOUR_MS = 3_600_000
const turn = (): Promise<void> => new Promise(resolve => setImmediate(resolve))

/** Starts a keeper whose fake KDC issues ten-hour tickets while `kdc.isThere` is true. */
async function kept(isThere = true) {
  let nowMs = 0
  let due = { atMs: Infinity, run: (): void => {} }
  const said: string[] = []
  const kdc = { isThere, askedCount: 0 }
  const log = (_fields: object, text: string): void => void said.push(text)
  const keeper = new TicketKeeper({
    gssapi: {
      renew: async () => {
        kdc.askedCount += 1
        if (!kdc.isThere) throw new GssError('Cannot contact any KDC', false, true)
        return { lifeMs: 10 * HOUR_MS, refused: new Map() }
      },
    },
    credential: { keytab: '/nn.keytab', principal: 'nn/host@R' },
    clock: {
      wallTime: () => nowMs,
      after: (delayMs, run) => {
        const timer = { atMs: nowMs + delayMs, run }
        due = timer
        return () => (timer.atMs = Infinity)
      },
    },
    logger: { info: log, warn: log, error: log },
  })
  await keeper.start([])
  const passTo = async (hour: number): Promise<void> => {
    while (due.atMs <= hour * HOUR_MS) {
      nowMs = due.atMs
      due.run()
      await turn()
    }
    nowMs = hour * HOUR_MS
  }
  /** Simulates a suspended host: the wall clock advances, but timers do not. */
  const suspend = (hours: number): void => {
    nowMs += hours * HOUR_MS
    due.atMs += hours * HOUR_MS
  }
  return { keeper, kdc, said, passTo, suspend }
}

test('TicketKeeper renews the Kerberos tickets after half of their lifetime', async () => {
  const { keeper, kdc, passTo } = await kept()
  await passTo(4.9)
  expect(kdc.askedCount).toBe(1)
  await passTo(16)
  expect(kdc.askedCount).toBe(4)
  expect(keeper.whyLockedOut()).toBeUndefined()
  keeper.stop()
  await passTo(40)
  expect(kdc.askedCount).toBe(4)
})

test('TicketKeeper renews expired tickets within a minute after a suspended host resumes', async () => {
  const { keeper, passTo, suspend } = await kept()
  await passTo(1)
  suspend(12)
  expect(keeper.whyLockedOut()).toMatch(/expired/)
  await passTo(13.02)
  expect(keeper.whyLockedOut()).toBeUndefined()
})

test.each([1, -1])('TicketKeeper renews the tickets after the clock steps by %i h', async hours => {
  const { kdc, passTo, suspend } = await kept()
  await passTo(2)
  suspend(hours)
  await passTo(2.002 + hours)
  expect(kdc.askedCount).toBe(2)
})

test('while no KDC responds, TicketKeeper logs one warning before the tickets expire and one error after they expire', async () => {
  const { keeper, kdc, said, passTo } = await kept()
  said.length = 0
  kdc.isThere = false
  await passTo(9.9)
  expect(said).toEqual([
    'no new Kerberos tickets: Cannot contact any KDC. The current tickets expire at ' +
      '1970-01-01T10:00:00.000Z; after that, new connections cannot log in',
  ])
  expect(keeper.whyLockedOut()).toBeUndefined()
  await passTo(12)
  const ended = 'the Kerberos tickets of nn/host@R expired at 1970-01-01T10:00:00.000Z'
  expect(said.slice(1)).toEqual([expect.stringContaining(ended)])
  expect(keeper.whyLockedOut()).toBe(ended)
  kdc.isThere = true
  await passTo(12.1)
  expect(keeper.whyLockedOut()).toBeUndefined()
})

test('a daemon starts while the KDC is down, and gets its tickets soon after the KDC is back', async () => {
  const { keeper, kdc, passTo } = await kept(false)
  expect(keeper.whyLockedOut()).toBe('there are no Kerberos tickets of nn/host@R yet')
  kdc.isThere = true
  await passTo(0.01)
  expect(keeper.whyLockedOut()).toBeUndefined()
})

/** Creates a keeper whose requests wait until the test answers them. */
function keptWaiting() {
  vi.useFakeTimers()
  onTestFinished(() => void vi.useRealTimers())
  const [said, requests] = [[], []]
  const log = (_fields, text) => said.push(text)
  const after = (delayMs, run) => clearTimeout.bind(null, setTimeout(run, delayMs))
  const keeper = new TicketKeeper({
    gssapi: {
      renew: (_, services) =>
        new Promise((resolve, reject) => requests.push({ services, resolve, reject })),
    },
    credential: { keytab: '/nn.keytab', principal: 'nn/host@R' },
    clock: { wallTime: Date.now, after },
    logger: { info: log, warn: log, error: log },
  })
  return { keeper, said, requests }
}

test('a starting daemon can log in before it has the tickets for all its peers', async () => {
  const { keeper, requests } = keptWaiting()
  await Promise.all([keeper.start(['jn/a', 'jn/b']), vi.advanceTimersByTimeAsync(2_000)])
  requests[0].resolve({ lifeMs: HOUR_MS, refused: new Map() })
  await vi.advanceTimersByTimeAsync(0)
  expect(keeper.whyLockedOut()).toBeUndefined()
  expect(requests.map(({ services }) => services)).toEqual([[], ['jn/a', 'jn/b']])
})

test('a hung KDC does not hold up the start, and the renewal is overdue until one succeeds', async () => {
  const { keeper, said, requests } = keptWaiting()
  await Promise.all([keeper.start(['jn/a']), vi.advanceTimersByTimeAsync(2_000)])
  expect(keeper.whyOverdue()).toBeUndefined()
  await vi.advanceTimersByTimeAsync(28_000)
  expect(keeper.whyOverdue()).toContain('the KDCs take over 30 s')
  expect(said).toEqual([keeper.whyOverdue()])

  requests[0].reject(new GssError('Preauthentication failed', true))
  await expect(keeper.confirmLogin()).rejects.toThrow('Preauthentication failed')
  await vi.advanceTimersByTimeAsync(5_000)
  expect(keeper.whyOverdue()).toContain('Preauthentication failed')
  expect(requests[1].services).toEqual(['jn/a'])
  requests[1].resolve({ lifeMs: HOUR_MS, refused: new Map() })
  await vi.advanceTimersByTimeAsync(60_000)
  expect(keeper.whyOverdue()).toBeUndefined()
})
