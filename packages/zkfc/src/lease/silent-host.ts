import { NetworkError, sleep } from '@baton/runtime'
import type { Runtime } from '@baton/runtime'

const ROUNDS = 3
const ROUND_MS = 80
/** How long `isHostSilent` takes for a silent host. */
export const SILENCE_CHECK_MS = ROUNDS * ROUND_MS

/** The errors of a connection attempt that did not come from the host itself. */
const SILENCE: ReadonlySet<string> = new Set(['ABORTED', 'EHOSTUNREACH', 'ETIMEDOUT'])

/**
 * Resolves to true if `host` neither accepts nor refuses a connection at any of `ports`. The
 * kernel answers these even if the programs on the host are dead or hang. The attempts are repeated
 * and stay open until the end, so that neither a lost packet nor a stall of this process looks like
 * silence. A name that cannot be resolved is no silence either.
 */
export async function isHostSilent(
  { network, clock }: Pick<Runtime, 'network' | 'clock'>,
  host: string,
  ports: readonly number[],
  signal: AbortSignal,
): Promise<boolean> {
  const done = new AbortController()
  const options = { timeoutMs: SILENCE_CHECK_MS, signal: AbortSignal.any([signal, done.signal]) }
  const onError = (error: unknown): void => {
    if (!(error instanceof NetworkError)) throw error
    if (!SILENCE.has(error.code)) done.abort()
  }
  // The name is resolved first, because a slow name server must not look like a silent host.
  const ips = await Promise.race([
    network.resolve(host).catch(onError),
    sleep(clock, SILENCE_CHECK_MS, options.signal),
  ])
  if (ips === undefined) return false
  const addresses = ips.flatMap(ip => ports.map(port => ({ host: ip, port })))
  for (let round = 0; round < ROUNDS && !options.signal.aborted; round++) {
    for (const address of addresses) {
      void network.connect(address, options).then(connection => {
        connection.close()
        done.abort()
      }, onError)
    }
    await sleep(clock, ROUND_MS, options.signal)
  }
  const isSilent = !options.signal.aborted
  done.abort()
  return isSilent
}
