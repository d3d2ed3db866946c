import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect } from 'vitest'
import type { Teardown } from './child.ts'
import { HadoopCluster } from './hadoop-cluster.ts'
import type { ClusterOptions } from './hadoop-cluster.ts'
import { Kdc, REALM } from './kdc.ts'
import { temporaryDirectory } from './paths.ts'
import type { SiteKeys } from './site.ts'
import { startCoordination } from './zookeeper.ts'

export interface KerberosClusterOptions extends Omit<ClusterOptions, 'connectString'> {
  readonly protection?: 'authentication' | 'integrity' | 'privacy'
}

/** A KDC with principals for all daemons of a cluster. */
export interface Realm {
  readonly kdc: Kdc
  /** The keytabs of `nn/localhost`, `jn/localhost` and `HTTP/localhost`. */
  readonly keytabs: Readonly<Record<'nn' | 'jn' | 'http', string>>
  /** The JAAS file with the logins of the ZooKeeper server and its clients. */
  readonly jaas: string
  /** The lines of zoo.cfg that make a server accept Kerberos logins. */
  readonly zooKeeperLines: readonly string[]
}

export interface KerberosCluster extends Realm {
  readonly cluster: HadoopCluster
}

/**
 * Starts a Kerberos KDC. From then on, the test process has a ticket for the NameNodes' principal,
 * and the Java programs that it starts log in to ZooKeeper with Kerberos.
 */
export async function startRealm(teardown: Teardown): Promise<Realm> {
  const { path: directory, remove } = temporaryDirectory('kerberos')
  teardown.add(remove)
  const kdc = await Kdc.start(directory, teardown)
  const keytabs = {
    nn: kdc.keytab('nn/localhost'),
    jn: kdc.keytab('jn/localhost'),
    // Java requests a service ticket for the host exactly as the URL spells it, so the keytab needs
    // both the name and the address.
    http: kdc.keytab('HTTP/localhost', 'HTTP/127.0.0.1'),
  }
  await kdc.logIn('nn/localhost', keytabs.nn, '10h')
  const jaas = join(directory, 'jaas.conf')
  writeFileSync(
    jaas,
    section('Server', 'zookeeper/localhost', kdc.keytab('zookeeper/localhost')) +
      section('Client', 'nn/localhost', keytabs.nn),
  )
  const flag = `-Djava.security.auth.login.config=${jaas}`
  process.env['JAVA_TOOL_OPTIONS'] = `${process.env['JAVA_TOOL_OPTIONS'] ?? ''} ${flag}`
  const zooKeeperLines = [
    'authProvider.1=org.apache.zookeeper.server.auth.SASLAuthenticationProvider',
    'kerberos.removeHostFromPrincipal=true',
    'kerberos.removeRealmFromPrincipal=true',
    // Only Baton's server reads this line of zoo.cfg. Apache ZooKeeper gets the same setting as a
    // JVM flag.
    `java.security.auth.login.config=${jaas}`,
  ]
  return { kdc, keytabs, jaas, zooKeeperLines }
}

/** Returns the properties of core-site.xml and hdfs-site.xml for a cluster with Kerberos. */
export function kerberosSite(
  { keytabs }: Pick<Realm, 'keytabs'>,
  protection: KerberosClusterOptions['protection'],
  realm = REALM,
): Required<SiteKeys> {
  return {
    core: {
      'hadoop.security.authentication': 'kerberos',
      'hadoop.security.authorization': 'true',
      'hadoop.rpc.protection': protection,
      // Map the principals of NameNodes and JournalNodes to the same user, `hdfs`. A JournalNode
      // serves edits only to a NameNode whose principal maps to the JournalNode's own user.
      'hadoop.security.auth_to_local': `RULE:[2:$1@$0]([jn]n@${realm})s/.*/hdfs/ DEFAULT`,
      'hadoop.http.authentication.type': 'kerberos',
      'hadoop.http.authentication.kerberos.principal': '*',
      'hadoop.http.authentication.kerberos.keytab': keytabs.http,
      'ha.zookeeper.acl': 'sasl:nn:rwcda',
    },
    hdfs: {
      'dfs.block.access.token.enable': 'true',
      'dfs.namenode.kerberos.principal': `nn/_HOST@${realm}`,
      'dfs.namenode.keytab.file': keytabs.nn,
      'dfs.journalnode.kerberos.principal': `jn/_HOST@${realm}`,
      'dfs.journalnode.keytab.file': keytabs.jn,
      'dfs.web.authentication.kerberos.principal': '*',
      'dfs.web.authentication.kerberos.keytab': keytabs.http,
    },
  }
}

/** Starts a cluster in which all daemons use Kerberos. Pass `started` to reuse a running realm. */
export async function startKerberosCluster(
  options: KerberosClusterOptions,
  started?: Realm,
): Promise<KerberosCluster> {
  const { teardown, coordination = 'apache', protection = 'privacy' } = options
  const realm = started ?? (await startRealm(teardown))
  const { path: directory, remove } = temporaryDirectory('kerberos-zookeeper')
  teardown.add(remove)
  const extra = realm.zooKeeperLines
  const { connectString } = await startCoordination(coordination, { directory, teardown, extra })
  const { core, hdfs } = kerberosSite(realm, protection)
  const cluster = await HadoopCluster.start({
    ...options,
    connectString,
    core: { ...core, ...options.core },
    hdfs: { ...hdfs, ...options.hdfs },
  })
  return { ...realm, cluster }
}

/** Fails over from nn1 to nn2 and back. nn1 has Baton's controller, and nn2 has Hadoop's. */
export async function failOverAndBack(cluster: HadoopCluster): Promise<void> {
  await cluster.failOver('java', 'nn2')
  await cluster.untilWatches('nn1')
  await cluster.failOver('baton', 'nn1')
}

/**
 * Replaces a Java JournalNode with Baton's and back, and checks at each step that nn1 can write.
 */
export async function swapJournalNode(cluster: HadoopCluster): Promise<void> {
  for (const kind of ['baton', 'java'] as const) {
    await cluster.journalNodes.get(1)?.stop()
    expect(await cluster.probe.makeDirectory('nn1', `/without-${kind}`)).toBe(true)
    await cluster.startJournalNode(1, kind)
    expect(await cluster.probe.makeDirectory('nn1', `/with-${kind}`)).toBe(true)
  }
}

/**
 * Kills the Java JournalNode and then nn1, so that nn2 must read the last edit from Baton's
 * JournalNodes.
 */
export async function killActiveNameNode(cluster: HadoopCluster): Promise<void> {
  await cluster.journalNodes.get(1)?.kill()
  expect(await cluster.probe.makeDirectory('nn1', '/last')).toBe(true)
  await cluster.nameNodes.get('nn1')?.kill()
  await cluster.untilActive('nn2')
  expect(await cluster.probe.makeDirectory('nn2', '/last/below')).toBe(true)
}

function section(name: string, principal: string, keytab: string): string {
  return `${name} {
  com.sun.security.auth.module.Krb5LoginModule required
  useKeyTab=true keyTab="${keytab}" storeKey=true useTicketCache=false
  principal="${principal}@${REALM}";
};
`
}
