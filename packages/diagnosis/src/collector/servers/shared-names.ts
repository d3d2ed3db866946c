/** One name in the DNS may stand for several coordination servers. Its answer is that of any one. */
import { findAddresses, formatAddress, isLoopback, parseAddress, wrapNetwork } from '@baton/runtime'
import type { Address, Network, Runtime } from '@baton/runtime'
import { isWildcard, readQuorumRule, type QuorumServer } from '@baton/server/membership'
import { valueOf } from '../../core/facts/answers.ts'
import { isServing } from '../../core/standing/server.ts'
import { isStandalone } from '../../core/standing/ensemble.ts'
import type { CoordinationServerFacts } from '../../core/facts/facts.ts'
import { isSameServer } from '../../core/status/evidence/server-lists.ts'

type Resolver = Pick<Runtime, 'clock' | 'network'>
type Servers = readonly CoordinationServerFacts[]

/** The queries with which the addresses of a name are examined. */
export interface ServerQueries {
  /** Returns the answer to `srvr` in this poll. */
  readonly askState: (address: Address) => Promise<CoordinationServerFacts>
  /** Sends `srvr` over a new connection. */
  readonly askAgain: (address: Address) => Promise<CoordinationServerFacts>
  readonly addList: (server: CoordinationServerFacts) => Promise<CoordinationServerFacts>
}

/** Splits the entries of `ha.zookeeper.quorum` that stand for several servers. */
export class SharedNames {
  /** Verifies the certificate at a bare address with the name under which the controllers connect. */
  readonly runtime: Runtime
  readonly #entries: readonly Address[]
  readonly #nameAt = new Map<string, string>()

  constructor(runtime: Runtime, entries: readonly Address[]) {
    const { network } = runtime
    const secured: Network['secured'] = (tls, options) => {
      const secure = network.secured(tls, options)
      return wrapNetwork(secure, {
        connect: (address, given) =>
          secure.connect(address, {
            ...given,
            serverName: this.#nameAt.get(formatAddress(address)),
          }),
      })
    }
    this.runtime = { ...runtime, network: wrapNetwork(network, { secured }) }
    this.#entries = entries
  }

  /** Returns the addresses of each entry that has several, apart from those that other entries name. */
  async resolve(): Promise<ReadonlyMap<string, readonly Address[]>> {
    const resolved = await Promise.all(
      this.#entries.map(async entry => ({ entry, all: await listAddresses(this.runtime, entry) })),
    )
    const single = resolved.flatMap(({ all }) => (all.length === 1 ? all : []))
    const named = new Set(single.map(formatAddress))
    const shared = new Map<string, readonly Address[]>()
    for (const { entry, all } of resolved.filter(one => one.all.length > 1)) {
      const own = all.filter(address => !named.has(formatAddress(address)))
      for (const address of own) this.#nameAt.set(formatAddress(address), entry.host)
      shared.set(formatAddress(entry), own)
    }
    return shared
  }

  /**
   * Returns the answers that replace the answer of each shared name. `config` is the list of the
   * ensemble, or empty if no server tells it. A name stays whole if its addresses are the networks
   * of one server, or those of a load balancer.
   */
  async split(config: string, queries: ServerQueries): Promise<ReadonlyMap<string, Servers>> {
    const shared = await this.resolve()
    if (shared.size === 0) return new Map()
    const lines = [...(readQuorumRule(config)?.servers.values() ?? [])]
    const hosts = await Promise.all(lines.map(line => resolveLine(this.runtime, line)))
    const distinct = new Set([...shared.values()].flat().map(formatAddress))
    const count = this.#entries.length - shared.size + distinct.size
    const voterCount = lines.filter(({ observer }) => !observer).length
    const examine = async (addresses: readonly Address[]): Promise<Servers | undefined> => {
      const named = hosts.map(ips => addresses.filter(({ host }) => ips.includes(host)).length)
      const unnamed = addresses.filter(({ host }) => !hosts.flat().includes(host))
      // A server in a container often has 0.0.0.0 in its own line.
      const wildcards = lines.filter(({ quorumAddress }) => isWildcard(quorumAddress.host))
      // In a list of names, several addresses of one name are usually the networks of one host.
      const isNamed =
        lines.length === 0
          ? this.#entries.length === 1
          : named.every(one => one <= 1) && unnamed.length <= wildcards.length
      const isOtherNetwork =
        unnamed.length === addresses.length && [lines.length, voterCount].includes(count)
      if (!isNamed && !isOtherNetwork) return undefined
      const servers = await Promise.all(
        addresses.map(address => queries.askState(address).then(queries.addList)),
      )
      if (!areSeparateServers(servers)) return undefined
      return isNamed || (await keepTheirModes(servers, queries)) ? servers : undefined
    }
    const found = await Promise.all([...shared.values()].map(examine))
    return new Map([...shared.keys()].flatMap((name, at) => (found[at] ? [[name, found[at]]] : [])))
  }
}

/** Returns the addresses of a name. One of IPv4 and one of IPv6 are a single host. */
async function listAddresses(
  runtime: Resolver,
  { host, port }: Address,
): Promise<readonly Address[]> {
  const ips = [...new Set(await findAddresses(runtime, host))].filter(ip => !isLoopback(ip))
  const ofIpv4 = ips.filter(ip => !ip.includes(':'))
  return (ofIpv4.length > 0 ? ofIpv4 : ips).toSorted().map(ip => ({ host: ip, port }))
}

async function resolveLine(
  runtime: Resolver,
  { quorumAddress, clientAddress = quorumAddress, otherAddresses = [] }: QuorumServer,
): Promise<readonly string[]> {
  const addresses = [quorumAddress, clientAddress, ...otherAddresses.map(one => one.quorumAddress)]
  return (await Promise.all(addresses.map(({ host }) => findAddresses(runtime, host)))).flat()
}

/** Leaves out the servers whose names have several addresses, because such a name is no host. */
export async function withoutSharedNames(runtime: Resolver, servers: Servers): Promise<Servers> {
  const resolved = await Promise.all(
    servers.map(({ address }) => listAddresses(runtime, parseAddress(address))),
  )
  return servers.filter((_, at) => (resolved[at]?.length ?? 0) < 2)
}

/** False if one server has several of the addresses, or if a login works only under the name. */
function areSeparateServers(servers: Servers): boolean {
  return servers.every(
    server =>
      !isStandalone(server) &&
      server.own?.kind !== 'withheld' &&
      servers.every(other => other === server || !isSameServer(server, other)),
  )
}

/** A load balancer passes its connections to the servers in turn, so the leader moves among its addresses. */
async function keepTheirModes(servers: Servers, { askAgain }: ServerQueries): Promise<boolean> {
  const modeOf = ({ answer }: CoordinationServerFacts): string | undefined => valueOf(answer)?.mode
  // One address is asked after the other, because all addresses may share one rotation.
  for (const server of servers.filter(isServing)) {
    const address = parseAddress(server.address)
    const again = await Promise.all(servers.map(() => askAgain(address)))
    if (again.some(one => modeOf(one) !== modeOf(server))) return false
  }
  return true
}
