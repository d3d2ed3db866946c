/*
 * Notices a long lock of a NameNode that still answers calls. That happens if there are too few
 * DataNodes and clients to occupy all its handlers. A question that needs the lock would occupy one
 * more, so this only reads how many threads wait. The next heartbeat is among them.
 */
import { nameNodeAttribute } from './jmx.ts'
import type { WebEndpoint } from './jmx.ts'
import { fetchNumber } from './name-node-beans.ts'

export const WAITING_COUNT = nameNodeAttribute('FSNamesystemState', 'FsLockQueueLength')
const SAMPLE_COUNT = 11
const PAUSE_MS = 200

/**
 * Resolves with true if threads wait for the namespace's lock for 2 s, and their number never falls,
 * as it does under ordinary load. If none waits, this costs one request. Resolves with undefined if
 * the web port does not tell.
 */
export async function isLockHeld(web: WebEndpoint): Promise<boolean | undefined> {
  for (let sample = 1, least = 1; ; sample++) {
    const count = await fetchNumber(web, WAITING_COUNT)
    if (count === undefined) return undefined
    if (count < least) return false
    if (sample === SAMPLE_COUNT) return true
    least = count
    await new Promise<void>(resolve => void web.access.clock.after(PAUSE_MS, resolve))
  }
}
