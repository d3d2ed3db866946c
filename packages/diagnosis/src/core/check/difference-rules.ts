/** The rules of `baton check` for configuration keys that must have the same value on all hosts. */
import { effectiveKey, isSecretKey } from '@baton/hadoop'
import type { Files, Site } from './facts.ts'
import type { Finding, Severity } from './findings.ts'
import { isSameHost, unlessAlike, type HostAddresses } from './host-spellings.ts'
import { findFilesThatSet, nameNodesOf, type NameNode } from './name-nodes.ts'

interface Row {
  readonly key: string
  readonly severity: Severity
  /** Describes what goes wrong if hosts have different values for the key. */
  readonly consequence: string
  /** Normalizes a value, so that equivalent spellings compare equal. */
  readonly plain?: (value: string) => string
  readonly remedy?: string
  /**
   * Present if the value names hosts. It says whether it matters that the files spell one host in
   * different ways. The controllers compare the names of NameNodes and JournalNodes as text.
   */
  readonly spelling?: 'free' | 'matters'
  /**
   * An alternative to the text in `consequence`, for a key whose value is a list of servers. It is
   * shown if the hosts have different lists with at least one server in common, which is less
   * harmful than lists with no server in common.
   */
  readonly consequenceIfShared?: string
}

const lower = (value: string): string => value.toLowerCase()
const port = (value: number) => (text: string) => {
  const plain = lower(text).replace(/^[a-z]+:\/\//, '')
  return /:\d+$/.test(plain) ? plain : `${plain}:${value}`
}
/**
 * Returns a function that normalizes a configured list of servers, so that two lists with the same
 * servers in a different order compare equal.
 */
const list = (defaultPort: number) => (text: string) => {
  const [, scheme = '', servers = '', rest = ''] = /^(\w+:\/\/)?([^/]*)(.*)$/.exec(text) ?? []
  const all = servers
    .split(/[,;\s]+/)
    .filter(Boolean)
    .map(port(defaultPort))
  return lower(scheme) + all.sort().join(';') + rest.replace(/\/$/, '')
}
const number = (text: string): string => String(Number(text))

const ROWS: readonly Row[] = [
  {
    key: 'dfs.namenode.shared.edits.dir',
    severity: 'error',
    consequence:
      'each NameNode could find a different majority of JournalNodes, and both could write',
    plain: list(8485),
    spelling: 'matters',
    remedy:
      'on all hosts, list the JournalNodes that really run. Then restart the NameNodes, the standby first',
  },
  {
    key: 'ha.zookeeper.quorum',
    severity: 'error',
    consequence: 'controllers that use different coordination services make two NameNodes active',
    consequenceIfShared:
      'a controller that lists fewer servers can be disconnected while the others still reach one',
    plain: list(2181),
    spelling: 'free',
  },
  {
    key: 'ha.zookeeper.parent-znode',
    severity: 'error',
    consequence: 'each controller holds a separate election, and two NameNodes become active',
    plain: text => text.replace(/\/$/, ''),
  },
  {
    key: 'dfs.namenode.rpc-address',
    severity: 'error',
    consequence:
      'controllers and clients use a wrong address, and a failover fences the wrong process',
    plain: port(8020),
    spelling: 'matters',
  },
  {
    key: 'dfs.namenode.servicerpc-address',
    severity: 'error',
    consequence:
      'a controller announces one port in the coordination service, and the others expect another',
    plain: port(8020),
    spelling: 'matters',
  },
  {
    key: 'dfs.namenode.lifeline.rpc-address',
    severity: 'warning',
    consequence: 'health checks may go to a port on which nothing listens',
    plain: port(8020),
    spelling: 'free',
  },
  {
    key: 'dfs.ha.zkfc.port',
    severity: 'error',
    consequence: 'a manual failover does not reach the controller of the other NameNode',
    plain: number,
  },
  {
    key: 'dfs.ha.automatic-failover.enabled',
    severity: 'error',
    consequence: 'automatic failover is enabled on some hosts only',
    plain: lower,
  },
  {
    key: 'hadoop.security.authentication',
    severity: 'error',
    consequence: 'the daemons refuse connections from each other',
    plain: lower,
  },
  {
    key: 'ha.zookeeper.acl',
    severity: 'warning',
    consequence: 'the ACL of the znodes depends on which controller created them',
  },
  {
    key: 'ha.zookeeper.auth',
    severity: 'error',
    consequence: 'a controller cannot read the znodes that the other one created',
  },
  {
    key: 'ha.zookeeper.session-timeout.ms',
    severity: 'warning',
    consequence: 'the time to detect a dead host differs between the hosts',
    plain: number,
  },
  {
    key: 'ha.health-monitor.rpc-timeout.ms',
    severity: 'warning',
    consequence: 'the time to detect a hung NameNode differs between the hosts',
    plain: number,
  },
  {
    key: 'dfs.ha.fencing.methods',
    severity: 'warning',
    consequence: 'fencing may work for one NameNode but not for the other',
    plain: text =>
      text
        .split('\n')
        .map(line => line.trim())
        .filter(Boolean)
        .join('\n'),
    remedy: 'nothing, if this is intended',
  },
  {
    key: 'dfs.namenode.http-address',
    severity: 'notice',
    consequence: 'the standby sends its checkpoints to the address that its own files name',
    plain: port(9870),
    spelling: 'free',
  },
  {
    key: 'dfs.ha.tail-edits.in-progress',
    severity: 'notice',
    consequence: 'one NameNode lags further behind as a standby than the other',
    plain: lower,
  },
]

/**
 * Reports keys whose values differ between hosts. The comparison runs once per NameNode, so it may
 * return the same finding several times. Such duplicates are merged later.
 */
export function differences({ sites, addresses }: Files): readonly Finding[] {
  const known = sites.map(site => ({ site, nodes: nameNodesOf(site.conf) }))
  const withNodes = known.filter(({ nodes }) => nodes.length > 0)
  const viewsOf = new Map<string, NameNodeInSite[]>()
  for (const { site, nodes } of withNodes) {
    for (const node of nodes) {
      const views = viewsOf.get(formatNameNode(node)) ?? []
      views.push({ site, node })
      viewsOf.set(formatNameNode(node), views)
    }
  }
  return [
    ...differentNodes(withNodes),
    ...[...viewsOf.values()].flatMap(views =>
      ROWS.flatMap(row => differenceIn(row, views, addresses)),
    ),
  ]
}

interface SiteNameNodes {
  readonly site: Site
  readonly nodes: readonly NameNode[]
}

interface NameNodeInSite {
  readonly site: Site
  readonly node: NameNode
}

function formatNameNode({ nameserviceId, namenodeId }: NameNode): string {
  return `${nameserviceId}.${namenodeId}`
}

function differentNodes(known: readonly SiteNameNodes[]): readonly Finding[] {
  const values = known.map(({ site, nodes }) => {
    // oxlint-disable-next-line baton/no-spread-arguments -- one key for each NameNode
    const files = findFilesThatSet(site.conf, 'dfs.nameservices', ...nodes.map(keyOfList))
    return { name: site.name, value: nodes.map(formatNameNode).sort().join(', '), files }
  })
  if (new Set(values.map(({ value }) => value)).size < 2) return []
  return [
    {
      rule: 'differs',
      severity: 'error',
      key: 'dfs.ha.namenodes',
      files: values.flatMap(({ files }) => files),
      why: `${formatValuesByHost(values)}: the hosts list different NameNodes`,
      remedy: 'name the same nameservices and NameNodes on all hosts',
    },
  ]
}

function keyOfList({ nameserviceId }: NameNode): string {
  return `dfs.ha.namenodes.${nameserviceId}`
}

function differenceIn(
  row: Row,
  views: readonly NameNodeInSite[],
  addresses: HostAddresses,
): readonly Finding[] {
  const { key, plain = text => text, remedy, consequenceIfShared } = row
  if (new Set(views.map(({ node }) => node.conf.getTrimmed(key))).size < 2) return []
  const values = views.map(({ site, node }) => {
    const { nameserviceId, namenodeId } = node
    const own = effectiveKey(site.conf, key, nameserviceId, namenodeId)
    const value = node.conf.getTrimmed(key) ?? ''
    return { name: site.name, key: own, value, files: findFilesThatSet(site.conf, own), site }
  })
  const written = values.map(({ value }) => (value === '' ? '' : plain(value)))
  const normalized = row.spelling
    ? unifyHosts(written, addresses).map(text => text && plain(text))
    : written
  const isSpelling = new Set(normalized).size < 2
  if (new Set(written).size < 2 || (isSpelling && row.spelling === 'free')) return []
  const [first = '', ...others] = normalized
  const isShared = first.split(';').some(one => others.every(list => list.split(';').includes(one)))
  const milder = isSpelling ? OTHER_SPELLING : isShared ? consequenceIfShared : undefined
  const severity = milder === undefined ? row.severity : 'warning'
  const consequence = milder ?? row.consequence
  const isSecret = values.some(({ key: own, site }) => isSecretKey(own, site.conf))
  const shown = isSecret ? 'the hosts have different values' : formatValuesByHost(values)
  return [
    {
      rule: 'differs',
      severity,
      key: values.map(one => one.key).sort((a, b) => b.length - a.length)[0] ?? key,
      files: values.flatMap(({ files }) => files),
      why: `${shown}: ${consequence}`,
      remedy: remedy ?? 'use the same value on all hosts, then restart the programs that read it',
    },
  ]
}

const OTHER_SPELLING =
  'these are the same hosts, but the controllers compare their names, and may then use no lease or fence no NameNode'
/** Matches each host in a normalized address or list of addresses. */
const HOST = /[\w.-]+(?=:\d+(?:[;/]|$))/g

/** Gives each host the spelling that it has where it occurs first. */
function unifyHosts(texts: readonly string[], addresses: HostAddresses): readonly string[] {
  const hosts = [...new Set(texts.flatMap(text => text.match(HOST) ?? []))]
  const first = (host: string): string =>
    hosts.find(one => isSameHost(addresses, one, host)) ?? host
  return texts.map(text => text.replace(HOST, first))
}

/** Lists the hosts whose addresses `differences` needs. */
export function listSiteHosts({ sites }: Pick<Files, 'sites'>): readonly string[] {
  const known = sites.map(({ conf }) => nameNodesOf(conf)).filter(nodes => nodes.length > 0)
  return ROWS.filter(({ spelling }) => spelling).flatMap(({ key, plain = lower }) => {
    const hostsOf = ({ conf }: NameNode) => plain(conf.getTrimmed(key) ?? '').match(HOST) ?? []
    return unlessAlike(known.map(nodes => nodes.flatMap(hostsOf)))
  })
}

/** Lists the values by host, as in `"a" on nn1, nn3; "b" on nn2`. */
export function formatValuesByHost(
  values: readonly { readonly name: string; readonly value: string }[],
): string {
  const names = new Map<string, string[]>()
  for (const { name, value } of values) names.set(value, [...(names.get(value) ?? []), name])
  return [...names]
    .map(([value, who]) => `${value === '' ? 'not set' : `"${value}"`} on ${who.join(', ')}`)
    .join('; ')
}
