/**
 * Enforces the NetworkPolicies with nftables, because neither Debian nor conda-forge has a network
 * plugin that does. It knows only ingress rules with pod selectors and port numbers, and only the
 * pods that run when it is called.
 */
import type { Cluster } from './cluster.ts'
import type { Installation } from './installation.ts'

interface Selector {
  readonly matchLabels?: Readonly<Record<string, string>>
  readonly matchExpressions?: readonly { key: string; operator: string; values: string[] }[]
}

interface Policy {
  readonly podSelector: Selector
  readonly ingress: readonly {
    readonly from?: readonly { readonly podSelector: Selector }[]
    readonly ports?: readonly { readonly port: number }[]
  }[]
}

/** Returns a function that ends the enforcement. */
export async function enforcePolicies(
  cluster: Cluster,
  hdfs: Installation,
  nodes: readonly string[],
): Promise<() => Promise<unknown>> {
  const addressesOf = async ({ matchLabels = {}, matchExpressions = [] }: Selector) => {
    const terms = [
      ...Object.entries(matchLabels).map(([key, value]) => `${key}=${value}`),
      ...matchExpressions.map(
        each => `${each.key} ${each.operator.toLowerCase()} (${each.values})`,
      ),
    ]
    const output = '--output=jsonpath={.items[*].status.podIP}'
    return (await hdfs.kubectl('get', 'pods', `--selector=${terms}`, output)).split(' ')
  }
  const { items } = JSON.parse(await hdfs.kubectl('get', 'networkpolicies', '--output=json'))
  const [allowed, denied]: [string[], string[]] = [[], []]
  for (const { spec } of items as readonly { spec: Policy }[]) {
    const target = `ip daddr { ${await addressesOf(spec.podSelector)} }`
    denied.push(`${target} drop`)
    for (const { from, ports } of spec.ingress) {
      const peers = from && (await Promise.all(from.map(peer => addressesOf(peer.podSelector))))
      const source = peers ? `ip saddr { ${peers.flat()} }` : ''
      const port = ports ? `tcp dport { ${ports.map(each => each.port)} }` : ''
      allowed.push(`${target} ${source} ${port} accept`)
    }
  }
  // Only replies pass unchecked, so the rules also apply to connections that are already open.
  const rules = [
    'type filter hook forward priority 0',
    'ct direction reply accept',
    ...allowed,
    ...denied,
  ]
  const onAll = (script: string) => Promise.all(nodes.map(node => cluster.host(node).run(script)))
  await onAll(`nft 'table ip policies { chain forward { ${rules.join('; ')}; }; }'`)
  return () => onAll('nft delete table ip policies')
}
