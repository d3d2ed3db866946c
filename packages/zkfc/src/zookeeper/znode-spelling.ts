import { findAddresses } from '@baton/runtime'
import type { Runtime } from '@baton/runtime'
import { configuredAs, namedIn, znodeData } from '../core/session/active-breadcrumb.ts'
import type { NodeRef } from '../core/inputs-and-effects.ts'

/*
 * Normalizes the host names in the election's znodes. For the same host, Hadoop's controller writes
 * `nn1`, `nn1.example.com.` or `192.0.2.1`, depending on its release and on
 * `hadoop.security.token.service.use_ip`. The core compares strings, so each configured address is
 * converted to our own spelling (Java: the comparison in DFSZKFailoverController.dataToTarget).
 */
type Io = Pick<Runtime, 'clock' | 'network'>

/** Respells the data of a lock or breadcrumb. The result is synchronous unless it needs DNS. */
export function respellData(
  io: Io,
  data: Uint8Array,
  configured: readonly NodeRef[],
): Uint8Array | Promise<Uint8Array> {
  const stored = namedIn(data)
  if (stored.every(node => otherHost(node, configured) === undefined)) return data
  return respell(io, stored, configured).then(([first, ...unfenced]) =>
    first === undefined ? data : znodeData(first, unfenced),
  )
}

export function respell(
  io: Io,
  stored: readonly NodeRef[],
  configured: readonly NodeRef[],
): Promise<readonly NodeRef[]> {
  const spelt = stored.map(async node => {
    const host = otherHost(node, configured)
    return host !== undefined && (await isOneHost(io, host, node.host)) ? { ...node, host } : node
  })
  return Promise.all(spelt)
}

/** Returns the configured host of a NameNode if only the name of the host differs. */
function otherHost(stored: NodeRef, configured: readonly NodeRef[]): string | undefined {
  const node = configuredAs(stored, configured)
  return node?.port === stored.port && node.host !== stored.host ? node.host : undefined
}

/** True if two host names or IP literals share an address. False if the lookup takes too long. */
export async function isOneHost(io: Io, a: string, b: string): Promise<boolean> {
  const [ipsOfA, ipsOfB] = await Promise.all([findAddresses(io, a), findAddresses(io, b)])
  return ipsOfA.some(ip => ipsOfB.includes(ip))
}
