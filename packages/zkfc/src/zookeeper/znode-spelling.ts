import { findAddresses } from '@baton/runtime'
import type { Runtime } from '@baton/runtime'
import { namedIn, znodeData } from '../core/election/active-breadcrumb.ts'
import type { NodeRef } from '../core/inputs-and-effects.ts'

/**
 * Normalizes the host names in the lock and the breadcrumb. For the same host, Hadoop's controller
 * writes `nn1`, `nn1.example.com.` or `192.0.2.1`, depending on its release and on
 * `hadoop.security.token.service.use_ip`. The core compares strings, so each configured address is
 * converted to our own spelling (Java: the comparison in DFSZKFailoverController.dataToTarget).
 */
export class ZnodeSpelling {
  readonly #runtime: Pick<Runtime, 'clock' | 'network'>
  readonly #nodes: readonly NodeRef[]

  constructor(runtime: Pick<Runtime, 'clock' | 'network'>, nodes: readonly NodeRef[]) {
    this.#runtime = runtime
    this.#nodes = nodes
  }

  /**
   * Rewrites the host names in a lock or breadcrumb as this controller spells them. The result is
   * synchronous unless a DNS lookup is needed.
   */
  ours(data: Uint8Array): Uint8Array | Promise<Uint8Array> {
    const stored = namedIn(data)
    const spelt = stored.map(node => this.#spell(node))
    const isSame = (node: unknown, at: number): boolean => node === stored[at]
    if (spelt.every(isSame)) return data
    return Promise.all(spelt).then(nodes => {
      const [first, ...unfenced] = nodes
      return first === undefined || nodes.every(isSame) ? data : znodeData(first, unfenced)
    })
  }

  #spell(stored: NodeRef): NodeRef | Promise<NodeRef> {
    const node = this.#nodes.find(
      ({ nameserviceId, namenodeId, port }) =>
        nameserviceId === stored.nameserviceId &&
        namenodeId === stored.namenodeId &&
        port === stored.port,
    )
    if (node === undefined || node.host === stored.host) return stored
    return isOneHost(this.#runtime, node.host, stored.host).then(isOne =>
      isOne ? { ...stored, host: node.host } : stored,
    )
  }
}

/** True if two host names or IP literals share an address. False if the lookup takes too long. */
export async function isOneHost(
  runtime: Pick<Runtime, 'clock' | 'network'>,
  a: string,
  b: string,
): Promise<boolean> {
  const [ipsOfA, ipsOfB] = await Promise.all([findAddresses(runtime, a), findAddresses(runtime, b)])
  return ipsOfA.some(ip => ipsOfB.includes(ip))
}
