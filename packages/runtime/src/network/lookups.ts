/** Keeps callers from waiting for the first lookup of a name, for which no previous answer exists. */
import type { Address } from './address.ts'
import { unresolved } from './host-names.ts'
import { NetworkError, wrapNetwork, type Network } from './network.ts'
import type { Runtime } from '../runtime.ts'

/** A lookup may always take this long. A remembered answer arrives sooner. */
const WAIT_MS_MIN = 200
/** This is enough for an answer from the second name server if the first one is dead. */
const FIND_MS = 1_500

/** Looks up hosts that will be needed after a failure, in which the name servers may fail too. */
export function lookUpAhead(
  network: Pick<Network, 'resolve'>,
  addresses: readonly Pick<Address, 'host'>[],
): void {
  // The connection to a host reports it if its name does not resolve.
  void Promise.allSettled(addresses.map(({ host }) => network.resolve(host)))
}

/**
 * Returns a network whose `resolve` and `reverse` stop waiting once `limitMs` have passed since this
 * call. A name then counts as unknown until its lookup has ended.
 */
export function limitLookups(
  { clock, network }: Pick<Runtime, 'clock' | 'network'>,
  limitMs: number,
): Network {
  const endsMs = clock.now() + limitMs
  const limited = <T>(lookup: Promise<T>, late: () => Promise<T>): Promise<T> =>
    new Promise((resolve, reject) => {
      const waitMs = Math.max(WAIT_MS_MIN, endsMs - clock.now())
      const cancel = clock.after(waitMs, () => resolve(late()))
      lookup.then(resolve, reject).finally(cancel)
    })
  return wrapNetwork(network, {
    resolve: (host, options) =>
      limited(network.resolve(host, options), () => Promise.reject(unresolved(host, true))),
    reverse: ip => limited(network.reverse(ip), async () => ip),
  })
}

/** Returns the IP addresses of a host, or none if its name does not resolve in time. */
export async function findAddresses(
  runtime: Pick<Runtime, 'clock' | 'network'>,
  host: string,
  limitMs = FIND_MS,
): Promise<readonly string[]> {
  try {
    return await limitLookups(runtime, limitMs).resolve(host)
  } catch (error) {
    if (!(error instanceof NetworkError)) throw error
    return []
  }
}
