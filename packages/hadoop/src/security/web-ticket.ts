import type { GetWebTicket, Network } from '@baton/runtime'
import { completesHostNames, GssError, realmFirst, serviceNames } from '@baton/security'
import type { Gssapi, InitiatorCredential, ServiceNames } from '@baton/security'
import { canonicalHostName, isIpLiteral, type Configuration } from '../conf/index.ts'
import { qualifiesNames } from '../conf/qualified-names.ts'
import { configuredFirst, principalAt } from './server-principal.ts'
import { asksForWebTicket, configuredWebPrincipal } from './web-log-in.ts'

const WEB_ADDRESS_KEYS = /^dfs\.namenode\.https?-address/
const RPC_ADDRESS_KEYS = /^dfs\.namenode\.(?:service)?rpc-address/

interface Options {
  readonly conf: Configuration
  readonly gssapi: Gssapi
  readonly credential: InitiatorCredential
  readonly network: Pick<Network, 'resolve' | 'reverse'>
}

/**
 * Returns a function that creates the credentials for the web port of a host. If Hadoop's web ports
 * require SPNEGO, the first request has a ticket. Otherwise the KDC may know no such principal, and
 * so a ticket is requested only if a port demands it, as Hadoop's clients do.
 */
export function webTickets({ conf, gssapi, credential, network }: Options): GetWebTicket {
  const named = credential === 'ticketCache' ? {} : { userName: credential.principal }
  return async (host, { isDemanded = true, signal } = {}) => {
    if (!isDemanded && !asksForWebTicket(conf)) return named
    const context = gssapi.initiate(await webPrincipal(host, { conf, gssapi, network }), credential)
    const release = (): void => context.release()
    signal?.addEventListener('abort', release, { once: true })
    try {
      const token = await context.step()
      const authorization = `Negotiate ${Buffer.from(token).toString('base64')}`
      return { authorization, sentTicket: context.sentTicket, ...named }
    } catch (error) {
      if (!(error instanceof GssError)) throw error
      return { problem: error.message, ...named }
    } finally {
      signal?.removeEventListener('abort', release)
      release()
    }
  }
}

/**
 * Returns the principal for which a client of the web port of `host` needs a ticket. Java completes
 * every name with which the canonical name begins, such as `jn1` or `jn1.east` (JDK `PrincipalName`).
 */
export async function webPrincipal(
  host: string,
  { conf, gssapi, network }: Pick<Options, 'conf' | 'gssapi' | 'network'>,
): Promise<ServiceNames> {
  const isIp = isIpLiteral(host)
  const looksUp = isIp || (completesHostNames(gssapi) && !isSeparateWebHost(conf, host))
  const canonical = (looksUp ? await canonicalHostName(host, network) : host).toLowerCase()
  const name = isIp ? canonical : host.toLowerCase()
  const ofName = serviceNames(gssapi, `HTTP/${name}`, canonical)
  // Such a NameNode keeps an IP address in its URLs, and Java then asks for that principal.
  const keepsIp = isIp && name !== host && qualifiesNames(conf)
  const names = keepsIp ? [ofName, serviceNames(gssapi, `HTTP/${host}`)].flat() : ofName
  if (typeof names === 'string') return names
  const fullName = canonical.startsWith(`${name}.`) ? canonical : name
  return configuredFirst(
    realmFirst(names, conf.getTrimmed('dfs.namenode.kerberos.principal')),
    principalAt(configuredWebPrincipal(conf, 'namenode') ?? '', fullName),
  )
}

/**
 * True for a name with a dot at which the NameNodes have web ports, but no RPC port. It is taken as
 * complete. Hadoop's RPC needs no reverse lookups in such a network, so nothing may answer them.
 */
function isSeparateWebHost(conf: Configuration, host: string): boolean {
  const prefix = `${host.toLowerCase()}:`
  const isIn = (keys: RegExp): boolean =>
    [...conf.keys()].some(
      key => keys.test(key) && conf.getRaw(key)?.trim().toLowerCase().startsWith(prefix),
    )
  return host.includes('.') && isIn(WEB_ADDRESS_KEYS) && !isIn(RPC_ADDRESS_KEYS)
}
