/* Real HDFS Routers in front of a laboratory's cluster. They keep their state in its coordination service. */
import { randomUUID } from 'node:crypto'
import { chmodSync, copyFileSync, existsSync, mkdirSync, rmdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { Application } from '../../support/application.ts'
import type { ApplicationOptions } from '../../support/application.ts'
import { mustRun, run, until, untilListens } from '../../support/child.ts'
import type { Child, Ended, Teardown } from '../../support/child.ts'
import { jarsOf, javaCommand, MAIN, QUICK_JAVA } from '../../support/java.ts'
import { BATON } from '../../support/paths.ts'
import { NAMESERVICE, siteXml } from '../../support/site.ts'
import { unitEnvironment } from '../../support/systemd-unit.ts'
import type { Cluster } from './cluster.ts'
import { CLIENT_HOST, fullName, REALM } from './hosts.ts'
import { PORTS } from './schedule.ts'
import { secret } from './secrets.ts'
import { configuration, serverAddresses } from './site-files.ts'

const PORT = 8888
const ROUTER = 'org.apache.hadoop.hdfs.server.federation.router.DFSRouter'
const ADMIN = 'org.apache.hadoop.hdfs.tools.federation.RouterAdmin'
const FETCHER = 'org.apache.hadoop.hdfs.tools.DelegationTokenFetcher'
const WORKS = { directories: 500, renames: 1000, deletes: 1000 }
const CGROUPS = existsSync('/sys/fs/cgroup/unified') ? '/sys/fs/cgroup/unified' : '/sys/fs/cgroup'

/** The keys that the NameNodes need before they start. A Router calls in the name of its clients. */
export const FOR_ROUTERS = {
  core: { 'hadoop.proxyuser.hdfs.hosts': '*', 'hadoop.proxyuser.hdfs.users': '*' },
}

export class Routers {
  readonly #teardown: Teardown
  readonly #cluster: Cluster

  /**
   * Lists the Routers of these hosts as the nameservice `fed` in all site files, as Hadoop's guide does.
   * `nameNodes` has the form `nameservice.id`.
   */
  constructor(teardown: Teardown, cluster: Cluster, at: readonly number[], nameNodes: string[]) {
    this.#teardown = teardown
    this.#cluster = cluster
    const { hosts } = cluster
    cluster.configure({
      'dfs.nameservices': [...new Set(nameNodes.map(name => name.split('.')[0])), 'fed'].join(),
      'dfs.ha.namenodes.fed': at.map(host => `r${host}`).join(),
      'dfs.client.failover.proxy.provider.fed':
        'org.apache.hadoop.hdfs.server.namenode.ha.ConfiguredFailoverProxyProvider',
      ...Object.fromEntries(
        at.map(host => [`dfs.namenode.rpc-address.fed.r${host}`, `${hosts.name(host)}:${PORT}`]),
      ),
    })
    const servers = serverAddresses(hosts, PORTS.zookeeper).join()
    for (const host of at) {
      const own = {
        'default.nameserviceId': NAMESERVICE,
        'monitor.namenode': nameNodes.join(),
        'monitor.localnamenode.enable': 'false',
        'admin-address': `${hosts.name(host)}:8111`,
        'safemode.enable': 'false',
        'http.enable': 'false',
        'cache.ttl': '3s',
        'store.driver.zk.address': servers,
        'keytab.file': secret(hosts, `host${host}.keytab`),
        'kerberos.principal': `nn/_HOST@${REALM}`,
      }
      const keys = Object.entries(own).map(([key, value]) => [
        `dfs.federation.router.${key}`,
        value,
      ])
      const text = siteXml({
        ...Object.fromEntries(keys),
        'hadoop.zk.address': servers,
        'zk-dt-secret-manager.zkConnectionString': servers,
        'zk-dt-secret-manager.zkAuthType': 'none',
      })
      writeFileSync(join(configuration(hosts, host), 'hdfs-rbf-site.xml'), text)
    }
  }

  /** Starts a Router under the daemons' account. With `hasUnit`, it is alone in a control group. */
  async start(host: number, { hasUnit = false } = {}): Promise<Child> {
    const { hosts, logs } = this.#cluster
    const keytab = secret(hosts, `host${host}.keytab`)
    // The ticket is for `admin`. The Router logs in by itself.
    if (existsSync(keytab))
      await mustRun(hosts.asUser(host, ['kinit', '-k', '-t', keytab, `nn/${fullName(host)}`]))
    const command = hosts.asUser(host, this.#java(host, ROUTER))
    const name = `router${host}`
    const router = this.#teardown.start({
      name,
      command: hasUnit ? [...this.#enterNewGroup(), ...command] : command,
      logFile: join(logs, `${name}.log`),
    })
    await untilListens(router, PORT, hosts.address(host))
    return router
  }

  /** Starts the default agent with the rights of its unit: an account of its own, and one capability. */
  async startAgent(host: number): Promise<Child> {
    const { hosts, logs } = this.#cluster
    const [original, keytab] = [secret(hosts, `host${host}.keytab`), `${logs}/${host}.keytab`]
    if (existsSync(original)) {
      copyFileSync(original, keytab)
      chmodSync(keytab, 0o644)
    }
    const rights = ['bounding-set', 'inh-caps', 'ambient-caps'].map(
      set => `--${set}=-all,+net_admin`,
    )
    const agent = this.#teardown.start({
      name: `agent${host}`,
      command: hosts.asRoot(host, [
        ...['setpriv', '--reuid=nobody', '--regid=nogroup', '--clear-groups', ...rights],
        ...[...BATON, 'client-agent', '-D', `baton.client-agent.keytab.file=${keytab}`],
      ]),
      env: {
        ...unitEnvironment('baton-client-agent.service'),
        HADOOP_CONF_DIR: configuration(hosts, host),
      },
      logFile: join(logs, `agent${host}.log`),
    })
    await until('the agent runs', () => agent.log.includes('watching the'), { watch: [agent] })
    return agent
  }

  /** Waits until a Router has learned which NameNode is active. */
  async untilServes(host: number): Promise<void> {
    const args = ['-mkdir', '-p', `${this.#uri(host)}/served`]
    const serves = async () => (await this.#cluster.hadoop(CLIENT_HOST, 'dfs', args)).exitCode === 0
    await until('the Router serves', serves, { everyMs: 1000 })
  }

  /** Starts an unchanged application on a host without an agent. It calls only the Router of `host`. */
  startApplication(
    name: string,
    host: number,
    works: ApplicationOptions['works'] = WORKS,
  ): Promise<Application> {
    return Application.start(this.#cluster, {
      name,
      host: CLIENT_HOST,
      settings: { 'fs.defaultFS': 'hdfs://fed', 'dfs.ha.namenodes.fed': `r${host}` },
      works,
    })
  }

  /** Runs `hdfs dfsrouteradmin` on a Router's host. */
  admin(host: number, line: string): Promise<string> {
    const command = [...this.#java(host, ADMIN), ...line.split(' ')]
    return mustRun(this.#cluster.hosts.asUser(host, command))
  }

  /** Fetches a delegation token from the Router of `host` into a file. */
  async fetchToken(host: number, file: string): Promise<void> {
    const command = [...this.#java(CLIENT_HOST, FETCHER), '-fs', this.#uri(host), file]
    await mustRun(this.#cluster.hosts.asUser(CLIENT_HOST, command))
  }

  /** Lists the root directory at the Router of `host`, with a token and without a Kerberos ticket. */
  listWithToken(host: number, file: string): Promise<Ended> {
    const login = ['env', `KRB5CCNAME=${file}.no-ticket`, `HADOOP_TOKEN_FILE_LOCATION=${file}`]
    const list = [...this.#java(CLIENT_HOST, MAIN.dfs), '-ls', `${this.#uri(host)}/`]
    return run(this.#cluster.hosts.asUser(CLIENT_HOST, [...login, ...list]))
  }

  #uri(host: number): string {
    return `hdfs://${this.#cluster.hosts.name(host)}:${PORT}`
  }

  #java(host: number, main: string): string[] {
    const classPath = [configuration(this.#cluster.hosts, host), `${jarsOf('hadoop-routers')}/*`]
    return javaCommand('hadoop', main, { flags: [...QUICK_JAVA, '-Xmx256m'], classPath })
  }

  #enterNewGroup(): string[] {
    const group = join(CGROUPS, `baton-router-${randomUUID()}`)
    mkdirSync(group)
    this.#teardown.add(() => rmdirSync(group))
    return ['sh', '-ec', 'echo 0 >"$0/cgroup.procs"; exec "$@"', group]
  }
}

/**
 * Causes `fail` between two steps of the applications, and returns when each of them works again, in
 * milliseconds after the failure. No call is in flight at that moment, unless `fail` begins one.
 */
export async function measureWaits(
  applications: readonly Application[],
  fail: () => Promise<unknown>,
): Promise<number[]> {
  await Promise.all(applications.map(one => one.untilRests()))
  const failedAt = Date.now()
  await fail()
  for (const one of applications) one.work()
  const haveWorked = () => applications.every(one => one.hasWorkedSince(failedAt))
  await until('the applications work again', haveWorked, { withinMs: 300_000, everyMs: 250 })
  return applications.map(one => {
    const steps = one.steps('done').filter(({ startedAt }) => startedAt >= failedAt)
    const firsts = steps.filter(step => step === steps.find(({ work }) => work === step.work))
    return Math.max(...firsts.map(({ endedAt }) => endedAt)) - failedAt
  })
}
