/** Makes a port that already listens on one address also listen on other local addresses. */
import { formatAddress, messageOf, preferredIp } from '@baton/runtime'
import type { Address, Runtime } from '@baton/runtime'
import { isWildcard } from '../core/membership/server-line.ts'
import { isAddressUnusable } from './movable-listener.ts'

interface MoreHosts<Listener> {
  /** The address that is open already, with the port that was really bound. */
  readonly bound: Address
  readonly hosts: readonly string[]
  readonly listen: (address: Address) => Promise<Listener>
}

const LOOPBACK_IPS = ['127.0.0.1', '::1']

/**
 * Listens on each of `hosts` that an earlier address does not already cover. If a host cannot be
 * bound, the function only logs a warning. Such a failure can be harmless: for example, another
 * server on this machine may use the same port on loopback.
 */
export async function listenOnMoreHosts<Listener>(
  { network, logger }: Pick<Runtime, 'network' | 'logger'>,
  { bound, hosts, listen }: MoreHosts<Listener>,
): Promise<readonly Listener[]> {
  if (hosts.length === 0) return []
  const resolve = async (host: string): Promise<readonly string[]> =>
    host === 'localhost' ? LOOPBACK_IPS : [preferredIp(await network.resolve(host)) ?? host]
  const open = new Set(await resolve(bound.host))
  if ([...open].some(isWildcard)) return []
  const listeners: Listener[] = []
  for (const name of hosts) {
    let host = name
    try {
      const ips = await resolve(name)
      const missing = ips.filter(ip => !open.has(ip))
      if (missing[0] === undefined) continue
      if (missing.length < ips.length) host = missing[0]
      listeners.push(await listen({ host, port: bound.port }))
      for (const ip of missing) open.add(ip)
    } catch (error) {
      // Skip ::1 without a warning on a machine that has no IPv6.
      if (host === '::1' && isAddressUnusable(error)) continue
      const fields = { address: formatAddress({ host, port: bound.port }), error: messageOf(error) }
      logger.warn(fields, `cannot listen on this address too; use ${formatAddress(bound)} instead`)
    }
  }
  return listeners
}
