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
  /** The separate web hosts for whose configured names the KDC has refused a ticket. */
  const incomplete = new Set<string>()
  const ticketFor: GetWebTicket = async (host, options = {}) => {
    const { isDemanded = true, signal } = options
    if (!isDemanded && !asksForWebTicket(conf)) return named
    const isIncomplete = incomplete.has(host)
    const names = await webPrincipal(host, { conf, gssapi, network }, isIncomplete)
    const context = gssapi.initiate(names, credential)
    const release = (): void => context.release()
    signal?.addEventListener('abort', release, { once: true })
    try {
      const token = await context.step()
      const authorization = `Negotiate ${Buffer.from(token).toString('base64')}`
      return { authorization, sentTicket: context.sentTicket, ...named }
    } catch (error) {
      if (!(error instanceof GssError)) throw error
      const isRefused = !error.lacksCredential && !error.isKdcSilent && signal?.aborted !== true
      if (!isRefused || isIncomplete || !isSeparateWebHost(conf, host)) {
        return { problem: error.message, ...named }
      }
    } finally {
      signal?.removeEventListener('abort', release)
      release()
    }
    incomplete.add(host)
    return ticketFor(host, options)
  }
  return ticketFor
}

/**
 * Returns the principal for which a client of the web port of `host` needs a ticket. Java completes
 * every name with which the canonical name begins, such as `jn1` or `jn1.east` (JDK `PrincipalName`).
 */
export async function webPrincipal(
  host: string,
  { conf, gssapi, network }: Pick<Options, 'conf' | 'gssapi' | 'network'>,
  isIncomplete = false,
): Promise<ServiceNames> {
  const isIp = isIpLiteral(host)
  const mayLackDomain = isIncomplete || !isSeparateWebHost(conf, host)
  const looksUp = isIp || (completesHostNames(gssapi) && mayLackDomain)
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
 * True for a name with a dot at which the NameNodes have web ports, unless it is the name of an RPC
 * port or the beginning of one. Such a name is taken as complete until the KDC refuses it. Hadoop's
 * RPC needs no reverse lookups in a separate network, so nothing may answer them.
 */
function isSeparateWebHost(conf: Configuration, host: string): boolean {
  const begins = (keys: RegExp, prefix: string): boolean =>
    [...conf.keys()].some(
      key => keys.test(key) && conf.getRaw(key)?.trim().toLowerCase().startsWith(prefix),
    )
  const name = host.toLowerCase()
  const hasRpcPort = begins(RPC_ADDRESS_KEYS, `${name}:`) || begins(RPC_ADDRESS_KEYS, `${name}.`)
  return name.includes('.') && begins(WEB_ADDRESS_KEYS, `${name}:`) && !hasRpcPort
}
