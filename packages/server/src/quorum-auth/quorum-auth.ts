/** Sets up SASL between servers from the JAAS file, and decides which peers may join. */
import type { Clock, Logger, Random } from '@baton/runtime'
import {
  DigestMd5Acceptance,
  DigestMd5Login,
  GssapiLogin,
  KerberosAcceptance,
} from '@baton/security'
import { addClientRealm, LibGssapi, serviceNames, TicketKeeper } from '@baton/security'
import type { Gssapi, SaslAcceptance, SaslLogin, ServiceNames } from '@baton/security'
import type { ServerConfig } from '../config/config.ts'

export interface QuorumAuth {
  /** Whether this server logs in when it connects to another server. */
  readonly learnerRequireSasl: boolean
  /** Whether this server refuses peers that do not log in. */
  readonly serverRequireSasl: boolean
  /** Starts a login to the server that the quorum configuration lists at `host`. */
  begin(host: string): SaslLogin
  accept(): SaslAcceptance
  /** Whether the authenticated `user` is a server of the ensemble. */
  mayJoin(user: string): boolean
  /** Undefined unless this server logs in with a keytab. */
  readonly tickets: Pick<TicketKeeper, 'whyOverdue' | 'confirmLogin'> | undefined
  /** Stops renewing Kerberos tickets. */
  close(): void
}

interface Options {
  readonly config: ServerConfig
  readonly clock: Clock
  readonly random: Random
  readonly logger: Logger
}

/**
 * Matches a service principal, `service/host@REALM`. A name like `joe/host1/admin` must not match.
 */
const OF_A_HOST = /^[^/@\\]+\/([^/@\\]+)@[^/@\\]+$/

/**
 * Sets up SASL between servers, or returns undefined if it is turned off. Rejects with `GssError`
 * if Kerberos cannot be set up.
 */
export async function openQuorumAuth(options: Options): Promise<QuorumAuth | undefined> {
  const { config, random } = options
  const { peers, learnerRequireSasl, serverRequireSasl } = config.auth
  if (peers === undefined || config.quorum === undefined) return undefined
  const { accepts, logsInAs } = peers
  const digest = {
    service: 'zookeeper-quorum',
    server: 'zk-quorum-sasl-md5',
    randomBytes: (count: number) => random.bytes(count),
  }
  const usesKerberos = accepts.kind === 'kerberos' || logsInAs.kind === 'kerberos'
  const gssapi = usesKerberos ? await LibGssapi.load() : undefined
  if (accepts.kind === 'kerberos') await gssapi?.checkKeytab(accepts.keytab, accepts.principal)
  const servers = [...config.quorum.verifier.servers.values()]
  const hosts = new Set(servers.map(({ quorumAddress }) => quorumAddress.host.toLowerCase()))
  const credential = logsInAs.kind === 'kerberos' ? logsInAs.credential : 'ticketCache'
  /** Returns a peer's principal. `_HOST` is replaced by the host in its `server.N` line. */
  const principalAt = (host: string): ServiceNames => {
    const name = config.auth.quorumServicePrincipal.replace(/\/_HOST(?=@|$)/, `/${host}`)
    return serviceNames(required(gssapi), addClientRealm(name, credential))
  }
  const keeper = gssapi && (await keepTickets(options, gssapi, [...hosts].map(principalAt)))
  return {
    learnerRequireSasl,
    serverRequireSasl,
    begin(host) {
      if (logsInAs.kind === 'digest') return new DigestMd5Login(logsInAs.identity, digest)
      return new GssapiLogin(required(gssapi).initiate(principalAt(host.toLowerCase()), credential))
    },
    accept() {
      if (accepts.kind === 'digest') return new DigestMd5Acceptance(accepts.passwords, digest)
      return new KerberosAcceptance(required(gssapi).accept(accepts.keytab, accepts.principal))
    },
    mayJoin(user) {
      if (accepts.kind === 'digest') return true
      const [, host] = OF_A_HOST.exec(user) ?? []
      return host !== undefined && hosts.has(host.toLowerCase())
    },
    tickets: keeper,
    close: () => keeper?.stop(),
  }
}

/** Fetches tickets for all peers in advance, so that an election works while the KDC is down. */
async function keepTickets(
  { config, clock, logger }: Options,
  gssapi: Gssapi,
  services: readonly ServiceNames[],
): Promise<TicketKeeper | undefined> {
  const { peers, learnerRequireSasl } = config.auth
  if (peers?.logsInAs.kind !== 'kerberos' || !learnerRequireSasl) return undefined
  const { credential } = peers.logsInAs
  if (credential === 'ticketCache') return undefined
  const keeper = new TicketKeeper({ gssapi, credential, clock, logger })
  await keeper.start(services)
  return keeper
}

function required<T>(value: T | undefined): T {
  if (value === undefined) throw new TypeError('Kerberos was not loaded')
  return value
}
