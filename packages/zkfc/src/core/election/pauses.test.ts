import { expect, test } from 'vitest'
import { SETTINGS } from '../../../test/support/golden.ts'
import { Pauses } from './pauses.ts'
import { StepContext } from '../step-context.ts'

const HOUR_MS = 3_600_000
const NOW_MS = 1_700_000_000_000

/** Creates the pause tracker of a controller whose wall clock shows `wallMs`. */
function at(wallMs) {
  const context = new StepContext()
  const pauses = new Pauses(SETTINGS, context)
  context.begin(1000, { wallMs })
  return pauses
}
const asked = hours => ({ reason: 'disks', owner: 'hdfs', untilMs: NOW_MS + hours * HOUR_MS })

test('a failover pause that an operator has ended is over on every host, even on one whose clock is behind', () => {
  const ahead = at(NOW_MS + 300_000)
  const behind = at(NOW_MS)
  ahead.pause(asked(2))
  behind.take(ahead.state.records)
  expect(behind.ours).toMatchObject({ reason: 'disks' })
  ahead.resume()
  behind.take(ahead.state.records)
  expect(behind.ours).toBeUndefined()
})

test('setting the clock back by weeks does not revive an old failover pause, and setting it back by minutes does not end a current pause', () => {
  const then = at(NOW_MS)
  then.pause(asked(7 * 24))
  for (const [wallMs, isPaused] of [
    [0, false],
    [NOW_MS - 300_000, true],
  ]) {
    const now = at(wallMs)
    now.take(then.state.records)
    expect(now.ours !== undefined).toBe(isPaused)
  }
})

test('a pause that has expired is settled only by an answer that was requested after its end', () => {
  const context = new StepContext()
  const pauses = new Pauses(SETTINGS, context)
  context.begin(1000, { wallMs: NOW_MS })
  pauses.pause(asked(1))
  context.begin(1000 + HOUR_MS)
  pauses.refresh()
  pauses.settle({ isActive: true, askedMs: context.now - 1 })
  expect(pauses.isUnsettled).toBe(true)
  pauses.settle({ isActive: true, askedMs: context.now + 1 })
  expect(pauses.isUnsettled).toBe(false)
})
