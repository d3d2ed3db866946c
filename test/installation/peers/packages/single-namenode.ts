/** Hosts with Baton's package, as an operator has them before `baton init`. */
import { until, type Teardown } from '../../../support/child.ts'
import { isHadoop2 } from '../../../support/hadoop-release.ts'
import { bootHadoopHosts, JAVA_HOME, SMALL_JVM } from '../../systemd/hadoop-hosts.ts'
import type { SystemdHost } from '../../systemd/host.ts'

export const NAMES = [1, 2, 3, 4, 5].map(number => `nn${number}.example.com`)
const REALM = 'EXAMPLE.COM'
const KEYTAB = '/etc/hadoop/hdfs.keytab'

type Properties = Record<string, string>
const CORE = { 'fs.defaultFS': `hdfs://${NAMES[0]}:9000` }
const HDFS = { 'dfs.replication': '1', 'dfs.namenode.safemode.extension': '0' }

const START = `JAVA_HOME=${JAVA_HOME} setsid ${isHadoop2 ? '/opt/hadoop/sbin/hadoop-daemon.sh' : 'hdfs --daemon'} start`
const FROM_SHELL = `${isHadoop2 ? 'HADOOP' : 'HDFS'}_NAMENODE_OPTS=-Xmx300m HDFS_AUDIT_LOGGER=INFO,RFAAUDIT SITE_PASSWORD='hush $1 "%"'`

export interface Hadoop {
  readonly conf: string
  /** The words before a command that runs as the superuser of HDFS. */
  readonly asSuperuser: string
}

export async function installPackage(host: SystemdHost, deb: string): Promise<void> {
  await host.copy(deb, '/tmp/baton.deb')
  await host.mustRun('dpkg --force-unsafe-io -i /tmp/baton.deb')
}

/** Boots the hosts and installs the package. Root may log in from the first host to the others. */
export async function bootWithPackage(
  folder: string,
  teardown: Teardown,
  deb: string,
  count = 3,
  system?: () => Promise<string>,
) {
  const hosts = await bootHadoopHosts(folder, teardown, count, system)
  const key = await hosts[0].mustRun(`ssh-keygen -q -t ed25519 -N '' -f ~/.ssh/id_ed25519
    echo 'StrictHostKeyChecking accept-new' >~/.ssh/config; cat ~/.ssh/id_ed25519.pub`)
  await Promise.all(
    hosts.map(async host => {
      await host.write('/root/.ssh/authorized_keys', key)
      await installPackage(host, deb)
    }),
  )
  return hosts
}

export async function writeSite(
  host: SystemdHost,
  path: string,
  properties: Properties,
): Promise<void> {
  const lines = Object.entries(properties).map(
    ([key, value]) => `  <property><name>${key}</name><value>${value}</value></property>\n`,
  )
  await host.write(
    path,
    `<configuration>\n  <!-- Of ${host.name}. -->\n${lines.join('')}</configuration>\n`,
  )
}

async function untilDataNodes(host: SystemdHost, hadoop: Hadoop, count: number): Promise<Hadoop> {
  await host.mustRun(`timeout 180 sh -c 'until ss -Hltn sport 9000 | grep -q .; do sleep 1; done'`)
  const report = `${hadoop.asSuperuser} hdfs dfsadmin -report -live`
  const hasAll = async () => (await host.run(report)).stdout.includes(`Live datanodes (${count})`)
  await until('the DataNodes have registered', hasAll, { everyMs: 2000 })
  return hadoop
}

/**
 * Starts HDFS as from Apache's tarball: by hand, as the user `hadoop`. The first host has the
 * NameNode and a DataNode with default directories, the second the SecondaryNameNode, and the third
 * a DataNode with a disk of its own. The NameNode has some settings only from its shell.
 */
export async function startFromTarball(hosts: readonly SystemdHost[]): Promise<Hadoop> {
  const conf = '/opt/hadoop/etc/hadoop'
  const asSuperuser = `runuser -u hadoop -- env HADOOP_CONF_DIR=${conf}`
  for (const host of hosts) {
    await host.mustRun(`useradd -m -g hadoop -s /bin/bash hadoop; install -d -o hadoop /srv/hadoop /disk
      mkdir -p ${conf}; echo 'export HADOOP_OPTS="-Dbase=/srv ${SMALL_JVM}"' >>${conf}/hadoop-env.sh
      rm -r /etc/hadoop /usr/lib/systemd/system/hadoop-hdfs-*; systemctl daemon-reload`)
    await writeSite(host, `${conf}/core-site.xml`, {
      ...CORE,
      'hadoop.tmp.dir': '${base}/${user.name}',
    })
    const disk = host === hosts[2] && { 'dfs.datanode.data.dir': '/disk/blocks' }
    await writeSite(host, `${conf}/hdfs-site.xml`, { ...HDFS, ...disk })
  }
  const start = `${asSuperuser} ${START}`
  await hosts[0].mustRun(
    `${asSuperuser} hdfs namenode -format; ${FROM_SHELL} ${start} namenode; ${start} datanode`,
  )
  await hosts[1].mustRun(`${start} secondarynamenode`)
  await hosts[2].mustRun(`${start} datanode`)
  return untilDataNodes(hosts[0], { conf, asSuperuser }, 2)
}

/** Starts a NameNode on the first host and a DataNode on the last. The others have no site files. */
export async function startFromUnits(
  hosts: readonly SystemdHost[],
  { core = {}, hdfs = {} }: { core?: Properties; hdfs?: Properties } = {},
): Promise<Hadoop> {
  const conf = '/etc/hadoop/conf'
  const [first, last] = [hosts[0], hosts.at(-1)]
  for (const host of [first, last]) {
    await host.mustRun('install -d -o hdfs /srv/hdfs')
    await writeSite(host, `${conf}/core-site.xml`, {
      ...CORE,
      'hadoop.tmp.dir': '/srv/hdfs',
      ...core,
    })
    await writeSite(host, `${conf}/hdfs-site.xml`, { ...HDFS, ...hdfs })
  }
  const asSuperuser = 'runuser -u hdfs --'
  const enable = daemon =>
    `systemctl enable hadoop-hdfs-${daemon}; systemctl start hadoop-hdfs-${daemon}`
  await first.mustRun(`${asSuperuser} hdfs namenode -format; ${enable('namenode')}`)
  await last.mustRun(enable('datanode'))
  return untilDataNodes(first, { conf, asSuperuser }, 1)
}

/**
 * Like `startFromUnits`, with init scripts that tell systemd nothing about their processes, and drop
 * its variables. Only the first host has a profile with further settings.
 */
export async function startFromInitScripts(hosts: readonly SystemdHost[]): Promise<Hadoop> {
  const scriptOf = daemon => `#!/bin/sh
### BEGIN INIT INFO
# Provides: hadoop-hdfs-${daemon}
# Default-Start: 2 3 4 5
# Default-Stop: 0 1 6
### END INIT INFO
if [ "$1" = start ]; then exec su - hdfs -c 'HADOOP_CONF_DIR=/etc/hadoop/conf ${START} ${daemon}'; fi
while pkill -u hdfs -f Dproc_${daemon}; do sleep 1; done
`
  for (const host of hosts) {
    for (const daemon of ['namenode', 'datanode'])
      await host.write(`/etc/init.d/hadoop-hdfs-${daemon}`, scriptOf(daemon), 0o755)
    await host.mustRun('rm /usr/lib/systemd/system/hadoop-hdfs-*; systemctl daemon-reload')
  }
  const audit = isHadoop2 ? 'HADOOP_OPTS=-Dhdfs.audit.logger=INFO,RFAAUDIT' : ''
  await hosts[0].write('/etc/profile.d/site.sh', `export ${FROM_SHELL} ${audit}\n`)
  return startFromUnits(hosts)
}

/** Creates a principal in the KDC of the first host if it is missing, and adds it to a keytab. */
export async function addPrincipal(
  hosts: readonly SystemdHost[],
  { principal, host, keytab, reader }: Properties,
) {
  const target = hosts[NAMES.indexOf(host)]
  const before = await target.mustRun(`[ ! -e ${keytab} ] || base64 ${keytab}`)
  const after = await hosts[0].mustRun(
    `base64 -d >/root/keytab; [ -s /root/keytab ] || rm /root/keytab
    kadmin.local getprinc ${principal} >&2 || kadmin.local addprinc -randkey ${principal} >&2
    kadmin.local ktadd -norandkey -k /root/keytab ${principal} >&2; base64 /root/keytab`,
    before,
  )
  await target.mustRun(`umask 077; base64 -d >${keytab}; chown ${reader} ${keytab}`, after)
}

/** Like `startFromUnits`, with a KDC that has only the principals of these two daemons. */
export async function startWithKerberos(hosts: readonly SystemdHost[]): Promise<Hadoop> {
  const krb5 = `[libdefaults]\ndefault_realm = ${REALM}\n[realms]\n${REALM} = {\nkdc = ${NAMES[0]}\n}\n`
  for (const host of hosts) await host.write('/etc/krb5.conf', krb5)
  await hosts[0].mustRun(
    ': >/etc/krb5kdc/kdc.conf; kdb5_util create -s -P of-a-test; systemctl restart krb5-kdc',
  )
  for (const name of [`nn/${NAMES[0]}`, `HTTP/${NAMES[0]}`, `dn/${NAMES[2]}`, `HTTP/${NAMES[2]}`]) {
    await addPrincipal(hosts, {
      principal: name,
      host: name.split('/')[1],
      keytab: KEYTAB,
      reader: 'hdfs',
    })
  }
  await hosts[0].mustRun(`runuser -u hdfs -- kinit -k -t ${KEYTAB} nn/${NAMES[0]}`)
  return startFromUnits(hosts, {
    core: {
      'hadoop.security.authentication': 'kerberos',
      'hadoop.security.auth_to_local': `RULE:[2:$1@$0]([nd]n@${REALM})s/.*/hdfs/ DEFAULT`,
      'hadoop.http.authentication.type': 'kerberos',
      'hadoop.http.authentication.kerberos.principal': `HTTP/_HOST@${REALM}`,
      'hadoop.http.authentication.kerberos.keytab': KEYTAB,
    },
    hdfs: {
      'dfs.namenode.rpc-address': `${NAMES[0]}:9000`,
      'dfs.namenode.kerberos.principal': `nn/_HOST@${REALM}`,
      'dfs.namenode.keytab.file': KEYTAB,
      'dfs.datanode.kerberos.principal': `dn/_HOST@${REALM}`,
      'dfs.datanode.keytab.file': KEYTAB,
      'dfs.web.authentication.kerberos.principal': `HTTP/_HOST@${REALM}`,
      'dfs.block.access.token.enable': 'true',
      // Otherwise a DataNode needs jsvc, or SASL and HTTPS.
      'ignore.secure.ports.for.testing': 'true',
    },
  })
}
