/** Three hosts with an HA pair of Hadoop's own parts, as an operator has them before `baton adopt`. */
import { readFileSync } from 'node:fs'
import { expect, onTestFinished, vi } from 'vitest'
import { Teardown } from '../../../support/child.ts'
import { HADOOP_HOME, isHadoop2 } from '../../../support/hadoop-release.ts'
import { jarsOf } from '../../../support/java.ts'
import { temporaryDirectory } from '../../../support/paths.ts'
import { installZooKeeperService, zooKeeperDebian } from '../../systemd/debian-zookeeper.ts'
import { bootWithHadoop, JAVA_HOME, SMALL_JVM } from '../../systemd/hadoop-hosts.ts'
import type { SystemdHost } from '../../systemd/host.ts'
import {
  Authority,
  CURL_LOGIN,
  kinitAsPerson,
  kinitAsService,
  SECURED_ZOOKEEPER,
  securedKeys,
} from './secured-site.ts'
import { bootWithPackage, installPackage, NAMES, writeSite } from './single-namenode.ts'

export const PATIENTLY = { timeout: 240_000, interval: 500 }
export const CONF = '/etc/hadoop/conf'
const [FIRST, SECOND, THIRD] = NAMES
const WRITER = readFileSync(new URL('Writer.java', import.meta.url), 'utf8')
const LAUNCHER = isHadoop2 ? '/opt/hadoop/sbin/hadoop-daemon.sh' : '/opt/hadoop/bin/hdfs --daemon'
const DAEMONS = ['journalnode', 'namenode', 'zkfc', 'datanode']
const SERVERS = [FIRST, SECOND, THIRD]
  .map((name, at) => `server.${at + 1}=${name}:2888:3888\n`)
  .join('')

const CORE = {
  'fs.defaultFS': 'hdfs://mycluster',
  'hadoop.tmp.dir': '/srv/hadoop',
  'ha.zookeeper.quorum': `${FIRST}:2181,${SECOND}:2181,${THIRD}:2181`,
}
const HDFS = {
  'dfs.nameservices': 'mycluster',
  'dfs.ha.namenodes.mycluster': 'nn1,nn2',
  'dfs.namenode.rpc-address.mycluster.nn1': `${FIRST}:8020`,
  'dfs.namenode.rpc-address.mycluster.nn2': `${SECOND}:8020`,
  'dfs.namenode.http-address.mycluster.nn1': `${FIRST}:9870`,
  'dfs.namenode.http-address.mycluster.nn2': `${SECOND}:9870`,
  'dfs.namenode.shared.edits.dir': `qjournal://${FIRST}:8485;${SECOND}:8485;${THIRD}:8485/mycluster`,
  'dfs.client.failover.proxy.provider.mycluster':
    'org.apache.hadoop.hdfs.server.namenode.ha.ConfiguredFailoverProxyProvider',
  // Only a flag of the JVM says where this is.
  'dfs.journalnode.edits.dir': '${base}/journal',
  'dfs.ha.automatic-failover.enabled': 'true',
  'dfs.ha.fencing.methods': 'shell(/bin/true)',
  'dfs.replication': '1',
  // A restarted NameNode stays in safe mode until the DataNode's next heartbeats.
  'dfs.heartbeat.interval': '1',
  'dfs.namenode.safemode.extension': '0',
}

/** `scripts` is `start-dfs.sh` as the user hadoop. The others start each daemon as hdfs. */
export type Start = 'scripts' | 'units' | 'initScripts'

export interface PairOptions {
  /** The site is that of `secured-site.ts`, with the KDC on the last host. Root's umask is 027. */
  readonly isSecured?: boolean
  /** ZooKeeper is Debian's service. Otherwise it is started by hand. */
  readonly hasZooKeeperService?: boolean
  /** Adds a fourth host for the writing client and a second DataNode. */
  readonly hasClientHost?: boolean
  /** Further keys for hdfs-site.xml. */
  readonly hdfs?: Readonly<Record<string, string>>
  /** Changes a host before its first daemon starts. */
  readonly prepare?: (host: SystemdHost) => Promise<void>
}

function unitOf(daemon: string): string {
  const start =
    HADOOP_HOME === ''
      ? `ExecStart=/usr/bin/hdfs ${daemon}`
      : `Type=forking\nPIDFile=/run/hadoop/hadoop-hdfs-${daemon}.pid\nExecStart=${LAUNCHER} start ${daemon}\nExecStop=${LAUNCHER} stop ${daemon}`
  return `[Service]\nUser=hdfs\nEnvironment=HADOOP_CONF_DIR=${CONF}\n${start}\nSuccessExitStatus=143\n[Install]\nWantedBy=multi-user.target\n`
}

function initScriptOf(daemon: string): string {
  return `#!/bin/sh
### BEGIN INIT INFO
# Provides: hadoop-hdfs-${daemon}
# Default-Start: 2 3 4 5
# Default-Stop: 0 1 6
### END INIT INFO
install -d -o hdfs /run/hadoop
exec su - hdfs -c "${LAUNCHER} $1 ${daemon}"
`
}

/** Unlike `baton status`, this wait leaves the processors to the JVMs that are starting. */
export async function untilPort(host: SystemdHost, port: number): Promise<void> {
  await host.mustRun(
    `timeout 240 sh -c 'until ss -Hltn sport ${port} | grep -q .; do sleep 0.3; done'`,
  )
}

function inLogin(host: SystemdHost, user: string, script: string): Promise<string> {
  return host.mustRun(`cd /; su - ${user} -c "$(cat)"`, `set -e\n${script}`)
}

export class JavaPair {
  readonly hosts: readonly SystemdHost[]
  /** The host of the writing client. */
  readonly client: SystemdHost
  readonly user: string
  readonly #how: Start
  readonly #options: PairOptions
  readonly authority: Authority | undefined

  private constructor(hosts: readonly SystemdHost[], how: Start, options: PairOptions) {
    this.hosts = hosts.slice(0, 3)
    this.client = hosts.at(-1)
    this.user = how === 'scripts' ? 'hadoop' : 'hdfs'
    this.#how = how
    this.#options = options
    this.authority = options.isSecured ? new Authority(this.client, this.user) : undefined
  }

  /** Boots the hosts, and starts a cluster in which nn1 is active. */
  static async start(deb: string, how: Start, options: PairOptions = {}): Promise<JavaPair> {
    const { hasZooKeeperService, hasClientHost } = options
    const teardown = new Teardown()
    onTestFinished(() => teardown.run())
    const { path, remove } = temporaryDirectory('adopt')
    teardown.add(remove)
    const system = hasZooKeeperService ? zooKeeperDebian : undefined
    const hosts = await bootWithPackage(path, teardown, deb, hasClientHost ? 4 : 3, system)
    const pair = new JavaPair(hosts, how, options)
    await pair.authority?.start()
    await Promise.all(hosts.map(host => pair.#configure(host)))
    await Promise.all(pair.hosts.map(host => pair.startZooKeeper(host)))
    await pair.#startDaemons()
    return pair
  }

  /** Installs a host anew, with the site's files and new keys. It has no data, and runs no daemon. */
  async reinstall(host: SystemdHost, deb: string): Promise<void> {
    await host.replaceDisk()
    await bootWithHadoop(host)
    await installPackage(host, deb)
    await this.#configure(host)
  }

  /**
   * Runs a command in a login of the daemons' account. On a secured site, it has the ticket of the
   * host's NameNode, or else the superuser's. Other commands of that account do not get the ticket.
   */
  as(host: SystemdHost, script: string): Promise<string> {
    const hasNameNode = this.hosts.slice(0, 2).includes(host)
    const kinit = hasNameNode ? kinitAsService('nn') : kinitAsPerson(this.user)
    const ticket = this.#options.isSecured ? `export KRB5CCNAME=$(mktemp); ${kinit}\n` : ''
    return inLogin(host, this.user, ticket + script)
  }

  /** Waits until the output of `baton status` matches, and returns it. */
  untilStatus(pattern: RegExp): Promise<string> {
    return vi.waitFor(
      async () => {
        const status = await this.as(this.hosts[0], 'baton status || true')
        expect(status).toMatch(pattern)
        return status
      },
      { ...PATIENTLY, interval: 3000 },
    )
  }

  /** Returns a JMX bean of the host's NameNode, such as NameNodeInfo. */
  async beanOn(host: SystemdHost, name: string) {
    const server = this.#options.isSecured
      ? `${CURL_LOGIN} https://$(hostname -f):9871`
      : `http://${host.name}:9870`
    const request = `curl -fsS ${server}'/jmx?qry=Hadoop:service=NameNode,name=${name}'`
    return JSON.parse(await this.as(host, request)).beans[0]
  }

  /** Waits until the host's NameNode says that it is active. */
  async untilActive(host: SystemdHost): Promise<void> {
    const ask = () => this.beanOn(host, 'NameNodeStatus')
    await vi.waitFor(async () => expect(await ask()).toMatchObject({ State: 'active' }), PATIENTLY)
  }

  /** Switches over as the README says, without a ticket. */
  switchover(): Promise<string> {
    return inLogin(this.hosts[0], this.user, 'baton switchover')
  }

  /** Returns lines such as "zkfc java hadoop-hdfs-zkfc.service", for all hosts. */
  async daemons(): Promise<string[]> {
    const listed = this.hosts.map(async host => {
      const { daemons } = JSON.parse(await host.mustRun('baton adopt --json'))
      return daemons.map(
        one => `${host.name} ${one.part} ${one.software} ${one.user} ${one.startedBy}`,
      )
    })
    return (await Promise.all(listed)).flat()
  }

  /** Lists the files in the places where an adoption may add some. */
  files(): Promise<string[]> {
    const list =
      'find /etc/systemd /etc/baton /etc/hadoop /etc/sudoers.d /etc/tmpfiles.d /var/lib/baton-adop? 2>/dev/null | sort'
    return Promise.all(this.hosts.map(host => host.mustRun(list)))
  }

  /** Runs `task` while a client writes, and returns how long the slowest write took. */
  async whileWriting(
    directory: string,
    task: () => Promise<unknown>,
    { pauseMs = 200 } = {},
  ): Promise<number> {
    const { client } = this
    const classes =
      HADOOP_HOME === ''
        ? `-XX:SharedArchiveFile=/opt/hadoop/classes.jsa -cp '/opt/hadoop/lib/*:${CONF}:/opt/hadoop/conf'`
        : '-cp "$(hdfs classpath)"'
    await client.write('/tmp/Writer.java', WRITER)
    await this.as(
      client,
      `rm -f /tmp/stop; setsid /usr/bin/java -Xmx128m ${SMALL_JVM} -Dlevel=WARN ${classes} /tmp/Writer.java ${directory} ${pauseMs} >/tmp/writer.out 2>&1 </dev/null &`,
    )
    const output = () => client.mustRun('cat /tmp/writer.out')
    await vi.waitFor(async () => expect(await output()).toMatch(/^writing$/m), PATIENTLY)
    await task()
    await this.as(client, 'touch /tmp/stop')
    await vi.waitFor(async () => expect(await output()).toMatch(/^done |^Exception/m), PATIENTLY)
    const text = await output()
    const [, count, wrong, longestMs] = (/^done (\d+) (\d+) (\d+)$/m.exec(text) ?? []).map(Number)
    expect({ wrong, hasWritten: count > 10 }, text).toEqual({ wrong: 0, hasWritten: true })
    process.stderr.write(`${directory}: ${count} files, and the slowest took ${longestMs} ms\n`)
    return longestMs
  }

  async startZooKeeper(host: SystemdHost): Promise<void> {
    const id = this.hosts.indexOf(host) + 1
    if (this.#options.hasZooKeeperService) return installZooKeeperService(host, id, SERVERS)
    const { user, flags, lines } = this.#options.isSecured
      ? SECURED_ZOOKEEPER
      : { user: this.user, flags: '', lines: '' }
    await host.copy(jarsOf('zookeeper'), '/opt/zookeeper')
    await host.mustRun(
      `cd /srv/hadoop; install -d -o ${user} zk; install -m 644 -o ${user} /dev/null zk.out`,
    )
    await host.write('/srv/hadoop/zk/myid', `${id}\n`)
    await host.write(
      '/srv/hadoop/zoo.cfg',
      `tickTime=2000\ninitLimit=10\nsyncLimit=5\ndataDir=zk\nclientPort=2181\n${SERVERS}${lines}`,
    )
    // ZooKeeper's jars come without zkServer.sh, which also detaches the JVM and writes this pid file.
    const zooKeeper = `cd /srv/hadoop; setsid /usr/bin/java -Xmx128m ${SMALL_JVM} ${flags} -Dzookeeper.4lw.commands.whitelist=srvr,ruok -cp '/opt/zookeeper/*' \\
      org.apache.zookeeper.server.quorum.QuorumPeerMain zoo.cfg >zk.out 2>&1 </dev/null & printf $! >zk/zookeeper_server.pid`
    await inLogin(host, user, zooKeeper)
  }

  /** Starts one of Hadoop's daemons, such as `zkfc`, in the site's usual way. */
  startDaemon(host: SystemdHost, daemon: string): Promise<string> {
    return this.#how === 'scripts'
      ? inLogin(host, this.user, `hdfs --daemon start ${daemon}`)
      : host.mustRun(
          `systemctl enable hadoop-hdfs-${daemon}; systemctl start hadoop-hdfs-${daemon}`,
        )
  }

  async #configure(host: SystemdHost): Promise<void> {
    const { isSecured, hdfs, prepare } = this.#options
    await this.#installServices(host)
    await this.authority?.enroll(host)
    const secured = isSecured ? securedKeys(this.user) : { core: {}, hdfs: {} }
    await writeSite(host, `${CONF}/core-site.xml`, { ...CORE, ...secured.core })
    await writeSite(host, `${CONF}/hdfs-site.xml`, { ...HDFS, ...secured.hdfs, ...hdfs })
    await prepare?.(host)
    if (isSecured) host.umask = '027'
  }

  async #installServices(host: SystemdHost): Promise<void> {
    const how = this.#how
    const { user } = this
    const java = HADOOP_HOME === '' ? '' : `export JAVA_HOME=${JAVA_HOME} HADOOP_HEAPSIZE=400`
    await host.mustRun(`id ${user} || useradd -m -g hadoop -s /bin/bash ${user}
      install -d -o ${user} /srv/hadoop /run/hadoop
      rm /usr/lib/systemd/system/hadoop-hdfs-*
      echo 'export HADOOP_CONF_DIR=${CONF} PATH=$PATH:/opt/hadoop/sbin' >/etc/profile.d/hadoop.sh
      echo '${java}' >>${CONF}/hadoop-env.sh
      echo 'export HADOOP_PID_DIR=/run/hadoop HADOOP_OPTS="$HADOOP_OPTS -Dbase=/srv/hadoop"' >>${CONF}/hadoop-env.sh
      echo ${THIRD} >${CONF}/workers`)
    for (const daemon of how === 'scripts' ? [] : DAEMONS) {
      await (how === 'units'
        ? host.write(`/usr/lib/systemd/system/hadoop-hdfs-${daemon}.service`, unitOf(daemon))
        : host.write(`/etc/init.d/hadoop-hdfs-${daemon}`, initScriptOf(daemon), 0o755))
    }
    if (how === 'units')
      await host.write('/etc/tmpfiles.d/hadoop.conf', 'd /run/hadoop 0755 hdfs\n')
    await host.mustRun('systemctl daemon-reload')
    if (how !== 'scripts') return
    // start-dfs.sh logs in to all hosts, where no profile sets HADOOP_CONF_DIR.
    const key = await this.hosts[0].mustRun('cat ~/.ssh/id_ed25519')
    await host.mustRun(
      `cp -r ~/.ssh ~hadoop; cd ~hadoop/.ssh; umask 077; cat >id_ed25519
      echo 'StrictHostKeyChecking accept-new' >config; chown -R hadoop .; chmod 700 .`,
      `${key}\n`,
    )
  }

  async #startDaemons(): Promise<void> {
    const [first, second, third] = this.hosts
    await Promise.all(this.hosts.map(host => this.startDaemon(host, 'journalnode')))
    await Promise.all(this.hosts.flatMap(host => [2181, 8485].map(port => untilPort(host, port))))
    await Promise.all([
      this.as(first, 'hdfs namenode -format'),
      vi.waitFor(() => this.as(first, 'baton zkfc -formatZK -force'), PATIENTLY),
    ])
    // The copy saves the JVM of -bootstrapStandby, and lets both NameNodes start together.
    const image = await first.mustRun('tar -C /srv/hadoop -c dfs | base64')
    await second.mustRun('base64 -d | tar -C /srv/hadoop -x', image)
    await Promise.all([
      this.startDaemon(first, 'namenode'),
      this.startDaemon(first, 'zkfc'),
      this.startDaemon(second, 'namenode'),
      ...[...new Set([third, this.client])].map(host => this.startDaemon(host, 'datanode')),
    ])
    await untilPort(first, 8020)
    await this.untilActive(first)
    await this.startDaemon(second, 'zkfc')
    await untilPort(second, 8019)
    await this.untilStatus(/^mycluster: nn1 is active\. nn2 can take over/)
  }
}

/**
 * Types one command per host and one switchover. `active` is the index of the active NameNode's host.
 * Returns the next step that each host has named.
 */
export async function eachHost(pair: JavaPair, active: 0 | 1, options = ''): Promise<string[]> {
  const nextSteps: string[] = []
  const adopt = async (host: SystemdHost): Promise<void> => {
    const printed = await host.mustRun(`baton adopt all --yes ${options} 2>&1`)
    process.stderr.write(`${printed}\n`)
    nextSteps.push(/^Next: (.*)/m.exec(printed)?.[1])
  }
  await adopt(pair.hosts[1 - active])
  await adopt(pair.hosts[2])
  await pair.switchover()
  await adopt(pair.hosts[active])
  return nextSteps
}

/** Waits until a failover is possible, and returns the index of the active NameNode's host. */
export async function activeOf(pair: JavaPair): Promise<0 | 1> {
  await Promise.all(pair.hosts.slice(0, 2).map(host => untilPort(host, 8020)))
  const status = await pair.untilStatus(/^mycluster: nn\d is active\. nn\d can take over/)
  process.stderr.write(`${status}\n`)
  return status.startsWith('mycluster: nn1') ? 0 : 1
}

/** Kills the standby NameNode, and waits until its unit has brought it back. */
export async function expectRestart(pair: JavaPair, host: SystemdHost): Promise<void> {
  const find = 'pgrep -f "java.*[D]proc_namenode"'
  const before = await host.mustRun(find)
  // The attach flag has created this socket.
  await host.mustRun(`test -S /tmp/.java_pid${before}; kill -9 ${before}`)
  await vi.waitFor(async () => expect(await host.mustRun(find)).not.toBe(before), PATIENTLY)
  await pair.untilStatus(/^mycluster: nn\d is active\. nn\d can take over/)
}
