/**
 * Keeps a program from counting its own delay against its peers. A process that is suspended, short
 * of processor time or busy can neither send a request nor read an answer, so that time must not use
 * up the time limit of a query.
 */
import type { Runtime } from '../runtime.ts'
import type { Cancel, Clock } from '../time/clock.ts'
import { NetworkError, wrapNetwork, type Network } from './network.ts'

const TICK_MS = 50
/** However long a turn of the event loop lasts, a time limit loses no more than this in it. */
const TURN_MS_MAX = 100

/**
 * Returns a runtime whose monotonic clock stands still while this process does not run. Use it only
 * for queries: it must not measure a lease, or anything else that goes on without this process.
 */
export function patientRuntime(runtime: Runtime): { runtime: Runtime; close: Cancel } {
  const real = runtime.clock
  let tickedMs = real.now()
  let earlierLostMs = 0
  const lostMs = (): number => earlierLostMs + Math.max(0, real.now() - tickedMs - TURN_MS_MAX)
  const tick = (): void => {
    earlierLostMs = lostMs()
    tickedMs = real.now()
  }
  const stopTicks = real.every(TICK_MS, tick, { inBackground: true })
  const now = (): number => real.now() - lostMs()
  const clock: Clock = {
    now,
    wallTime: () => real.wallTime(),
    every: (intervalMs, run, options) => real.every(intervalMs, run, options),
    afterTurn: run => real.afterTurn(run),
    after(delayMs, run) {
      const dueMs = now() + delayMs
      const onTimer = (): void => {
        tick()
        if (now() >= dueMs) run()
        else cancel = real.after(Math.ceil(dueMs - now()), onTimer)
      }
      let cancel = real.after(delayMs, onTimer)
      return () => cancel()
    },
  }
  const patient = (network: Network): Network => {
    // The network measures its time limit with the real clock.
    const connect: Network['connect'] = (address, options) => {
      const dueMs = now() + options.timeoutMs
      const lostBeforeMs = lostMs()
      return network.connect(address, options).catch((error: unknown) => {
        const isLate = error instanceof NetworkError && error.code === 'ETIMEDOUT'
        if (!isLate || lostMs() === lostBeforeMs || now() >= dueMs) throw error
        return connect(address, { ...options, timeoutMs: dueMs - now() })
      })
    }
    const secured: Network['secured'] = (tls, options) => patient(network.secured(tls, options))
    return wrapNetwork(network, { connect, secured })
  }
  return { runtime: { ...runtime, clock, network: patient(runtime.network) }, close: stopTicks }
}
