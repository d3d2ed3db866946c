import { within } from '@baton/runtime'
import type { Runtime } from '@baton/runtime'
import { namedIn, znodeData } from '../core/active-breadcrumb.ts'
import type { NodeRef } from '../core/inputs-and-effects.ts'

/** A name server is away just when a rack is: then the address counts as another. */
const LOOKUP_LIMIT_MS = 200

/**
 * Lock and breadcrumb name a host as their writer spells it: Java's controller writes `nn1`,
 * `nn1.example.com.` or `192.0.2.1` for one and the same, by `hadoop.security.token.service.use_ip`
 * and by release. The core compares texts, so it is given our own spelling of every address that is
 * one of the configured (Java: the comparison in DFSZKFailoverController.dataToTarget).
 */
export class ZnodeSpelling {
  readonly #runtime: Pick<Runtime, 'clock' | 'network'>
  readonly #nodes: readonly NodeRef[]

  constructor(runtime: Pick<Runtime, 'clock' | 'network'>, nodes: readonly NodeRef[]) {
    this.#runtime = runtime
    this.#nodes = nodes
  }

  /** At once where there is nothing to look up, which is the rule. */
  ours(data: Uint8Array): Uint8Array | Promise<Uint8Array> {
    const stored = namedIn(data)
    if (typeof stored === 'string') return data
    const spelt = stored.map(node => this.#spell(node))
    const isSame = (node: unknown, at: number): boolean => node === stored[at]
    if (spelt.every(isSame)) return data
    return Promise.all(spelt).then(nodes => {
      const [first = stored[0], ...unfenced] = nodes
      return nodes.every(isSame) ? data : znodeData(first, unfenced)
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

/** Whether two names, or IP literals, have an address in common; no where that takes too long. */
export async function isOneHost(
  { clock, network }: Pick<Runtime, 'clock' | 'network'>,
  a: string,
  b: string,
): Promise<boolean> {
  const lookUp = (host: string): Promise<readonly string[]> => network.resolve(host).catch(() => []) // no such name, so no such host
  const found = await within(clock, LOOKUP_LIMIT_MS, Promise.all([lookUp(a), lookUp(b)]))
  const [ipsOfA, ipsOfB] = found ?? [[], []]
  return ipsOfA.some(ip => ipsOfB.includes(ip))
}
