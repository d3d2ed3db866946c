import { createHash } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { cached, debianWith } from '../debian.ts'
import { HADOOP_HOME, HADOOP_JAVA } from '../../support/hadoop-release.ts'
import { jarsOf } from '../../support/java.ts'
import { ROOT } from '../../support/paths.ts'
import type { Teardown } from '../../support/child.ts'
import { createSwitch, hostAddress, SYSTEMD, SystemdHost } from './host.ts'

const NUMBERS = [1, 2, 3, 4, 5]

/** The Debian packages of a host with Hadoop. `sshfence` needs OpenSSH, and `fuser` from psmisc. */
const PACKAGES = [
  ...SYSTEMD,
  ...['openjdk-17-jdk-headless', 'openssh-server', 'psmisc', 'sudo', 'iproute2', 'curl', 'jq'],
  ...['krb5-kdc', 'krb5-admin-server'],
]

/** An archive of classes fits only the JDK and the paths with which it was made. */
const JARS_LAYER = `mkdir -p "$made/opt/hadoop"; cp -r "$2" "$made/opt/hadoop/lib"; chmod -R a+rX "$made"
  cd "$work"; mkdir disk work root; cp "$3" disk
  unshare -mnu sh -ec 'ip link set lo up; hostname localhost
    mount -t overlay overlay -o "lowerdir=made:$0,upperdir=disk,workdir=work" root
    mount -t proc proc root/proc; mount --bind /dev root/dev; echo 127.0.0.1 localhost >root/etc/hosts
    chroot root /usr/bin/java -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -XX:ArchiveClassesAtExit=/classes.jsa \\
      -cp "/opt/hadoop/lib/*" /LoadClasses.java /tmp' "$1"
  mv disk/classes.jsa "$made/opt/hadoop"`

/**
 * Returns the root for these hosts. Without a release of Hadoop, it has a layer with Hadoop's jars,
 * and with an archive of their classes, which halves the processor time of a JVM's start.
 */
export async function hadoopDebian(): Promise<string> {
  const root = await debianWith(PACKAGES)
  if (HADOOP_HOME !== '') return root
  const [jars, source] = [jarsOf('hadoop'), join(ROOT, 'test/real/peers/java/LoadClasses.java')]
  const hash = createHash('sha256')
    .update(JARS_LAYER + root + jars)
    .update(readFileSync(source))
  const name = `hadoop-layer-${hash.digest('hex').slice(0, 12)}`
  return `${await cached(name, JARS_LAYER, root, jars, source)}:${root}`
}

/** Host N has the names that the sample files in deploy/ give to the parts with the number N. */
const HOSTS_FILE = NUMBERS.map(number => {
  const names = ['nn', 'zk', 'jn'].map(part => `${part}${number}.example.com`)
  return `${hostAddress(number)} ${names.join(' ')} host${number}\n`
}).join('')

const HDFS = readFileSync(new URL('hdfs.sh', import.meta.url), 'utf8')

const LOG4J = `log4j.rootLogger=\${level},console
log4j.appender.console=org.apache.log4j.ConsoleAppender
log4j.appender.console.target=System.err
log4j.appender.console.layout=org.apache.log4j.PatternLayout
log4j.appender.console.layout.ConversionPattern=%p %c{2}: %m%n
`

const unitOf = (daemon: string): string => `[Unit]
Description=Hadoop HDFS ${daemon}
After=network-online.target

[Service]
User=hdfs
ExecStart=/usr/bin/hdfs ${daemon}
SyslogIdentifier=${daemon}
SuccessExitStatus=143
Restart=on-failure
RestartSec=5

[Install]
WantedBy=multi-user.target
`

export const JAVA_HOME = '/opt/java'
/** Without an archive of classes, their verification takes about a fifth of a JVM's start. */
export const SMALL_JVM =
  '-XX:+UseSerialGC -XX:TieredStopAtLevel=1 -Djava.net.preferIPv4Stack=true ' +
  '-XX:+UnlockDiagnosticVMOptions -XX:-BytecodeVerificationRemote'

async function installStandIn(host: SystemdHost): Promise<void> {
  await host.write('/opt/hadoop/conf/log4j.properties', LOG4J)
  await host.write('/usr/bin/hdfs', HDFS, 0o755)
  await host.write('/opt/hadoop/bin/hdfs', HDFS, 0o755)
}

/** Installs Hadoop's own scripts, with a command in the PATH as the packages of Bigtop have it. */
async function installRelease(host: SystemdHost): Promise<void> {
  await host.copy(HADOOP_HOME, '/opt/hadoop')
  if (HADOOP_JAVA === '') await host.mustRun(`ln -s /usr/lib/jvm/java-17-* ${JAVA_HOME}`)
  else await host.copy(HADOOP_JAVA, JAVA_HOME)
  await host.write(
    '/etc/hadoop/conf/hadoop-env.sh',
    `export HADOOP_OPTS="$HADOOP_OPTS ${SMALL_JVM}"\n`,
  )
  await host.mustRun(
    'mkdir -m 1777 /opt/hadoop/logs; cp /opt/hadoop/etc/hadoop/log4j.properties /etc/hadoop/conf',
  )
  const variables = `JAVA_HOME=${JAVA_HOME} HADOOP_CONF_DIR=\${HADOOP_CONF_DIR:-/etc/hadoop/conf}`
  await host.write(
    '/usr/bin/hdfs',
    `#!/bin/sh\n${variables} exec /opt/hadoop/bin/hdfs "$@"\n`,
    0o755,
  )
}

/** Boots a host with a new disk, and installs Hadoop on it. */
export async function bootWithHadoop(host: SystemdHost): Promise<void> {
  await host.powerOn()
  await host.write('/etc/hosts', `127.0.0.1 localhost\n${HOSTS_FILE}`)
  await (HADOOP_HOME === '' ? installStandIn(host) : installRelease(host))
  for (const daemon of ['namenode', 'datanode']) {
    await host.write(`/usr/lib/systemd/system/hadoop-hdfs-${daemon}.service`, unitOf(daemon))
  }
  await host.mustRun('mkdir -p /etc/hadoop/conf; systemctl daemon-reload')
}

/**
 * Boots the hosts on one switch. Each has sshd, Java, Hadoop's jars, the command `hdfs`, and the
 * disabled units hadoop-hdfs-namenode and hadoop-hdfs-datanode. Baton is not installed, and Hadoop
 * has neither site files nor its account.
 */
export async function bootHadoopHosts(
  folder: string,
  teardown: Teardown,
  count = 3,
  system = hadoopDebian,
): Promise<SystemdHost[]> {
  const root = await system()
  const networkSwitch = await createSwitch()
  teardown.add(() => networkSwitch.close())
  const boot = async (number: number): Promise<SystemdHost> => {
    const host = new SystemdHost({ number, networkSwitch, root, folder })
    teardown.add(() => host.powerOff())
    await bootWithHadoop(host)
    return host
  }
  return Promise.all(NUMBERS.slice(0, count).map(boot))
}
