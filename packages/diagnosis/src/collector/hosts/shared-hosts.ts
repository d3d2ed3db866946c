import { hasLocalAddress } from '@baton/hadoop'
import { findAddresses, parseAddress, type Runtime } from '@baton/runtime'
import type { Places } from '../../core/facts/member-list.ts'
import { hostOf, portOf } from '../../core/facts/answers.ts'
import type { HostFacts, JournalNodeFacts } from '../../core/facts/facts.ts'
import { silent } from '../answer-of.ts'

/**
 * Groups host names by host. It compares IP addresses, because the configuration often has several
 * names for one host.
 */
export async function groupByHost(
  runtime: Pick<Runtime, 'clock' | 'network'>,
  localAddresses: readonly string[],
  names: readonly string[],
): Promise<readonly HostFacts[]> {
  const resolve = async (name: string) => {
    // An address has brackets around an IPv6 literal.
    const ips = await findAddresses(runtime, name.replace(/^\[(.*)\]$/, '$1'))
    return { name, ips: ips.length > 0 ? ips : [name] }
  }
  const hosts: { names: string[]; ips: string[] }[] = []
  for (const { name, ips } of await Promise.all([...new Set(names)].map(resolve))) {
    const same = hosts.find(host => host.ips.some(ip => ips.includes(ip)))
    same?.names.push(name)
    for (const ip of ips) same?.ips.push(ip)
    if (same === undefined) hosts.push({ names: [name], ips: [...ips] })
  }
  return hosts.map(host => ({
    names: host.names,
    ips: [...new Set(host.ips)],
    isLocal: hasLocalAddress(host.ips, localAddresses),
  }))
}

/** Counts a JournalNode only for the first of several entries whose names lead to it. */
export async function withoutRepeatedAnswers(
  runtime: Pick<Runtime, 'clock' | 'network'>,
  nodes: readonly JournalNodeFacts[],
): Promise<readonly JournalNodeFacts[]> {
  const places = await Promise.all(
    nodes.map(async ({ address }) => {
      const { host, port } = parseAddress(address)
      const ips = await findAddresses(runtime, host)
      return ips.length === 0 ? address : `${ips.toSorted().join()} ${port}`
    }),
  )
  return nodes.map((node, at) => {
    const first = nodes[places.indexOf(places[at] ?? '')] ?? node
    if (first === node || node.answer.kind === 'silent') return node
    const why = `its name leads to the same JournalNode as ${first.address}`
    return { address: node.address, answer: { ...silent(why), sameAs: first.address } }
  })
}

export interface Viewpoint {
  readonly runtime: Runtime
  readonly localAddresses: readonly string[]
  /** The address of a daemon on the host that is to be lost. The default is this host. */
  readonly beside?: string | undefined
}

/** Resolves the hosts of addresses. The result can compare only these addresses. */
export async function locate(viewpoint: Viewpoint, addresses: readonly string[]): Promise<Places> {
  const { runtime, localAddresses, beside } = viewpoint
  // Each name is resolved alone, so that a name for several hosts does not make them one.
  const names = new Set(addresses.concat(beside ?? []).map(hostOf))
  const hosts = (
    await Promise.all([...names].map(name => groupByHost(runtime, localAddresses, [name])))
  ).flat()
  const find = (address: string) => hosts.find(host => host.names.includes(hostOf(address)))
  const isSameHost = (address: string, other: string): boolean =>
    find(address)?.ips?.some(ip => find(other)?.ips?.includes(ip)) === true
  const isHere = (address: string): boolean =>
    beside === undefined ? find(address)?.isLocal === true : isSameHost(address, beside)
  const isSame = (address: string, other: string): boolean =>
    portOf(address) === portOf(other) && isSameHost(address, other)
  return { isSame, isSameHost, isHere }
}
