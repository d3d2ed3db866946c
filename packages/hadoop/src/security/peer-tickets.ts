/** Determines the tickets that a program will need, so that it can fetch them in advance. */
import { oneByOne, within } from '@baton/runtime'
import type { Address, Runtime } from '@baton/runtime'
import { GssError, LibGssapi } from '@baton/security'
import type { Gssapi, InitiatorCredential, ServiceNames } from '@baton/security'
import { canonicalHostName, type Configuration } from '../conf/index.ts'
import { configuredPrincipal } from './server-principal.ts'
import { asksForWebTicket } from './web-log-in.ts'
import { webPrincipal } from './web-ticket.ts'

export interface PeerOptions {
  readonly conf: Configuration
  readonly runtime: Pick<Runtime, 'clock' | 'network'>
  /** The RPC servers that the program may call. */
  readonly peers: readonly { readonly protocol: string; readonly address: Address }[]
  /** The URLs of the web ports that the program reads. */
  readonly webUrls?: readonly string[]
}

export async function peerPrincipals(
  { conf, runtime: { network }, peers, webUrls = [] }: PeerOptions,
  gssapi: Gssapi,
): Promise<readonly ServiceNames[]> {
  const ofRpc = peers.map(async ({ protocol, address }) =>
    configuredPrincipal(conf, protocol, await canonicalHostName(address.host, network)),
  )
  const ofWeb = (asksForWebTicket(conf) ? webUrls : [])
    .filter(url => URL.canParse(url))
    .map(url =>
      webPrincipal(new URL(url).hostname.replace(/^\[|\]$/g, ''), { conf, gssapi, network }),
    )
  const found = await Promise.all([...ofRpc, ...ofWeb])
  const known = found.filter(names => names !== undefined)
  return [...new Map(known.map(names => [String(names), names])).values()]
}

/** The ticket cache belongs to the process, so the callers for all nameservices take turns. */
const inTurn = oneByOne()

/**
 * Puts the tickets for the peers and for `otherPrincipals` into the cache of `credential`, for at most
 * `limitMs`. Each ticket takes a second while the first KDC or name server is silent. A command that
 * gives each server only a short time would otherwise blame the servers for that.
 */
export async function fetchUserTickets(
  options: PeerOptions & {
    readonly otherPrincipals: readonly ServiceNames[]
    readonly credential: InitiatorCredential
  },
  limitMs: number,
): Promise<void> {
  const gssapi = await LibGssapi.load()
  const fetch = async (service: ServiceNames): Promise<void> => {
    const context = gssapi.initiate(service, options.credential)
    await context.step().catch(leaveToLogIn)
    context.release()
  }
  const fetchAll = async (): Promise<void> => {
    const [first, ...rest] = [
      ...options.otherPrincipals,
      ...(await peerPrincipals(options, gssapi)),
    ]
    // With a client keytab, the first request also creates the cache, and would empty another's.
    if (first === undefined) return
    await inTurn(() => fetch(first))
    await Promise.all(rest.map(fetch))
  }
  await within(options.runtime.clock, limitMs, fetchAll().catch(leaveToLogIn))
}

/** The login that needs the ticket meets the same error, and reports it. */
function leaveToLogIn(error: unknown): void {
  if (!(error instanceof GssError)) throw error
}
