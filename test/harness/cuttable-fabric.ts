import type { Fabric } from './ensemble.ts'
import { NamespaceFabric } from './namespace-fabric.ts'
import { ProxyFabric } from './proxy-fabric.ts'

/** A network between servers into which tests inject faults. Clients always reach every server. */
export interface CuttableFabric extends Fabric {
  readonly name: 'namespaces' | 'proxy'
  /** Drops everything that `from` sends to `to`. The other direction is not affected. */
  cut(from: number, to: number): void
  /**
   * Loses about this share (0 to 1) of the packets between servers, so that TCP retransmits them.
   */
  lose(share: number): void
  /** Ends all cuts, losses and delays. */
  heal(): void
  close(): Promise<void>
}

/**
 * Uses network namespaces if the kernel allows them, and otherwise TCP proxies that imitate the
 * same faults. BATON_PEERS_FABRIC=proxy forces the proxies.
 */
export async function cuttableFabric(count: number): Promise<CuttableFabric> {
  const proxy = (): Promise<CuttableFabric> => ProxyFabric.create(count)
  if (process.env['BATON_PEERS_FABRIC'] === 'proxy') return proxy()
  return NamespaceFabric.create(count).catch(proxy)
}
