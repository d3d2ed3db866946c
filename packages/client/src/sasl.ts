/** The two SASL mechanisms that ZooKeeper supports: DIGEST-MD5 and Kerberos. */
import { preferredIp, within } from '@baton/runtime'
import type { Address, Clock, Network, Runtime } from '@baton/runtime'
import {
  DigestMd5Login,
  GssapiLogin,
  addClientRealm,
  completesHostNames,
  LibGssapi,
  realmFirst,
  serviceNames,
} from '@baton/security'
import type {
  DigestIdentity,
  Gssapi,
  InitiatorCredential,
  SaslLogin,
  SentTicket,
  ServiceNames,
} from '@baton/security'

/** How long a login waits for the domain of a short name. That suffices to leave one name server. */
const DOMAIN_MS = 1_500

type LoginRuntime = Pick<Runtime, 'network' | 'random'> & Partial<Pick<Runtime, 'clock'>>

/** Starts a login at a server. It is called for every new connection. */
export interface BeginSaslLogin {
  (server: Address, runtime: LoginRuntime): SaslLogin
  /**
   * The options of a Kerberos login, or undefined for other mechanisms. They are exposed so that a
   * caller can fetch the Kerberos tickets before it connects.
   */
  readonly kerberos?: KerberosLoginOptions
}

/** Logs in with a user name and password from the server's JAAS file (`DigestLoginModule`). */
export function digestMd5Login(identity: DigestIdentity): BeginSaslLogin {
  return (_server, { random }) =>
    new DigestMd5Login(identity, {
      service: 'zookeeper',
      server: 'zk-sasl-md5',
      randomBytes: count => random.bytes(count),
    })
}

export interface KerberosLoginOptions {
  /** The client's Kerberos credential. The default is the current user's ticket cache (`kinit`). */
  readonly credential?: InitiatorCredential
  /**
   * The GSSAPI implementation. The default is the system's library, which is loaded at the first
   * login.
   */
  readonly gssapi?: Gssapi
  /** A fixed principal for all servers, regardless of host name (`zookeeper.server.principal`). */
  readonly serverPrincipal?: string | undefined
  /** The principal's service name (`zookeeper.sasl.client.username`), by default `zookeeper`. */
  readonly serviceName?: string | undefined
  /**
   * Whether the principal uses the server's canonical host name instead of the name in the connect
   * string (`zookeeper.sasl.client.canonicalize.hostname`). The default is true.
   */
  readonly canonicalizeHostName?: boolean | undefined
}

export function kerberosLogin(options: KerberosLoginOptions = {}): BeginSaslLogin {
  const begin: BeginSaslLogin = (server, runtime) => new KerberosLogin(server, runtime, options)
  return Object.assign(begin, { kerberos: options })
}

class KerberosLogin implements SaslLogin {
  readonly #server: Address
  readonly #runtime: LoginRuntime
  readonly #options: KerberosLoginOptions
  #login: GssapiLogin | undefined
  #isReleased = false

  constructor(server: Address, runtime: LoginRuntime, options: KerberosLoginOptions) {
    this.#server = server
    this.#runtime = runtime
    this.#options = options
  }

  get sentTicket(): SentTicket | undefined {
    return this.#login?.sentTicket
  }

  async evaluate(challenge?: Uint8Array): Promise<Uint8Array | undefined> {
    this.#login ??= await this.#begin()
    return this.#login?.evaluate(challenge)
  }

  /** Starts the GSSAPI login. Returns undefined if the login was released in the meantime. */
  async #begin(): Promise<GssapiLogin | undefined> {
    const { gssapi = await LibGssapi.load(), credential = 'ticketCache' } = this.#options
    const { clock, network } = this.#runtime
    const principal = await saslServerPrincipal(this.#server, network, this.#options, clock)
    if (this.#isReleased) return undefined
    return new GssapiLogin(gssapi.initiate(principal, credential))
  }

  release(): void {
    this.#isReleased = true
    this.#login?.release()
  }
}

/**
 * Returns the Kerberos principal of a server, for which the client requests a ticket. With `clock`,
 * a lookup that `canonicalizeHostName` does not ask for has a time limit.
 */
export async function saslServerPrincipal(
  { host }: Address,
  network: Network,
  options: KerberosLoginOptions,
  clock?: Clock,
): Promise<ServiceNames> {
  const { serverPrincipal, serviceName = 'zookeeper', canonicalizeHostName = true } = options
  const { gssapi = await LibGssapi.load(), credential = 'ticketCache' } = options
  const complete = async (name: string, canonicalHost?: string): Promise<ServiceNames> => {
    const names = serviceNames(gssapi, addClientRealm(name, credential), canonicalHost)
    if (typeof names === 'string' || credential !== 'ticketCache' || name.includes('@'))
      return names
    return realmFirst(names, await gssapi.userPrincipal())
  }
  if (serverPrincipal !== undefined) return complete(serverPrincipal)
  if (canonicalizeHostName) return complete(`${serviceName}/${await canonicalName(host, network)}`)
  // Java adds the domain to a short name in spite of that option.
  const isComplete = /[.:]/.test(host) || !completesHostNames(gssapi)
  if (isComplete) return complete(`${serviceName}/${host}`)
  // A site may have set the option because its reverse lookups get no answer.
  const asked = canonicalName(host, network)
  const ended = clock === undefined || (await within(clock, DOMAIN_MS, Promise.allSettled([asked])))
  return complete(`${serviceName}/${host}`, ended ? await asked : host)
}

/**
 * Returns the name found by a reverse lookup of the host's address, if it resolves back to that
 * address (Java's `getCanonicalHostName`). Otherwise returns `host`.
 */
async function canonicalName(host: string, network: Network): Promise<string> {
  const ip = preferredIp(await network.resolve(host))
  if (ip === undefined) return host
  const name = await network.reverse(ip)
  if (name === ip) return host
  const back = await network.resolve(name).catch(() => [] as readonly string[])
  return back.includes(ip) ? name.toLowerCase() : host
}
