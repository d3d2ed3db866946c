import { silentLogger } from '@baton/runtime'
import type { Clock } from '@baton/runtime'
import { expect, test } from 'vitest'
import { parseZooCfg } from '../config/config.ts'
import { SessionGate } from './session-gate.ts'
import { SessionTracker } from '../core/tree/session-tracker.ts'

const TICK_MS = 2_000

test.each([500, 2_500, 4_000])(
  'a pause of the server does not expire a session with a timeout of %i ms',
  timeoutMs => {
    let nowMs = 0
    let turnEnds: (() => void)[] = []
    let timers: { dueMs: number; run: () => void }[] = []
    const clock: Partial<Clock> = {
      now: () => nowMs,
      wallTime: () => 0,
      after: (ms, run) => {
        timers.push({ dueMs: nowMs + ms, run })
        return () => {}
      },
      afterTurn: run => void turnEnds.push(run),
    }
    const text = `tickTime=${TICK_MS}\nminSessionTimeout=500\ndataDir=/d\nclientPort=1\n`
    const sessions = new SessionTracker(TICK_MS)
    const ended: bigint[] = []
    const gate = new SessionGate({
      ...({} as ConstructorParameters<typeof SessionGate>[0]),
      clock: clock as Clock,
      config: parseZooCfg(text, 'zoo.cfg'),
      sessions,
      logger: silentLogger,
      pipeline: { role: { name: 'standalone' }, closeSession: id => void ended.push(id) },
      time: () => ({ nowMs, wallTimeMs: 0 }),
      stalledSessions: () => [],
      onExpired: () => {},
      onPaused: () => {},
    })
    const session = sessions.track(7n, timeoutMs, gate.now())
    const turn = (readSockets: () => void): void => {
      const due = timers.filter(({ dueMs }) => dueMs <= nowMs)
      timers = timers.filter(({ dueMs }) => dueMs > nowMs)
      for (const { run } of due) run()
      readSockets()
      const ends = turnEnds
      turnEnds = []
      for (const run of ends) run()
    }
    gate.start()
    const ping = (): void => void sessions.touch(session, gate.now())
    for (; nowMs < 4 * TICK_MS + 10; nowMs += 10) turn(nowMs % 100 === 0 ? ping : () => {})
    // The server wakes 50 ms after a tick, so its timer fires before it reads the pings.
    nowMs = 5 * TICK_MS + 50
    turn(ping)
    expect(ended).toEqual([])
  },
)

test('if the createSession txn of a session is never committed, the server removes the session and closes its connection', () => {
  const ended: bigint[] = []
  const closed: string[] = []
  const sessions = new SessionTracker(TICK_MS)
  const gate = new SessionGate({
    ...({} as ConstructorParameters<typeof SessionGate>[0]),
    config: parseZooCfg('dataDir=/d\nclientPort=1\n', 'zoo.cfg'),
    sessions,
    clock: { wallTime: () => 0 } as Clock,
    pipeline: { commit: { forget: id => void ended.push(id) } },
  })
  sessions.track(7n, 4_000, 0).cnxn = { close: (reason: string) => void closed.push(reason) }
  sessions.commit(8n, 4_000, 0)
  for (const session of sessions.forgetProposed()) gate.drop(session)
  expect([ended, closed]).toEqual([[7n], ['the creation of its session was not committed']])
  expect([...sessions.sessions()].map(({ id }) => id)).toEqual([8n])
})
