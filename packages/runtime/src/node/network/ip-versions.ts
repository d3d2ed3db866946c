/**
 * Connects to a host that has addresses of both IP versions, of which a firewall may drop one.
 * Node's own selection does not fit: it abandons an attempt when it starts the next one, and it hides
 * a refusal until the last attempt has timed out.
 */
import type { Connection, NetworkError } from '../../network/network.ts'

/** The head start of IPv4, and the time that IPv6 has left when IPv4 has failed (RFC 8305). */
const DELAY_MS = 250
/** With these errors, this host may have no IPv4 at all, so IPv6 gets its full time. */
const NO_ROUTE: ReadonlySet<string> = new Set(['ENETUNREACH', 'EADDRNOTAVAIL'])

/** Starts an attempt. It calls `onReached` when TCP is connected, before any TLS handshake. */
type Attempt = (version: 4 | 6, signal: AbortSignal, onReached: () => void) => Promise<Connection>

/** IPv4 comes first, as in Hadoop, and its error counts if neither version reaches the host. */
export async function connectWithEitherVersion(
  signal: AbortSignal | undefined,
  attempt: Attempt,
): Promise<Connection> {
  const ends = { 4: new AbortController(), 6: new AbortController() }
  const endBoth = (): void => Object.values(ends).forEach(end => end.abort())
  let reached: 4 | 6 | undefined
  const start = (version: 4 | 6): Promise<Connection> =>
    attempt(version, ends[version].signal, () => {
      reached = version
      ends[version === 4 ? 6 : 4].abort()
    })
  if (signal?.aborted === true) endBoth()
  signal?.addEventListener('abort', endBoth)
  try {
    const ipv4 = start(4)
    await waitBriefly(ipv4)
    if (reached === 4) return await ipv4
    const ipv6 = start(6)
    const ipv6Ended = Promise.allSettled([ipv6])
    return await ipv4.catch(async (error: NetworkError) => {
      if (NO_ROUTE.has(error.code)) return ipv6
      if (error.code !== 'ETIMEDOUT') await waitBriefly(ipv6Ended)
      if (reached === 6) return ipv6
      throw error
    })
  } finally {
    signal?.removeEventListener('abort', endBoth)
    endBoth()
  }
}

/** A busy process runs its timers first, so the wait ends only after the sockets were polled. */
function waitBriefly(attempt: Promise<unknown>): Promise<void> {
  return new Promise(resolve => {
    const timer = setTimeout(() => setImmediate(resolve), DELAY_MS)
    void Promise.allSettled([attempt]).then(() => resolve(clearTimeout(timer)))
  })
}
