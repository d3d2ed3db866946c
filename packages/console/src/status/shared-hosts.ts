import { NetworkError, type Runtime } from '@baton/runtime'
import type { HaServiceTarget } from '@baton/zkfc'
import { atMostEvery } from './at-most-every.ts'

const RESOLVE_EVERY_MS = 60_000

/**
 * Returns a function that lists the ids of the NameNodes on a host. It compares IP addresses,
 * because `ha.zookeeper.quorum` may use another name for the same host.
 */
export function sharedHostFinder(
  { clock, network }: Pick<Runtime, 'clock' | 'network'>,
  targets: readonly HaServiceTarget[],
): (host: string) => Promise<readonly string[]> {
  const cache = atMostEvery(
    clock,
    RESOLVE_EVERY_MS,
    () => new Map<string, Promise<readonly string[]>>(),
  )
  const resolve = (host: string): Promise<readonly string[]> => {
    const ips =
      cache().get(host) ??
      network.resolve(host).catch((error: unknown) => {
        if (!(error instanceof NetworkError)) throw error
        return [host]
      })
    cache().set(host, ips)
    return ips
  }
  return async host => {
    const hosts = [host, ...targets.map(({ address }) => address.host)]
    const [own = [], ...others] = await Promise.all(hosts.map(resolve))
    return targets
      .filter((_, at) => others[at]?.some(ip => own.includes(ip)))
      .map(({ ref }) => ref.namenodeId)
  }
}
