import { setTimeout as sleep } from 'node:timers/promises'
import type { Address } from '@baton/runtime'
import { closeFrame } from './frames.ts'
import { RawConnection } from './raw-connection.ts'

const RETRY_EVERY_MS = 2
/**
 * How long to wait for an answer before opening another connection. A Java server that is still
 * starting may accept a connection and never answer it.
 */
const SILENCE_MS = 200
const SESSION_TIMEOUT_MS = 4_000

/**
 * Returns how long a server takes to grant a new session, retrying while it refuses. Closes the
 * session afterwards. Fails after `withinMs`.
 */
export async function newSessionMs(server: Address, withinMs = 60_000): Promise<number> {
  const from = performance.now()
  const links = new Set<RawConnection>()
  let tookMs: number | undefined
  try {
    while (tookMs === undefined) {
      if (performance.now() - from > withinMs) {
        throw new Error(`no session of ${server.port} within ${withinMs} ms`)
      }
      const link = new RawConnection(server, { sessionTimeoutMs: SESSION_TIMEOUT_MS })
      links.add(link)
      const answered = link.granted.then(
        () => {
          tookMs ??= performance.now() - from
          link.write(closeFrame(1))
          links.delete(link)
        },
        () => void links.delete(link),
      )
      await Promise.race([answered, sleep(SILENCE_MS)])
      await sleep(RETRY_EVERY_MS)
    }
    return tookMs
  } finally {
    for (const link of links) link.destroy()
  }
}
