import type { GetWebTicket, Network } from '@baton/runtime'
import { GssError } from '@baton/security'
import type { Gssapi, InitiatorCredential } from '@baton/security'
import { canonicalHostName, isIpLiteral, type Configuration } from '../conf/index.ts'
import { asksForWebTicket } from './web-log-in.ts'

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
    const context = gssapi.initiate(await webPrincipal(host, { gssapi, network }), credential)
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

/** Returns the principal for which a client of the web port of `host` needs a ticket. */
export async function webPrincipal(
  host: string,
  { gssapi, network }: Pick<Options, 'gssapi' | 'network'>,
): Promise<string> {
  const name = isIpLiteral(host) ? await canonicalHostName(host, network) : host
  return gssapi.principal(`HTTP/${name.toLowerCase()}`)
}
