/**
 * Computes the address at which a server accepts clients after a `reconfig`. The address follows
 * the `;` in the server's own line. As in ZooKeeper, a port without a host appears there as
 * `0.0.0.0:port`. In that case the host from zoo.cfg is kept, so that a `reconfig` never exposes
 * the port on an interface that the operator did not name.
 */
import { sameAddress, type Address } from '@baton/runtime'
import type { QuorumServer, QuorumVerifier } from './quorum-verifier.ts'

export interface ClientBinding {
  readonly clientAddress: Address
  readonly clientsOnLoopback: boolean
}

/**
 * Returns the address of this server's client port. It comes from the server's `server.N` line, or
 * from `configured` (zoo.cfg) if that line has no client port.
 */
export function clientBinding(
  configured: ClientBinding,
  { servers }: Pick<QuorumVerifier, 'servers'>,
  sid: number,
): ClientBinding {
  const { clientAddress, clientsOnLoopback } = configured
  const named = servers.get(sid)?.clientAddress
  if (named === undefined) return { clientAddress, clientsOnLoopback }
  if (named.host !== '0.0.0.0') return { clientAddress: named, clientsOnLoopback: false }
  return { clientAddress: { host: clientAddress.host, port: named.port }, clientsOnLoopback }
}

export function isSameBinding(one: ClientBinding, other: ClientBinding): boolean {
  const [a, b] = [one.clientAddress, other.clientAddress]
  return a.host === b.host && a.port === b.port && one.clientsOnLoopback === other.clientsOnLoopback
}

/**
 * True if a server's new line opens, moves or closes its TLS port, or opens or closes the plaintext
 * port beside it. A running server cannot do that.
 */
export function changesTls(
  before: QuorumServer | undefined,
  after: QuorumServer | undefined,
): boolean {
  if (before === undefined || after === undefined) return false
  const [from, to] = [before.secureAddress, after.secureAddress]
  if (from === undefined || to === undefined) return from !== to
  const isSecureOnly = ({ clientAddress }: QuorumServer): boolean => clientAddress === undefined
  return !sameAddress(from, to) || isSecureOnly(before) !== isSecureOnly(after)
}
