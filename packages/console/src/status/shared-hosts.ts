import { isLoopbackOrAny } from '@baton/hadoop'
import { NetworkError, type Runtime } from '@baton/runtime'
import { ANSWER_WITHIN_MS, type HostFacts } from '../core/status/facts.ts'
import { atMostEvery } from './at-most-every.ts'

const RESOLVE_EVERY_MS = 60_000

/**
 * Returns a function that groups host names by host. It compares IP addresses, because the
 * configuration often has several names for one host.
 */
export function hostFinder(
  { clock, network }: Pick<Runtime, 'clock' | 'network'>,
  localAddresses: readonly string[],
): (names: readonly string[]) => Promise<readonly HostFacts[]> {
  const cache = atMostEvery(
    clock,
    RESOLVE_EVERY_MS,
    () => new Map<string, Promise<readonly string[]>>(),
  )
  // A host that is cut off does not reach its name server either, so the wait is limited.
  const lookUp = (name: string): Promise<readonly string[]> =>
    new Promise((resolve, reject) => {
      const cancel = clock.after(ANSWER_WITHIN_MS, () => resolve([name]))
      network
        .resolve(name)
        .then(resolve, (error: unknown) =>
          error instanceof NetworkError ? resolve([name]) : reject(error),
        )
        .finally(cancel)
    })
  const resolve = async (name: string) => {
    // An address has brackets around an IPv6 literal.
    const ips = cache().get(name) ?? lookUp(name.replace(/^\[(.*)\]$/, '$1'))
    cache().set(name, ips)
    return { name, ips: await ips }
  }
  return async names => {
    const hosts: { names: string[]; ips: string[] }[] = []
    for (const { name, ips } of await Promise.all([...new Set(names)].map(resolve))) {
      const same = hosts.find(host => host.ips.some(ip => ips.includes(ip)))
      same?.names.push(name)
      for (const ip of ips) same?.ips.push(ip)
      if (same === undefined) hosts.push({ names: [name], ips: [...ips] })
    }
    return hosts.map(host => ({
      names: host.names,
      isLocal: host.ips.some(ip => localAddresses.includes(ip) || isLoopbackOrAny(ip)),
    }))
  }
}
