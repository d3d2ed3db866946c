import type { GetWebTicket, Network } from '@baton/runtime'
import { GssError } from '@baton/security'
import type { Gssapi, InitiatorCredential } from '@baton/security'
import { canonicalHostName, isIpLiteral } from '../conf/index.ts'

interface Options {
  readonly gssapi: Gssapi
  readonly credential: InitiatorCredential
  readonly network: Pick<Network, 'resolve' | 'reverse'>
}

/**
 * Returns a function that creates the SPNEGO `Authorization` header for a host. A client sends this
 * header with its first request, without waiting for a 401 response that asks for it.
 */
export function webTickets({ gssapi, credential, network }: Options): GetWebTicket {
  const named = credential === 'ticketCache' ? {} : { userName: credential.principal }
  return async host => {
    const name = isIpLiteral(host) ? await canonicalHostName(host, network) : host
    const context = gssapi.initiate(gssapi.principal(`HTTP/${name.toLowerCase()}`), credential)
    try {
      const token = await context.step()
      return { authorization: `Negotiate ${Buffer.from(token).toString('base64')}`, ...named }
    } catch (error) {
      if (!(error instanceof GssError)) throw error
      return { problem: error.message, ...named }
    } finally {
      context.release()
    }
  }
}
