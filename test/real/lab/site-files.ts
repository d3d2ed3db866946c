/* The configuration of a site. All timeouts have their defaults. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { writeSite } from '../../support/site.ts'
import { SERVER_LINES } from '../../support/zookeeper.ts'
import { ALL_HOSTS, OBSERVER_HOST, OTHER_NAME_NODE_HOSTS, REALM } from './hosts.ts'
import type { Hosts } from './hosts.ts'
import { PORTS } from './schedule.ts'
import type { Setup } from './schedule.ts'
import { PASSWORD, secret } from './secrets.ts'
import { MORE_PORTS } from './traits.ts'

type Properties = Readonly<Record<string, string | undefined>>

/** What one of the special clusters adds to a site. */
export interface Special {
  readonly core?: Properties
  readonly hdfs?: Properties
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

export const NAMESERVICE = 'mycluster'
const FENCING = { sshfence: 'sshfence', true: 'shell(/bin/true)' }
const PROVIDERS = 'org.apache.hadoop.hdfs.server.namenode.ha'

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
  for (const host of ALL_HOSTS) {
    const all = Object.entries({
      ...plainKeys(site, host),
      ...Object.assign({}, ...nameservicesOf(site).map(name => nameserviceKeys(site, name))),
      ...(setup.kerberos !== 'none' && kerberosKeys(secret(hosts, `host${host}.keytab`))),
      ...(setup.web === 'https' && HTTPS_KEYS),
      ...(setup.ports === '3' && BIND_KEYS),
      ...(setup.observer === 'yes' && OBSERVER_KEYS),
    })
    const isHdfs = ([key]: [string, unknown]): boolean => /^(dfs|baton)\./.test(key)
    const folder = configuration(hosts, host)
    writeSite(folder, {
      core: { ...Object.fromEntries(all.filter(entry => !isHdfs(entry))), ...special.core },
      hdfs: { ...Object.fromEntries(all.filter(isHdfs)), ...special.hdfs },
    })
    const files = {
      'zoo.cfg': `${zooLines(site, host).join('\n')}\n`,
      ...(setup.kerberos !== 'none' && { 'hadoop-policy.xml': xml(SERVICE_ACLS) }),
      ...(setup.web === 'https' && tlsFiles(hosts)),
      ...special.files,
    }
    for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, name), text)
  }
}

function plainKeys(site: Site, host: number): Properties {
  const { hosts, setup } = site
  const methods = setup.fencing.split(',').map(method => FENCING[method])
  return {
    'ha.zookeeper.quorum': serverAddresses(hosts, PORTS.zookeeper).join(','),
    'ha.zookeeper.parent-znode': parentZnode(site),
    'hadoop.tmp.dir': '/tmp/hadoop',
    'dfs.nameservices': nameservicesOf(site).join(','),
    'dfs.namenode.shared.edits.dir': undefined,
    'dfs.journalnode.edits.dir': join(hosts.disk(host), 'journal'),
    'dfs.namenode.resource.du.reserved': '1048576',
    'dfs.namenode.safemode.extension': '0',
    // Without Kerberos, the laboratory's probe calls as root.
    'dfs.permissions.superusergroup': 'root',
    'dfs.ha.fencing.methods': methods.join('\n'),
    'dfs.ha.fencing.ssh.private-key-files': join(hosts.directory, 'key'),
    'baton.zkfc.state-dir': stateDirectory(site, host),
  }
}

function nameserviceKeys(site: Site, name: string): Properties {
  const { hosts, setup } = site
  const nameNodes = nameNodesOf(site).filter(({ nameservice }) => nameservice === name)
  const ports = {
    rpc: PORTS.rpc,
    http: PORTS.http,
    ...(setup.web === 'https' && { https: MORE_PORTS.http[0] }),
    ...(setup.ports === '3' && {
      servicerpc: MORE_PORTS.rpc[0],
      'lifeline.rpc': MORE_PORTS.rpc[1],
    }),
  }
  const ownKeys = nameNodes.flatMap(({ id, host }) => [
    [`dfs.namenode.name.dir.${name}.${id}`, `file://${hosts.disk(host)}/name`],
    ...Object.entries(ports).map(([kind, port]) => [
      `dfs.namenode.${kind}-address.${name}.${id}`,
      `${hosts.name(host)}:${port}`,
    ]),
  ])
  const journal = `qjournal://${serverAddresses(hosts, PORTS.journal).join(';')}/${name}`
  return {
    ...Object.fromEntries(ownKeys),
    [`dfs.ha.namenodes.${name}`]: nameNodes.map(({ id }) => id).join(','),
    [`dfs.namenode.shared.edits.dir${setup.nameservices === '2' ? `.${name}` : ''}`]: journal,
    [`dfs.client.failover.proxy.provider.${name}`]: `${PROVIDERS}.ConfiguredFailoverProxyProvider`,
  }
}

function kerberosKeys(keytab: string): Properties {
  const logins = Object.entries({
    'dfs.namenode': 'nn',
    'dfs.journalnode': 'jn',
    'dfs.datanode': 'dn',
    'baton.client-agent': 'baton',
  }).flatMap(([daemon, service]) => [
    [`${daemon}.kerberos.principal`, `${service}/_HOST@${REALM}`],
    [`${daemon}.keytab.file`, keytab],
  ])
  const webLogins = ['hadoop.http', 'dfs.web'].flatMap(prefix => [
    [`${prefix}.authentication.kerberos.principal`, '*'],
    [`${prefix}.authentication.kerberos.keytab`, keytab],
  ])
  return {
    ...Object.fromEntries([...logins, ...webLogins]),
    'hadoop.security.authentication': 'kerberos',
    'hadoop.security.authorization': 'true',
    'hadoop.security.auth_to_local': `RULE:[2:$1@$0]([jnd]n@${REALM})s/.*/hdfs/ DEFAULT`,
    'hadoop.http.authentication.type': 'kerberos',
    'hadoop.http.filter.initializers': 'org.apache.hadoop.security.AuthenticationFilterInitializer',
    'ha.zookeeper.acl': 'sasl:nn:rwcda',
    'dfs.block.access.token.enable': 'true',
    // Otherwise a DataNode needs jsvc, or SASL and HTTPS.
    'ignore.secure.ports.for.testing': 'true',
  }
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
    'ssl-client.xml': xml(trust('client')),
    'ssl-server.xml': xml({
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

export function xml(properties: Properties): string {
  const rows = Object.entries(properties).map(
    ([key, value]) => `<property><name>${key}</name><value>${value}</value></property>\n`,
  )
  return `<configuration>\n${rows.join('')}</configuration>\n`
}
