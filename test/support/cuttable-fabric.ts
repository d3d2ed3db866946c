import type { Fabric } from './ensemble.ts'
import { NamespaceFabric } from './namespace-fabric.ts'
import { ProxyFabric } from './proxy-fabric.ts'

/**
 * A network between servers in which a test can cut links and drop packets. These faults do not
 * affect the connections of clients.
 */
export interface CuttableFabric extends Fabric {
  readonly name: 'namespaces' | 'proxy'
  /** Drops everything that `from` sends to `to`. The other direction is not affected. */
  cut(from: number, to: number): void
  /**
   * Drops about the fraction `share` (0 to 1) of the packets between servers, so that TCP has to
   * retransmit them.
   */
  lose(share: number): void
  /** Repairs the network: restores all links that were cut, and ends packet loss and delays. */
  heal(): void
  close(): Promise<void>
}

/**
 * Creates a network for `count` servers in which a test can inject faults. It uses network
 * namespaces if the kernel allows them, and otherwise TCP proxies that imitate the same faults.
 * BATON_PEERS_FABRIC=proxy forces the proxies.
 */
export async function cuttableFabric(count: number): Promise<CuttableFabric> {
  const proxy = (): Promise<CuttableFabric> => ProxyFabric.create(count)
  if (process.env['BATON_PEERS_FABRIC'] === 'proxy') return proxy()
  return NamespaceFabric.create(count).catch(proxy)
}
