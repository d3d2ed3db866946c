/* The configuration of a site. All timeouts have their defaults. */
import { join } from 'node:path'
import { kerberosSite } from '../../support/kerberos-cluster.ts'
import { NAMESERVICE, siteXml, writeSite } from '../../support/site.ts'
import type { Properties, SiteKeys } from '../../support/site.ts'
import { SERVER_LINES } from '../../support/zookeeper.ts'
import { ALL_HOSTS, OBSERVER_HOST, OTHER_NAME_NODE_HOSTS, REALM } from './hosts.ts'
import type { Hosts } from './hosts.ts'
import { PORTS } from './schedule.ts'
import type { Setup } from './schedule.ts'
import { PASSWORD, secret } from './secrets.ts'
import { MORE_PORTS } from './traits.ts'

/** What one of the special clusters adds to a site. */
export interface Special extends SiteKeys {
  /** Further files in each host's configuration folder, by name. */
  readonly files?: Readonly<Record<string, string>>
  /** Further flags for the JVMs of the NameNodes. */
  readonly javaFlags?: readonly string[]
  /** Returns the words that precede a daemon's command. It is called at each start. */
  readonly launcher?: (part: string) => readonly string[]
  /** The programs in `test/real/peers/java` that replace the NameNode and `namenode -format`. */
  readonly nameNodeClass?: string
  readonly formatClass?: string
  /** The command that replaces the DataNodes. A NameNode's safe mode must wait for all of them. */
  readonly simulatedDataNodes?: readonly string[]
}

/** Everything from which the files and the commands of one run follow. */
export interface Site {
  readonly hosts: Hosts
  readonly setup: Setup
  readonly special: Special
  /** Each run has its own znodes and state directories, so that it knows nothing of earlier runs. */
  readonly run: number
}

const FENCING = { sshfence: 'sshfence', true: 'shell(/bin/true)' }
const PROVIDERS = 'org.apache.hadoop.hdfs.server.namenode.ha'

export const fencingMethods = ({ fencing }: Setup): string =>
  fencing
    .split(',')
    .map(method => FENCING[method])
    .join('\n')

export const configuration = (hosts: Hosts, host: number): string =>
  join(hosts.directory, `conf${host}`)

export const stateDirectory = ({ hosts, run }: Site, host: number): string =>
  join(hosts.rootDisk(host), `state-${run}`)

export const parentZnode = ({ run }: Site): string => `/run-${run}`

export const serverAddresses = (hosts: Hosts, port: number): string[] =>
  hosts.of('servers').map(host => `${hosts.name(host)}:${port}`)

/** Returns all NameNodes. Their controllers and ssh servers have the same suffix as their ids. */
export function nameNodesOf({ hosts, setup }: Site) {
  const one = (suffix: string, host: number, nameservice = NAMESERVICE) => ({
    id: `nn${suffix}`,
    suffix,
    host,
    nameservice,
  })
  const others = OTHER_NAME_NODE_HOSTS.map((host, at) => one(`-other${at + 1}`, host, 'other'))
  return [
    ...hosts.of('namenodes').map(host => one(`${host}`, host)),
    ...(setup.observer === 'yes' ? [one('-observer', OBSERVER_HOST)] : []),
    ...(setup.nameservices === '2' ? others : []),
  ]
}

export const nameservicesOf = (site: Site): string[] => [
  ...new Set(nameNodesOf(site).map(({ nameservice }) => nameservice)),
]

export function writeSiteFiles(site: Site): void {
  const { hosts, setup, special } = site
  const ports = {
    rpc: PORTS.rpc,
    http: PORTS.http,
    ...(setup.web === 'https' && { https: MORE_PORTS.http[0] }),
    ...(setup.ports === '3' && {
      servicerpc: MORE_PORTS.rpc[0],
      'lifeline.rpc': MORE_PORTS.rpc[1],
    }),
  }
  const nameNodes = nameNodesOf(site).map(each => ({
    ...each,
    host: hosts.name(each.host),
    ports,
    directory: `${hosts.disk(each.host)}/name`,
  }))
  for (const host of ALL_HOSTS) {
    const kerberos = setup.kerberos === 'none' ? {} : kerberosKeys(hosts, host)
    writeSite(configuration(hosts, host), {
      nameNodes,
      journalNodes: serverAddresses(hosts, PORTS.journal),
      core: {
        'ha.zookeeper.quorum': serverAddresses(hosts, PORTS.zookeeper).join(','),
        'ha.zookeeper.parent-znode': parentZnode(site),
        'hadoop.tmp.dir': '/tmp/hadoop',
        ...kerberos.core,
        ...special.core,
      },
      hdfs: { ...hdfsKeys(site, host), ...kerberos.hdfs, ...special.hdfs },
      files: {
        'zoo.cfg': `${zooLines(site, host).join('\n')}\n`,
        ...(setup.kerberos !== 'none' && { 'hadoop-policy.xml': siteXml(SERVICE_ACLS) }),
        ...(setup.web === 'https' && tlsFiles(hosts)),
        ...special.files,
      },
    })
  }
}

function hdfsKeys(site: Site, host: number): Properties {
  const { hosts, setup } = site
  return {
    'dfs.nameservices': nameservicesOf(site).join(','),
    'dfs.journalnode.edits.dir': join(hosts.disk(host), 'journal'),
    'dfs.namenode.resource.du.reserved': '1048576',
    'dfs.namenode.safemode.extension': '0',
    // Without Kerberos, the laboratory's probe calls as root.
    'dfs.permissions.superusergroup': 'root',
    'dfs.ha.fencing.methods': fencingMethods(setup),
    'dfs.ha.fencing.ssh.private-key-files': join(hosts.directory, 'key'),
    'baton.zkfc.state-dir': stateDirectory(site, host),
    ...(setup.nameservices === '2' && FEDERATION_KEYS),
    ...(setup.web === 'https' && HTTPS_KEYS),
    ...(setup.ports === '3' && BIND_KEYS),
    ...(setup.observer === 'yes' && OBSERVER_KEYS),
  }
}

function kerberosKeys(hosts: Hosts, host: number): SiteKeys {
  const keytab = secret(hosts, `host${host}.keytab`)
  const keytabs = { nn: keytab, jn: keytab, http: keytab }
  const { core, hdfs } = kerberosSite({ keytabs }, undefined, REALM)
  return {
    core: {
      ...core,
      'hadoop.security.auth_to_local': `RULE:[2:$1@$0]([jnd]n@${REALM})s/.*/hdfs/ DEFAULT`,
      'hadoop.http.filter.initializers':
        'org.apache.hadoop.security.AuthenticationFilterInitializer',
      // Otherwise a DataNode needs jsvc, or SASL and HTTPS.
      'ignore.secure.ports.for.testing': 'true',
    },
    hdfs: {
      ...hdfs,
      'dfs.datanode.kerberos.principal': `dn/_HOST@${REALM}`,
      'dfs.datanode.keytab.file': keytab,
      'baton.client-agent.kerberos.principal': `baton/_HOST@${REALM}`,
      'baton.client-agent.keytab.file': keytab,
    },
  }
}

const FEDERATION_KEYS = {
  'dfs.namenode.shared.edits.dir': undefined,
  'dfs.client.failover.proxy.provider.other': `${PROVIDERS}.ConfiguredFailoverProxyProvider`,
}

const SERVICE_ACLS = Object.fromEntries(
  ['zkfc', 'ha.service', 'qjournal.service', 'interqjournal.service'].map(service => [
    `security.${service}.protocol.acl`,
    'hdfs',
  ]),
)

const HTTPS_KEYS = { 'dfs.http.policy': 'HTTPS_ONLY', 'dfs.datanode.https.address': '0.0.0.0:0' }

const BIND_KEYS = Object.fromEntries(
  ['rpc', 'servicerpc', 'lifeline.rpc', 'http', 'https'].map(kind => [
    `dfs.namenode.${kind}-bind-host`,
    '0.0.0.0',
  ]),
)

const OBSERVER_KEYS = {
  'dfs.ha.tail-edits.in-progress': 'true',
  'dfs.ha.tail-edits.period': '100ms',
  'dfs.ha.tail-edits.period.backoff-max': '1s',
  'dfs.namenode.state.context.enabled': 'true',
  [`dfs.client.failover.proxy.provider.${NAMESERVICE}`]: `${PROVIDERS}.ObserverReadProxyProvider`,
  // Without this, Hadoop does not promise that a client reads what another client has written.
  [`dfs.client.failover.observer.auto-msync-period.${NAMESERVICE}`]: '0ms',
}

function tlsFiles(hosts: Hosts): Record<string, string> {
  const trust = (side: string): Properties => ({
    [`ssl.${side}.truststore.location`]: secret(hosts, 'trust.jks'),
    [`ssl.${side}.truststore.password`]: PASSWORD,
  })
  return {
    'ssl-client.xml': siteXml(trust('client')),
    'ssl-server.xml': siteXml({
      ...trust('server'),
      'ssl.server.keystore.location': secret(hosts, 'web.p12'),
      'ssl.server.keystore.type': 'pkcs12',
      'ssl.server.keystore.password': PASSWORD,
      'ssl.server.keystore.keypassword': PASSWORD,
    }),
  }
}

function zooLines({ hosts, setup }: Site, host: number): string[] {
  const logins = [
    'authProvider.sasl=org.apache.zookeeper.server.auth.SASLAuthenticationProvider',
    'kerberos.removeHostFromPrincipal=true',
    'kerberos.removeRealmFromPrincipal=true',
  ]
  return [
    ...SERVER_LINES,
    'initLimit=10',
    'syncLimit=5',
    'preAllocSize=1024',
    `dataDir=${join(hosts.disk(host), 'zookeeper')}`,
    `clientPort=${PORTS.zookeeper}`,
    ...serverAddresses(hosts, PORTS.quorum).map((each, at) => `server.${at + 1}=${each}:3888`),
    ...(setup.kerberos === 'none' ? [] : logins),
  ]
}
