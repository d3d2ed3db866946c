import { expect, onTestFinished, test, vi } from 'vitest'
import { LoadMeter } from './load-meter.ts'

/** Runs an activation of 5 s, whose first 3 s load a segment. */
async function activateAfter(samples) {
  vi.useFakeTimers({ now: 0 })
  onTestFinished(() => void vi.useRealTimers())
  const after = (delayMs, task) => {
    const timer = setTimeout(task, delayMs)
    return () => clearTimeout(timer)
  }
  const fetchTxid = vi.fn(async () => (Date.now() < 3000 ? 0 : 500_000 + Date.now()))
  const meter = new LoadMeter({ now: () => Date.now(), after }, fetchTxid)
  for (const sample of samples) meter.onSample({ txid: 0, writtenTxid: 2400, ...sample })
  meter.onEvent({ kind: 'activationStarted' })
  await vi.advanceTimersByTimeAsync(5000)
  meter.onEvent({ kind: 'activationEnded' })
  await vi.runAllTimersAsync()
  return { report: meter.report, requestCount: fetchTxid.mock.calls.length }
}

test('the meter keeps the last speed, and finds the part of an activation that loads edits', async () => {
  const { report } = await activateAfter([{ txnsPerSecond: 150_000 }, {}])
  expect(report).toEqual({ txnsPerSecond: 150_000, inActivationMs: 3000 })
})

test('the meter sends no request to the NameNode of a quiet cluster', async () => {
  expect(await activateAfter([{}])).toEqual({ report: undefined, requestCount: 0 })
})
