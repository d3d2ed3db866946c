/** Predicts whether the other coordination servers accept the host names in a server's certificate. */
import { X509Certificate } from 'node:crypto'
import type { Certificates } from '@baton/diagnosis/check'
import { isIpLiteral } from '@baton/runtime'
import { findNameError } from '@baton/runtime/node'
import type { ServerConfig } from '@baton/server'

export type Fault = Pick<Certificates['unfit'][number], 'kind' | 'fault'>

/** Asks no DNS, so a certificate passes if only a lookup could show that it is wrong. */
export function findHostFault(
  { quorum, tls: { peers } }: ServerConfig,
  side: 'client' | 'server',
  pem: string,
): Fault | undefined {
  const own = quorum?.verifier.servers.get(quorum.myId)
  const isChecked = side === 'server' ? peers?.checksServerName : peers?.checksClientName
  if (own === undefined || isChecked !== true) return undefined
  const { subjectAltName = '' } = new X509Certificate(pem)
  const hasAddress = subjectAltName.split(', ').some(name => name.startsWith('IP'))
  if (side === 'client' && peers?.asksClientName !== true && !hasAddress) {
    const fault = "it does not name this host's IP address, and allowReverseDnsLookup is false"
    return { kind: 'host', fault }
  }
  const line = `server.${own.sid}`
  const hosts = [own, ...(own.otherAddresses ?? [])].map(one => one.quorumAddress.host)
  const host = hosts.find(one => findNameError(pem, one) !== undefined)
  if (host === undefined) return undefined
  if (host === '0.0.0.0' || host === '::')
    return { kind: 'unknown-host', fault: `${line} has the address ${host} instead of a host` }
  // A client is judged by its address, for which a name and an address are equally good.
  if (side === 'client' && (hasAddress || isIpLiteral(host))) return undefined
  return { kind: 'host', fault: `it does not name ${host}, the host of ${line}` }
}
