/**
 * Recognizes the hosts of NameNodes and JournalNodes, for a web port that cannot demand a ticket
 * because the site has no `HTTP/` principals. A host is recognized in three ways:
 *
 * - A NameNode or JournalNode has logged in from it at the RPC port, where readers learn the web port
 *   and the segments. This needs neither the DNS nor the configuration, so it also covers a new
 *   standby, and a host behind NAT.
 * - It has the name in such a daemon's principal. Hadoop binds its RPC connections to the address of
 *   that name, but not its downloads, which may therefore come from another address.
 * - The configuration names it.
 *
 * The JournalNode never downloads from itself, and other users may work on its host. So its own
 * addresses count only if another daemon there is known to run.
 */
import { normalIp, type CallContext, type Configuration } from '@baton/hadoop'
import { isLoopback, NetworkError, within } from '@baton/runtime'
import type { Runtime } from '@baton/runtime'
import { TRUSTS_USER_NAME } from '../../journal-settings.ts'
import { daemonServices, hostOfPrincipal, nameNodeHosts, serviceOf } from '../configured-daemons.ts'
import type { JournalPeers } from '../sync/quorum-members.ts'

/** Hadoop's readers give up after 30 s. A dead first name server costs 5 s. */
const LOOKUPS_WITHIN_MS = 12_000
/** Strangers can cause reverse lookups, so their number is limited. */
const REVERSING_MAX = 2
/** Only one refusal is logged in this time. */
const QUIET_MS = 60_000

/** Another JournalNode recognizes this refusal, and then logs in. */
export const UNKNOWN_HOST = 'has no Kerberos ticket, and no NameNode or JournalNode is known there'

export interface DaemonHostsOptions {
  readonly conf: Configuration
  readonly runtime: Pick<Runtime, 'clock' | 'network' | 'logger'>
  readonly peers: readonly JournalPeers[]
  /** The short name of this JournalNode's principal. */
  readonly ownUser: string
  /** The IP addresses of this host. */
  readonly localAddresses: readonly string[]
  /** Returns the networks of this host's interfaces that contain an address. */
  readonly attachedNetworksOf: (ip: string) => readonly string[]
}

export class DaemonHosts {
  readonly #options: DaemonHostsOptions
  readonly #services: ReadonlySet<string>
  readonly #ownIps: ReadonlySet<string>
  readonly #names: Set<string>
  readonly #loginIps = new Set<string>()
  /** The latest addresses of each name. A failed lookup leaves them as they are. */
  readonly #ipsOfName = new Map<string, readonly string[]>()
  readonly #lookups = new Map<string, Promise<void>>()
  /** The addresses whose reverse lookup has given the name of a daemon's host, with that name. */
  readonly #nameOfIp = new Map<string, string>()
  #reversingCount = 0
  #quietUntilMs = -Infinity

  constructor(options: DaemonHostsOptions) {
    const { conf, peers, localAddresses } = options
    const hosts = [
      ...nameNodeHosts(conf),
      ...peers.flatMap(({ all }) => all.map(({ host }) => host)),
    ]
    this.#options = options
    this.#services = daemonServices(conf)
    this.#ownIps = new Set(localAddresses.map(normalIp))
    this.#names = new Set(hosts.map(host => host.toLowerCase()))
    // The addresses must be known before the DNS fails.
    for (const name of this.#names) void this.#lookUp(name)
  }

  /** Notes a caller of the RPC port, who has shown a ticket. */
  onLogin({ principal = '', user, remote }: CallContext): void {
    const name = hostOfPrincipal(principal)
    // An administrator's principal has no host, and must not open the host that it is used on.
    const isOwnKind = name !== undefined && user === this.#options.ownUser
    if (!isOwnKind && !this.#services.has(serviceOf(principal))) return
    this.#loginIps.add(normalIp(remote.host))
    if (name === undefined || this.#names.has(name)) return
    this.#names.add(name)
    void this.#lookUp(name)
  }

  /**
   * Returns why a caller without a ticket may not download edits from `remote`, or undefined.
   * `isOpenToAll` may need the network, so it is asked only about an unknown address.
   */
  async whyRefused(
    remote: string,
    isOpenToAll?: () => Promise<boolean>,
  ): Promise<string | undefined> {
    const { clock, logger } = this.#options.runtime
    const address = remote.replace(MAPPED, '')
    const ip = normalIp(address)
    if (this.#isKnown(ip) || (await isOpenToAll?.())) return undefined
    const lookups = [...this.#names].map(name => this.#lookUp(name))
    await within(clock, LOOKUPS_WITHIN_MS, Promise.all([...lookups, this.#lookUpName(address)]))
    if (this.#isKnown(ip)) return undefined
    const why =
      `the caller at ${address} ${UNKNOWN_HOST}, ` +
      'so it may not download edits. If it is one, give the JournalNodes HTTP/ principals, or restrict ' +
      `their web ports with a firewall and set ${TRUSTS_USER_NAME.key}=true`
    if (clock.now() >= this.#quietUntilMs) {
      this.#quietUntilMs = clock.now() + QUIET_MS
      logger.warn({ remote: address }, why)
    }
    return why
  }

  #isKnown(ip: string): boolean {
    if (this.#loginIps.has(ip)) return true
    if (this.#ownIps.has(ip)) return this.#sharesHost()
    // This host's name may lead to 127.0.1.1, which is no interface's address but open to its users.
    if (isLoopback(ip) && !this.#sharesHost()) return false
    return [...this.#ipsOfName.values()].some(ips => ips.includes(ip)) || this.#isSecondAddress(ip)
  }

  /**
   * A reverse record may be left from an earlier use of the address, so it needs a forward match.
   * The exception is a second network that both hosts are in. A NameNode downloads through that
   * network although its name leads to the first one, and a refusal would keep it from starting.
   */
  #isSecondAddress(ip: string): boolean {
    const { attachedNetworksOf } = this.#options
    const name = this.#nameOfIp.get(ip)
    if (name === undefined) return false
    const ofName = (this.#ipsOfName.get(name) ?? []).flatMap(attachedNetworksOf)
    const networks = attachedNetworksOf(ip)
    return networks.length > 0 && !networks.some(network => ofName.includes(network))
  }

  /** True if a daemon has logged in from this host, or a quorum in use has two members here. */
  #sharesHost(): boolean {
    const isOwn = (ip: string): boolean => this.#ownIps.has(ip) || isLoopback(ip)
    if ([...this.#loginIps].some(isOwn)) return true
    const isHere = ({ host }: { readonly host: string }): boolean =>
      this.#ipsOfName.get(host.toLowerCase())?.some(isOwn) === true
    const hasPeerHere = this.#options.peers.some(({ all }) => all.filter(isHere).length > 1)
    return hasPeerHere && this.#loginIps.size > 0
  }

  #lookUp(name: string): Promise<void> {
    const running =
      this.#lookups.get(name) ?? this.#resolve(name).finally(() => this.#lookups.delete(name))
    this.#lookups.set(name, running)
    return running
  }

  async #resolve(name: string): Promise<void> {
    try {
      const ips = await this.#options.runtime.network.resolve(name)
      this.#ipsOfName.set(name, ips.map(normalIp))
    } catch (error) {
      if (!(error instanceof NetworkError)) throw error
    }
  }

  async #lookUpName(address: string): Promise<void> {
    if (this.#reversingCount >= REVERSING_MAX) return
    this.#reversingCount += 1
    try {
      const name = (await this.#options.runtime.network.reverse(address)).toLowerCase()
      if (this.#names.has(name)) this.#nameOfIp.set(normalIp(address), name)
    } finally {
      this.#reversingCount -= 1
    }
  }
}

/** A socket that accepts both protocols shows this before an IPv4 address. */
const MAPPED = /^::ffff:(?=\d+\.)/i
